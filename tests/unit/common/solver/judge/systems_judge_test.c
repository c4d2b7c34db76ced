/* Solves random jobs with `equations` through the public API, and compares every number with an
 * independent reference. A stated error must cover the true one, and no point may fail.
 *
 * Where the reference disagrees, it is computed again with other steps. The number is not judged
 * if the two references differ by enough to explain that. See tests/README.md for the variables
 * that select longer runs. */
#include "client/library/hillsweep.h"
#include "tests/unit/common/solver/judge/trajectory.h"

#include <float.h>
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define WELL_CONDITIONED 1e-6     /* a value's relative true error */
#define DECADES          20       /* of the histogram of stated over true errors */
#define SINGLE_KIND      "single" /* points of several families, each in a call of its own */

struct tally {
    size_t jobs, points, limited, failed, without_reference;
    size_t numbers, infinite, unjudged, uncovered, uncovered_strict, tight;
    size_t needless; /* infinite errors of well-conditioned values */
    size_t ratio[DECADES];
    double worst; /* the largest true error over the stated one */
};

struct solved {
    double value[RANDOM_QUANTITIES][RANDOM_POINTS * RANDOM_TIMES];
    float error[RANDOM_QUANTITIES][RANDOM_POINTS * RANDOM_TIMES];
    uint8_t status[RANDOM_POINTS];
    struct hillsweep_error fault;
};

static size_t setting(const char *name, size_t otherwise)
{
    const char *text = getenv(name);
    return text != NULL ? strtoull(text, NULL, 0) : otherwise;
}

/* Solves the grid, or each of its points in a call of its own. */
static bool solve_job(const struct random_job *job, const char *json, bool is_alone,
                      struct solved *s)
{
    struct hillsweep_plan *plan;
    double *value[RANDOM_QUANTITIES];
    float *error[RANDOM_QUANTITIES];
    int result = 0;
    if (hillsweep_plan_create(json, strlen(json), NULL, &plan, &s->fault) != 0)
        return false;
    for (size_t i = 0; result == 0 && i < (is_alone ? RANDOM_POINTS : 1); i++) {
        for (size_t k = 0; k < job->quantity_count; k++) {
            value[k] = s->value[k] + i * random_quantity_length(&job->quantity[k]);
            error[k] = s->error[k] + i * random_quantity_length(&job->quantity[k]);
        }
        result = is_alone
                     ? hillsweep_points(plan, 1, (const double *[]){job->p + i}, value, error,
                                        s->status + i, &s->fault)
                     : hillsweep_solve(plan, value, error, s->status, 1, NULL, NULL, &s->fault);
    }
    hillsweep_plan_destroy(plan);
    return result == 0;
}

struct comparison {
    double value, error;
    long double truth[2], resolution;
};

/* Returns whether the number is acceptable. */
static bool judge_number(struct tally *t, struct comparison c, double tolerance)
{
    const long double truth = c.truth[0], rounding = 8 * LDBL_EPSILON * fabsl(truth);
    const double doubt = (double)(fabsl(truth - c.truth[1]) + rounding + c.resolution);
    const double miss = (double)fabsl(c.value - truth);
    const bool is_absent = isnan(c.value) && isnan(truth) && isnan(c.truth[1]);
    t->numbers++;
    t->infinite += isinf(c.error) != 0;
    t->needless += isinf(c.error) && miss <= WELL_CONDITIONED * (double)fabsl(truth);
    t->tight += is_absent;
    if (isinf(c.error) || is_absent)
        return true;
    if (!isnan(truth) != !isnan(c.truth[1]) || (isnan(truth) && c.resolution > 0) ||
        (4 * doubt > c.error && miss > c.error && miss <= 20 * doubt + c.error)) {
        t->unjudged++;
        return true;
    }
    if (miss > 0 && c.error > 0) {
        t->ratio[(int)fmin(fmax(log10(c.error / miss), 0), DECADES - 1)]++;
        t->worst = fmax(t->worst, 4 * doubt > c.error ? 0 : miss / c.error);
    }
    t->tight += c.error <= 1000 * miss || c.error <= tolerance * (double)fabsl(truth);
    return miss <= c.error + doubt;
}

/* Returns the number of uncovered numbers, and prints the first `shown` of them. */
static size_t judge_numbers(struct tally *t, const struct random_job *job, const struct solved *s,
                            size_t point, const struct reference_outputs reference[2], size_t shown)
{
    size_t uncovered = 0;
    for (size_t k = 0; k < job->quantity_count; k++) {
        const size_t length = random_quantity_length(&job->quantity[k]);
        for (size_t i = 0; i < length; i++) {
            const struct comparison c = {s->value[k][point * length + i],
                                         s->error[k][point * length + i],
                                         {reference[0].value[k][i], reference[1].value[k][i]},
                                         reference[0].resolution[k][i]};
            if (!judge_number(t, c, job->tolerance) && uncovered++ < shown)
                print_message("o%zu[%zu][%zu] is %.17g +- %.3g, not %.20Lg\n", k, point, i, c.value,
                              c.error, c.truth[0]);
        }
    }
    return uncovered;
}

/* The second reference is a copy of the first unless that disagrees with the solver. */
static bool find_references(const struct random_job *job, const struct solved *s, size_t point,
                            struct reference_outputs reference[2])
{
    struct tally trial = {0};
    if (!reference_outputs_compute(job, job->p[point], 0, &reference[0]))
        return false;
    reference[1] = reference[0];
    return judge_numbers(&trial, job, s, point, reference, 0) == 0 ||
           reference_outputs_compute(job, job->p[point], 1, &reference[1]);
}

/* Returns whether the point is acceptable. */
static bool judge_point(struct tally *t, const struct random_job *job, const struct solved *s,
                        size_t point)
{
    struct reference_outputs reference[2];
    if (!find_references(job, s, point, reference)) {
        t->without_reference++;
        return true;
    }
    t->points++;
    t->limited += s->status[point] == HILLSWEEP_POINT_LIMITED;
    if (s->status[point] == HILLSWEEP_POINT_FAILED) {
        print_message("point %zu failed: %s\n", point, s->fault.text);
        t->failed++;
        return false;
    }
    const size_t uncovered = judge_numbers(t, job, s, point, reference, 3);
    t->uncovered += uncovered;
    t->uncovered_strict += job->is_linear || job->state_count <= 2 ? uncovered : 0;
    return uncovered == 0;
}

static void show_job(const char *family, size_t seed, const char *json)
{
    const char *folder = getenv("JUDGE_FOLDER");
    char path[1024];
    print_message("in JUDGE_KIND=%s JUDGE_SEED=%zu JUDGE_JOBS=1\n%s", family, seed,
                  folder == NULL ? json : "");
    if (folder == NULL)
        return;
    snprintf(path, sizeof path, "%s/%s-%zu.json", folder, family, seed);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs(json, file);
    assert_int_equal(fclose(file), 0);
}

static void judge_job(struct tally *t, size_t family, size_t seed, bool is_alone)
{
    struct random_job *job = mem_alloc(1, sizeof *job);
    struct solved solved;
    struct buf json = {0};
    random_job_draw(job, family, seed);
    random_job_format(job, &json);
    const bool is_solved = solve_job(job, buf_text(&json), is_alone, &solved);
    bool is_right = is_solved;
    t->jobs++;
    if (!is_solved) {
        print_message("refused: %s: %s\n", solved.fault.path, solved.fault.text);
        t->failed += RANDOM_POINTS;
    }
    for (size_t point = 0; point < RANDOM_POINTS && is_solved; point++)
        is_right &= judge_point(t, job, &solved, point);
    if (!is_right)
        show_job(is_alone ? SINGLE_KIND : random_family_name(family), seed, buf_text(&json));
    buf_fini(&json);
    mem_free(job);
}

static void report(const char *family, const struct tally *t)
{
    size_t compared = 0, below = 0, median = 0;
    for (size_t i = 0; i < DECADES; i++)
        compared += t->ratio[i];
    while (2 * (below += t->ratio[median]) < compared)
        median++;
    const double numbers = (double)t->numbers;
    print_message("%-12s %zu points: %zu failed, %zu limited; %zu more without a reference\n",
                  family, t->points, t->failed, t->limited, t->without_reference);
    print_message("%-12s %zu numbers: %zu uncovered, %.2f%% infinite (%.2f%% with 6 right digits), "
                  "%.2f%% not judged, %.1f%% tight; median stated/true below 1e%zu, "
                  "largest true/stated %.2g\n",
                  family, t->numbers, t->uncovered, 100 * (double)t->infinite / numbers,
                  100 * (double)t->needless / numbers, 100 * (double)t->unjudged / numbers,
                  100 * (double)t->tight / numbers, median + 1, t->worst);
}

static void expect_coverage(const char *kind, const struct tally *t)
{
    report(kind, t);
    assert_int_equal(t->failed, 0);
    assert_int_equal(t->uncovered_strict, 0);
    assert_true(t->uncovered <= t->numbers / 10000);
    assert_true(t->numbers > 2 * (t->infinite + t->unjudged));
    assert_true(t->numbers < 2 * t->tight);
    if (strcmp(kind, "chaos") != 0 && strcmp(kind, "cycles") != 0) /* chaotic values may agree */
        assert_true(t->needless <= t->numbers / 100);
    assert_true(t->without_reference <= t->points / 100 + 1);
}

static bool needs_more_jobs(const struct tally *t, size_t jobs)
{
    return t->jobs < setting("JUDGE_JOBS", jobs) ||
           (t->numbers < setting("JUDGE_NUMBERS", 0) && t->failed < 100);
}

static void judge_family(void **state)
{
    const size_t family = *(size_t *)*state, seed = setting("JUDGE_SEED", 1);
    struct tally t = {0};
    while (needs_more_jobs(&t, random_family_jobs(family)))
        judge_job(&t, family, seed + t.jobs, false);
    expect_coverage(random_family_name(family), &t);
}

static size_t find_family(const char *name)
{
    size_t family = 0;
    while (strcmp(random_family_name(family), name) != 0)
        family++;
    return family;
}

static void judge_single_points(void **state)
{
    static const char *const families[] = {"linear",     "nonlinear",   "scales",
                                           "reductions", "expressions", "chaos",
                                           "extremes",   "shear",       "pulses"};
    const size_t count = sizeof families / sizeof *families, first = setting("JUDGE_SEED", 1);
    struct tally t = {0};
    (void)state;
    for (size_t seed = first; needs_more_jobs(&t, 4 * count); seed++)
        judge_job(&t, find_family(families[seed % count]), seed, true);
    expect_coverage(SINGLE_KIND, &t);
}

static void judge_known_hard_jobs(void **state)
{
    static const struct {
        const char *family;
        size_t seed;
    } jobs[] = {
        {"events", 50159},      /* a reset makes the stop condition true */
        {"extremes", 200307},   /* the maximum is the initial value 0 */
        {"extremes", 500057},   /* a small maximum follows a start from rest, ... */
        {"extremes", 610032},   /* ... within the first step of the reference */
        {"pulses", 75},         /* a point is repeated at the smallest local tolerance */
        {"reductions", 310433}, /* the function overflows away from its minimum */
        {"reductions", 310609}, /* the mean overflows */
        {"shear", 1426},        /* a long step leaves for an orbit that diverges */
        {"shear", 3460},        /* truncated tangents miss the drift of the phase */
    };
    struct tally t = {0};
    (void)state;
    for (size_t i = 0; i < sizeof jobs / sizeof *jobs; i++)
        judge_job(&t, find_family(jobs[i].family), jobs[i].seed, false);
    assert_int_equal(t.points, t.jobs * RANDOM_POINTS);
    assert_int_equal(t.failed + t.uncovered, 0);
}

int main(void)
{
    enum { FAMILIES_MAX = 24 };
    const char *only = getenv("JUDGE_KIND");
    struct CMUnitTest tests[FAMILIES_MAX];
    size_t family[FAMILIES_MAX], count = 0;
    if (LDBL_MANT_DIG < 64) {
        puts("the reference needs a long double that is wider than a double");
        return 1;
    }
    for (size_t i = 0; random_family_name(i) != NULL; i++) {
        if (only != NULL && strcmp(only, random_family_name(i)) != 0)
            continue;
        family[count] = i;
        tests[count] =
            (struct CMUnitTest){random_family_name(i), judge_family, NULL, NULL, &family[count]};
        count++;
    }
    if (only == NULL || strcmp(only, SINGLE_KIND) == 0)
        tests[count++] = (struct CMUnitTest)cmocka_unit_test(judge_single_points);
    if (only == NULL)
        tests[count++] = (struct CMUnitTest)cmocka_unit_test(judge_known_hard_jobs);
    return count > 0 ? _cmocka_run_group_tests("systems", tests, count, NULL, NULL) : 1;
}
