/* See internal.h: LabVIEW measurement files (.lvm). Their header has a number for each channel in
 * lines such as "Samples" and "Delta_X", which would pass for rows. The data begin below the line
 * of column names, which starts with X_Value. */
#include "common/table/internal.h"

#include <math.h>
#include <string.h>

static bool starts_with(const struct line *line, const char *text)
{
    return line->len >= strlen(text) && memcmp(line->at, text, strlen(text)) == 0;
}

size_t labview_header_lines(const struct sample *s, enum separator *separator)
{
    bool is_labview = false;
    for (size_t i = 0; i < s->count; i++) {
        const struct line *line = &s->lines[i];
        bool has_commas = starts_with(line, "X_Value,");
        is_labview |= starts_with(line, "***End_of_Header***");
        if (is_labview && (has_commas || starts_with(line, "X_Value\t"))) {
            *separator = has_commas ? SEPARATOR_COMMA : SEPARATOR_TAB;
            return i + 1;
        }
    }
    return 0;
}

/* Returns the header's number for the channel of w, or the fallback. */
static double read_channel_number(const struct table_reader *r, const char *label, double fallback)
{
    const struct layout *l = &r->layout;
    struct cells cells;
    double value;
    for (size_t i = 0; i < l->labview_lines; i++) {
        cells_cut_head(&r->sample.lines[i], l->separator, &cells);
        if (l->w < cells.count && cell_is(&cells.all[0], label) &&
            numeral_read(&cells.all[l->w], l->decimal, &value) && isfinite(value))
            return value;
    }
    return fallback;
}

int labview_choose_times(struct table_reader *r)
{
    struct layout *l = &r->layout;
    if (l->labview_lines == 0 || l->t != COLUMN_NONE)
        return 0;
    for (size_t c = l->w; r->request->step == 0 && c-- > 0;)
        if (strcmp(l->columns[c].name, "X_Value") == 0 && l->columns[c].values > 0) {
            l->t = c;
            l->steps.known = false;
            return 0;
        }
    double step = read_channel_number(r, "Delta_X", 0);
    l->steps.start = read_channel_number(r, "X0", l->steps.start);
    l->steps.step = step > 0 ? step : l->steps.step;
    return head_check_step(r, &l->steps);
}

int labview_check_row(struct table_reader *r, const struct line *line)
{
    if (r->layout.labview_lines == 0 || !starts_with(line, "Channels"))
        return 0;
    return table_refuse(r, line->number, "keep one segment, or save the file with only one header",
                        "a second segment of this LabVIEW file starts here");
}
