#ifndef COMMON_MODEL_BUILDER_TABLE_CALLS_H
#define COMMON_MODEL_BUILDER_TABLE_CALLS_H

#include "common/model/builder/builder.h"

/* A table D without an argument means D(t), and D(end) is its value at that number. Neither is
 * likely to be meant if the job also calls the table with a variable, as in D(v). */

/* Notes the call that has just been parsed, from the name w on. The job is ambiguous once the table
 * has had calls of both kinds. `argument` is its first one, or NODE_NONE if none was written. */
void table_calls_note(struct builder *b, struct expr_word w, size_t table, node_id argument);

#endif
