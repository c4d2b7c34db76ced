/* See range.h. */
#include "client/commands/range.h"

#include "client/terminal/text.h"
#include <stdio.h>
#include <string.h>

int range_parse(const char *name, const char *text, long most, struct job_values *out,
                struct err *err)
{
    const char *to = strchr(text, ':'), *count = to ? strchr(to + 1, ':') : NULL;
    char what[48];
    long n = 0;
    *out = (struct job_values){0};
    if (!count || !real_parse(text, (size_t)(to - text), &out->from) ||
        !real_parse(to + 1, (size_t)(count - to) - 1, &out->to)) {
        err_set(err, ERR_USAGE, "the value of --%s must have the form FROM:TO:COUNT, not \"%.60s\"",
                name, text);
        return err_hint(err, "for example, --%s 0:25:200 gives 200 values from 0 to 25", name);
    }
    snprintf(what, sizeof what, "the count in --%s", name);
    if (integer_parse(count + 1, 1, most, what, &n, err))
        return -1;
    if (n > 1 && out->from == out->to) {
        err_set(
            err, ERR_USAGE,
            "the range asks for %ld values of %s, but it starts and ends at the same value, %.6g",
            n, name, out->from);
        return err_hint(err, "give two different ends, or a count of 1");
    }
    out->count = (size_t)n;
    double *values = mem_alloc(out->count, sizeof *values);
    job_values_write(out, values);
    out->values = values;
    return 0;
}
