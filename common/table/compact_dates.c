/* See internal.h: times such as 20240131, which may be dates or plain numbers. They are dates if
 * the column's name says so, or if they jump as dates do, for example from 20240131 to 20240201. */
#include "common/table/internal.h"

#include <math.h>
#include <string.h>
#include <strings.h>

static bool is_named_as_date(const char *name)
{
    static const char *const words[] = {"date", "datum", "fecha", "month", "yyyy"};
    for (; *name != '\0'; name++)
        for (size_t i = 0; i < sizeof words / sizeof *words; i++)
            if (strncasecmp(name, words[i], strlen(words[i])) == 0)
                return true;
    return false;
}

static size_t count_dates(const struct table_reader *r)
{
    const struct layout *l = &r->layout;
    struct cells cells;
    struct moment moment;
    size_t count = 0;
    for (size_t i = l->first; i < r->sample.count; i++) {
        cells_cut(&r->sample.lines[i], l->separator, &cells);
        count += l->t < cells.count && moment_read(&cells.all[l->t], &moment);
    }
    return count;
}

void compact_dates_detect(struct table_reader *r)
{
    struct column_use *t = r->layout.t == COLUMN_NONE ? NULL : &r->layout.columns[r->layout.t];
    if (t == NULL || t->moments > 0)
        return;
    if (t->first >= 1e9 && t->first < 1.9e9)
        return; /* Unix time, which can resemble YYYYMMDDhh before the year 1900 */
    size_t dates = count_dates(r);
    if (is_named_as_date(t->name) && 2 * dates > t->values) {
        t->moments = t->values; /* an invalid date is then refused with its line */
    } else if (dates == t->values && floor(t->least / 100) != floor(t->most / 100)) {
        t->moments = t->values;
        table_warn(r,
                   "times such as %.0f were read as dates, and converted to seconds; name the "
                   "column \"date\" to confirm this, or add .0 to the first time if it is a number",
                   t->first);
    } else if (dates == t->values) {
        table_warn(r,
                   "times such as %.0f were read as plain numbers; name the column \"date\" if "
                   "they are dates, or add .0 to the first time if they are not",
                   t->first);
    } else if (is_named_as_date(t->name) && t->first >= 1e4) { /* 45322, or 2.0240131e7 */
        table_warn(r,
                   "the times in the column \"%s\" were read as plain numbers; write dates as in "
                   "2024-01-31, or name the column \"t\" if its numbers are meant as they are",
                   t->name);
    }
}
