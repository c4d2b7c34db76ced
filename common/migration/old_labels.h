#ifndef COMMON_MIGRATION_OLD_LABELS_H
#define COMMON_MIGRATION_OLD_LABELS_H

#include <stdbool.h>

/* Whether `text` is a label as releases up to 0.8.0 stored it, so that it still selects its row.
 * That spelling has the ASCII look-alikes of signs, dashes and spaces, as 2x3 has, and no quotation
 * marks around it. A character above U+FFFF is "?" or "??" in it. */
bool old_labels_match(const char *label, const char *text);

#endif
