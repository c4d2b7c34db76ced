/* See duration.h. Nothing here depends on the locale. */
#include "common/cli/duration.h"

#include <ctype.h>
#include <math.h>
#include <stdbool.h>
#include <string.h>

struct unit {
    const char *name;
    int rank; /* the larger unit has the larger rank */
    double ms;
};

static const struct unit UNITS[] = {
    {"ms", 0, 1},          {"s", 1, 1000},       {"sec", 1, 1000},      {"second", 1, 1000},
    {"seconds", 1, 1000},  {"m", 2, 60000},      {"min", 2, 60000},     {"minute", 2, 60000},
    {"minutes", 2, 60000}, {"h", 3, 3600000},    {"hour", 3, 3600000},  {"hours", 3, 3600000},
    {"d", 4, 86400000},    {"day", 4, 86400000}, {"days", 4, 86400000},
};

#define DURATION_MAX_MS 3.2e12 /* a hundred years */

static const struct unit *find_unit(const char *name, size_t len)
{
    for (size_t i = 0; i < sizeof UNITS / sizeof UNITS[0]; i++)
        if (strlen(UNITS[i].name) == len && strncmp(UNITS[i].name, name, len) == 0)
            return &UNITS[i];
    return NULL;
}

/* Digits with an optional fraction; returns the characters read, 0 when there is no number. */
static size_t read_decimal(const char *text, double *value)
{
    size_t n = 0;
    double v = 0, place = 1;
    while (isdigit((unsigned char)text[n]))
        v = v * 10 + (text[n++] - '0');
    if (n > 0 && text[n] == '.' && isdigit((unsigned char)text[n + 1])) {
        n++;
        while (isdigit((unsigned char)text[n]))
            v += (text[n++] - '0') * (place /= 10);
    }
    *value = v;
    return n;
}

/* "1:30:00" or "4:10". */
static bool read_clock(const char *text, double *ms)
{
    double total = 0;
    for (int part = 0; part < 3; part++) {
        double value;
        size_t n = read_decimal(text, &value);
        if (n == 0 || (part > 0 && value >= 60))
            return false;
        total = total * 60 + value;
        text += n;
        if (*text == '\0') {
            *ms = total * 1000;
            return part > 0;
        }
        if (*text++ != ':')
            return false;
    }
    return false;
}

static bool read_units(const char *text, double *ms)
{
    double total = 0;
    int last_rank = 5;
    while (*text) {
        double value;
        size_t n = read_decimal(text, &value);
        if (n == 0)
            return false;
        text += n + strspn(text + n, " ");
        size_t len = 0;
        while (isalpha((unsigned char)text[len]))
            len++;
        if (len == 0 && last_rank == 5 && *text == '\0') {
            *ms = value * 1000;
            return true;
        }
        const struct unit *unit = find_unit(text, len);
        if (!unit || unit->rank >= last_rank)
            return false;
        last_rank = unit->rank;
        total += value * unit->ms;
        text += len + strspn(text + len, " ");
    }
    *ms = total;
    return last_rank < 5;
}

int duration_parse(const char *text, int64_t *ms, struct err *err)
{
    double value;
    if (!read_clock(text, &value) && !read_units(text, &value)) {
        err_set(err, ERR_USAGE, "\"%.40s\" is not a duration", text);
        return err_hint(err, "write a duration such as 30s, 500ms, 2min, 1h30m or 1:30:00");
    }
    if (value > DURATION_MAX_MS)
        return err_set(err, ERR_USAGE, "the duration \"%.40s\" is too long", text);
    *ms = (int64_t)llround(value);
    return 0;
}
