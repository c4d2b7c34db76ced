/* See point_labels.h. The text is written directly, because a tree of JSON values would take many
 * times its memory. */
#include "common/job/point_labels.h"

#include "common/base/crc32.h"

#include <inttypes.h>
#include <string.h>

/* Appends a JSON string. Returns the text that follows this one. */
static const char *append_string(struct buf *out, const char *text)
{
    buf_str(out, "\"");
    for (; *text != '\0'; text++) {
        if (*text == '"' || *text == '\\')
            buf_str(out, "\\");
        if ((unsigned char)*text < ' ')
            buf_printf(out, "\\u%04x", (unsigned)*text);
        else
            buf_add(out, text, 1);
    }
    buf_str(out, "\"");
    return text + 1;
}

void point_labels_format(struct parameter_table *table, const struct buf *texts)
{
    if (texts->len == 0)
        return;
    struct buf *out = &table->labels, levels AUTO_FINI = {0};
    const char *text = (const char *)texts->data, *end = text + texts->len;
    buf_str(out, POINT_LABELS_START);
    for (const char *comma = ""; text < end; comma = ", ") {
        buf_str(out, comma);
        text = append_string(out, text);
        buf_printf(&levels, "%s[", comma);
        for (size_t row = 0; row < table->row_count; row++) {
            buf_str(&levels, row > 0 ? ", " : "");
            text = append_string(&levels, text);
        }
        buf_str(&levels, "]");
    }
    buf_str(out, "], \"levels\": [");
    buf_add(out, levels.data, levels.len);
    buf_printf(out, "], \"index_levels\": 0, \"table_crc32\": %" PRIu32 "}",
               point_labels_checksum(table));
}

uint32_t point_labels_checksum(const struct parameter_table *table)
{
    return crc32_update(0, table->values, table->row_count * table->column_count * sizeof(double));
}
