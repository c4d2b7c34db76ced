#ifndef COMMON_SOLVER_NOISE_STATISTICS_COMBINATIONS_H
#define COMMON_SOLVER_NOISE_STATISTICS_COMBINATIONS_H

#include "common/solver/method/point_table.h"
#include "common/solver/noise/statistics/tally.h"

/* The outputs that combine statistics, such as a correlation coefficient. Their parts come from the
 * same paths, so most of their errors may cancel. The error of the whole is estimated by a
 * jackknife, which leaves out one *batch* of paths at a time (Miller 1974). Path k belongs to batch
 * k modulo the number of batches. Immutable, so threads may share it.
 *
 * Near a pole, a jump or a kink of the combination, the errors of the parts count as independent
 * bounds. So do always those of quantiles, and of means that too few paths determine. */

/* The means of one statistic, for each of its elements. */
struct batched_means {
    const struct tally *tally;
    double
        *sum; /* [element][2][batch] of the fine and the coarse values, minus the tally's shift */
};

struct combinations;

/* Adds nodes to the model, and borrows it; returns owned. */
struct combinations *combinations_create(struct model *m);
void combinations_destroy(struct combinations *c);

/* Returns the number of batches that the observable needs: 0 unless it is a combined mean. */
size_t combinations_count_batches(const struct combinations *c, size_t observable);

/* Stores the combinations of a point, after its other statistics. `means` has an entry for each
 * observable, or is NULL for a point without paths. `times` are those of the point's series. */
void combinations_store(const struct combinations *c, const struct batched_means *means,
                        double share, struct point_table *points, size_t point,
                        const double *times);

#endif
