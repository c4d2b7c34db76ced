#ifndef COMMON_RESULTS_REASON_H
#define COMMON_RESULTS_REASON_H

/* The reason why a point failed, as a user reads it: "fault" or "fault; remedy". */

#include <stddef.h>

/* Appends to the fault, before the remedy. What does not fit into `size` bytes is cut off. */
void reason_extend_fault(char *reason, size_t size, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

#endif
