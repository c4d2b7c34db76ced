/* The variational equation describes only small errors. Once the nonlinear remainder of f matters,
 * the exact solution may be anywhere, even if the computed one later settles on an attractor and
 * its error estimate shrinks. All later errors of that attempt are then infinite. */
#include "common/solver/taylor/internal.h"

#include <math.h>

#define REMAINDER_MAX   0.03 /* of the error, per step: the nonlinear part of its growth */
#define REMAINDER_FLOOR 1e-6 /* of the solution's range: a smaller remainder does not matter */

struct perturbation {
    double z, dz;     /* the state before it */
    double error;     /* of z */
    double predicted; /* f at the perturbed state, to first order */
};

static struct perturbation perturb_lane(struct ode_work *w, size_t k)
{
    const struct taylor_rows *r = &w->equation.component[w->o->first];
    const struct taylor_errors *e = &w->errors[w->o->first];
    const double z = ode_work_total_error(e, k, 0, w->steps[k]);
    const double dz = copysign(ode_work_total_error(e, k, 1, w->steps[k]), e->method[1][k]);
    struct perturbation p = {r->z[k], r->dz[k], z, r->dz[LANES + k]};
    p.predicted += (r->by_z != NULL ? r->by_z[k] * z : 0);
    p.predicted += (r->by_dz != NULL ? r->by_dz[k] * dz : 0);
    r->z[k] += z;
    r->dz[k] += dz;
    return p;
}

static void judge_lane(struct ode_work *w, size_t k, const struct perturbation *p)
{
    const struct taylor_rows *r = &w->equation.component[w->o->first];
    struct taylor_errors *e = &w->errors[w->o->first];
    const double remainder = fabs(r->dz[LANES + k] - p->predicted) * w->h[k] * w->h[k];
    const double range = find_lesser(e->size[k], e->speed[k] / sqrt(e->stiffness[k]));
    if (remainder > REMAINDER_MAX * p->error && remainder > REMAINDER_FLOOR * range)
        e->largest[k] = INFINITY;
    r->z[k] = p->z;
    r->dz[k] = p->dz;
}

void remainder_check(struct ode_work *w, uint32_t lanes)
{
    struct perturbation perturbation[LANES];
    for (size_t k = 0; k < LANES; k++)
        if (w->ending[k] == ENDING_NEW || isinf(w->errors[w->o->first].largest[k]))
            lanes &= ~(1U << k);
    if (lanes == 0)
        return;
    tape_run_start(w->equation.tape);
    for (size_t k = 0; k < LANES; k++)
        if ((lanes >> k & 1) != 0)
            perturbation[k] = perturb_lane(w, k);
    tape_run_start(w->equation.tape);
    for (size_t k = 0; k < LANES; k++)
        if ((lanes >> k & 1) != 0)
            judge_lane(w, k, &perturbation[k]);
}
