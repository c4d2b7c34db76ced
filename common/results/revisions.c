/* See revisions.h. */
#include "common/results/revisions.h"

#include "common/base/number.h"
#include <string.h>

static const char HEADING[] = "solver revisions:";

bool revisions_parse(const char *text, struct revisions *out)
{
    out->count = 0;
    if (strncmp(text, HEADING, strlen(HEADING)) != 0)
        return false;
    text += strlen(HEADING);
    while (text[0] == ' ' && is_digit(text[1])) {
        unsigned revision = 0;
        for (text++; is_digit(*text); text++)
            revision = 10 * revision + (unsigned)(*text - '0');
        revisions_add(out, revision);
    }
    if (strcmp(text, "\n") != 0)
        out->count = 0;
    return out->count > 0;
}

bool revisions_add(struct revisions *revisions, unsigned revision)
{
    for (size_t i = 0; i < revisions->count; i++)
        if (revisions->list[i] == revision)
            return false;
    if (revisions->count == REVISIONS_MAX)
        return false;
    revisions->list[revisions->count++] = revision;
    return true;
}

void revisions_format_list(const struct revisions *revisions, struct buf *out)
{
    for (size_t i = 0; i < revisions->count; i++)
        buf_printf(out, i > 0 ? " %u" : "%u", revisions->list[i]);
}

void revisions_format(const struct revisions *revisions, struct buf *out)
{
    buf_printf(out, "%s ", HEADING);
    revisions_format_list(revisions, out);
    buf_str(out, "\n");
}
