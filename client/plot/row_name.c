/* See row_name.h. */
#include "client/plot/row_name.h"

#include <string.h>

enum { END_BYTES = 20 }; /* that remain of each end of a long label */

static void append_plain(const char *text, const char *end, struct buf *out)
{
    for (; text < end; text++) {
        buf_str(out, *text == '$' ? "\\" : "");
        buf_add(out, (unsigned char)*text < ' ' ? " " : text, 1);
    }
}

static const char *find_character_start(const char *at)
{
    while (((unsigned char)*at & 0xc0) == 0x80)
        at++;
    return at;
}

static void append_short(const char *text, struct buf *out)
{
    const char *end = text + strlen(text);
    if (end - text > 2 * END_BYTES + 3) { /* the two parts cannot overlap by a character */
        append_plain(text, find_character_start(text + END_BYTES), out);
        buf_str(out, "…");
        text = find_character_start(end - END_BYTES);
    }
    append_plain(text, end, out);
}

bool row_name_append(const struct labels *labels, size_t row, struct buf *out)
{
    const struct label_column *naming = labels_get_naming(labels);
    if (naming == NULL || naming->cells[row][0] == '\0')
        return false;
    if (naming->is_numeric) {
        append_short(naming->name, out);
        buf_str(out, " = ");
    }
    append_short(naming->cells[row], out);
    return true;
}
