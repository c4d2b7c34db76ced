#ifndef BROKER_RESULTS_EXPAND_H
#define BROKER_RESULTS_EXPAND_H

#include "broker/results/result.h"
#include "common/base/err.h"
#include "common/job/job.h"

/* Expands results that came as leaves (PROTOCOL.md, section 6) into planes, by the solver's own
 * code (common/hill/leaf). Workers are not trusted: leaves that do not expand are refused like any other
 * result that does not fit. */

struct leaf_decoder;

/* Whether results of the job may come as leaves. */
bool expand_is_possible(const struct job *job);

/* Puts planes in place of leaves; a result without leaves stays as it is. *decoder (the job's, NULL
 * before the first) is made when it is needed. The result's release frees the planes, too. -1 with
 * ERR_OTHER when it does not fit its tile. */
int expand_result(struct leaf_decoder **decoder, const struct job *job, struct result *result,
                  struct err *err);

/* Expands the result straight into planes of a band: at[plane] is where the tile's first point
 * goes, and rows of the band have `width` points. The result stays as it is. */
int expand_into(struct leaf_decoder **decoder, const struct job *job, const struct result *result,
                unsigned char *const *at, size_t width, struct err *err);

/* Whether the result consists of leaves still. */
bool expand_is_due(const struct job *job, const struct result *result);

/* Puts the leaves back and frees the planes. */
void expand_undo(struct result *result);

#endif
