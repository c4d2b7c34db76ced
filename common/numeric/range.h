#ifndef COMMON_NUMERIC_RANGE_H
#define COMMON_NUMERIC_RANGE_H

#include <stdbool.h>
#include <stddef.h>

/* Equally spaced values on a linear or logarithmic scale, with the same bits on every machine. */

#define RANGE_RATIO_MAX 1e280 /* of the ends of a logarithmic range */

struct range {
    double from, to;
    size_t count;
    bool is_logarithmic;
};

void range_write(const struct range *v, double *out);

#endif
