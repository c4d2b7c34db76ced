/* See missing.h. */
#include "common/table/missing.h"

#include "common/base/number.h"
#include <math.h>
#include <string.h>

/* ---- the list of the job ---- */

static const struct json *get_first(const struct table_reader *r)
{
    return r->options.missing != NULL ? json_first(r->options.missing) : NULL;
}

/* A marker such as -999.9 is also recognised in single precision. */
static bool is_same(double value, double marker)
{
    return value == marker ||
           (fabs(value) < 1e38 && value == (double)(float)value && (float)value == (float)marker);
}

static bool lists_number(const struct table_reader *r, double value)
{
    for (const struct json *m = get_first(r); m != NULL; m = json_next(m)) {
        double marker = json_number(m);
        if (json_string(m) != NULL)
            cell_read_number(&(struct cell){json_string(m), json_length(m)}, &marker);
        if (is_same(value, marker))
            return true;
    }
    return false;
}

bool missing_lists(const struct table_reader *r, const struct cell *c)
{
    for (const struct json *m = get_first(r); m != NULL; m = json_next(m))
        if (json_string(m) != NULL &&
            (json_length(m) == 0 ? cell_is_blank(c) : cell_is(c, json_string(m))))
            return true;
    return false;
}

/* Appends an entry to a list in a hint, unless it is there. Returns false if it has no room. */
static bool add_entry(char list[MISSING_LIST], const char *entry)
{
    const size_t len = strlen(list);
    char wanted[64];
    snprintf(wanted, sizeof wanted, ", %s,", entry);
    if (strstr(list, wanted) != NULL)
        return true;
    if (len + strlen(wanted) >= MISSING_LIST)
        return false;
    memcpy(list + len - (len > 0), wanted, strlen(wanted) + 1);
    return true;
}

/* ---- cells without a number ---- */

int missing_defer(struct table_reader *r, const struct cell *c)
{
    char entry[48] = "\"\"";
    if (!cell_is_blank(c)) {
        const bool is_limit = cell_kind(c) == CELL_FAILED || strchr("<>", *c->at) != NULL;
        if ((!is_limit && cell_has_any(c, "0123456789")) || cell_has_any(c, "\"\\") ||
            c->len > 20 || !table_is_utf8(c->at, c->len))
            return -1;
        snprintf(entry, sizeof entry, "\"%.*s\"", CELL_SHOW(c));
    }
    if (r->unlisted[0] == '\0')
        r->deferred = *r->err;
    if (add_entry(r->unlisted, entry))
        return 0;
    *r->err = r->deferred; /* so many different words are no markers */
    return -1;
}

/* ---- numbers that may be markers ---- */

void missing_read_header(struct table_reader *r, size_t lines)
{
    static const char *const words[] = {"missing", "fill_value", "fillvalue", "nodata", "no data"};
    for (size_t i = 0; i < lines && i < r->sample.count; i++)
        for (size_t k = 0; k < sizeof words / sizeof *words; k++) {
            const char *at = line_find_word(&r->sample.lines[i], words[k]);
            double value;
            at = at != NULL ? at + strcspn(at, "-0123456789") : "";
            if (numeral_read(&(struct cell){at, strspn(at, "0123456789.eE+-")}, '.', &value) &&
                (value < 0 || value >= 99)) /* smaller numbers count the missing values */
                r->declared_marker = value;
        }
}

/* The usual markers are rows of nines, such as -9.99, 99 or 9999.9, and a few others. */
static bool is_usual_marker(double value)
{
    static const double others[] = {-999.25, -6999, -7777, -7999, -8888, -32767, -32768, 32767};
    bool is_usual = false;
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        is_usual |= value == others[i];
    for (int nines = 99; (value >= 99 || value < -9.9) && nines < 100000000; nines = 10 * nines + 9)
        for (int scale = 1; scale <= 1000; scale *= 10)
            is_usual |= is_same(fabs(value), (double)nines / scale);
    return is_usual;
}

bool missing_take(const struct table_reader *r, struct markers *m, double value, size_t line)
{
    if (isnan(value) || lists_number(r, value))
        return true;
    if (m == NULL || r->options.missing != NULL)
        return false;
    double *reach = &m->reach[value > 0];
    if ((value == 0 || value != r->declared_marker) &&
        (fabs(value) <= *reach || !is_usual_marker(value))) {
        *reach = fmax(*reach, fabs(value));
        m->has_ordinary = m->has_ordinary || fmod(value, 10) != 9;
        return false;
    }
    size_t i = 0;
    while (i < m->count && m->found[i].value != value)
        i++;
    if (i == m->count && i < MARKERS_MAX)
        m->found[m->count++] = (struct marker){value, line};
    return false;
}

/* A marker lies far beyond the other values. Percentages reach 99, so that number must lie farther
 * out. Populations such as 299 and 999 are round numbers less one. */
static bool is_suspect(const struct table_reader *r, const struct markers *m, double value)
{
    const double factor = value > 0 && value < 100 ? 4 : 2;
    return value == r->declared_marker ||
           (fabs(value) > factor * m->reach[value > 0] && (value < 0 || m->has_ordinary));
}

/* ---- the refusal ---- */

/* Lists the suspects among the markers, and returns the first one, or NULL. */
static const struct marker *list_suspects(const struct table_reader *r, const struct markers *m,
                                          size_t count, char list[MISSING_LIST])
{
    const struct marker *first = NULL;
    for (size_t k = 0; k < count; k++)
        for (const struct marker *x = m[k].found; x < m[k].found + m[k].count; x++)
            if (is_suspect(r, &m[k], x->value)) {
                char number[NUMBER_TEXT];
                number_format(x->value, number);
                add_entry(list, number);
                first = first != NULL && first->line <= x->line ? first : x;
            }
    return first;
}

/* For %.*s: the entries of a list, without the commas around them. */
#define LIST_SHOW(list) (*(list) ? (int)strlen(list) - 3 : 0), (list) + 2

int missing_check(struct table_reader *r, const char *key, const struct markers *m, size_t count)
{
    char all[MISSING_LIST];
    memcpy(all, r->unlisted, sizeof all);
    const struct marker *suspect = list_suspects(r, m, count, all);
    if (suspect == NULL && *r->unlisted == '\0')
        return 0;
    const bool cannot_skip = key == NULL && suspect != NULL;
    key = key != NULL ? key : "file";
    if (suspect == NULL || (*r->unlisted != '\0' && !cannot_skip))
        *r->err = r->deferred;
    else
        table_refuse(r, suspect->line, "", "%.8g may be a value, or the marker of a missing one",
                     suspect->value);
    if (cannot_skip)
        return err_hint(r->err,
                        "if it is a value, write {\"file\": ..., \"missing\": [%.*s]}; otherwise "
                        "fill in the value, since an array can have no gaps",
                        LIST_SHOW(r->unlisted));
    if (r->options.missing != NULL)
        return err_hint(r->err, "to skip such rows, add %.*s to \"missing\"", LIST_SHOW(all));
    if (suspect == NULL)
        return err_hint(r->err, "to skip such rows, write {\"%s\": ..., \"missing\": [%.*s]}", key,
                        LIST_SHOW(all));
    return err_hint(r->err,
                    "to skip such rows, write {\"%s\": ..., \"missing\": [%.*s]}; if all numbers "
                    "are values, write \"missing\": [%.*s]",
                    key, LIST_SHOW(all), LIST_SHOW(r->unlisted));
}
