/* See internal.h: the columns that a job selects by name or position, and how a hint must write a
 * column so that it selects the intended one. */
#include "common/table/names.h"

#include <math.h>
#include <string.h>
#include <strings.h>

/* How well a column's name matches a text. Where several do, the best one is selected. */
enum likeness { UNLIKE, LIKE_PREFIX, LIKE_WITH_UNIT, LIKE_IGNORING_CASE, LIKE_EXACTLY };

static enum likeness compare_name(const struct column_use *use, const char *text)
{
    size_t len = strlen(use->name);
    if (len == 0 || strncasecmp(use->name, text, len) != 0)
        return UNLIKE;
    if (!text[len])
        return strcmp(use->name, text) == 0 ? LIKE_EXACTLY : LIKE_IGNORING_CASE;
    if (!strchr(" ([/", text[len]))
        return UNLIKE;
    const char *unit = text + len + strspn(text + len, " ([/");
    size_t unit_len = strlen(use->unit);
    bool has_unit = unit_len > 0 && strncmp(unit, use->unit, unit_len) == 0 &&
                    (!unit[unit_len] || strchr(")]", unit[unit_len]));
    return has_unit ? LIKE_WITH_UNIT : LIKE_PREFIX;
}

static size_t find_by_name(const struct layout *l, const char *text)
{
    size_t found = COLUMN_NONE;
    enum likeness best = UNLIKE;
    for (size_t i = 0; i < l->column_count; i++) {
        size_t prefix = names_number_length(&(struct cell){text, strlen(text)}, i + 1);
        enum likeness likeness = compare_name(&l->columns[i], text);
        if (likeness == UNLIKE && prefix > 0) /* "2:time", as the header writes it */
            likeness = compare_name(&l->columns[i], text + prefix);
        if (likeness > best) {
            best = likeness;
            found = i;
        }
    }
    return found;
}

/* Returns another column with values that matches the text as well as `column`, or COLUMN_NONE. */
static size_t find_duplicate(const struct layout *l, size_t column, const char *text)
{
    enum likeness likeness = compare_name(&l->columns[column], text);
    for (size_t i = 0; i < l->column_count && likeness != UNLIKE; i++)
        if (i != column && l->columns[i].values > 0 &&
            compare_name(&l->columns[i], text) == likeness)
            return i;
    return COLUMN_NONE;
}

size_t selector_position(const char *text, uint64_t columns)
{
    double number;
    if (numeral_read(&(struct cell){text, strlen(text)}, '.', &number) && number >= 1 &&
        number <= (double)columns && number == floor(number))
        return (size_t)number - 1;
    return COLUMN_NONE;
}

bool selector_can_be_time(const struct column_use *use)
{
    return use->moments > 0 || (!use->wanders && (use->direction != 0 || use->values == 1));
}

/* Appends: column 3 ("CH2") */
static void describe_column(const struct layout *l, size_t column, struct buf *out)
{
    buf_printf(out, "column %zu", column + 1);
    if (l->columns[column].name[0])
        buf_printf(out, " (\"%s\")", l->columns[column].name);
}

static void describe_reading(const struct layout *l, const size_t columns[2], struct buf *out)
{
    if (columns[0] != COLUMN_NONE) {
        buf_str(out, "t is ");
        describe_column(l, columns[0], out);
        buf_str(out, " and ");
    }
    buf_str(out, "w is ");
    describe_column(l, columns[1], out);
}

static void warn_of_ambiguity(struct table_reader *r, const size_t by_name[2],
                              const size_t by_position[2], bool uses_positions)
{
    struct buf text = {0};
    buf_str(&text, "if its numbers are column names, ");
    describe_reading(&r->layout, by_name, &text);
    buf_str(&text, "; if they are positions, ");
    describe_reading(&r->layout, by_position, &text);
    const char *number = r->request->columns[by_name[1] != by_position[1] ? 1 : 0];
    table_warn(
        r,
        "the key \"columns\" is ambiguous: %s. %s; write {\"position\": %s} or {\"name\": \"%s\"} "
        "to choose",
        buf_text(&text),
        uses_positions ? "They were read as positions, because the named column has no valid times"
                       : "They were read as names",
        number, number);
    buf_fini(&text);
}

static void warn_of_duplicate(struct table_reader *r, size_t column, const char *text)
{
    size_t other = find_duplicate(&r->layout, column, text);
    if (other != COLUMN_NONE)
        table_warn(r,
                   "columns %zu and %zu are both named \"%.40s\". Column %zu was used; write "
                   "{\"position\": %zu} or {\"position\": %zu} to choose",
                   column + 1, other + 1, text, column + 1, column + 1, other + 1);
}

int selector_find(struct table_reader *r, size_t found[2])
{
    const struct layout *l = &r->layout;
    size_t by_name[2] = {COLUMN_NONE, COLUMN_NONE};
    size_t by_position[2] = {COLUMN_NONE, COLUMN_NONE};
    for (int i = r->request->columns[0] ? 0 : 1; i < 2; i++) {
        const char *text = r->request->columns[i];
        enum table_match match = r->request->match[i];
        size_t name = match == TABLE_BY_POSITION ? COLUMN_NONE : find_by_name(l, text);
        size_t position =
            match == TABLE_BY_NAME ? COLUMN_NONE : selector_position(text, l->column_count);
        if (position != COLUMN_NONE && l->columns[position].values == 0)
            position = COLUMN_NONE;
        by_name[i] = name != COLUMN_NONE ? name : position;
        by_position[i] = position != COLUMN_NONE ? position : name;
        if (by_name[i] == COLUMN_NONE || l->columns[by_name[i]].values == 0)
            return i;
        if (name != COLUMN_NONE)
            warn_of_duplicate(r, name, text);
    }
    bool uses_positions =
        by_name[0] != by_position[0] && selector_can_be_time(&l->columns[by_position[0]]) &&
        (!selector_can_be_time(&l->columns[by_name[0]]) || by_name[0] == by_name[1]);
    memcpy(found, uses_positions ? by_position : by_name, sizeof by_name);
    r->layout.ambiguous = memcmp(by_name, by_position, sizeof by_name) != 0;
    if (r->layout.ambiguous)
        warn_of_ambiguity(r, by_name, by_position, uses_positions);
    return SELECTOR_FOUND;
}

void selector_format(const struct layout *l, size_t column, struct buf *out)
{
    const char *name = l->columns[column].name;
    char number[24];
    snprintf(number, sizeof number, "%zu", column + 1);
    size_t namesake = find_by_name(l, number);
    if (find_by_name(l, name) == column && !strpbrk(name, "\"\\\t") &&
        find_duplicate(l, column, name) == COLUMN_NONE &&
        selector_position(name, l->column_count) == COLUMN_NONE)
        buf_printf(out, "\"%s\"", name);
    else if (namesake == COLUMN_NONE || namesake == column)
        buf_str(out, number);
    else
        buf_printf(out, "{\"position\": %s}", number);
}
