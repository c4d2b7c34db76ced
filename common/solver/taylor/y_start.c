/* y of a coupled equation, brought from the start of y.t to the first time of z, on one lane. */
#include "common/solver/taylor/internal.h"

#include "common/base/arena.h"
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#define STEPS_MOST 1000000
#define TERM_LEAST (-56.0) /* log2 of a step's last terms over the size */

static int refuse_y(struct err *err, double t, double unit)
{
    err_set(err, ERR_JOB_REFUSED, "the background solution y cannot be continued beyond t = %.9g",
            t * unit);
    if (err != NULL)
        snprintf(err->path, sizeof err->path, "y.f");
    return -1;
}

/* What one lane needs; the others stand still. */
struct flow {
    struct equation equation;
    const struct taylor *taylor;
    struct taylor_errors *errors;
    _Alignas(64) tape_row h, trusted, tolerance, steps;
};

static double step_y(struct flow *f, double stop, int *is_last)
{
    const struct taylor_rows *r = &f->equation.component[0];
    double t = f->equation.t[0], rest = stop - t;
    tape_run(f->equation.tape);
    f->taylor->settle(r, f->errors, f->equation.order, f->h, f->trusted, NULL);
    f->h[0] = 4 * rest;
    f->taylor->choose(r, f->errors, f->equation.order, f->tolerance, f->h);
    *is_last = rest <= SAFE * f->h[0];
    f->trusted[0] = !*is_last;
    f->h[0] = *is_last ? rest : fmin((t + f->h[0]) - t, 0.6 * rest);
    if (!(f->h[0] > 0))
        return t;
    f->taylor->move(r, f->errors, f->equation.order, f->h, f->steps);
    return f->equation.t[0] = *is_last ? stop : t + f->h[0];
}

static int bring_y(struct flow *f, struct ode *o, const struct ode_spec *spec, struct err *err)
{
    const struct taylor_rows *r = &f->equation.component[0];
    double t = f->equation.t[0] = spec->y_from / o->unit;
    r->z[0] = spec->y_start[0];
    r->dz[0] = spec->y_start[1] * o->unit;
    ode_work_add_error(f->errors, 0, spec->y_start_error[0], spec->y_start_error[1] * o->unit);
    f->errors->size[0] = fmax(fabs(r->z[0]), DBL_MIN);
    f->errors->share[0] = 0x1p-56;
    f->errors->speed[0] = fmax(fabs(r->dz[0]), DBL_MIN);
    for (size_t k = 0; k < LANES; k++)
        f->tolerance[k] = TERM_LEAST;
    while (t < o->from) {
        double stop = o->from, before = t;
        for (size_t i = o->break_count; i-- > 0;)
            if (o->breaks[i] > t && o->breaks[i] < stop)
                stop = o->breaks[i];
        int is_last = 0;
        while (!is_last && f->steps[0]++ < STEPS_MOST) {
            cancel_poll();
            t = step_y(f, stop, &is_last);
            if (!(t > before) || !isfinite(r->z[0]))
                return refuse_y(err, t, o->unit);
            before = t;
        }
        if (!is_last)
            return refuse_y(err, t, o->unit);
    }
    o->y_start[0] = r->z[0];
    o->y_start[1] = r->dz[0];
    for (int i = 0; i < 2; i++)
        o->y_error[i] = sqrt(f->errors->method[2 * i][0]) +
                        sqrt(f->steps[0] * f->errors->rounding[2 * i][0]) +
                        8 * UNIT * fabs(i == 0 ? r->z[0] : r->dz[0]);
    return 0;
}

int y_start_find(struct ode *o, const struct ode_spec *spec, struct err *err)
{
    struct flow *f = (void *)lanes_array(sizeof *f / sizeof(double) + 1);
    f->errors = (void *)lanes_array(sizeof *f->errors / sizeof(double));
    f->taylor = taylor_for(ISA_PORTABLE);
    equation_init(&f->equation, o, 0, ISA_PORTABLE);
    equation_select_lanes(&f->equation, 1);
    int result = bring_y(f, o, spec, err);
    equation_fini(&f->equation);
    mem_free(f->errors);
    mem_free(f);
    return result;
}
