#include "common/reference/switches.h"

#include "common/base/buf.h"
#include "common/reference/equation.h"
#include <math.h>

static bool depends_on_time_alone(const struct expr *e)
{
    for (size_t i = 0; i < INPUTS_MAX; i++)
        if (i != INPUT_T && i != INPUT_A && i != INPUT_Q && expr_uses(e, i))
            return false;
    return expr_uses(e, INPUT_T) != 0;
}

void reference_switches_add(struct reference_switches *s, const struct expr *e, bool is_in_drive)
{
    for (size_t i = 0; e != NULL && i < expr_step_count(e); i++) {
        struct expr_switch found;
        if (!expr_switch(e, i, &found))
            continue;
        if (!depends_on_time_alone(found.argument)) {
            expr_destroy(found.argument);
            continue;
        }
        s->all = mem_resize(s->all, s->count + 1, sizeof *s->all);
        s->all[s->count++] = (struct reference_switch){found, is_in_drive};
    }
}

void reference_switches_fini(struct reference_switches *s)
{
    for (size_t i = 0; i < s->count; i++)
        expr_destroy(s->all[i].of.argument);
    mem_free(s->all);
}

/* Returns a number that identifies the interval between two levels which holds the argument, and
 * the direction in which the argument moves. */
static double classify(const struct expr_switch *s, double a, double q, double t)
{
    double value, slope = 0;
    const double *input[INPUTS_MAX] = {[INPUT_T] = &t, [INPUT_A] = &a, [INPUT_Q] = &q};
    double *const gradient[INPUTS_MAX] = {[INPUT_T] = &slope};
    expr_eval_grad(s->argument, 1, input, &value, gradient, NULL);
    double interval = s->every > 0 ? floor((value - s->at) / s->every) : (double)(value >= s->at);
    return isfinite(interval) ? 2 * interval + (slope > 0) : 0;
}

double reference_switches_find(const struct reference_switches *s, double a, double q, double shift,
                               double from, double to)
{
    double first = (double)INFINITY;
    for (size_t i = 0; i < s->count && from < to; i++) {
        const struct expr_switch *candidate = &s->all[i].of;
        double offset = s->all[i].is_in_drive ? shift : 0, low = from;
        double before = classify(candidate, a, q, from - offset);
        if (classify(candidate, a, q, to - offset) == before)
            continue;
        for (int halvings = 0; halvings < 64; halvings++) {
            double middle = 0.5 * (low + to);
            if (classify(candidate, a, q, middle - offset) == before)
                low = middle;
            else
                to = middle;
        }
        first = to;
    }
    return first;
}
