/* See resume.h. */
#include "client/results/resume.h"

#include "common/simd/crc32c.h"
#include "common/base/disk.h"

#include <string.h>
#include <unistd.h>

#define BLOCK (1u << 18)

uint32_t resume_identity(const struct points *p, enum format format)
{
    struct buf text AUTO_FINI = {0};
    job_format(p->source->job, &text);
    buf_printf(&text, "format %d", (int)format);
    for (size_t k = 0; k < p->count; k++)
        buf_printf(&text, " field %zu", p->fields[k]);
    return crc32c(0, text.data, text.len);
}

static bool has_head(const struct output_file *s, const struct buf *head)
{
    if (head->len == 0)
        return true;
    unsigned char *there AUTO_FREE = mem_alloc(head->len, 1);
    return disk_get(&disk_system, s->fd, there, head->len, 0) == (ssize_t)head->len &&
           memcmp(there, head->data, head->len) == 0;
}

/* The end of the last of `most` runs of so many lines from `at` on; *runs counts them. */
static uint64_t end_of_lines(const struct output_file *s, uint64_t at, size_t run, uint64_t most,
                             uint64_t *runs)
{
    char *block AUTO_FREE = mem_alloc(BLOCK, 1);
    uint64_t end = at;
    size_t lines = 0;
    ssize_t n;
    *runs = 0;
    while (*runs < most && (n = disk_get(&disk_system, s->fd, block, BLOCK, at)) > 0) {
        const char *from = block, *stop = block + n, *line;
        while (*runs < most && (line = memchr(from, '\n', (size_t)(stop - from)))) {
            from = line + 1;
            if (++lines < run)
                continue;
            lines = 0;
            ++*runs;
            end = at + (uint64_t)(from - block);
        }
        at += (uint64_t)n;
    }
    return end;
}

/* As end_of_lines, of points. A .dat without series can be cut only where a row of the grid ends:
 * its empty line does not belong to a point. */
static uint64_t end_of_points(const struct output_file *s, const struct points *p, bool dat,
                              uint64_t at, uint64_t *done)
{
    const struct job *job = p->source->job;
    size_t series = points_lines(p) > 1, points = dat && !series ? job_columns(job) : 1;
    uint64_t end = end_of_lines(s, at, (series ? points_lines(p) : points) + dat,
                                job_points(job) / points, done);
    *done *= points;
    return end;
}

int resume_points(struct output_file *s, const struct points *p, enum format format,
                  const struct buf *head, uint64_t *done, struct err *err)
{
    uint64_t end = 0, all = job_points(p->source->job), size = p->values[0] * sizeof(double);
    off_t there = lseek(s->fd, 0, SEEK_END);
    *done = 0;
    if (there > 0 && has_head(s, head)) {
        end = head->len;
        if (format == FORMAT_NPY) {
            *done = ((uint64_t)there - end) / size;
            *done = *done < all ? *done : all;
            end += *done * size;
        } else {
            end = end_of_points(s, p, format == FORMAT_DAT, end, done);
        }
    }
    if (*done == 0)
        end = 0;
    if (ftruncate(s->fd, (off_t)end) || lseek(s->fd, (off_t)end, SEEK_SET) < 0)
        return err_errno(err, ERR_STORAGE, "cannot resume the export to %s", s->temporary);
    return 0;
}
