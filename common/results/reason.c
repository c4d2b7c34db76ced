/* See reason.h. */
#include "common/results/reason.h"

#include "common/base/buf.h"
#include "common/base/number.h"
#include <stdio.h>
#include <string.h>

void reason_extend_fault(char *reason, size_t size, const char *format, ...)
{
    char addition[128], remedy[256];
    FORMAT_ARGUMENTS(addition, sizeof addition, format);
    const size_t fault = strcspn(reason, ";");
    snprintf(remedy, sizeof remedy, "%s", reason + fault);
    snprintf(reason + fault, size - fault, "%s%s", addition, remedy);
}

void reason_add_coordinate(char *reason, size_t size, bool is_first, const char *name, double value)
{
    char number[NUMBER_TEXT];
    number_format(value, number);
    reason_extend_fault(reason, size, "%s %s = %s", is_first ? " at" : ",", name, number);
}
