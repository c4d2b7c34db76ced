/* See text_cell.h. */
#include "client/results/text_cell.h"

#include <stdio.h>
#include <string.h>

enum { ESCAPE_BYTES = 6 }; /* \u001f */

size_t text_cell_measure(const char *text)
{
    return ESCAPE_BYTES * strlen(text) + 2;
}

static bool is_control(char c)
{
    return (unsigned char)c < ' ';
}

static char *put_json(const char *text, char *to)
{
    *to++ = '"';
    for (; *text != '\0'; text++) {
        if (*text == '"' || *text == '\\')
            *to++ = '\\';
        if (is_control(*text))
            to += snprintf(to, ESCAPE_BYTES + 1, "\\u%04x", (unsigned)*text);
        else
            *to++ = *text;
    }
    *to++ = '"';
    return to;
}

static bool needs_quotes(enum format format, const char *text)
{
    for (const char *c = text; *c != '\0'; c++)
        if (is_control(*c) || strchr(format == FORMAT_CSV ? ",;\"#" : ",;\"# ", *c) != NULL)
            return true;
    return *text == '\0' && format != FORMAT_CSV;
}

static bool starts_formula(const char *text)
{
    while (*text != '\0' && (is_control(*text) || *text == ' ' || *text == '"'))
        text++;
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
        *to++ = (char)(is_control(*c) ? ' ' : *c);
    }
    if (is_quoted)
        *to++ = '"';
    return to;
}
