#include "common/table/names.h"

#include <ctype.h>
#include <string.h>

/* ---- units ---- */

bool names_is_bracketed(const struct cell *c)
{
    return c->len > 1 && ((c->at[0] == '(' && c->at[c->len - 1] == ')') ||
                          (c->at[0] == '[' && c->at[c->len - 1] == ']'));
}

bool names_is_unit(const struct cell *c)
{
    static const char *const units[] = {
        "s",   "sec", "second", "seconds",  "ms",     "us",    "\xC2\xB5s", "\xCE\xBCs", "ns",
        "min", "h",   "hz",     "v",        "volt",   "volts", "mv",        "uv",        "kv",
        "a",   "ma",  "ua",     "amp",      "ampere", "ohm",   "w",         "mw",        "k",
        "db",  "rad", "deg",    "m",        "mm",     "um",    "nm",        "cm",        "m/s",
        "g",   "n",   "pa",     "sequence", "-",      "a.u.",  "au",        "1",         "unknown"};
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++)
        if (cell_is(c, units[i]))
            return true;
    return names_is_bracketed(c);
}

static bool is_base_unit(const struct cell *c)
{
    static const char *const units[] = {
        "mol",  "l",  "j",    "ev",    "f",       "bar",           "ns",      "d",   "day",
        "days", "hr", "hour", "hours", "yr",      "year",          "years",   "rpm", "ppm",
        "°",    "°c", "Ω",    "%",     "percent", "dimensionless", "unitless"};
    for (size_t i = 0; i < sizeof units / sizeof *units; i++)
        if (cell_is(c, units[i]))
            return true;
    return names_is_unit(c);
}

static bool is_prefixed_unit(const struct cell *c)
{
    static const char *const prefixes[] = {"",  "p", "n", "u", "\xC2\xB5", "\xCE\xBC",
                                           "m", "c", "d", "k", "M",        "G"};
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++) {
        const size_t len = strlen(prefixes[i]);
        if (len < c->len && memcmp(c->at, prefixes[i], len) == 0 &&
            is_base_unit(&(struct cell){c->at + len, c->len - len}))
            return true;
    }
    return false;
}

/* One known factor suffices, as in "cells/mL", unless it may be a word within a sentence. */
bool names_may_be_unit(const struct cell *c)
{
    const char *end = c->at + c->len;
    for (const char *at = c->at; at < end;) {
        struct cell factor = {at, 0};
        while (at + factor.len < end && strchr(" /*^()-0123456789", at[factor.len]) == NULL)
            factor.len++;
        if ((at == c->at || at[-1] != ' ') && is_prefixed_unit(&factor))
            return true;
        at += factor.len > 0 ? factor.len : 1;
    }
    return names_is_unit(c);
}

static int count_opened(char c)
{
    return (c == '(' || c == '[') - (c == ')' || c == ']');
}

const char *names_find_bracket(const struct cell *c)
{
    int depth = 0;
    for (size_t i = c->len; i-- > 0 && count_opened(c->at[c->len - 1]) < 0;) {
        depth += count_opened(c->at[i]);
        if (depth == 0)
            return c->at + i;
    }
    return c->at + c->len;
}

/* ---- names ---- */

size_t names_number_length(const struct cell *text, size_t number)
{
    static const char *const forms[][2] = {
        {"", ":"}, {"[", "]="}, {"[", "]:"}, {"[", "]"}, {"(", ")"}};
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        char prefix[32];
        size_t len =
            (size_t)snprintf(prefix, sizeof prefix, "%s%zu%s", forms[i][0], number, forms[i][1]);
        if (len >= text->len || memcmp(text->at, prefix, len) != 0)
            continue;
        while (len < text->len && text->at[len] == ' ')
            len++;
        return len < text->len && !isdigit((unsigned char)text->at[len]) ? len : 0; /* not 1:30 */
    }
    return 0;
}

/* Cuts a line that numbers its names, which may then contain spaces: "# 1:z  2:conf. time [Mpc]" */
static bool cut_numbered_names(const struct line *line, size_t width, struct cells *out)
{
    const char *end = line->at + line->len;
    out->count = 0;
    for (const char *p = line->at; p < end && out->count < CELLS_MAX; p++) {
        bool starts_word = p == line->at || strchr(" \t,;|#%!\"", p[-1]) != NULL;
        struct cell rest = {p, (size_t)(end - p)};
        size_t len = starts_word ? names_number_length(&rest, out->count + 1) : 0;
        if (len == 0)
            continue;
        if (out->count > 0)
            out->all[out->count - 1].len -= rest.len;
        out->all[out->count++] = (struct cell){p + len, rest.len - len};
        p += len;
    }
    for (size_t i = 0; i < out->count; i++)
        while (out->all[i].len > 0 && strchr(" \t,;|\"", out->all[i].at[out->all[i].len - 1]))
            out->all[i].len--;
    return out->count > 1 && out->count == width;
}

/* Where spaces separate the columns, joins each name with the words of its unit in brackets. */
static void join_units(struct cells *cells)
{
    size_t count = 0;
    for (size_t i = 0; i < cells->count; i++) {
        const char *end = cells->all[i].at + cells->all[i].len;
        const char *first = cells->all[0].at;
        const char *bracket = names_find_bracket(&(struct cell){first, (size_t)(end - first)});
        cells->all[count++] = cells->all[i];
        while (count > 1 && bracket < end && cells->all[count - 1].at >= bracket)
            count--;
        cells->all[count - 1].len = (size_t)(end - cells->all[count - 1].at);
    }
    cells->count = count;
}

static void insert_index(struct cells *cells, const struct names_rows *rows)
{
    if (!rows->may_have_index || cells->count + 1 != rows->width)
        return;
    memmove(&cells->all[1], &cells->all[0], cells->count * sizeof *cells->all);
    cells->all[0].len = 0;
    cells->count++;
}

bool names_cut(const struct line *line, const struct names_rows *rows, struct cells *out)
{
    if (cut_numbered_names(line, rows->width, out))
        return true;
    if (rows->separator < SEPARATOR_BLANK) {
        cells_cut_head(line, rows->separator, out);
        insert_index(out, rows);
        if (out->count > 1 || rows->is_single_column)
            return out->count > 0;
    }
    cells_cut_head(line, SEPARATOR_BLANK, out);
    join_units(out);
    insert_index(out, rows);
    return out->count == rows->width;
}
