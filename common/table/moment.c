/* See internal.h: dates and times of day. 2024-01-31T12:00:00.5+01:00, 31.01.2024 12:00, 1/31/2024
 * 12:00:00 PM, 31-Jan-2024, 2024-01, 20240131, 20240131T1200, 12:00:00.5, 59:59.5 */
#include "common/table/internal.h"

#include <string.h>
#include <strings.h>

#define DAY_S 86400

struct scan {
    const char *at, *end;
};

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

/* Returns the number of digits, at most `most`. */
static int take_integer(struct scan *s, int most, int *value)
{
    int n = 0;
    for (*value = 0; s->at < s->end && n < most && is_digit(*s->at); n++)
        *value = *value * 10 + (*s->at++ - '0');
    return s->at < s->end && is_digit(*s->at) ? 0 : n;
}

static bool take_char(struct scan *s, char c)
{
    bool there = s->at < s->end && *s->at == c;
    s->at += there;
    return there;
}

static bool take_word(struct scan *s, const char *word)
{
    size_t n = strlen(word);
    bool there = (size_t)(s->end - s->at) >= n && strncasecmp(s->at, word, n) == 0;
    s->at += there ? n : 0;
    return there;
}

/* ---- dates ---- */

/* By the first three letters, 1 to 12; the rest of the word is passed over. */
static bool take_month(struct scan *s, int *month)
{
    static const char names[12][4] = {"jan", "feb", "mar", "apr", "may", "jun",
                                      "jul", "aug", "sep", "oct", "nov", "dec"};
    for (*month = 1; *month <= 12; ++*month)
        if (take_word(s, names[*month - 1])) {
            while (s->at < s->end && (*s->at | 0x20) >= 'a' && (*s->at | 0x20) <= 'z')
                s->at++;
            return true;
        }
    *month = 0;
    return false;
}

static bool take_date(struct scan *s, struct moment *m)
{
    int a, b, c, month = 0, digits = take_integer(s, 4, &a);
    if (digits == 0 || s->at == s->end || !strchr("-/. ", *s->at))
        return false;
    char mark = *s->at++;
    if (take_month(s, &month))
        b = month;
    else if (mark == ' ' || take_integer(s, 2, &b) == 0)
        return false;
    if (digits == 4 && mark != '.' && s->at == s->end) { /* a month stands for its first day */
        *m = (struct moment){.date = true, .year = a, .first = b, .second = 1};
        return b >= 1 && b <= 12;
    }
    if (!take_char(s, mark))
        return false;
    int last = take_integer(s, 4, &c);
    if (digits == 4 && (last == 1 || last == 2)) {
        *m = (struct moment){.date = true, .year = a, .first = b, .second = c};
    } else if (digits <= 2 && (last == 4 || last == 2)) {
        m->year = last == 2 ? 2000 + c : c;
        m->slashed = month == 0 && mark != '.';
        m->first = m->slashed ? a : b;
        m->second = m->slashed ? b : a;
        m->date = true;
    } else {
        return false;
    }
    int least = m->first < m->second ? m->first : m->second;
    int most = m->first < m->second ? m->second : m->first;
    return least >= 1 && most <= 31 && (m->slashed ? least : m->first) <= 12;
}

/* Days since 1970-01-01 in the Gregorian calendar. */
static int64_t days_of(const struct moment *m, enum date_order order)
{
    static const int before[] = {0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334};
    bool swapped = m->slashed && order != ORDER_MONTH_FIRST;
    int month = swapped ? m->second : m->first, day = swapped ? m->first : m->second;
    int64_t y = m->year, past = m->year - 1;
    bool leap = (y % 4 == 0 && y % 100 != 0) || y % 400 == 0;
    if (!m->date)
        return 0;
    month = month > 12 ? 12 : month;
    return past * 365 + past / 4 - past / 100 + past / 400 - 719162 + before[month - 1] +
           (leap && month > 2) + day - 1;
}

enum date_order moment_order(const struct moment *m)
{
    if (!m->slashed || (m->first <= 12 && m->second <= 12))
        return ORDER_UNKNOWN;
    return m->first > 12 ? ORDER_DAY_FIRST : ORDER_MONTH_FIRST;
}

/* ---- times of day ---- */

static void take_fraction(struct scan *s, struct moment *m)
{
    int64_t unit = 100000000000;
    for (; s->at < s->end && is_digit(*s->at); s->at++, unit /= 10)
        m->picoseconds += unit * (*s->at - '0');
}

/* Z, UTC, +01:00, +0100 */
static void take_zone(struct scan *s, struct moment *m)
{
    int hours, minutes = 0;
    if (take_word(s, "Z") || take_word(s, "UTC") || take_word(s, "GMT"))
        return;
    int sign = take_char(s, '+') ? 1 : take_char(s, '-') ? -1 : 0;
    if (sign == 0)
        return;
    int digits = take_integer(s, 4, &hours);
    if (digits > 2) {
        minutes = hours % 100;
        hours /= 100;
    } else if (take_char(s, ':')) {
        take_integer(s, 2, &minutes);
    }
    m->seconds -= sign * (hours * 60 + minutes) * 60;
}

static bool take_clock(struct scan *s, struct moment *m)
{
    int a, b, c = 0;
    if (take_integer(s, 4, &a) == 0 || !take_char(s, ':') || take_integer(s, 2, &b) == 0 || b > 59)
        return false;
    bool three = take_char(s, ':');
    if (three && (take_integer(s, 2, &c) == 0 || c > 60))
        return false;
    bool fraction = take_char(s, '.') || take_char(s, ',');
    if (fraction)
        take_fraction(s, m);
    m->wraps_hour = fraction && !three;
    m->short_clock = !fraction && !three;
    m->seconds = m->wraps_hour ? a * 60 + b : (int64_t)a * 3600 + b * 60 + c;
    while (take_char(s, ' '))
        ;
    if (take_word(s, "PM"))
        m->seconds += a < 12 ? DAY_S / 2 : 0;
    else if (take_word(s, "AM"))
        m->seconds -= a == 12 ? DAY_S / 2 : 0;
    take_zone(s, m);
    m->clock = true;
    return true;
}

/* YYYYMM[DD[[T]hh[mm[ss]]]][Z]. Digits alone are also a number; compact_dates.c decides. */
static bool read_compact(struct scan s, struct moment *m)
{
    enum { CENTURY, YEAR, MONTH, DAY, HOUR, MINUTE, SECOND, FIELDS };
    static const int least[FIELDS] = {17, 0, 1, 1}, most[FIELDS] = {21, 99, 12, 31, 24, 59, 60};
    int field[FIELDS] = {[DAY] = 1}, n = 0;
    for (; n < FIELDS && s.end - s.at >= 2 && is_digit(s.at[0]) && is_digit(s.at[1]); n++) {
        field[n] = 10 * (s.at[0] - '0') + s.at[1] - '0';
        s.at += 2;
        if (field[n] < least[n] || field[n] > most[n])
            return false;
        if (n == DAY)
            take_char(&s, 'T');
    }
    take_char(&s, 'Z');
    if (n <= MONTH || s.at != s.end)
        return false;
    *m = (struct moment){.date = true,
                         .clock = n > HOUR,
                         .year = 100 * field[CENTURY] + field[YEAR],
                         .first = field[MONTH],
                         .second = field[DAY],
                         .seconds = 3600 * field[HOUR] + 60 * field[MINUTE] + field[SECOND]};
    return true;
}

bool moment_read(const struct cell *c, struct moment *out)
{
    struct scan s = {c->at, c->at + c->len}, start = s;
    *out = (struct moment){0};
    if (c->len < 4 || !is_digit(*s.at))
        return false;
    if (read_compact(s, out))
        return true;
    if (take_clock(&s, out))
        return s.at == s.end;
    *out = (struct moment){0};
    s = start;
    if (!take_date(&s, out))
        return false;
    if (s.at == s.end)
        return true;
    if (!take_word(&s, "T") && !take_char(&s, ' ') && !take_char(&s, ':'))
        return false;
    while (take_char(&s, ' '))
        ;
    return take_clock(&s, out) && s.at == s.end;
}

double moment_difference(const struct moment *a, const struct moment *b, enum date_order order)
{
    int64_t scale = 1000000000000, part = b->picoseconds - a->picoseconds;
    int64_t seconds = (days_of(b, order) - days_of(a, order)) * DAY_S + b->seconds - a->seconds;
    while (scale > 1 && part % 10 == 0) {
        scale /= 10;
        part /= 10;
    }
    int64_t whole;
    if (__builtin_mul_overflow(seconds, scale, &whole) || whole + part > 1LL << 53 ||
        whole + part < -(1LL << 53))
        return (double)seconds + (double)part / (double)scale;
    return (double)(whole + part) / (double)scale; /* both exact: one rounding */
}
