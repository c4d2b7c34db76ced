#ifndef COMMON_SOLVER_NOISE_SCHEME_TABLE_PEAKS_H
#define COMMON_SOLVER_NOISE_SCHEME_TABLE_PEAKS_H

#include "common/base/buf.h"
#include "common/model/model.h"

/* An isolated peak or dip of a table, along one of its arguments; see narrow_pulses.h. */
struct table_peak {
    int axis;
    double centre, radius; /* the radius leads to its foot */
};

/* Returns an owned buffer with the peaks of derivative `order`, as a NODE_TABLE has it. */
struct buf table_peaks_find(const struct model_table *t, unsigned order);

#endif
