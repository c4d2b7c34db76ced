#ifndef COMMON_TABLE_MOMENT_H
#define COMMON_TABLE_MOMENT_H

#include "common/table/calendar.h"
#include <stddef.h>

/* Parses a date, a time of day, or both: 2024-01-31T12:00:00.5+01:00, 31.01.2024 12:00,
 * 1/31/2024 12:00:00 PM, 31-Jan-2024, Jan 31, 2024, 2024-01, 20240131T1200, 12:00:00.5 or 59:59.5.
 * Pure. */

enum date_order { ORDER_YEAR_FIRST, ORDER_DAY_FIRST, ORDER_MONTH_FIRST, DATE_ORDERS };

struct moment {
    int part[3];         /* of the date, as they are written */
    unsigned orders;     /* a bit for each order in which they are a valid date; 0: there is none */
    bool has_short_year; /* of two digits */
    bool lacks_day;      /* 2024-01 */
    bool has_clock;
    bool is_short_clock; /* 12:01 may be hours and minutes, or minutes and seconds */
    bool lacks_hours;    /* 59:59.5 */
    struct instant clock;
};

bool moment_read(const char *text, size_t len, struct moment *out);

/* The order must be a valid one, if the moment has a date. */
struct instant moment_get_instant(const struct moment *m, enum date_order order);

#endif
