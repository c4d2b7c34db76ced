#ifndef COMMON_EXPR_ENCLOSURE_H
#define COMMON_EXPR_ENCLOSURE_H

#include "common/expr/graph.h"
#include "common/simd/isa.h"

/* Error propagation through one operation, in midpoint-radius interval arithmetic. The error of a
 * result bounds its distance from the exact result of any operands within their errors. It covers
 * jumps, and is infinite if a pole is within reach. Operands outside the domain are ignored.
 *
 * An infinite value with the error 0 is a number beyond the range of doubles, as exp(1000) is; with
 * an infinite error nothing is known about it. The error of NaN is NaN. */

#define ENCLOSURE_BLOCK 128

struct enclosure {
    const double *value, *error;
};

struct enclosure_kernel {
    void (*propagate)(enum node_op op, size_t n, struct enclosure a, struct enclosure b,
                      const double *f, double *restrict error);
};
ISA_DECLARE(enclosure_kernel)

/* Writes the errors of f = op(a, b) for n <= ENCLOSURE_BLOCK values. `op` is one of
 * NODE_OPERATIONS; b is a if it has one operand. `error` may not overlap the inputs. */
static inline void enclosure_propagate(enum node_op op, size_t n, struct enclosure a,
                                       struct enclosure b, const double *f, double *restrict error)
{
    enclosure_kernel_for(isa_default())->propagate(op, n, a, b, f, error);
}

#endif
