/* See internal.h. Units are never converted. They only tell a line of units from a line of names or
 * a damaged row. */
#include "common/table/internal.h"

#include <string.h>

/* The last two prefixes are the micro sign in Unicode and in Windows-1252. */
static bool is_unit(const struct cell *c)
{
    static const char *const prefixes[] = {"",  "p", "n", "u",      "m",      "c",   "d",
                                           "k", "M", "G", "\u03BC", "\u00B5", "\xB5"};
    static const char units[] =
        "s,sec,second,seconds,min,h,hr,hour,hours,d,day,days,yr,year,years,hz,rpm,v,volt,volts,a,"
        "amp,ampere,ohm,\u03A9,f,w,j,ev,k,\u00B0,\u00B0c,\260c,db,rad,deg,m,l,g,mol,n,pa,bar,%,"
        "percent,ppm,a.u.,au,sequence,unknown,dimensionless,unitless,";
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++) {
        const size_t len = strlen(prefixes[i]);
        if (len < c->len && memcmp(c->at, prefixes[i], len) == 0 &&
            cell_is_among(&(struct cell){c->at + len, c->len - len}, units))
            return !cell_is(c, "nd"); /* not determined */
    }
    return false;
}

/* One known factor suffices, as in "cells/mL", unless it may be a later word of a sentence. */
bool units_include(const struct cell *c)
{
    const char *space = memchr(c->at, ' ', c->len), *end = space != NULL ? space : c->at + c->len;
    if (c->len > 0 && units_find_bracket(c) == c->at)
        return true;
    if (cell_has_any(c, "(["))
        return false;
    for (const char *at = c->at; at < end; at++) {
        struct cell factor = {at, 0};
        for (; at < end && strchr("/*^", *at) == NULL; at++)
            factor.len++;
        if (is_unit(&factor))
            return true;
    }
    return false;
}

bool units_follow_number(const struct cell *c)
{
    struct cell number = {c->at, 0};
    while (number.len < c->len && strchr("0123456789.,+-eE", c->at[number.len]) != NULL)
        number.len++;
    const struct cell unit = cell_trim((struct cell){c->at + number.len, c->len - number.len});
    return unit.len > 0 && *unit.at != '/' && cell_kind(&number) == CELL_NUMBER &&
           units_include(&unit);
}

static int count_opened(char c)
{
    return (c == '(' || c == '[') - (c == ')' || c == ']');
}

const char *units_find_bracket(const struct cell *c)
{
    int depth = 0;
    for (size_t i = c->len; i-- > 0 && count_opened(c->at[c->len - 1]) < 0;) {
        depth += count_opened(c->at[i]);
        if (depth == 0)
            return c->at + i;
    }
    return c->at + c->len;
}
