/* See internal.h: what one reads a character at a time, and how it complains. It knows the slips
 * of people who write JSON by hand or paste Python. */
#include "common/json/internal.h"
#include "common/base/number.h"

#include <ctype.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

/* What people write instead of JSON. */
static const struct slip {
    const char *text, *says, *hint;
} slips[] = {
    {"NaN", "JSON does not allow NaN", "write a finite number instead"},
    {"nan", "JSON does not allow nan", "write a finite number instead"},
    {"Infinity", "JSON does not allow infinite numbers", "write a finite number instead"},
    {"inf", "JSON does not allow infinite numbers", "write a finite number instead"},
    {"-Infinity", "JSON does not allow infinite numbers", "write a finite number instead"},
    {"-inf", "JSON does not allow infinite numbers", "write a finite number instead"},
    {"-NaN", "JSON does not allow NaN", "write a finite number instead"},
    {"-nan", "JSON does not allow NaN", "write a finite number instead"},
    {"True", "True is not valid JSON", "write true in lower case"},
    {"False", "False is not valid JSON", "write false in lower case"},
    {"None", "None is not valid JSON", "write null, or omit the key"},
    {"'", "a string must be in double quotes", "write \"...\" instead of '...'"},
    {"//", "JSON does not allow comments",
     "remove the comment, or write it as a key: \"//\": \"...\""},
    {"/*", "JSON does not allow comments",
     "remove the comment, or write it as a key: \"//\": \"...\""},
    {"#", "JSON does not allow comments",
     "remove the comment, or write it as a key: \"//\": \"...\""},
    {"+", "a number must not begin with +", "remove the +"},
    {".", "a number must not begin with a decimal point", "write a 0 before the point"},
    {"-.", "a number must not begin with a decimal point", "write a 0 before the point"},
    {"\u03C0", "an expression must be in double quotes",
     "write \"pi\" or \"2*pi\", with the quotes"},
    {"```", "the text contains a Markdown code fence, which is not valid JSON",
     "remove the lines that begin with ```"},
    {"\u2212", "JSON does not allow a typographic minus sign", "type an ordinary minus sign (-)"},
    {"\u2013", "JSON does not allow a dash in place of a minus sign",
     "type an ordinary minus sign (-)"},
    {"\u201C", "JSON does not allow typographic (curly) quotes", "use straight quotes: \"...\""},
    {"\u201D", "JSON does not allow typographic (curly) quotes", "use straight quotes: \"...\""},
    {"\u201E", "JSON does not allow typographic (curly) quotes", "use straight quotes: \"...\""},
    {"\u00AB", "JSON does not allow typographic (curly) quotes", "use straight quotes: \"...\""},
    {"\u2018", "JSON does not allow typographic (curly) quotes", "use straight quotes: \"...\""},
    {"\u2019", "JSON does not allow typographic (curly) quotes", "use straight quotes: \"...\""},
    {"\u00A0", "JSON does not allow a no-break space", "write an ordinary space"},
};

/* ---- complaints ---- */

void json_locate(const struct json_document *document, size_t at, int *line, int *column)
{
    const unsigned char *text = document->text.data;
    *line = *column = 1;
    for (size_t i = 0; i < at && i < document->text.len; i++) {
        if (text[i] == '\n') {
            ++*line;
            *column = 1;
        } else if ((text[i] & 0xC0) != 0x80) {
            ++*column;
        }
    }
}

static void write_path(const struct json_reader *s, char *out, size_t size)
{
    size_t n = 0;
    out[0] = '\0';
    for (size_t i = 0; i < s->depth && n < size; i++) {
        const struct json_frame *f = &s->frames[i];
        if (f->array)
            n += (size_t)snprintf(out + n, size - n, "[%zu]", f->index);
        else if (f->key_len > 0)
            n += (size_t)snprintf(out + n, size - n, "%s%.*s", n > 0 ? "." : "",
                                  (int)(f->key_len < 64 ? f->key_len : 64), s->text + f->key_at);
    }
}

int json_scan_fail(struct json_reader *s, size_t at, const char *hint, const char *fmt, ...)
{
    char text[256];
    FORMAT_ARGUMENTS(text, sizeof text, fmt);
    err_set(s->err, ERR_OTHER, "%s", text);
    if (hint)
        err_hint(s->err, "%s", hint);
    if (s->err) {
        json_locate(s->d, at, &s->err->line, &s->err->column);
        write_path(s, s->err->path, sizeof s->err->path);
    }
    return -1;
}

/* A word of letters has to be whole: "info" does not start with "inf". */
bool json_scan_starts(const struct json_reader *s, const char *word)
{
    size_t n = strlen(word);
    if (s->len - s->at < n || memcmp(s->text + s->at, word, n) != 0)
        return false;
    return !isalpha((unsigned char)word[n - 1]) || s->len - s->at == n ||
           !isalnum((unsigned char)s->text[s->at + n]);
}

static const struct slip *find_slip(const struct json_reader *s)
{
    for (size_t i = 0; i < sizeof slips / sizeof slips[0]; i++)
        if (json_scan_starts(s, slips[i].text))
            return &slips[i];
    return NULL;
}

/* Something else than `wanted` is here. */
int json_scan_unexpected(struct json_reader *s, const char *wanted, const char *hint)
{
    if (s->at >= s->len)
        return json_scan_fail(s, s->at, "add the missing part, and close all brackets and braces",
                              "the JSON is incomplete: the text ends where %s is expected", wanted);
    const struct slip *slip = find_slip(s);
    if (slip)
        return json_scan_fail(s, s->at, slip->hint, "%s", slip->says);
    unsigned char c = (unsigned char)s->text[s->at];
    size_t n = json_utf8((const unsigned char *)s->text + s->at, s->len - s->at);
    if (n == 0)
        return json_scan_fail(s, s->at, "save the file as UTF-8",
                              "the text is not valid UTF-8 (it contains the byte 0x%02X)", c);
    if (c < 0x20 || c == 0x7F)
        return json_scan_fail(s, s->at, hint,
                              "invalid JSON: %s is expected here, not the control character 0x%02X",
                              wanted, c);
    return json_scan_fail(s, s->at, hint, "invalid JSON: %s is expected here, not '%.*s'", wanted,
                          (int)n, s->text + s->at);
}

/* ---- characters ---- */

size_t json_utf8(const unsigned char *s, size_t len)
{
    if (len == 0)
        return 0;
    if (s[0] < 0x80)
        return 1;
    size_t n = s[0] >= 0xC2 && s[0] <= 0xDF   ? 2
               : s[0] >= 0xE0 && s[0] <= 0xEF ? 3
               : s[0] >= 0xF0 && s[0] <= 0xF4 ? 4
                                              : 0;
    if (n == 0 || n > len)
        return 0;
    for (size_t i = 1; i < n; i++)
        if ((s[i] & 0xC0) != 0x80)
            return 0;
    /* Longer than needed, surrogates, beyond U+10FFFF: all show in the second byte. */
    if ((s[0] == 0xE0 && s[1] < 0xA0) || (s[0] == 0xED && s[1] > 0x9F) ||
        (s[0] == 0xF0 && s[1] < 0x90) || (s[0] == 0xF4 && s[1] > 0x8F))
        return 0;
    return n;
}

static bool is_blank(char c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

void json_scan_blanks(struct json_reader *s)
{
    while (s->at < s->len && is_blank(s->text[s->at]))
        s->at++;
}

int json_scan_peek(const struct json_reader *s)
{
    return s->at < s->len ? (unsigned char)s->text[s->at] : -1;
}

static bool digit_at(const struct json_reader *s, size_t at)
{
    return at < s->len && s->text[at] >= '0' && s->text[at] <= '9';
}

/* The value of \uXXXX at `at`, or -1. */
static int hex4(const struct json_reader *s, size_t at)
{
    int value = 0;
    if (s->len - at < 6 || s->text[at] != '\\' || s->text[at + 1] != 'u')
        return -1;
    for (size_t i = at + 2; i < at + 6; i++) {
        char c = s->text[i];
        int digit = c >= '0' && c <= '9'   ? c - '0'
                    : c >= 'a' && c <= 'f' ? c - 'a' + 10
                    : c >= 'A' && c <= 'F' ? c - 'A' + 10
                                           : -1;
        if (digit < 0)
            return -1;
        value = value * 16 + digit;
    }
    return value;
}

static int scan_escape(struct json_reader *s)
{
    int c = s->at + 1 < s->len ? (unsigned char)s->text[s->at + 1] : 0;
    if (c != 0 && strchr("\"\\/bfnrt", c)) {
        s->at += 2;
        return 0;
    }
    if (c != 'u')
        return json_scan_fail(s, s->at, "write \\\\ for a backslash",
                              "this backslash starts an invalid escape sequence");
    int unit = hex4(s, s->at);
    if (unit < 0)
        return json_scan_fail(
            s, s->at, NULL, "the escape sequence \\u must be followed by four hexadecimal digits");
    if (unit == 0)
        return json_scan_fail(s, s->at, NULL,
                              "a string must not contain the null character \\u0000");
    if (unit >= 0xDC00 && unit <= 0xDFFF)
        return json_scan_fail(
            s, s->at, NULL,
            "this \\u escape sequence is only one half of a Unicode surrogate pair");
    if (unit >= 0xD800 && unit <= 0xDBFF) {
        int second = hex4(s, s->at + 6);
        if (second < 0xDC00 || second > 0xDFFF)
            return json_scan_fail(
                s, s->at, NULL,
                "this \\u escape sequence is only one half of a Unicode surrogate pair");
        s->at += 6;
    }
    s->at += 6;
    return 0;
}

int json_scan_string(struct json_reader *s)
{
    size_t start = s->at++;
    for (;;) {
        if (s->at >= s->len)
            return json_scan_fail(s, start, "add the closing double quote",
                                  "this string has no closing double quote");
        unsigned char c = (unsigned char)s->text[s->at];
        size_t n = json_utf8((const unsigned char *)s->text + s->at, s->len - s->at);
        if (n == 0)
            return json_scan_fail(s, s->at, "save the file as UTF-8",
                                  "the text is not valid UTF-8 (it contains the byte 0x%02X)", c);
        if (c == '\n' || c == '\r')
            return json_scan_fail(s, start,
                                  "add the closing double quote, or write \\n for a line break",
                                  "this string is not closed before the end of the line");
        if (c < 0x20)
            return json_scan_fail(
                s, s->at, "write the character as an escape sequence, such as \\t or \\u0001",
                "a string must not contain the control character 0x%02X", c);
        if (c == '\\') {
            if (scan_escape(s))
                return -1;
            continue;
        }
        s->at += n;
        if (c == '"')
            return 0;
    }
}

static char *put_utf8(char *out, unsigned c)
{
    if (c < 0x80) {
        *out++ = (char)c;
        return out;
    }
    int more = c < 0x800 ? 1 : c < 0x10000 ? 2 : 3;
    *out++ = (char)(0xFFu << (7 - more) | c >> 6 * more);
    while (more-- > 0)
        *out++ = (char)(0x80 | (c >> 6 * more & 0x3F));
    return out;
}

/* The character of a \uXXXX, or of a pair of them, at *at, which moves behind it. */
static unsigned read_unit(const struct json_reader *s, size_t *at)
{
    unsigned c = (unsigned)hex4(s, *at);
    *at += 6;
    if (c < 0xD800 || c > 0xDBFF)
        return c;
    *at += 6;
    return 0x10000 + ((c - 0xD800) << 10) + ((unsigned)hex4(s, *at - 6) - 0xDC00);
}

const char *json_scan_decode(struct json_reader *s, size_t at)
{
    static const char letters[] = "bfnrt", characters[] = "\b\f\n\r\t";
    char *start = s->d->strings + s->d->string_bytes, *out = start;
    for (at++; at < s->at - 1;) {
        if (s->text[at] != '\\') {
            *out++ = s->text[at++];
        } else if (s->text[at + 1] == 'u') {
            out = put_utf8(out, read_unit(s, &at));
        } else {
            const char *letter = strchr(letters, s->text[at + 1]);
            *out++ = letter ? characters[letter - letters] : s->text[at + 1];
            at += 2;
        }
    }
    *out++ = '\0';
    s->d->string_bytes = (size_t)(out - s->d->strings);
    return start;
}

int json_scan_number(struct json_reader *s, double *value)
{
    size_t start = s->at, at = start + (s->text[start] == '-');
    if (!digit_at(s, at)) {
        s->at = find_slip(s) ? start : at;
        return json_scan_unexpected(s, "a digit", NULL);
    }
    if (s->text[at] == '0' && digit_at(s, at + 1))
        return json_scan_fail(s, start, "remove the leading zeros",
                              "a number must not begin with 0%c", s->text[at + 1]);
    at += number_count_digits(s->text, at, s->len);
    if (at < s->len && s->text[at] == '.') {
        if (!digit_at(s, ++at))
            return json_scan_fail(s, start, "write a digit after the point",
                                  "a number must not end with a decimal point");
        at += number_count_digits(s->text, at, s->len);
    }
    if (at < s->len && (s->text[at] == 'e' || s->text[at] == 'E')) {
        at++;
        if (at < s->len && (s->text[at] == '+' || s->text[at] == '-'))
            at++;
        if (!digit_at(s, at))
            return json_scan_fail(s, start, "add the exponent, as in 1e-9",
                                  "the exponent of this number has no digits");
        at += number_count_digits(s->text, at, s->len);
    }
    if (at - start > JSON_NUMBER_CHARS)
        return json_scan_fail(s, start, "shorten it; 17 digits are enough for double precision",
                              "this number has %zu characters; the limit is %d", at - start,
                              JSON_NUMBER_CHARS);
    bool minus = s->text[start] == '-';
    if (number_parse(s->text + start + minus, at - start - minus, 0, value) != at - start - minus)
        return json_scan_fail(s, start, NULL, "this number cannot be read");
    if (!isfinite(*value))
        return json_scan_fail(s, start,
                              "use a magnitude below 1.8e308, the limit of double precision",
                              "the number %.*s is too large", (int)(at - start), s->text + start);
    *value = minus ? -*value : *value;
    s->at = at;
    return 0;
}

size_t json_token_length(const char *text, size_t len)
{
    struct json_reader s = {.text = text, .len = len};
    double value;
    if (len == 0 || (*text == '"' ? json_scan_string(&s) : json_scan_number(&s, &value)))
        return 0;
    return s.at;
}
