#include "broker/results/input_files.h"

#include "common/simd/crc32c.h"
#include "common/base/log.h"
#include "common/base/npy.h"
#include "common/job/parameter_table.h"
#include "common/protocol/link.h"
#include "common/results/reused.h"
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

enum { CHECK_BYTES = 1 << 20 }; /* read at once */

static bool read_bytes(const char *folder, const char *name, uint64_t offset, size_t len, void *out)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", folder, name);
    const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return false;
    const bool is_complete = disk_get(&disk_system, fd, out, len, offset) == (ssize_t)len;
    close(fd);
    return is_complete;
}

static int refuse_table(const char *folder, struct err *err)
{
    err_set(err, ERR_STORAGE, "the table of points in %s/%s is missing or damaged", folder,
            PARAMETER_TABLE_FILE);
    return err_hint(err, "restore that file, or solve the job again");
}

int input_files_check_table(struct result_folder *f, struct err *err)
{
    if (f->job->points == NULL)
        return 0;
    const uint64_t bytes = parameter_table_bytes(f->job);
    void *block AUTO_FREE = mem_alloc(CHECK_BYTES, 1);
    uint32_t crc = 0;
    bool is_complete = true;
    for (uint64_t at = 0; is_complete && at < bytes; at += CHECK_BYTES) {
        const size_t len = bytes - at < CHECK_BYTES ? (size_t)(bytes - at) : CHECK_BYTES;
        is_complete = read_bytes(f->path, PARAMETER_TABLE_FILE, NPY_HEAD_BYTES + at, len, block);
        crc = crc32c(crc, block, len);
    }
    if (is_complete && crc == f->job->points->crc)
        return 0;
    f->lost = true;
    return refuse_table(f->path, err);
}

uint64_t input_files_count_reused(const struct result_folder *f, uint64_t uid)
{
    struct reused_header header;
    const bool is_valid = read_bytes(f->path, REUSED_FILE, 0, sizeof header, &header) &&
                          header.magic == REUSED_MAGIC && header.uid == uid &&
                          header.points <= job_points(f->job);
    return is_valid ? header.points : 0;
}

void input_files_discard_reused(const struct result_folder *f, uint64_t uid)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/" REUSED_FILE, f->path);
    if (input_files_count_reused(f, uid) > 0 && truncate(path, sizeof(struct reused_header)) != 0)
        log_warnx("cannot free the space of %s: %s", path, disk_words(errno));
}

/* Extends the input by a range of a file, and reads what falls into the requested part. */
static bool append_range(const char *folder, const char *name, uint64_t start, size_t bytes,
                         struct input_part *part)
{
    const uint64_t next = (uint64_t)part->offset + part->data.len, before = part->total;
    const size_t room = LINK_PART_BYTES - part->data.len;
    part->total += (uint32_t)bytes;
    if (next >= part->total || room == 0)
        return true;
    const size_t len = part->total - next < room ? (size_t)(part->total - next) : room;
    void *out = memset(buf_grow(&part->data, len), 0, len);
    return read_bytes(folder, name, start + (next - before), len, out);
}

/* A block that cannot be read fails its checksum in the worker, which then solves its points. */
int input_files_read(const char *folder, struct input_part *part, struct err *err)
{
    uint64_t start, block[2];
    const size_t row_bytes = parameter_table_locate(part->job, part->tile, &start);
    if (!append_range(folder, PARAMETER_TABLE_FILE, NPY_HEAD_BYTES + start, row_bytes, part))
        return refuse_table(folder, err);
    if (part->has_reused &&
        read_bytes(folder, REUSED_FILE, reused_index_offset(part->tile), sizeof block, block) &&
        block[1] - block[0] <= WIRE_INPUT_MAX - row_bytes)
        append_range(folder, REUSED_FILE, block[0], (size_t)(block[1] - block[0]), part);
    return 0;
}
