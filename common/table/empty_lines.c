/* See internal.h: empty lines in a file without times. A spreadsheet saves an empty cell of a
 * single column as an empty line, and skipping that line would shift all later samples in time. */
#include "common/table/internal.h"

static bool is_blank(const struct line *line)
{
    for (size_t i = 0; i < line->len; i++)
        if (line->at[i] != ' ' && line->at[i] != '\t')
            return false;
    return true;
}

/* Returns an empty line of the widest gap between two lines, or 0 if all lines are evenly spaced,
 * as they are in a double-spaced file too. */
static size_t locate_gap(const struct table_source *source, size_t first_line, size_t last_line)
{
    struct lines lines;
    struct line line;
    size_t previous = first_line, narrowest = SIZE_MAX, widest = 0, gap = 0;
    lines_open(&lines, source);
    while (lines_next(&lines, &line) && line.number <= last_line) {
        if (line.number <= previous || is_blank(&line))
            continue;
        size_t distance = line.number - previous;
        narrowest = distance < narrowest ? distance : narrowest;
        if (distance > widest) {
            widest = distance;
            gap = previous + 1;
        }
        previous = line.number;
    }
    lines_close(&lines);
    return widest > narrowest ? gap : 0;
}

void empty_lines_warn(struct table_reader *r, size_t first_line, size_t last_line)
{
    size_t gap = locate_gap(r->source, first_line, last_line);
    if (gap > 0)
        table_warn(r,
                   "the empty line %zu was skipped; if it stands for a missing sample, fill in the "
                   "value, because all later samples are shifted in time",
                   gap);
}
