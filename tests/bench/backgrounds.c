/* Compares two integrators of a background on the truth table and on singular starts: the drive's
 * Gauss collocation, and the Taylor method for systems.
 *
 *     tests/bench/run backgrounds [TOLERANCE]      of the Taylor method; the default is 1e-15
 *
 * Errors are the largest over the states at the final time. The times include the setup, but not
 * the conversion of the Taylor steps to Legendre series, which a drive would need. */
#include "common/base/buf.h"
#include "common/solver/taylor/integrator/method.h"
#include "tests/unit/common/model/rig.h"
#include "tests/unit/common/solver/drive/background_rig.h"
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <time.h>

#define TRUTH   "tests/truth/background/background.txt"
#define REPEATS 5

struct row {
    const struct system *system;
    double t, truth[STATES_MAX], tolerance;
};

struct outcome {
    double error, stated, seconds;
};

static double now_s(void)
{
    return (double)clock() / CLOCKS_PER_SEC;
}

static void note_state(struct outcome *o, double error, double stated)
{
    o->error = fabs(error) <= o->error ? o->error : fabs(error); /* NaN after a failure */
    o->stated = stated <= o->stated ? o->stated : stated;
}

static struct outcome run_gauss(const struct row *r)
{
    struct solved s;
    const double begun = now_s();
    solve(r->system, r->t, &s);
    struct outcome o = {.seconds = now_s() - begun};
    for (size_t i = 0; i < s.y.count; i++) {
        const struct curve *c = &s.y.curves[i];
        const struct segment *last = &c->segments[c->count - 1];
        note_state(&o, curve_eval(c, c->count - 1, r->t) - r->truth[i],
                   last->error + 4 * DBL_EPSILON * last->bound);
    }
    solved_fini(&s);
    return o;
}

static struct model *build_model(const struct row *r)
{
    const struct system *s = r->system;
    struct buf text = {0};
    struct model *m;
    for (size_t i = 0; i < s->count; i++)
        buf_printf(&text, "%s' = %s; start %s: 0; out: %s(%g); ", s->names[i], s->rates[i],
                   s->names[i], s->names[i], r->t);
    buf_printf(&text, "to: %g", r->t);
    char *line = buf_take(&text);
    if (rig_build(line, &m, NULL) != 0)
        abort();
    for (size_t i = 0; i < s->count; i++) /* exact, as for the other integrator */
        m->state[i].initial = node_constant(&m->graph, s->start[i]);
    m->tolerance = r->tolerance;
    mem_free(line);
    return m;
}

static struct outcome run_taylor(const struct row *r)
{
    struct model *m = build_model(r);
    const struct model_axis axis[] = {{&r->t, 1}, {&r->t, 1}}; /* they are not used */
    const struct model_problem problem = {m, axis, &system_method};
    struct point_table points;
    void *shared;
    const double begun = now_s();
    system_method.setup(&problem, &shared, NULL);
    void *workspace = system_method.workspace_create(shared, isa_default());
    point_table_init(&points, m, 1);
    point_table_reset(&points, 1);
    system_method.solve(workspace, &points, &(struct progress){0});
    struct outcome o = {.seconds = now_s() - begun};
    for (size_t i = 0; i < m->state_count; i++)
        note_state(&o, *points.observed[i].value - r->truth[i], *points.observed[i].error);
    system_method.workspace_destroy(workspace);
    system_method.destroy(shared);
    point_table_fini(&points);
    model_destroy(m);
    return o;
}

static struct outcome measure(struct outcome (*run)(const struct row *), const struct row *r)
{
    struct outcome o = run(r);
    for (int i = 1; i < REPEATS; i++)
        o.seconds = fmin(o.seconds, run(r).seconds);
    printf("   %8.1e %8.1e %7.3f", o.error, o.stated, 1e3 * o.seconds);
    return o;
}

/* Returns false for a comment. */
static bool parse_row(char *line, struct row *r)
{
    char *rest = strchr(line, ' ');
    if (line[0] == '#' || rest == NULL)
        return false;
    *rest++ = '\0';
    r->system = find_system(line);
    r->t = strtod(rest, &rest);
    for (size_t i = 0; i < r->system->count; i++)
        r->truth[i] = strtod(rest, &rest);
    return true;
}

static void compare_singular_starts(struct row *r)
{
    for (size_t i = 0; i < sizeof singular_starts / sizeof *singular_starts; i++) {
        r->system = find_system(singular_starts[i].name);
        r->t = 1;
        memcpy(r->truth, singular_starts[i].at_one, sizeof r->truth);
        printf("%-10s %4g", r->system->name, r->t);
        measure(run_gauss, r);
        measure(run_taylor, r);
        printf("\n");
    }
}

int main(int argc, char **argv)
{
    struct row r = {.tolerance = argc > 1 ? strtod(argv[1], NULL) : 1e-15};
    double log_error = 0, log_stated = 0, log_time = 0, rows = 0;
    char line[512];
    FILE *f = fopen(TRUTH, "r");
    if (f == NULL) {
        perror(TRUTH);
        return 1;
    }
    printf("%-15s   %-25s   %s\n", "system, t", "Gauss: error, stated, ms", "Taylor: the same");
    while (fgets(line, sizeof line, f) != NULL) {
        if (!parse_row(line, &r))
            continue;
        printf("%-10s %4g", r.system->name, r.t);
        const struct outcome gauss = measure(run_gauss, &r), taylor = measure(run_taylor, &r);
        printf("\n");
        log_error += log((taylor.error + DBL_EPSILON / 4) / (gauss.error + DBL_EPSILON / 4));
        log_stated += log(taylor.stated / gauss.stated);
        log_time += log(taylor.seconds / gauss.seconds);
        rows++;
    }
    fclose(f);
    printf("Taylor over Gauss, geometric means: error %.2f, stated error %.2f, time %.2f\n",
           exp(log_error / rows), exp(log_stated / rows), exp(log_time / rows));
    compare_singular_starts(&r);
    return 0;
}
