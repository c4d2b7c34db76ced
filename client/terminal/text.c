/* See text.h. Nothing here depends on the user's locale. */
#include "client/terminal/text.h"

#include "client/terminal/direction.h"
#include "common/base/number.h"

#include <ctype.h>
#include <locale.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <wchar.h>

int integer_parse(const char *text, long low, long high, const char *what, long *value,
                  struct err *err)
{
    double v;
    bool negative = text[0] == '-';
    const char *digits = text + negative;
    size_t n = strspn(digits, "0123456789.");
    if (!isdigit((unsigned char)digits[0]) || digits[n] != '\0' || digits[n - 1] == '.' ||
        number_parse(digits, n, 1, &v) != n || v != floor(v))
        return err_set(err, ERR_USAGE, "%s must be an integer, not \"%.40s\"", what, text);
    v = negative ? -v : v;
    if (v < (double)low || v > (double)high)
        return err_set(err, ERR_USAGE, "%s must be from %ld to %ld, not %.40s", what, low, high,
                       text);
    *value = (long)v;
    return 0;
}

bool real_parse(const char *text, size_t len, double *value)
{
    size_t sign = len > 0 && (*text == '-' || *text == '+');
    if (number_parse(text + sign, len - sign, 1, value) != len - sign || len == sign)
        return false;
    *value = *text == '-' ? -*value : *value;
    return isfinite(*value);
}

char *duration_format(double seconds, char out[TEXT_MAX])
{
    if (!(seconds >= 0) || seconds > 3.2e9) {
        snprintf(out, TEXT_MAX, "?");
    } else if (seconds < 0.0095) {
        snprintf(out, TEXT_MAX, "%.1f ms", seconds * 1e3);
    } else if (seconds < 0.9995) {
        snprintf(out, TEXT_MAX, "%.0f ms", seconds * 1e3);
    } else if (seconds < 9.95) {
        snprintf(out, TEXT_MAX, "%.1f s", seconds);
    } else {
        long s = lround(seconds);
        if (s < 60)
            snprintf(out, TEXT_MAX, "%ld s", s);
        else if (s < 3600)
            snprintf(out, TEXT_MAX, "%ld min %02ld s", s / 60, s % 60);
        else if (s < 86400)
            snprintf(out, TEXT_MAX, "%ld h %02ld min", s / 3600, s / 60 % 60);
        else
            snprintf(out, TEXT_MAX, "%ld d %02ld h", s / 86400, s / 3600 % 24);
    }
    return out;
}

char *time_format(const char *utc, char out[TEXT_MAX])
{
    struct tm tm = {0};
    const char *end = strptime(utc, "%Y-%m-%dT%H:%M:%SZ", &tm);
    time_t at = end && *end == '\0' ? timegm(&tm) : -1;
    if (at < 0 || !localtime_r(&at, &tm) || strftime(out, TEXT_MAX, "%F %H:%M", &tm) == 0)
        *out = '\0';
    return out;
}

char *count_format(uint64_t count, char out[TEXT_MAX])
{
    char digits[24];
    int len = snprintf(digits, sizeof digits, "%llu", (unsigned long long)count);
    int to = 0;
    for (int i = 0; i < len; i++) {
        if (i > 0 && (len - i) % 3 == 0)
            out[to++] = ',';
        out[to++] = digits[i];
    }
    out[to] = '\0';
    return out;
}

/* Three significant digits with an SI prefix. */
static void si_format(double value, const char *unit, char out[TEXT_MAX])
{
    static const char *const PREFIXES[] = {"", "k", "M", "G", "T", "P"};
    size_t i = 0;
    while (i < 5 && value >= 999.5) {
        value /= 1000;
        i++;
    }
    int decimals = i == 0 && value == floor(value) ? 0 : value < 9.995 ? 2 : value < 99.95 ? 1 : 0;
    snprintf(out, TEXT_MAX, "%.*f %s%s", decimals, value, PREFIXES[i], unit);
}

char *rate_format(double per_second, char out[TEXT_MAX])
{
    if (!(per_second >= 0) || isinf(per_second))
        snprintf(out, TEXT_MAX, "?/s");
    else if (per_second < 999.5)
        snprintf(out, TEXT_MAX, "%.*f/s", per_second < 9.95 ? 1 : 0, per_second);
    else
        si_format(per_second, "/s", out);
    return out;
}

char *bytes_format(double bytes, char out[TEXT_MAX])
{
    si_format(bytes >= 0 && bytes < 1e20 ? bytes : 0, "B", out);
    return out;
}

/* Returns the bytes of the UTF-8 character that starts here; 0 if it is malformed or overlong. */
static size_t measure_character(const unsigned char *c)
{
    size_t bytes = *c < 0x80   ? 1
                   : *c < 0xc2 ? 0
                   : *c < 0xe0 ? 2
                   : *c < 0xf0 ? 3
                   : *c < 0xf5 ? 4
                               : 0;
    for (size_t i = 1; i < bytes; i++)
        if ((c[i] & 0xc0) != 0x80)
            return 0;
    return (c[0] == 0xe0 && c[1] < 0xa0) || (c[0] == 0xf0 && c[1] < 0x90) ? 0 : bytes;
}

void text_replace_controls(char *text)
{
    char *to = text;
    for (const unsigned char *c = (unsigned char *)text; *c;) {
        size_t bytes = measure_character(c);
        if (bytes == 0 || *c < ' ' || *c == 0x7f || (*c == 0xc2 && c[1] < 0xa0)) {
            *to++ = '?';
            c += bytes ? bytes : 1;
        } else {
            while (bytes-- > 0)
                *to++ = (char)*c++;
        }
    }
    *to = '\0';
}

/* Returns the columns of a character beyond ASCII, from the C library's tables for UTF-8. */
static size_t find_wide_columns(wchar_t character)
{
    static locale_t utf8; /* loading it takes longer than printing a table */
    if (!utf8)
        utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", NULL);
    if (!utf8)
        return 1;
    locale_t before = uselocale(utf8);
    int columns = wcwidth(character);
    uselocale(before);
    return columns < 0 ? 1 : (size_t)columns;
}

struct text_character text_next(const char *text)
{
    const unsigned char *c = (const unsigned char *)text;
    size_t bytes = measure_character(c);
    if (bytes <= 1)
        return (struct text_character){.bytes = 1, .columns = 1};
    unsigned character = *c & (0x7FU >> bytes);
    for (size_t i = 1; i < bytes; i++)
        character = character << 6 | (c[i] & 0x3FU);
    return (struct text_character){
        bytes, direction_is_mark(text) ? 0 : find_wide_columns((wchar_t)character)};
}

size_t text_columns(const char *text)
{
    size_t columns = 0;
    while (*text) {
        const struct text_character c = text_next(text);
        columns += c.columns;
        text += c.bytes;
    }
    return columns;
}

size_t text_cut(const char *text, size_t columns)
{
    size_t at = 0;
    while (text[at]) {
        const struct text_character c = text_next(text + at);
        if (c.columns > columns)
            break;
        columns -= c.columns;
        at += c.bytes;
    }
    return at;
}
