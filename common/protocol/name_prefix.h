#ifndef COMMON_PROTOCOL_NAME_PREFIX_H
#define COMMON_PROTOCOL_NAME_PREFIX_H

#include <stdbool.h>

/* Whether the word is a job's name, or a prefix of it that does not end inside a number: "run1"
 * matches "run1" and "run1-fine", but neither "run10" nor "run1.5". */
bool name_prefix_matches(const char *word, const char *name);

#endif
