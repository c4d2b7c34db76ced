/* What happens on the way, against an independent integration: extrapolated midpoint steps in long
 * double (W. B. Gragg, SIAM J. Numer. Anal. 2 (1965) 384), far shorter than they need be, with each
 * turn and crossing located by integrating up to it. Every number has to be within its error. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "tests/unit/solver_job.h"
#include "tests/unit/setting.h"

typedef long double real;

#define POINTS 10 /* of each job, one by one from a grid of its own; ON_WAY_POINTS: so many */
#define LEVELS 8
#define STEPS  20000
#define U      0x1p-53

struct place {
    real t, z, dz, sum; /* of z^2 */
};

/* z'' of t, z, z', a, q; `middle` is a time within the step, for jumps. */
typedef real equation(real t, real z, real dz, real a, real q, real middle);

struct kind {
    const char *name, *w, *text, *damping;
    equation *f, *drive; /* drive: w, where an output looks at it */
    double a[2], q[2], last, start[2];
    double longest; /* step of the reference */
    double period;
};

/* ---- equations ---- */

static real cosine(real t, real z, real dz, real a, real q, real middle)
{
    (void)z, (void)dz, (void)a, (void)q, (void)middle;
    return cosl(2 * t);
}

static real mathieu(real t, real z, real dz, real a, real q, real middle)
{
    return -(a + q * cosine(t, z, dz, a, q, middle)) * z;
}

static real damped_hill(real t, real z, real dz, real a, real q, real middle)
{
    return mathieu(t, z, dz, a, q, middle) - dz / 8;
}

static real square_hill(real t, real z, real dz, real a, real q, real middle)
{
    (void)t, (void)dz;
    return -(a + (fmodl(middle, 2) < 1 ? q : -q)) * z;
}

static real pendulum(real t, real z, real dz, real a, real q, real middle)
{
    (void)t, (void)middle;
    return -a * dz - q * sinl(z);
}

static real duffing(real t, real z, real dz, real a, real q, real middle)
{
    (void)middle;
    return -dz / 4 - z - z * z * z + q * cosl(a * t);
}

static real van_der_pol(real t, real z, real dz, real a, real q, real middle)
{
    (void)t, (void)q, (void)middle;
    return a * (1 - z * z) * dz - z;
}

static real driven(real t, real z, real dz, real a, real q, real middle)
{
    (void)middle;
    return -z - dz / 16 + q * cosl(a * t);
}

static const struct kind kinds[] = {
    {"smooth", "cos(2*t)", .f = mathieu, .drive = cosine, {-0.5, 9}, {0.1, 5}, 12, {1, 0}, 0.1},
    {"growth", "cos(2*t)", .f = mathieu, .drive = cosine, {0.9, 1.1}, {0.3, 1}, 60, {0, 1}, 0.2},
    {"periodic",
     "cos(2*t)",
     .f = mathieu,
     .drive = cosine,
     {0.5, 4},
     {0, 1},
     40,
     {1, 0},
     0.1,
     M_PI},
    {"fast", "cos(2*t)", .f = mathieu, .drive = cosine, {1e3, 1e4}, {1, 500}, 2, {1, 0}, 2.5e-3},
    {"damped",
     "cos(2*t)",
     .damping = "1/8",
     .f = damped_hill,
     .drive = cosine,
     {1, 9},
     {0, 4},
     16,
     {1, 1},
     0.1},
    {"jumps",
     "1 - 2*step(mod(t, 2) - 1)",
     .f = square_hill,
     NULL,
     {1, 9},
     {0, 4},
     15.5,
     {1, 0.5},
     0.125},
    {"pendulum",
     .text = "z'' = -a*z' - q*sin(z)",
     .f = pendulum,
     NULL,
     {0, 0.3},
     {0.5, 2},
     30,
     {2, 0},
     0.1},
    {"Duffing",
     .text = "z'' = -z'/4 - z - z^3 + q*cos(a*t)",
     .f = duffing,
     NULL,
     {0.5, 2},
     {0.5, 3},
     12,
     {0, 1},
     0.05},
    {"van der Pol",
     .text = "z'' = a*(1 - z^2)*z' - z",
     .f = van_der_pol,
     NULL,
     {0.5, 3},
     {0, 0},
     20,
     {0.1, 0},
     0.05},
    {"driven",
     .text = "z'' = -z - z'/16 + q*cos(a*t)",
     .f = driven,
     NULL,
     {0.5, 2},
     {0.5, 3},
     30,
     {0, 0},
     0.1},
};

#define KINDS (sizeof kinds / sizeof *kinds)

/* ---- the other integration ---- */

struct way {
    const struct kind *kind;
    real a, q;
    struct place *at;
    size_t count;
};

static void add_slope(const struct way *w, const struct place *from, const struct place *slope_at,
                      real h, real middle, struct place *to)
{
    *to = (struct place){
        from->t + h, from->z + h * slope_at->dz,
        from->dz + h * w->kind->f(slope_at->t, slope_at->z, slope_at->dz, w->a, w->q, middle),
        from->sum + h * slope_at->z * slope_at->z};
}

/* n midpoint steps from `from` to a time h later. */
static struct place try_midpoint(const struct way *w, const struct place *from, real h, int n)
{
    struct place before = *from, now, next, last;
    real part = h / n, middle = from->t + h / 2;
    add_slope(w, from, from, part, middle, &now);
    for (int i = 1; i < n; i++) {
        add_slope(w, &before, &now, 2 * part, middle, &next);
        next.t = from->t + (i + 1) * part;
        before = now;
        now = next;
    }
    add_slope(w, &before, &now, part, middle, &last);
    return (struct place){from->t + h, (now.z + last.z) / 2, (now.dz + last.dz) / 2,
                          (now.sum + last.sum) / 2};
}

static struct place move(const struct way *w, const struct place *from, real h)
{
    struct place table[LEVELS];
    for (int i = 0; i < LEVELS; i++) {
        struct place below = try_midpoint(w, from, h, 2 * (i + 1));
        for (int j = 0; j < i; j++) {
            real ratio = (real)(i + 1) / (i - j), by = 1 / (ratio * ratio - 1);
            struct place better = {below.t, below.z + (below.z - table[j].z) * by,
                                   below.dz + (below.dz - table[j].dz) * by,
                                   below.sum + (below.sum - table[j].sum) * by};
            table[j] = below;
            below = better;
        }
        table[i] = below;
    }
    return table[LEVELS - 1];
}

static struct way find_way(const struct kind *k, real a, real q)
{
    struct way w = {k, a, q, calloc(STEPS + 1, sizeof *w.at), 0};
    size_t count = (size_t)ceil(k->last / k->longest);
    w.at[0] = (struct place){0, k->start[0], k->start[1], 0};
    for (size_t i = 0; i < count; i++)
        w.at[i + 1] = move(&w, &w.at[i], (real)k->last / count);
    w.count = count + 1;
    return w;
}

/* ---- what happened ---- */

typedef real looked_at(const struct way *w, const struct place *at);

static real depth(const struct way *w, const struct place *at)
{
    (void)w;
    return -at->z;
}

static real size(const struct way *w, const struct place *at)
{
    (void)w;
    return fabsl(at->z);
}

static real mixture(const struct way *w, const struct place *at)
{
    real drive = w->kind->drive != NULL ? w->kind->drive(at->t, 0, 0, 0, 0, at->t) : 0;
    return at->z * at->dz + drive / 2 + at->t / 8;
}

/* The largest value within the step after `from`, by golden sections. */
static real find_top(const struct way *w, const struct place *from, looked_at *g)
{
    const real golden = 0.6180339887498948482L;
    real most = -INFINITY, low = 0, high = from[1].t - from->t, at[2], value[2];
    for (int n = 0, side = 2; n < 40; n++) {
        for (int k = 0; k < 2; k++) {
            if (side == 1 - k) /* it is known already */
                continue;
            at[k] = k == 0 ? high - golden * (high - low) : low + golden * (high - low);
            struct place x = move(w, from, at[k]);
            value[k] = g(w, &x);
            most = fmaxl(most, value[k]);
        }
        side = value[0] < value[1];
        *(side ? &low : &high) = at[!side];
        at[!side] = at[side];
        value[!side] = value[side];
    }
    return most;
}

/* The magnitude of the second difference at node i, or at the nearest inner node. */
static real find_bend(const struct way *w, size_t i, looked_at *g)
{
    const struct place *near = &w->at[i == 0 ? 1 : i + 1 == w->count ? i - 1 : i];
    return fabsl(g(w, near - 1) - 2 * g(w, near) + g(w, near + 1));
}

/* Within a step, g exceeds its values at the ends by about an eighth of the second difference.
 * Every step that could hold the maximum is searched, even if the values at the nodes are monotonic
 * there: a jump of the drive is a kink of z', and g may have a peak on either side of it. */
static real find_most(const struct way *w, looked_at *g)
{
    real most = -INFINITY;
    for (size_t i = 0; i < w->count; i++)
        most = fmaxl(most, g(w, &w->at[i]));
    for (size_t i = 0; i + 1 < w->count; i++) {
        real ends = fmaxl(g(w, &w->at[i]), g(w, &w->at[i + 1]));
        if (ends + fmaxl(find_bend(w, i, g), find_bend(w, i + 1, g)) >= most)
            most = fmaxl(most, find_top(w, &w->at[i], g));
    }
    return most;
}

struct crossings {
    int ups, downs, above;  /* above: at the beginning */
    real first[2], last[2]; /* up, down */
};

/* The place after `from`, but not after `to`, at which z (row 0) or z' comes to the level, from one
 * side to the other: false position, the Illinois way. */
static struct place find_place(const struct way *w, const struct place *from,
                               const struct place *to, int row, real level)
{
    real a = 0, b = to->t - from->t, x = b;
    real at_a = (row == 0 ? from->z : from->dz) - level, at_b = (row == 0 ? to->z : to->dz) - level;
    struct place here = *to;
    for (int n = 0, side = 0; n < 60 && at_b != 0 && b - a > 1e-19L * to->t; n++) {
        x = (a * at_b - b * at_a) / (at_b - at_a);
        here = move(w, from, x);
        real value = (row == 0 ? here.z : here.dz) - level;
        if (value == 0 || x == a || x == b)
            break;
        if ((value > 0) == (at_b > 0)) {
            b = x;
            at_b = value;
            at_a /= side == 1 ? 2 : 1;
            side = 1;
        } else {
            a = x;
            at_a = value;
            at_b /= side == -1 ? 2 : 1;
            side = -1;
        }
    }
    return here;
}

/* z and a level, after the time `from`. Nodes are so close that a pair of crossings between two of
 * them is at a turn, which is looked for. */
static struct crossings find_crossings(const struct way *w, real level, real from)
{
    struct crossings c = {.above = -1};
    for (size_t i = 0; i + 1 < w->count; i++) {
        struct place part[3] = {w->at[i], w->at[i + 1], w->at[i + 1]};
        int parts = 1;
        if (part[1].t <= from)
            continue;
        if (part[0].t < from)
            part[0] = move(w, &part[0], from - part[0].t);
        if (part[0].dz != 0 && (part[0].dz > 0) != (part[1].dz > 0)) {
            part[1] = find_place(w, &part[0], &part[1], 1, 0);
            parts = 2;
        }
        if (c.above < 0)
            c.above = (part[0].z == level ? part[1].z : part[0].z) > level;
        for (int p = 0; p < parts; p++) {
            int up = part[p + 1].z > level;
            if (up == (part[p].z > level) || (i == 0 && part[p].z == level))
                continue;
            real t = find_place(w, &part[p], &part[p + 1], 0, level).t;
            if ((up ? c.ups : c.downs) == 0)
                c.first[!up] = t;
            c.last[!up] = t;
            *(up ? &c.ups : &c.downs) += 1;
        }
    }
    return c;
}

/* ---- judgement ---- */

struct tally {
    int numbers, wrong, open;
};

static void judge(struct tally *sum, const struct kind *k, const struct solver_job *j, int i,
                  real truth)
{
    double value = j->field[i][0], stated = (double)j->error[i][0];
    int is_there = !isnan((double)truth), is_right = 0;
    sum->numbers++;
    sum->open +=
        stated == (double)INFINITY || (strncmp(j->outputs[i].text, "count", 5) == 0 && stated >= 1);
    if (stated == (double)INFINITY)
        return;
    is_right = isnan(value) ? !is_there && stated == 0 && j->status[0] != POINT_FAILED
                            : is_there && fabsl(value - truth) <= stated + 2 * U * fabsl(truth);
    if (is_right)
        return;
    sum->wrong++;
    fprintf(stderr, "%s: %s at q %.17g a %.17g: %.17g, not %.17Lg: off by %.3Lg, stated %.3g\n",
            k->name, j->outputs[i].text, j->q[0], j->a[0], value, truth, fabsl(value - truth),
            stated);
}

static uint64_t state;

static double draw(double from, double to)
{
    state = state * 6364136223846793005u + 1442695040888963407u;
    return from + (to - from) * (double)(state >> 11) * 0x1p-53;
}

/* side: of the grid, of which the first point is judged. Of many points turns alone are looked for
 * (solver/turns) where outputs allow it. */
static void judge_point(struct tally *sum, const struct kind *k, size_t side)
{
    char above[64], below[64], counted[64], last[64];
    double a = draw(k->a[0], k->a[1]), q = draw(k->q[0], k->q[1]), times[] = {0, k->last};
    double level = floor(draw(-20, 20)) / 32, from = k->last / 4;
    struct solver_job j;
    const size_t rows = k->q[0] < k->q[1] ? side : 1;
    job_init(&j, q, side > 1 ? q + 0.1 : q, rows, a, side > 1 ? a + 0.1 : a, side);
    snprintf(above, sizeof above, "first(z > %.17g)", level);
    snprintf(below, sizeof below, "first(z < %.17g, t > %.17g)", level, from);
    snprintf(counted, sizeof counted, "count(z > %.17g)", level);
    snprintf(last, sizeof last, "last(z > %.17g)", level);
    const char *text[] = {"max(abs(z))",
                          "min(z)",
                          side > 1 ? "max(-z)" : "mean(z^2)",
                          above,
                          below,
                          last,
                          counted,
                          side > 1           ? "max(-z)"
                          : k->drive != NULL ? "max(z*z' + w/2 + t/8)"
                                             : "max(z*z' + t/8)"};
    for (int i = 0; i < JOB_FIELDS; i++)
        j.outputs[i] = (struct output_text){text[i], text[i]};
    char start[2][32];
    for (int i = 0; i < 2; i++) {
        snprintf(start[i], sizeof start[i], "%.17g", k->start[i]);
        j.spec.z_start[i] = start[i];
    }
    j.spec.w = k->w;
    j.spec.equation = k->text;
    j.spec.damping = k->damping;
    j.spec.period = k->period;
    j.spec.times = times;
    j.spec.time_count = 2;
    j.spec.output_count = JOB_FIELDS;
    job_run(&j);

    struct way w = find_way(k, a, q);
    struct crossings all = find_crossings(&w, level, 0), late = find_crossings(&w, level, from);
    int ends_above = (all.above + all.ups - all.downs) == 1;
    judge(sum, k, &j, 0, find_most(&w, size));
    judge(sum, k, &j, 1, -find_most(&w, depth));
    judge(sum, k, &j, 2, side > 1 ? find_most(&w, depth) : w.at[w.count - 1].sum / k->last);
    judge(sum, k, &j, 3, all.above ? 0 : all.ups > 0 ? all.first[0] : NAN);
    judge(sum, k, &j, 4, !late.above ? from : late.downs > 0 ? late.first[1] : NAN);
    judge(sum, k, &j, 5, ends_above ? k->last : all.downs > 0 ? all.last[1] : NAN);
    judge(sum, k, &j, 6, all.above + all.ups);
    judge(sum, k, &j, 7, find_most(&w, side > 1 ? depth : mixture));
    free(w.at);
    job_fini(&j);
}

static void test_kind(void **arg)
{
    const struct kind *k = *arg;
    struct tally sum = {0};
    state = (uint64_t)setting("ON_WAY_SEED", 1) * 0x9e3779b97f4a7c15u + (uint64_t)(k - kinds);
    for (int i = 0; i < setting("ON_WAY_POINTS", POINTS); i++)
        judge_point(&sum, k, i % 2 == 0 ? 1 : 9);
    if (getenv("ON_WAY_SHOW") != NULL)
        fprintf(stderr, "%-16s %d numbers, %d wrong, %d open\n", k->name, sum.numbers, sum.wrong,
                sum.open);
    assert_int_equal(sum.wrong, 0);
    assert_true(50 * sum.open <= sum.numbers);
}

/* 1 / z and log|z| where z passes 0: what is infinite there is not known, all else is. */
static void what_has_no_bound_is_not_known(void **arg)
{
    static const char *const text[] = {"max(1/z)",         "min(1/z)",         "mean(1/z)",
                                       "min(log(abs(z)))", "max(log(abs(z)))", "mean(log(abs(z)))",
                                       "max(1/(2 + z))",   "max(abs(z)/z)"};
    const double times[] = {0, 10};
    struct solver_job j;
    (void)arg;
    job_init(&j, 0.5, 0.5, 1, 2, 2, 1);
    for (int i = 0; i < JOB_FIELDS; i++)
        j.outputs[i] = (struct output_text){text[i], text[i]};
    j.spec.times = times;
    j.spec.time_count = 2;
    j.spec.output_count = JOB_FIELDS;
    job_run(&j);
    for (int i = 0; i < JOB_FIELDS; i++)
        if ((i < 4) != (j.error[i][0] == (float)INFINITY) || (i >= 4 && !(j.error[i][0] < 1e-9f)))
            fail_msg("%s: %g, stated %g", text[i], j.field[i][0], (double)j.error[i][0]);
    job_fini(&j);
}

int main(void)
{
    struct CMUnitTest tests[KINDS + 1] = {cmocka_unit_test(what_has_no_bound_is_not_known)};
    for (size_t i = 0; i < KINDS; i++)
        tests[i + 1] = (struct CMUnitTest){.name = kinds[i].name,
                                           .test_func = test_kind,
                                           .initial_state = (void *)(uintptr_t)&kinds[i]};
    return _cmocka_run_group_tests("on the way", tests, KINDS + 1, NULL, NULL);
}
