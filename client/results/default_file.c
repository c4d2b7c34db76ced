/* See default_file.h. */
#include "client/results/default_file.h"

#include "client/results/folder_path.h"
#include "client/results/output_file.h"
#include "common/base/crc32.h"
#include "common/base/disk.h"

#include <inttypes.h>
#include <string.h>

enum {
    PNG_END_BYTES = 12,       /* the last chunk, IEND */
    FILE_BYTES_MAX = 1 << 28, /* a larger file is no figure or page of ours */
};

static bool is_png(const struct buf *data)
{
    return data->len >= PNG_END_BYTES && memcmp(data->data, "\x89PNG", 4) == 0;
}

static void add_big_endian(struct buf *out, uint32_t value)
{
    for (int shift = 24; shift >= 0; shift -= 8)
        buf_add(out, &(unsigned char){(unsigned char)(value >> shift)}, 1);
}

/* Appends the seal of a file whose bytes before the seal have this checksum. */
static void format_seal(bool png, uint32_t checksum, struct buf *out)
{
    if (!png) {
        buf_printf(out, "<!-- hillsweep crc32 %08" PRIx32 " -->\n", checksum);
        return;
    }
    static const char TYPE_AND_KEYWORD[] = "tEXthillsweep crc32"; /* a NUL ends the keyword */
    struct buf chunk AUTO_FINI = {0};
    buf_add(&chunk, TYPE_AND_KEYWORD, sizeof TYPE_AND_KEYWORD);
    buf_printf(&chunk, "%08" PRIx32, checksum);
    add_big_endian(out, (uint32_t)chunk.len - 4);
    buf_add(out, chunk.data, chunk.len);
    add_big_endian(out, crc32_update(0, chunk.data, chunk.len));
}

void default_file_seal(struct buf *data)
{
    unsigned char end[PNG_END_BYTES];
    bool png = is_png(data);
    size_t end_len = png ? sizeof end : 0;
    data->len -= end_len;
    memcpy(end, data->data + data->len, end_len);
    format_seal(png, crc32_update(0, data->data, data->len), data);
    buf_add(data, end, end_len);
}

static bool has_seal(const struct buf *data)
{
    struct buf seal AUTO_FINI = {0};
    bool png = is_png(data);
    format_seal(png, 0, &seal); /* for its length */
    size_t tail = seal.len + (png ? PNG_END_BYTES : 0);
    bool sealed = data->len > tail;
    if (sealed) {
        buf_clear(&seal);
        format_seal(png, crc32_update(0, data->data, data->len - tail), &seal);
        sealed = memcmp(data->data + data->len - tail, seal.data, seal.len) == 0;
    }
    return sealed;
}

static bool is_ours(const char *path)
{
    struct buf data AUTO_FINI = {0};
    return folder_path_read(*path == '/' ? "" : ".", path, FILE_BYTES_MAX, &data) &&
           has_seal(&data);
}

static int keep_foreign(const struct session *session, const char *path, struct err *err)
{
    char backup[PATH_MAX];
    struct stat st;
    if (lstat(path, &st) != 0 || is_ours(path))
        return 0;
    if (disk_back_up(path, path, backup) != 0)
        return disk_fail(err, "rename", path);
    session_say(session, "the existing file %s may contain your own changes, so it was kept as %s",
                path, backup);
    return 0;
}

int default_file_save(const struct session *session, const char *path, const struct buf *data,
                      struct err *err)
{
    struct output_file file;
    if (output_file_open(&file, path, err))
        return -1;
    bool failed =
        output_file_write(&file, data->data, data->len, err) || output_file_flush(&file, err) ||
        (!file.direct && keep_foreign(session, path, err)) || output_file_commit(&file, err);
    output_file_abort(&file);
    return failed ? -1 : 0;
}
