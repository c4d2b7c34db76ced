#ifndef COMMON_HILL_DRIVE_TERM_H
#define COMMON_HILL_DRIVE_TERM_H

#include "common/model/evaluator.h"

/* A node of the time and of the background's states, with its evaluator. Input 0 is the time, and
 * input 1 + k is state k. Transparent. */
struct term {
    struct expr_graph *graph; /* borrowed; the arguments of switches are added to it */
    node_id node;
    uint64_t inputs; /* a bit for each one that it uses */
    struct evaluator *evaluator;
};

struct term *term_create(struct expr_graph *g, node_id node);
void term_destroy(struct term *t);

static inline bool term_uses(const struct term *t, size_t input)
{
    return (t->inputs >> input & 1) != 0;
}

/* Takes in[input][i] for i < n, and reads only the inputs that the term uses. Writes the values,
 * their rounding errors, and each partial derivative whose slope[input] is not NULL. */
void term_linearise(const struct term *t, size_t n, const double *const *in, double *value,
                    double *const *slope, double *rounding);

/* Returns the value at in[input]. Unless `error` is NULL, it receives an enclosure of the rounding
 * errors and of that error of the time. */
double term_value(const struct term *t, const double *in, double time_error, double *error);

/* An operation that samples may fail to resolve. */
struct term_switch {
    struct term *argument;
    enum switch_kind {
        SWITCH_BREAK =
            1,          /* it is not smooth where the argument is `at` plus multiples of `every` */
        SWITCH_FEATURE, /* it may have a narrow peak or edge where the argument is nearest to 0 */
    } kind;
    double at, every; /* every = 0: there is only one level */
    bool jumps;
};

/* Returns an owned list, inner operations first. It ends with an argument that is NULL. The caller
 * destroys the arguments. */
struct term_switch *term_list_switches(const struct term *t);

#endif
