#ifndef COMMON_TABLE_CALENDAR_H
#define COMMON_TABLE_CALENDAR_H

#include <stdbool.h>
#include <stdint.h>

/* Converts dates of the Gregorian calendar to the time of a job. Pure. */

#define DAY_S 86400

enum time_unit { TIME_NONE, TIME_S, TIME_MIN, TIME_H, TIME_DAY, TIME_WEEK, TIME_MONTH, TIME_YEAR };

/* The names of the units from TIME_S on, and NULL. */
extern const char *const calendar_unit_names[];
#define CALENDAR_UNITS "\"s\", \"min\", \"h\", \"day\", \"week\", \"month\" or \"year\""

/* Counted from the start of the year 0, or from midnight if there is no date. */
struct instant {
    int64_t seconds, picoseconds;
};

/* The time 0 of a job, which is the earliest instant in its tables. */
struct time_origin {
    enum { ORIGIN_NONE, ORIGIN_DATE, ORIGIN_TIME_OF_DAY } kind;
    struct instant instant;
    bool has_inner_days; /* some date is not the last day of its month */
};

/* Returns the number of a month's first day. Months are counted from January of the year 0. */
int64_t calendar_count_days(int64_t month);

/* Returns the seconds from a to b, correctly rounded. */
double calendar_subtract(struct instant b, struct instant a);

/* Extends the origin by an instant. Returns false if that would mix dates with times of day. */
bool calendar_include(struct time_origin *origin, struct instant at, bool has_date);

/* Returns the time from the origin to an instant that it includes. A whole month or year ends on
 * the origin's day of the month, or on the last day if all dates are ends of months. */
double calendar_measure(const struct time_origin *origin, struct instant at, enum time_unit unit);

#endif
