/* See limited.h. */
#include "client/results/limited.h"

#include "client/advice/advice.h"
#include "client/results/missing.h"
#include "client/results/points.h"
#include "client/terminal/text.h"
#include <math.h>
#include <string.h>

enum { DIGITS_MAX = 16, UNRATED = DIGITS_MAX + 1 };

/* Returns UNRATED for an output that has no significant digits, such as 0, or no errors. */
static uint8_t count_digits(const double *value, const float *error, size_t count)
{
    double magnitude = 0, largest = NAN;
    for (size_t i = 0; i < count; i++) {
        magnitude = fmax(magnitude, fabs(value[i]));
        largest = fmax(largest, error[i]);
    }
    if (isinf(largest))
        return 0;
    if (isnan(largest) || magnitude == 0)
        return UNRATED;
    return (uint8_t)fmin(fmax(log10(magnitude / largest), 0), DIGITS_MAX);
}

/* Counts the limited points among [first, first + count) by their digits. */
static int rate_batch(const struct points *p, uint64_t first, size_t count, const uint8_t *status,
                      uint64_t histogram[UNRATED + 1])
{
    struct buf values AUTO_FINI = {0}, errors AUTO_FINI = {0};
    uint8_t *digits AUTO_FREE = mem_alloc(count, sizeof *digits);
    memset(digits, UNRATED, count);
    for (size_t k = 0; p->source->job->errors && k < p->count; k++) {
        if (points_values(p, k, first, count, status, &values, NULL) != 0 ||
            points_errors(p, k, first, count, status, &errors, NULL) != 0)
            return -1;
        const double *value = (const void *)values.data;
        const float *error = (const void *)errors.data;
        for (size_t i = 0, each = p->values[k]; i < count; i++) {
            const uint8_t own = count_digits(value + i * each, error + i * each, each);
            digits[i] = own < digits[i] ? own : digits[i];
        }
    }
    for (size_t i = 0; i < count; i++)
        histogram[digits[i]] += status[i] == POINT_LIMITED;
    return 0;
}

static int rate_points(struct source *source, uint64_t histogram[UNRATED + 1])
{
    struct points p = {.source = source};
    struct buf status AUTO_FINI = {0};
    for (; p.count < source->job->output_count; p.count++) {
        p.fields[p.count] = p.count;
        p.values[p.count] = job_output_values(source->job, p.count);
    }
    const uint64_t all = job_points(source->job), most = points_batch(&p);
    int rc = points_open(&p, NULL, NULL);
    for (uint64_t at = 0; rc == 0 && at < all; at += most) {
        const size_t n = (size_t)(all - at < most ? all - at : most);
        rc = points_status(&p, at, n, &status, NULL);
        if (rc == 0 && memchr(status.data, POINT_LIMITED, n) != NULL)
            rc = missing_exclude_points(source, at, n, status.data) ||
                 rate_batch(&p, at, n, status.data, histogram);
    }
    return rc;
}

/* Returns the digits of the point that has this rank, in the order of rising accuracy. */
static int find_digits(const uint64_t *histogram, uint64_t rank)
{
    int digits = 0;
    for (; rank >= histogram[digits]; digits++)
        rank -= histogram[digits];
    return digits;
}

static void describe_digits(const uint64_t *histogram, uint64_t rated, struct buf *text)
{
    const int worst = find_digits(histogram, 0), median = find_digits(histogram, rated / 2);
    const char *noun = median == 1 ? "correct digit" : "correct digits";
    if (median == 0)
        buf_str(text, "some values there have no certain digit");
    else if (worst == median)
        buf_printf(text, "the values there have at least %d %s", worst, noun);
    else
        buf_printf(text, "the values there typically have %d %s, and at worst %d", median, noun,
                   worst);
}

void limited_describe(struct source *source, struct buf *text)
{
    uint64_t histogram[UNRATED + 1] = {0};
    char number[TEXT_MAX];
    if (rate_points(source, histogram) != 0)
        return;
    uint64_t rated = 0;
    for (size_t digits = 0; digits <= DIGITS_MAX; digits++)
        rated += histogram[digits];
    const uint64_t count = rated + histogram[UNRATED];
    if (count == 0)
        return;
    buf_printf(text, "the status is limited at %s grid point%s: ", count_format(count, number),
               count == 1 ? "" : "s");
    if (advice_starts_periodic(source->job))
        buf_str(text, ADVICE_UNSTABLE "; ");
    if (rated > 0)
        describe_digits(histogram, rated, text);
    else if (source->job->errors)
        buf_str(text, "see the stored errors");
    else
        buf_str(text, "the values there may be inaccurate, and the job stores no errors");
}
