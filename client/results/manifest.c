/* See manifest.h. */
#include "client/results/manifest.h"

#include "client/results/folder_path.h"
#include "common/base/crc32.h"
#include "common/base/disk.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define MANIFEST_PATH DATA_NAME "/" MANIFEST_NAME
#define HEADER        "hillsweep manifest 1\n"

enum {
    MANIFEST_BYTES_MAX = 1 << 20,
    SUMMED_BYTES_MAX = 1 << 18,  /* when writing: tiles.crc covers the larger files of a run */
    CHECKED_BYTES_MAX = 1 << 26, /* when reading: the limit of _storage/manifest.py */
    FIELD_ROOM = 24,
};

/* The fields of an entry, as text. */
struct entry {
    char size[FIELD_ROOM], time[FIELD_ROOM], checksum[FIELD_ROOM];
};

/* Describes a regular file; the checksum is computed if it has at most `summed_bytes`. */
static bool describe_file(const char *folder, const char *name, off_t summed_bytes, struct entry *e)
{
    struct stat st;
    if (!folder_path_is_file(folder, name, &st))
        return false;
    snprintf(e->size, FIELD_ROOM, "%" PRId64, (int64_t)st.st_size);
    snprintf(e->time, FIELD_ROOM, "%" PRIu64,
             (uint64_t)st.st_mtim.tv_sec * 1000000000U + (uint64_t)st.st_mtim.tv_nsec);
    snprintf(e->checksum, FIELD_ROOM, "-");
    struct buf bytes AUTO_FINI = {0};
    if (st.st_size <= summed_bytes && folder_path_read(folder, name, (size_t)st.st_size, &bytes))
        snprintf(e->checksum, FIELD_ROOM, "%08" PRIx32, crc32_update(0, bytes.data, bytes.len));
    return true;
}

static enum file_origin compare_file(const char *folder, const char *name,
                                     const struct entry *recorded)
{
    struct entry now;
    bool summed = strcmp(recorded->checksum, "-") != 0;
    if (!describe_file(folder, name, summed ? CHECKED_BYTES_MAX : -1, &now) ||
        strcmp(now.size, recorded->size) != 0)
        return FILE_FOREIGN;
    if (summed)
        return strcmp(now.checksum, recorded->checksum) == 0 ? FILE_OURS : FILE_FOREIGN;
    return strcmp(now.time, recorded->time) == 0 ? FILE_OURS : FILE_DOUBTFUL;
}

static void check_line(const char *folder, const char *line, manifest_fn *fn, void *arg)
{
    struct entry recorded;
    int name_at = 0;
    if (sscanf(line, "%23s %23s %23s %n", recorded.size, recorded.time, recorded.checksum,
               &name_at) != 3)
        return;
    const char *name = line + name_at;
    if (*name && *name != '.' && !strpbrk(name, "/\\:")) /* nothing outside the folder */
        fn(arg, name, compare_file(folder, name, &recorded));
}

bool manifest_check(const char *folder, manifest_fn *fn, void *arg)
{
    struct buf bytes = {0};
    bool found = folder_path_read(folder, MANIFEST_PATH, MANIFEST_BYTES_MAX, &bytes);
    char *text AUTO_FREE = buf_take(&bytes);
    found = found && strncmp(text, HEADER, strlen(HEADER)) == 0;
    char *line = found ? text + strlen(HEADER) : NULL;
    for (char *end; line && (end = strchr(line, '\n')); line = end + 1) {
        *end = '\0';
        check_line(folder, line, fn, arg);
    }
    return found;
}

void manifest_add(struct buf *entries, const char *folder, const char *name)
{
    struct entry e;
    if (describe_file(folder, name, SUMMED_BYTES_MAX, &e))
        buf_printf(entries, "%s %s %s %s\n", e.size, e.time, e.checksum, name);
}

void manifest_write(const char *folder, const struct buf *entries)
{
    char path[PATH_MAX];
    unlink(folder_path_join(folder, MANIFEST_PATH, path)); /* a snapshot may be a hard link to it */
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
    if (fd < 0)
        return;
    if (disk_put(&disk_system, fd, HEADER, strlen(HEADER), 0) != 0 ||
        disk_put(&disk_system, fd, entries->data, entries->len, strlen(HEADER)) != 0)
        unlink(path);
    close(fd);
}

void manifest_extend(const char *folder, const char *name)
{
    struct buf text AUTO_FINI = {0}, entries AUTO_FINI = {0};
    if (folder_path_read(folder, MANIFEST_PATH, MANIFEST_BYTES_MAX, &text) &&
        strncmp(buf_text(&text), HEADER, strlen(HEADER)) == 0) {
        buf_str(&entries, buf_text(&text) + strlen(HEADER));
        manifest_add(&entries, folder, name);
        manifest_write(folder, &entries);
    }
}
