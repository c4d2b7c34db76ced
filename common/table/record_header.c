/* See record.h. Each format has a function that recognises it in the first lines of the file. */
#include "common/table/record.h"
#include "common/table/tokens.h"

#include <ctype.h>
#include <math.h>
#include <string.h>
#include <strings.h>

/* ---- words and numbers in a line ---- */

static bool is_digit_at(const char *at, const char *end)
{
    return at < end && isdigit((unsigned char)*at);
}

/* Reads the unsigned number at *at, after any punctuation, and moves *at behind it. A unit may
 * follow without a space. */
static bool take_number(const struct line *line, const char **at, char decimal, double *value)
{
    const char *end = line->at + line->len;
    while (*at < end && strchr(" \t=:,;\"", **at))
        ++*at;
    struct cell number = {*at, 0};
    for (const char *p = *at; p < end; p++, number.len++) {
        bool in_exponent = p > *at && strchr("eEdD", p[-1]) && strchr("+-", *p);
        bool starts_exponent =
            p > *at && strchr("eEdD", *p) && p + 1 < end && strchr("+-0123456789", p[1]);
        bool is_mark = *p == '.' || (*p == decimal && is_digit_at(p + 1, end));
        if (!is_digit_at(p, end) && !is_mark && !in_exponent && !starts_exponent)
            break;
    }
    *at += number.len;
    if (memchr(number.at, '.', number.len))
        decimal = '.';
    return numeral_read(&number, decimal, value) && isfinite(*value);
}

static bool read_after(const struct line *line, const char *label, char decimal, double *value)
{
    const char *at = line_find_word(line, label);
    if (!at)
        return false;
    at += strlen(label);
    return take_number(line, &at, decimal, value);
}

/* Reads the number in front of a word, as in "40 sps". */
static bool read_before(const struct line *line, const char *word, double *value)
{
    const char *end = line_find_word(line, word);
    while (end && end > line->at && end[-1] == ' ')
        end--;
    const char *at = end;
    while (at && at > line->at && !strchr(" \t,;\"", at[-1]))
        at--;
    return at && numeral_read(&(struct cell){at, (size_t)(end - at)}, '.', value) &&
           isfinite(*value);
}

/* Reads a line that has exactly `count` numbers and nothing else. */
static bool read_numbers(const struct line *line, char decimal, size_t count, struct token *out)
{
    struct tokens tokens = tokens_open(line, decimal);
    struct token beyond;
    for (size_t i = 0; i < count; i++)
        if (!tokens_next(&tokens, &out[i]) || !out[i].is_number || !isfinite(out[i].value))
            return false;
    return !tokens_next(&tokens, &beyond);
}

static bool is_count(double value)
{
    return value >= 1 && value < 0x1p53 && value == floor(value);
}

static void set_unit(struct record_header *out, const char *at, const char *end)
{
    while (at < end && strchr(" \t\"", *at))
        at++;
    size_t len = 0;
    while (at + len < end && len + 1 < TABLE_NAME && at[len] > ' ' && at[len] < 0x7f &&
           !strchr(",;\").", at[len]))
        len++;
    memcpy(out->unit, at, len);
    out->unit[len] = '\0';
}

static void set_rate(struct record_header *out, double rate)
{
    out->rate = rate;
    out->steps = (struct steps){.known = true, .step = 1 / rate};
}

/* Takes the first time, if there is one, from the lines above the data. */
static void set_step(const struct sample *s, size_t data, double step, struct record_header *out)
{
    out->steps = steps_find(s, data, 0);
    out->steps.known = true;
    out->steps.step = step;
    out->steps.other_step = 0;
}

/* ---- formats ---- */

static bool read_peer_line(const struct line *line, double *count, double *step)
{
    const char *at = line->at;
    if (!line_find_word(line, "NPTS") || !line_find_word(line, "DT"))
        return false;
    if (read_after(line, "NPTS", '.', count))
        return read_after(line, "DT", ',', step);
    return take_number(line, &at, '.', count) && take_number(line, &at, ',', step);
}

static bool find_peer(const struct sample *s, size_t data, struct record_header *out)
{
    for (size_t i = 0; i < s->count && i <= data; i++) {
        const struct line *line = &s->lines[i];
        const char *units = line_find_word(line, "UNITS OF ");
        double count;
        double step;
        if (units)
            set_unit(out, units + strlen("UNITS OF "), line->at + line->len);
        if (!read_peer_line(line, &count, &step) || !is_count(count) || step <= 0)
            continue;
        out->lines = i + 1;
        out->count = (uint64_t)count;
        set_step(s, data, step, out);
        return true;
    }
    return false;
}

static bool find_slist(const struct sample *s, size_t data, struct record_header *out)
{
    for (size_t i = 0; i < s->count && i <= data; i++) {
        const struct line *line = &s->lines[i];
        const char *end = line->at + line->len;
        double count;
        double rate;
        if (!line_find_word(line, "TIMESERIES") || !line_find_word(line, "SLIST") ||
            !read_before(line, "samples", &count) || !read_before(line, "sps", &rate) ||
            !is_count(count) || rate <= 0)
            continue;
        const char *field = line_find_word(line, "SLIST"); /* then the number type, then the unit */
        for (int k = 0; k < 2 && field; k++)
            field = memchr(field + 1, ',', (size_t)(end - field - 1));
        if (field)
            set_unit(out, field + 1, end);
        out->lines = i + 1;
        out->count = (uint64_t)count;
        set_rate(out, rate);
        return true;
    }
    return false;
}

/* "Scale Factor      3920(gal)/6182761" */
static void read_knet_scale(const struct line *line, struct record_header *out)
{
    const char *end = line->at + line->len;
    const char *unit = memchr(line->at, '(', line->len);
    const char *slash = end;
    while (slash > line->at && slash[-1] != '/')
        slash--;
    if (!read_after(line, "Scale Factor", '.', &out->scale[0]) ||
        !take_number(line, &slash, '.', &out->scale[1]))
        out->scale[0] = 0;
    if (unit)
        set_unit(out, unit + 1, end);
}

/* The count follows from the duration, which the header rounds to seconds. */
static bool find_knet(const struct sample *s, size_t data, struct record_header *out)
{
    enum { KNET_LINES = 17 };
    double rate = 0;
    double duration = 0;
    bool has_origin = false;
    bool has_scale = false;
    for (size_t i = 0; i < s->count && (i < data || i < KNET_LINES); i++) {
        const struct line *line = &s->lines[i];
        double value;
        has_origin |= line_find_word(line, "Origin Time") != NULL;
        if (read_after(line, "Sampling Freq(Hz)", '.', &value))
            rate = value;
        if (read_after(line, "Duration Time(s)", '.', &value))
            duration = value;
        if (line_find_word(line, "Scale Factor") && rate > 0) {
            has_scale = true;
            read_knet_scale(line, out);
        }
        if (has_scale && (out->lines == 0 || line_find_word(line, "Memo.")))
            out->lines = i + 1;
    }
    if (!has_scale || !has_origin)
        return false;
    out->count = is_count(round(duration * rate)) ? (uint64_t)round(duration * rate) : 0;
    set_rate(out, rate);
    return true;
}

/* The layout is that of the USGS National Strong-Motion Project: integer 16 is the number of
 * comment lines, integer 17 the number of values, real 2 the sampling rate. */
static bool find_smc(const struct sample *s, size_t data, struct record_header *out)
{
    enum { TEXT_LINES = 11, INTEGER_LINES = 6, REAL_LINES = 10, INTEGERS = 8, REALS = 5 };
    const double undefined_real = 1e38;
    struct token integers[INTEGER_LINES][INTEGERS];
    struct token reals[REAL_LINES][REALS];
    size_t at = TEXT_LINES;
    (void)data; /* the lines of text contain numbers too */
    while (at < s->count && at < 2 * (size_t)TEXT_LINES &&
           !read_numbers(&s->lines[at], '.', INTEGERS, integers[0]))
        at++;
    if (at + INTEGER_LINES + REAL_LINES > s->count)
        return false;
    for (size_t i = 0; i < INTEGER_LINES; i++)
        if (!read_numbers(&s->lines[at++], '.', INTEGERS, integers[i]))
            return false;
    for (size_t i = 0; i < REAL_LINES; i++)
        if (!read_numbers(&s->lines[at++], '.', REALS, reals[i]))
            return false;
    double comments = integers[1][INTEGERS - 1].value;
    double count = integers[2][0].value;
    double rate = reals[0][1].value;
    if (!is_count(count))
        return false;
    out->lines = at + (is_count(comments) && comments < (double)s->count ? (size_t)comments : 0);
    out->count = (uint64_t)count;
    if (rate > 0 && rate < undefined_real && !line_find_word(&s->lines[0], "SPECTR"))
        set_rate(out, rate);
    return true;
}

/* The step must not be written as an integer: "9 1" may as well count rows and columns. */
static bool find_count_step(const struct sample *s, size_t data, struct record_header *out)
{
    struct token two[2];
    if (data == s->count || (!read_numbers(&s->lines[data], '.', 2, two) &&
                             !read_numbers(&s->lines[data], ',', 2, two)))
        return false;
    bool count_first = token_is_bare_integer(&two[0]);
    const struct token *count = &two[count_first ? 0 : 1];
    const struct token *step = &two[count_first ? 1 : 0];
    if (!token_is_bare_integer(count) || token_is_bare_integer(step) || !is_count(count->value) ||
        count->value < 2 || step->value <= 0)
        return false;
    out->lines = data + 1;
    out->count = (uint64_t)count->value;
    out->numbers[0] = two[0].value;
    out->numbers[1] = two[1].value;
    set_step(s, data, step->value, out);
    return true;
}

/* Each function takes the index of the first line that consists mostly of numbers. */
static const struct {
    enum record_format format;
    bool (*find)(const struct sample *s, size_t data, struct record_header *out);
} FORMATS[] = {
    {RECORD_SMC, find_smc},
    {RECORD_KNET, find_knet},
    {RECORD_SLIST, find_slist},
    {RECORD_PEER, find_peer},
    {RECORD_COUNT_STEP, find_count_step},
};

int record_header_read(struct table_reader *r, struct record_header *out)
{
    const struct sample *s = &r->sample;
    const size_t data = tokens_find_data(s);
    for (size_t i = 0; i < sizeof FORMATS / sizeof *FORMATS; i++) {
        *out = (struct record_header){.format = FORMATS[i].format, .scale = {1, 1}};
        if (!FORMATS[i].find(s, data, out))
            continue;
        if (!out->steps.known)
            return table_refuse(
                r, 0, "use an evenly sampled time series, such as a corrected accelerogram",
                "this SMC file holds a spectrum or unevenly spaced samples");
        if (!(out->scale[0] > 0 && out->scale[1] > 0))
            return table_refuse(r, 0, "write the scale factor in a form such as 3920(gal)/6182761",
                                "the scale factor of this K-NET record cannot be read");
        return 0;
    }
    *out = (struct record_header){.format = RECORD_NONE};
    return 0;
}
