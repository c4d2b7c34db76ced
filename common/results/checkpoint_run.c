/* See checkpoint_run.h. */
#include "common/results/checkpoint_run.h"

#include "common/job/search_keys.h"
#include "common/simd/crc32c.h"
#include <string.h>

struct run_header {
    uint32_t crc; /* of all further bytes of the run */
    uint32_t job;
    uint64_t uid;
    uint32_t tile, first, count, line_length, result_bytes, state_bytes;
};

struct plane {
    void *data;
    size_t point_bytes;
};

enum { PLANES_MAX = 2 * JOB_OUTPUTS_MAX + 1 };

/* Lists the arrays in the order of the encoding, and returns their number. */
static size_t list_planes(const struct job *job, const struct arrays *a, struct plane *plane)
{
    size_t count = 0;
    for (size_t k = 0; k < job->output_count; k++) {
        plane[count++] = (struct plane){a->value[k], job_output_values(job, k) * sizeof(double)};
        if (job->errors)
            plane[count++] = (struct plane){a->error[k], job_output_values(job, k) * sizeof(float)};
    }
    plane[count++] = (struct plane){a->status, 1};
    return count;
}

static uint32_t compute_crc(const unsigned char *run, size_t bytes)
{
    return crc32c(0, run + sizeof(uint32_t), bytes - sizeof(uint32_t));
}

size_t checkpoint_run_measure(const struct checkpoint_run *run, const struct job *job)
{
    return sizeof(struct run_header) + run->count * job_point_bytes(job) + run->state_bytes;
}

void checkpoint_run_encode(const struct checkpoint_run *run, const struct job *job,
                           const struct arrays *from, unsigned char *out)
{
    const struct run_header header = {.job = run->job,
                                      .uid = run->uid,
                                      .tile = run->tile,
                                      .first = run->first,
                                      .count = run->count,
                                      .line_length = run->line_length,
                                      .result_bytes = (uint32_t)(run->count * job_point_bytes(job)),
                                      .state_bytes = run->state_bytes};
    memcpy(out, &header, sizeof header);
    struct plane plane[PLANES_MAX];
    size_t offset = sizeof header;
    for (size_t k = 0, planes = list_planes(job, from, plane); k < planes; k++) {
        memcpy(out + offset, plane[k].data, run->count * plane[k].point_bytes);
        offset += run->count * plane[k].point_bytes;
    }
    if (run->state_bytes > 0)
        memcpy(out + offset, run->state, run->state_bytes);
    const uint32_t crc = compute_crc(out, offset + run->state_bytes);
    memcpy(out, &crc, sizeof crc);
}

bool checkpoint_run_next(const unsigned char *data, size_t bytes, size_t *offset,
                         struct checkpoint_run *out)
{
    struct run_header h;
    if (bytes - *offset < sizeof h)
        return false;
    const unsigned char *start = data + *offset;
    memcpy(&h, start, sizeof h);
    const uint64_t size = (uint64_t)h.result_bytes + h.state_bytes + sizeof h;
    if (size > bytes - *offset || compute_crc(start, (size_t)size) != h.crc)
        return false;
    *out = (struct checkpoint_run){.uid = h.uid,
                                   .job = h.job,
                                   .tile = h.tile,
                                   .first = h.first,
                                   .count = h.count,
                                   .line_length = h.line_length,
                                   .state_bytes = h.state_bytes,
                                   .state = start + sizeof h + h.result_bytes,
                                   .result_bytes = h.result_bytes,
                                   .results = start + sizeof h};
    *offset += (size_t)size;
    return true;
}

static bool fits_line(const struct checkpoint_run *run, size_t columns)
{
    const size_t first = run->first % columns, end = first + run->count;
    return end <= columns && (run->line_length == end || run->line_length == columns - first) &&
           (run->state_bytes == 0) == (run->line_length == columns);
}

bool checkpoint_run_fits(const struct checkpoint_run *run, const struct job *job)
{
    if (run->tile >= job_tile_count(job) || run->count == 0 ||
        (uint64_t)run->first + run->count > job_tile_points(job, run->tile) ||
        run->result_bytes != run->count * job_point_bytes(job))
        return false;
    return job_has_carry(job) ? fits_line(run, job_columns(job)) : run->state_bytes == 0;
}

void checkpoint_run_copy(const struct checkpoint_run *run, const struct job *job, size_t first,
                         size_t count, const struct arrays *to)
{
    struct plane plane[PLANES_MAX];
    const unsigned char *from = run->results;
    for (size_t k = 0, planes = list_planes(job, to, plane); k < planes; k++) {
        const size_t each = plane[k].point_bytes;
        memcpy(plane[k].data, from + (first - run->first) * each, count * each);
        from += run->count * each;
    }
}
