/* See inputs.h. */
#include "common/job/inputs.h"

#include "common/base/arena.h"
#include "common/simd/crc32c.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#ifdef __linux__
#include <limits.h>
#include <sys/xattr.h>
#include <unistd.h>
#endif

enum { GROUP_READS = 040, OTHERS_READ = 04, LINE_BYTES = 64 };

struct input {
    unsigned long long size;
    unsigned long crc, readers, group, place;
};

/* Reads the line at *at, and advances *at to the next one. Returns false at the end. */
static bool read_line(const struct buf *record, size_t *at, struct input *out)
{
    const char *line = *at < record->len ? (const char *)record->data + *at : NULL;
    const char *end = line != NULL ? memchr(line, '\n', record->len - *at) : NULL;
    if (end == NULL)
        return false;
    char text[LINE_BYTES], *rest;
    snprintf(text, sizeof text, "%.*s", (int)(end - line), line);
    *at += (size_t)(end + 1 - line);
    out->size = strtoull(text, &rest, 10);
    out->crc = strtoul(rest, &rest, 16);
    out->readers = strtoul(rest, &rest, 8);
    out->group = strtoul(rest, &rest, 10);
    out->place = strtoul(rest, &rest, 16);
    return true;
}

static void add_input(struct buf *record, const struct input *input)
{
    struct input old;
    for (size_t at = 0; read_line(record, &at, &old);)
        if (old.size == input->size && old.crc == input->crc && old.readers == input->readers &&
            old.group == input->group)
            return;
    buf_printf(record, "%llu %08lx %02lo %lu %08lx\n", input->size, input->crc, input->readers,
               input->group, input->place);
}

static uint32_t compute_crc(FILE *file)
{
    unsigned char block[16384];
    uint32_t crc = 0;
    if (fseek(file, 0, SEEK_SET) != 0)
        return 0;
    for (size_t length = sizeof block; length == sizeof block; cancel_poll()) {
        length = fread(block, 1, sizeof block, file);
        crc = crc32c(crc, block, length);
    }
    return crc;
}

/* With an access control list, the bits for the group are only the mask of that list. */
static unsigned find_readers(FILE *file, const struct stat *st)
{
    unsigned readers = st->st_mode & (GROUP_READS | OTHERS_READ);
#ifdef __linux__
    if (!(readers & OTHERS_READ) && fgetxattr(fileno(file), "system.posix_acl_access", NULL, 0) > 0)
        readers = 0;
#else
    (void)file;
#endif
    return readers;
}

/* Returns the checksum of the file's real path, or 0. Only Linux has commands that replace files.
 */
static uint32_t find_place(FILE *file)
{
#ifdef __linux__
    char link[32], path[PATH_MAX];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fileno(file));
    const ssize_t length = readlink(link, path, sizeof path);
    return length > 0 ? crc32c(0, path, (size_t)length) : 0;
#else
    (void)file;
    return 0;
#endif
}

void inputs_add_file(struct buf *record, FILE *file)
{
    struct stat st;
    if (fstat(fileno(file), &st) == 0)
        add_input(record, &(struct input){(unsigned long long)st.st_size, compute_crc(file),
                                          find_readers(file, &st), (unsigned long)st.st_gid,
                                          find_place(file)});
}

/* A file without a name is a temporary copy, such as a shell makes for standard input. */
static FILE *open_regular(const char *path, struct stat *st)
{
    const bool is_regular = stat(path, st) == 0 && S_ISREG(st->st_mode) && st->st_nlink > 0;
    return is_regular ? fopen(path, "rb") : NULL;
}

static void close_file(void *file)
{
    fclose(file);
}

void inputs_add_path(struct buf *record, const char *path)
{
    struct stat st;
    FILE *file = open_regular(path, &st);
    if (file == NULL)
        return;
    struct arena_cleanup cleanup;
    arena_cleanup_push(&cleanup, close_file, file);
    inputs_add_file(record, file);
    arena_cleanup_pop(&cleanup);
    fclose(file);
}

void inputs_merge(struct buf *record, const struct buf *other)
{
    struct input input;
    for (size_t at = 0;
         record->len + LINE_BYTES <= INPUTS_BYTES_MAX && read_line(other, &at, &input);)
        add_input(record, &input);
}

bool inputs_contain(const struct buf *record, const char *path)
{
    struct stat st;
    struct input input;
    FILE *file = open_regular(path, &st);
    if (file == NULL)
        return false;
    const uint32_t place = find_place(file);
    bool is_found = false;
    for (size_t at = 0; !is_found && read_line(record, &at, &input);)
        is_found = (place != 0 && input.place == place) ||
                   (input.size == (unsigned long long)st.st_size && input.crc == compute_crc(file));
    fclose(file);
    return is_found;
}

/* The members of another group count as others for the input. */
unsigned inputs_choose_umask(const struct buf *record, unsigned long group)
{
    unsigned mask = 0;
    struct input input;
    for (size_t at = 0; read_line(record, &at, &input);) {
        if (!(input.readers & OTHERS_READ))
            mask |= input.group == group ? 007 : 077;
        if (!(input.readers & GROUP_READS))
            mask |= 077;
    }
    return mask;
}
