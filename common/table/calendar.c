/* See calendar.h. */
#include "common/table/calendar.h"

#include <stddef.h>

enum { YEAR_MONTHS = 12, LONGEST_MONTH_DAYS = 31 };

const char *const calendar_unit_names[] = {"s", "min", "h", "day", "week", "month", "year", NULL};

int64_t calendar_count_days(int64_t month)
{
    static const int before[] = {0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334};
    const int64_t year = month / YEAR_MONTHS;
    const int64_t n = year + (month % YEAR_MONTHS > 1); /* the years whose February has passed */
    return year * 365 + (n + 3) / 4 - (n + 99) / 100 + (n + 399) / 400 +
           before[month % YEAR_MONTHS];
}

static int64_t find_month(struct instant at)
{
    const int64_t day = at.seconds / DAY_S;
    int64_t month = day > 0 ? day / 366 * YEAR_MONTHS : 0;
    month += day > 0 ? (day - calendar_count_days(month)) / LONGEST_MONTH_DAYS : 0;
    while (calendar_count_days(month + 1) <= day)
        month++;
    return month;
}

double calendar_subtract(struct instant b, struct instant a)
{
    const int64_t seconds = b.seconds - a.seconds, exact_max = 1LL << 52;
    int64_t scale = 1000000000000, part = b.picoseconds - a.picoseconds, whole;
    while (scale > 1 && part % 10 == 0) {
        scale /= 10;
        part /= 10;
    }
    if (__builtin_mul_overflow(seconds, scale, &whole) || whole > exact_max || whole < -exact_max)
        return (double)seconds + (double)part / (double)scale;
    return (double)(whole + part) / (double)scale; /* both are exact, so it rounds once */
}

bool calendar_include(struct time_origin *origin, struct instant at, bool has_date)
{
    if (origin->kind == (has_date ? ORIGIN_TIME_OF_DAY : ORIGIN_DATE))
        return false;
    if (origin->kind == ORIGIN_NONE || calendar_subtract(at, origin->instant) < 0)
        origin->instant = at;
    origin->kind = has_date ? ORIGIN_DATE : ORIGIN_TIME_OF_DAY;
    if (!origin->has_inner_days)
        origin->has_inner_days = at.seconds / DAY_S + 1 != calendar_count_days(find_month(at) + 1);
    return true;
}

static struct instant add_months(const struct time_origin *origin, int64_t count)
{
    struct instant at = origin->instant;
    const int64_t month = find_month(at), last_day = calendar_count_days(month + count + 1) - 1;
    const int64_t day =
        at.seconds / DAY_S - calendar_count_days(month) + calendar_count_days(month + count);
    at.seconds =
        (origin->has_inner_days && day < last_day ? day : last_day) * DAY_S + at.seconds % DAY_S;
    return at;
}

double calendar_measure(const struct time_origin *origin, struct instant at, enum time_unit unit)
{
    static const double seconds[] = {[TIME_S] = 1,
                                     [TIME_MIN] = 60,
                                     [TIME_H] = 3600,
                                     [TIME_DAY] = DAY_S,
                                     [TIME_WEEK] = 7 * DAY_S};
    if (unit < TIME_MONTH)
        return calendar_subtract(at, origin->instant) / seconds[unit];
    const int64_t months = unit == TIME_YEAR ? YEAR_MONTHS : 1;
    int64_t whole = (find_month(at) - find_month(origin->instant)) / months;
    whole -= whole > 0 && calendar_subtract(at, add_months(origin, whole * months)) < 0;
    const struct instant from = add_months(origin, whole * months);
    const struct instant to = add_months(origin, (whole + 1) * months);
    return (double)whole + calendar_subtract(at, from) / calendar_subtract(to, from);
}
