#ifndef COMMON_SIMD_LANES_VECTOR_H
#define COMMON_SIMD_LANES_VECTOR_H

/* Rows of lanes as vectors, for the files that are compiled once per instruction set. */

#include "common/simd/lanes.h"
#include "common/simd/vector.h"

#ifndef ROW
#define ROW LANES
#endif

#ifndef SPAN
#define SPAN ROW /* the lanes of a row that one call computes */
#endif

#define VECTORS (SPAN / WIDTH)
#define FLIGHT  (VECTORS < 4 ? VECTORS : 4) /* vectors that are worked on at a time, ... */
#define FEW     (WIDTH < 8 && FLIGHT > 2 ? 2 : FLIGHT) /* ... and where each needs many registers */

#define MANY (VECTORS < 8 ? VECTORS : 8) /* ... or only one */

/* Without the pragma GCC turns a loop of stores into a copy through the stack, in halves of vectors
 * that later loads have to wait for. Clang needs none, and would unroll before it knows the count.
 * If such a loop ends the body of another one, GCC may unroll that one too. The innermost loops
 * of a convolution are slower for it, and use a plain `for`. */
#ifdef __clang__
#define UNROLL
#else
#define UNROLL _Pragma("GCC unroll 8")
#endif

// NOLINTNEXTLINE(bugprone-macro-parentheses): g is declared
#define FOR_EACH(g, count) UNROLL for (__typeof__((count) + 0) g = 0; g < (count); g++)

#define EACH   FOR_EACH (g, FLIGHT)
#define GROUPS for (int at = 0; at < VECTORS; at += FLIGHT)

/* Whether any of `count` vectors, from vector g on, has a lane of the set. */
static inline bool has_lanes(uint32_t set, int g, int count)
{
    return (set >> g * WIDTH & UINT32_MAX >> (LANES - count * WIDTH)) != 0;
}

/* Indexing an array gives constant offsets from one address. With pointer arithmetic, GCC would
 * compute the address of each vector separately, and spill them. */
typedef vector vector_row[];

static inline vector get(const double *row, int g)
{
    return (*(const vector_row *)(const void *)row)[g];
}

/* A row from vector g on. Its vectors are then addressed by constant offsets (KEEP_ADDRESS). */
#define FROM(row, g)                                                                               \
    __extension__({                                                                                \
        __typeof__((row) + 0) from_ = (row) + (ptrdiff_t)(g) * WIDTH;                              \
        KEEP_ADDRESS(from_);                                                                       \
        from_;                                                                                     \
    })

/* For a vector that is used more than once. */
static inline vector get_once(const double *row, int g)
{
    vector v = get(row, g);
    KEEP_IN_REGISTER(v);
    return v;
}

static inline void put(double *row, int g, vector v)
{
    (*(vector_row *)(void *)row)[g] = v;
}

#endif
