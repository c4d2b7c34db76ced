#ifndef COMMON_CLI_DURATION_H
#define COMMON_CLI_DURATION_H

#include "common/base/err.h"
#include <stdint.h>

/* "30s", "500ms", "2min", "1h30m", "1:30:00", "2d", "90" (seconds) -> milliseconds.
 * Each unit at most once, the larger ones first. ERR_USAGE on anything else. */
[[nodiscard]] int duration_parse(const char *text, int64_t *ms, struct err *err);

#endif
