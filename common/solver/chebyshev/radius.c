/* See radius.h. Each state is perturbed in proportion to its own size, so that fields in very
 * different units stay in the linear range. All sums run in the order of the states. */
#include "common/solver/chebyshev/radius.h"

#include "common/base/arena.h"
#include "common/base/extremes.h"
#include "common/simd/lanes.h"
#include <float.h>
#include <math.h>

#define PERTURBATION   0x1p-26 /* of the scale of a state, on average */
#define FLOOR_SHARE    1e-3    /* of the largest state, in that scale */
#define AGREEMENT      0.01    /* of two consecutive estimates */
#define ITERATIONS_MAX 50
#define MEMORY         8 /* the weight of the last mode, relative to new noise */

void chebyshev_radius_init(struct chebyshev_radius *r, size_t states, size_t lanes)
{
    *r = (struct chebyshev_radius){.iterations_max = ITERATIONS_MAX,
                                   .mode = lanes_array(states * lanes),
                                   .scale = lanes_array(states * lanes)};
}

void chebyshev_radius_fini(struct chebyshev_radius *r)
{
    mem_free(r->mode);
    mem_free(r->scale);
}

/* Returns a number between -1 and 1 that varies irregularly with the state. */
static double scatter(size_t state)
{
    const uint32_t x = (uint32_t)(state + 1) * 2654435761U;
    return (double)((x ^ x >> 15) * 2246822519U) * 0x1p-31 - 1;
}

/* A system that starts at 0 takes its scale from the change in a step. */
static void set_scales(const struct chebyshev_radius *r, const struct chebyshev_rates *rates,
                       const struct chebyshev_start *start, size_t k)
{
    const size_t count = rates->states * rates->lanes;
    double largest = 0, change = 0;
    for (size_t i = k; i < count; i += rates->lanes) {
        largest = find_greater(fabs(start->state[i]), largest);
        change = find_greater(fabs(start->length[k] * start->rate[i]), change);
    }
    const double floor = FLOOR_SHARE * (largest > 0 ? largest : change > 0 ? change : 1);
    for (size_t i = k; i < count; i += rates->lanes)
        r->scale[i] = fabs(start->state[i]) + floor;
}

/* Adds noise to the last mode, since the stiffest place may have moved. Returns the root mean
 * square of the sum. That of the last mode is the last estimate without its margin. */
static double seed_mode(const struct chebyshev_radius *r, const struct chebyshev_rates *rates,
                        size_t k)
{
    const bool has_mode = r->value[k] > DBL_MIN;
    const double weight = has_mode ? MEMORY / r->value[k] : 0;
    double sum = 0;
    for (size_t state = 0, i = k; state < rates->states; state++, i += rates->lanes) {
        r->mode[i] = (has_mode ? weight * r->mode[i] : 0) + scatter(state);
        sum += r->mode[i] * r->mode[i];
    }
    return sqrt(sum / (double)rates->states);
}

/* Replaces the mode by the image of its normalised form, and returns the size of that image. */
static double map_mode(struct chebyshev_radius *r, const struct chebyshev_rates *rates,
                       const struct chebyshev_start *start, size_t k, double size)
{
    double sum = 0, overlap = 0;
    for (size_t i = k; i < rates->states * rates->lanes; i += rates->lanes) {
        const double image = (rates->rate[i] - start->rate[i]) / (PERTURBATION * r->scale[i]);
        overlap += image * r->mode[i];
        sum += image * image;
        r->mode[i] = image;
    }
    const double radius = sqrt(sum / (double)rates->states);
    r->cosine[k] = overlap / ((double)rates->states * size * radius);
    return radius;
}

void chebyshev_radius_estimate(struct chebyshev_radius *r, const struct chebyshev_rates *rates,
                               const struct chebyshev_start *start, uint32_t lanes)
{
    const size_t count = rates->states * rates->lanes;
    double size[CHEBYSHEV_LANES_MAX] = {0};
    for (size_t k = 0; k < rates->lanes; k++)
        if ((lanes >> k & 1) != 0) {
            set_scales(r, rates, start, k);
            size[k] = seed_mode(r, rates, k);
        }
    for (int n = 1; lanes != 0; n++) {
        for (size_t k = 0; k < rates->lanes; k++)
            for (size_t i = k; (lanes >> k & 1) != 0 && i < count; i += rates->lanes)
                rates->argument[i] =
                    start->state[i] + PERTURBATION / size[k] * r->mode[i] * r->scale[i];
        rates->evaluate(rates->context);
        for (size_t k = 0; k < rates->lanes; k++) {
            if ((lanes >> k & 1) == 0)
                continue;
            const double radius = map_mode(r, rates, start, k, size[k]);
            const bool agrees = n > 1 && fabs(radius - size[k]) <= AGREEMENT * radius;
            r->mean[k] = sqrt(radius * size[k]);
            size[k] = radius;
            r->value[k] = isfinite(radius) ? CHEBYSHEV_RADIUS_MARGIN * radius + DBL_MIN : NAN;
            r->iterations[k] = n;
            if (agrees || n == r->iterations_max || !(r->value[k] > DBL_MIN))
                lanes &= ~((uint32_t)1 << k);
        }
        cancel_poll();
    }
}
