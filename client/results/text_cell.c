/* See text_cell.h. */
#include "client/results/text_cell.h"

#include <stdio.h>
#include <string.h>

enum { ESCAPE_BYTES = 6 }; /* \u001f */

size_t text_cell_measure(const char *text)
{
    return ESCAPE_BYTES * strlen(text) + 2;
}

/* Returns the bytes of the control character (C0, DEL or C1) with which the text begins, or 0. Its
 * last byte is its code. */
static size_t measure_control(const char *text)
{
    const unsigned char *c = (const unsigned char *)text;
    if (c[0] == 0xc2 && c[1] >= 0x80 && c[1] < 0xa0)
        return 2;
    return c[0] < ' ' || c[0] == 0x7f;
}

static char *put_json(const char *text, char *to)
{
    *to++ = '"';
    for (; *text != '\0'; text++) {
        if (*text == '"' || *text == '\\')
            *to++ = '\\';
        const size_t control = measure_control(text);
        text += control > 1;
        if (control > 0)
            to += snprintf(to, ESCAPE_BYTES + 1, "\\u%04x", (unsigned char)*text);
        else
            *to++ = *text;
    }
    *to++ = '"';
    return to;
}

static bool needs_quotes(enum format format, const char *text)
{
    for (const char *c = text; *c != '\0'; c++)
        if (measure_control(c) > 0 || strchr(format == FORMAT_CSV ? ",;\"#" : ",;\"# ", *c) != NULL)
            return true;
    return *text == '\0' && format != FORMAT_CSV;
}

static bool starts_formula(const char *text)
{
    while (*text != '\0' && (measure_control(text) > 0 || *text == ' ' || *text == '"'))
        text += 1 + (measure_control(text) > 1);
    return *text != '\0' && strchr("=+-@", *text) != NULL;
}

/* Spreadsheets in many languages cut a line at its semicolons, even within these quotation marks,
 * so a cell may also begin after one. */
char *text_cell_put(enum format format, const char *text, char *to)
{
    if (format == FORMAT_JSON)
        return put_json(text, to);
    const bool is_quoted = needs_quotes(format, text);
    if (is_quoted)
        *to++ = '"';
    for (const char *c = text; *c != '\0'; c++) {
        if ((c == text || c[-1] == ';') && starts_formula(c))
            *to++ = '\'';
        if (*c == '"')
            *to++ = '"';
        const size_t control = measure_control(c);
        c += control > 1;
        *to++ = (char)(control > 0 ? ' ' : *c);
    }
    if (is_quoted)
        *to++ = '"';
    return to;
}
