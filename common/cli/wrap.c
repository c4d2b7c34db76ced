/* See wrap.h. */
#include "common/cli/wrap.h"

#include "common/system/system.h"
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

enum { WIDTH_LEAST = 60 };

struct wrap wrap_open(FILE *out, size_t elsewhere, size_t most)
{
    size_t columns = system_terminal_columns(fileno(out));
    if (columns == 0)
        return (struct wrap){out, elsewhere};
    size_t width = columns < WIDTH_LEAST ? WIDTH_LEAST : columns;
    return (struct wrap){out, width < most ? width : most};
}

void wrap_indent(const struct wrap *p, size_t columns)
{
    fprintf(p->out, "%*s", (int)columns, "");
}

void wrap_flow(const struct wrap *p, const char *text, size_t len, size_t at, size_t left)
{
    bool begins = true;
    for (const char *end = text + len; text < end;) {
        text += strspn(text, " \n");
        if (text >= end)
            break;
        size_t word = strcspn(text, " \n");
        if (word > (size_t)(end - text))
            word = (size_t)(end - text);
        if (!begins && at + 1 + word > p->width) {
            fputc('\n', p->out);
            wrap_indent(p, left);
            at = left;
        } else if (!begins) {
            fputc(' ', p->out);
            at++;
        }
        fwrite(text, 1, word, p->out);
        at += word;
        text += word;
        begins = false;
    }
    fputc('\n', p->out);
}

void wrap_line(FILE *out, const char *text, size_t left)
{
    const struct wrap page = wrap_open(out, 0, SIZE_MAX);
    size_t start = strspn(text, " ");
    if (page.width == 0) {
        fprintf(out, "%s\n", text);
        return;
    }
    wrap_indent(&page, start);
    wrap_flow(&page, text + start, strlen(text + start), start, left);
}

void wrap_paragraphs(const struct wrap *p, const char *text)
{
    while (*text) {
        const char *gap = strstr(text, "\n\n");
        size_t len = gap ? (size_t)(gap - text) : strlen(text);
        wrap_flow(p, text, len, 0, 0);
        text += len;
        if (gap)
            fputc('\n', p->out);
        text += strspn(text, "\n");
    }
}
