/* See end_step.h. The errors include twice the second-order term that the step omits. */
#include "common/hill/outputs/end_step.h"

#include "common/hill/outputs/monodromy.h"
#include <float.h>
#include <string.h>

#define UNIT (0.5 * DBL_EPSILON)

struct state {
    struct end_value z, dz;
};

static inline struct end_value combine_terms(struct end_value alone, struct end_value by_a,
                                             struct end_value by_q, double a, double q)
{
    return (struct end_value){alone.value + a * by_a.value + q * by_q.value,
                              alone.error + fabs(a) * by_a.error + fabs(q) * by_q.error};
}

static inline double bound_product_error(struct end_value x, struct end_value y)
{
    return fabs(x.value) * y.error + x.error * (fabs(y.value) + y.error);
}

static inline struct state take_step(const struct end_step *s, double a, double q,
                                     struct end_value force, struct state x)
{
    const struct end_value stiffness = combine_terms(s->u, s->v, s->w, a, q);
    const double h = fabs(s->length);
    const double ddz = force.value - stiffness.value * x.z.value - s->damping.value * x.dz.value;
    const double ddz_error =
        force.error + bound_product_error(stiffness, x.z) + bound_product_error(s->damping, x.dz) +
        h * (fabs(stiffness.value * x.dz.value) + fabs(s->damping.value * ddz));
    const double z = x.z.value + s->length * x.dz.value, dz = x.dz.value + s->length * ddz;
    return (struct state){{z, x.z.error + h * (x.dz.error + h * fabs(ddz)) + UNIT * fabs(z)},
                          {dz, x.dz.error + h * ddz_error + UNIT * fabs(dz)}};
}

static void store_entry(struct entry *e, const double *value, const double *error)
{
    e->value = memcpy(e->room[0], value, sizeof e->room[0]);
    e->error = memcpy(e->room[1], error, sizeof e->room[1]);
}

void end_step_advance(const struct end_step *s, const double *a, const double *q, struct entry *z,
                      struct entry *dz)
{
    double value[2][LANES], error[2][LANES];
    for (size_t k = 0; k < LANES; k++) {
        const struct state before = {{z->value[k], z->error[k]}, {dz->value[k], dz->error[k]}};
        const struct state after = take_step(s, a[k], q[k], (struct end_value){0, 0}, before);
        value[0][k] = after.z.value;
        error[0][k] = after.z.error;
        value[1][k] = after.dz.value;
        error[1][k] = after.dz.error;
    }
    store_entry(z, value[0], error[0]);
    store_entry(dz, value[1], error[1]);
}

void end_step_advance_forced(const struct end_step *s, double a, double q, double state[2],
                             double error[2])
{
    const struct end_value force = combine_terms(s->force, s->force_by_a, s->force_by_q, a, q);
    const struct state after =
        take_step(s, a, q, force, (struct state){{state[0], error[0]}, {state[1], error[1]}});
    state[0] = after.z.value;
    error[0] = after.z.error;
    state[1] = after.dz.value;
    error[1] = after.dz.error;
}
