#ifndef COMMON_SOLVER_TAYLOR_SYSTEM_PACK_H
#define COMMON_SOLVER_TAYLOR_SYSTEM_PACK_H

#include "common/solver/taylor/system/lanes.h"

/* A pack is a register of doubles or, with SINGLE_PRECISION, of floats. It then holds the lanes of
 * PARTS = 2 vectors. */

#ifdef SINGLE_PRECISION

#define PARTS 2

typedef float real;
typedef float pack __attribute__((vector_size(VECTOR_BYTES)));
typedef int32_t pack_bits __attribute__((vector_size(VECTOR_BYTES)));
typedef double wide_vector __attribute__((vector_size(PARTS * VECTOR_BYTES)));

union parts {
    vector part[PARTS];
    wide_vector whole;
};

static inline pack pack_from(const vector part[PARTS])
{
    const union parts parts = {{part[0], part[1]}};
    return __builtin_convertvector(parts.whole, pack);
}

static inline void unpack(pack x, vector part[PARTS])
{
    const union parts parts = {.whole = __builtin_convertvector(x, wide_vector)};
    part[0] = parts.part[0];
    part[1] = parts.part[1];
}

static inline pack pack_absolute(pack x)
{
    return (pack)((pack_bits)x & INT32_MAX);
}

#else

#define PARTS 1

typedef double real;
typedef vector pack;
typedef bits pack_bits;

static inline pack pack_from(const vector part[PARTS])
{
    return part[0];
}

static inline void unpack(pack x, vector part[PARTS])
{
    part[0] = x;
}

static inline pack pack_absolute(pack x)
{
    return absolute(x);
}

#endif

static inline pack pack_keep(pack_bits mask, pack x)
{
    return (pack)((pack_bits)x & mask);
}

#endif
