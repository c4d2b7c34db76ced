/* See folder_path.h. */
#include "client/results/folder_path.h"

#include "common/base/disk.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

const char *folder_path_join(const char *folder, const char *name, char path[PATH_MAX])
{
    if (snprintf(path, PATH_MAX, "%s/%s", folder, name) >= PATH_MAX)
        path[0] = '\0';
    return path;
}

bool folder_path_exists(const char *folder, const char *name)
{
    struct stat st;
    return lstat(FOLDER_PATH(folder, name), &st) == 0;
}

bool folder_path_is_file(const char *folder, const char *name, struct stat *st)
{
    return lstat(FOLDER_PATH(folder, name), st) == 0 && S_ISREG(st->st_mode);
}

bool folder_path_read(const char *folder, const char *name, size_t limit, struct buf *out)
{
    struct stat st;
    buf_clear(out);
    if (!folder_path_is_file(folder, name, &st))
        return false;
    int fd = open(FOLDER_PATH(folder, name), O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    size_t len = (uint64_t)st.st_size < limit ? (size_t)st.st_size : limit;
    bool complete =
        len == 0 || disk_get(&disk_system, fd, buf_grow(out, len), len, 0) == (ssize_t)len;
    close(fd);
    return complete;
}

bool folder_path_holds(const char *folder, const char *name, size_t offset,
                       const struct buf *expected)
{
    struct buf bytes AUTO_FINI = {0};
    return folder_path_read(folder, name, offset + expected->len + 1, &bytes) &&
           bytes.len == offset + expected->len &&
           memcmp(bytes.data + offset, expected->data, expected->len) == 0;
}
