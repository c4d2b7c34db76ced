#ifndef COMMON_MODEL_REWRITE_DOSE_SUM_H
#define COMMON_MODEL_REWRITE_DOSE_SUM_H

#include "common/model/model.h"

/* Replaces each long sum of doses a[j] step(t - t[j]) exp(r (t - t[j])) in the right-hand sides by
 * one exponential. Between t[i] and t[i + 1], the sum is A[i] exp(r (t - t[i])), where
 *
 *     A[i] = A[i - 1] exp(r (t[i] - t[i - 1])) + a[i].
 *
 * The A[i] are point nodes, so they carry their rounding errors. The times must be numbers, but the
 * amounts and the rate may depend on parameters. Doses with several rates are left as they are,
 * because regrouping their terms would lose digits. The restrictions in step_table.h apply too. */
void dose_sum_rewrite(struct model *m);

#endif
