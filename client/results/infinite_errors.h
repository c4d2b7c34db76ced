#ifndef CLIENT_RESULTS_INFINITE_ERRORS_H
#define CLIENT_RESULTS_INFINITE_ERRORS_H

#include "client/results/source.h"

/* Describes the infinite errors in stored results. Files hold no causes, so the first affected
 * point of each output is solved again, for at most ten processor seconds in all. Points at which a
 * search has found no solution are left to missing.h. */

typedef void infinite_errors_report_fn(void *arg, const char *text);

/* Reports one sentence for each output that has infinite errors. Under local control, which gives
 * no errors, it reports the causes at the first limited point. Returns whether there is one. */
bool infinite_errors_describe(struct source *source, infinite_errors_report_fn *report, void *arg);

#endif
