/* See internal.h: the first lines of a file, from which its format and layout are decided. */
#include "common/table/internal.h"

static void sample_add(struct sample *s, const struct line *line)
{
    if (s->count == s->cap) {
        s->cap = s->cap ? 2 * s->cap : 64;
        s->lines = mem_resize(s->lines, s->cap, sizeof *s->lines);
    }
    size_t at = s->text.len;
    buf_add(&s->text, line->at, line->len);
    s->lines[s->count++] = (struct line){.len = line->len, .number = at};
}

void sample_fini(struct sample *s)
{
    buf_fini(&s->text);
    mem_free(s->lines);
    *s = (struct sample){0};
}

/* While lines are added their number is their offset, because the text may move. */
void sample_take(struct sample *s, const struct table_source *source, size_t bytes)
{
    struct lines lines;
    struct line line;
    lines_open(&lines, source);
    sample_fini(s);
    s->whole = true;
    while (s->whole && lines_next(&lines, &line)) {
        sample_add(s, &line);
        s->whole = s->text.len + s->count < bytes;
    }
    buf_text(&s->text);
    for (size_t i = 0; i < s->count; i++) {
        s->lines[i].at = (const char *)s->text.data + s->lines[i].number;
        s->lines[i].number = i + 1;
    }
    lines_close(&lines);
}
