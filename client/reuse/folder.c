/* Uses only the streams of standard C, because the library also runs on Windows. */
#include "client/reuse/folder.h"

#include <stdio.h>
#include <string.h>

/* The type long has only 32 bits on Windows. */
constexpr uint64_t SEEK_BYTES_MAX = 1 << 30;

/* The arrays of an unfinished run have names such as F.partial.npy. */
static FILE *open_file(const char *folder, const char *name)
{
    struct buf path AUTO_FINI = {};
    buf_printf(&path, "%s/%s", folder, name);
    FILE *file = fopen(buf_text(&path), "rb");
    const char *suffix = strrchr(name, '.');
    if (file != nullptr || suffix == nullptr || strcmp(suffix, ".npy") != 0)
        return file;
    path.len -= strlen(suffix);
    buf_str(&path, ".partial.npy");
    return fopen(buf_text(&path), "rb");
}

static bool skip_bytes(FILE *file, uint64_t count)
{
    for (; count > SEEK_BYTES_MAX; count -= SEEK_BYTES_MAX)
        if (fseek(file, (long)SEEK_BYTES_MAX, SEEK_CUR) != 0)
            return false;
    return fseek(file, (long)count, SEEK_CUR) == 0;
}

static int read_file(void *arg, const char *name, uint64_t offset, size_t length, struct buf *out,
                     struct err *err)
{
    const struct reuse_folder *folder = arg;
    void *room = buf_grow(out, length); /* a lack of memory must not leave the file open */
    out->len -= length;
    FILE *file = open_file(folder->path, name);
    if (file == nullptr)
        return err_errno(err, ERR_STORAGE, "cannot read its file %s", name);
    const bool has_position = skip_bytes(file, offset);
    out->len += has_position ? fread(room, 1, length, file) : 0;
    const bool has_failed = !has_position || ferror(file) != 0;
    fclose(file);
    return has_failed ? err_set(err, ERR_OTHER, "cannot read its file %s", name) : 0;
}

struct reuse_source reuse_folder_make_source(struct reuse_folder *folder)
{
    return (struct reuse_source){folder->label, read_file, folder, folder->path};
}
