#ifndef CLIENT_RESULTS_LIMITED_H
#define CLIENT_RESULTS_LIMITED_H

#include "client/results/source.h"

/* Describes the accuracy of the limited points in stored results.
 *
 * The correct digits of an output at a point are floor(log10(v/e)), where v and e are the largest
 * magnitude and the largest error among its values there. The point has those of its least accurate
 * output. Python's _summary.py counts in the same way. Points at which a search has found no
 * solution are left to missing.h. */

/* Appends a sentence, unless there is no such point or the results cannot be read. */
void limited_describe(struct source *source, struct buf *text);

#endif
