/* A jump may cause further crossings at the same instant: a reset makes the condition of another
 * event true, or puts the solution exactly on the level of a switch. A perturbation shifts all
 * crossings of such a *cascade* by the same time.
 *
 * Each crossing takes a round, and the injection of local errors between two rounds recombines the
 * tangents, to which time_shift refers. They are therefore saved after a crossing, and restored if
 * another one follows. */
#include "common/solver/taylor/integrator/cycle.h"

#include <string.h>

static void copy_lane(const struct system_work *w, double *to, const double *from, size_t rows,
                      size_t k)
{
    for (size_t i = 0; i < rows; i++)
        to[i * w->lanes + k] = from[i * w->lanes + k];
}

void cascade_save(struct system_work *w)
{
    FOR_LANES (k, w->shifted & w->live) {
        copy_lane(w, w->saved_tangent, w->tangent, w->tangent_count * w->state_count, k);
        copy_lane(w, w->saved_local, w->local, w->state_count, k);
        copy_lane(w, w->saved_exponent, w->growth_exponent, count_growth_tangents(w), k);
        w->lane[k].cascade.time = w->program.time[k];
        if ((w->in_trial & lane_bit(k)) != 0) {
            struct cycle_errors *e = &w->cycle[k].errors;
            memcpy(e->saved_image, e->image, sizeof e->image);
        }
    }
    w->shifted = 0;
}

bool cascade_continue(struct system_work *w, size_t k)
{
    const struct cascade *c = &w->lane[k].cascade;
    if (c->time != w->program.time[k])
        return false;
    copy_lane(w, w->tangent, w->saved_tangent, w->tangent_count * w->state_count, k);
    copy_lane(w, w->local, w->saved_local, w->state_count, k);
    copy_lane(w, w->growth_exponent, w->saved_exponent, count_growth_tangents(w), k);
    if ((w->in_trial & lane_bit(k)) != 0) {
        struct cycle_errors *e = &w->cycle[k].errors;
        memcpy(e->image, e->saved_image, sizeof e->image);
    }
    w->shifted |= lane_bit(k);
    return true;
}
