/* See tile_checksums.h. The checksum of a tile runs over its part of each array in the order of
 * broker/results/tile.h. Each array is read once in ascending order, and every segment of a row is
 * added to the checksum of its tile. */
#include "common/results/tile_checksums.h"

#include "common/base/npy.h"
#include "common/results/file_names.h"
#include "common/results/tile_record.h"
#include "common/simd/crc32c.h"

#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

struct tile_range {
    const char *folder;
    const struct job *job;
    uint32_t first, end;
    uint32_t *checksums; /* [end - first] */
};

static FILE *open_file(const char *folder, const char *name)
{
    char path[PATH_MAX];
    struct stat st;
    snprintf(path, sizeof path, "%s/%s", folder, name);
    return stat(path, &st) == 0 && S_ISREG(st.st_mode) ? fopen(path, "rbe") : NULL;
}

static bool add_segment(FILE *in, size_t bytes, uint32_t *checksum)
{
    unsigned char block[1 << 16];
    while (bytes > 0) {
        size_t len = bytes < sizeof block ? bytes : sizeof block;
        if (fread(block, 1, len, in) != len)
            return false;
        *checksum = crc32c(*checksum, block, len);
        bytes -= len;
    }
    return true;
}

/* Reads the rows of the tiles [first, end), which lie side by side. */
static bool add_band(const struct tile_range *r, FILE *in, uint32_t first, uint32_t end,
                     size_t point_bytes)
{
    const struct job_tile left = job_tile(r->job, first);
    for (uint64_t row = left.row0; row < left.row1; row++) {
        const uint64_t point = row * job_columns(r->job) + left.column0;
        const bool follows = row > left.row0 && end - first == r->job->column_blocks;
        if (!follows && fseeko(in, (off_t)(NPY_HEAD_BYTES + point * point_bytes), SEEK_SET) != 0)
            return false;
        for (uint32_t i = first; i < end; i++) {
            const struct job_tile tile = job_tile(r->job, i);
            if (!add_segment(in, (tile.column1 - tile.column0) * point_bytes,
                             &r->checksums[i - r->first]))
                return false;
        }
    }
    return true;
}

/* Bytes that cannot be read are missing from their tile's checksum, which then does not match. */
static void add_array(const struct tile_range *r, const char *name, size_t point_bytes)
{
    FILE *in = open_file(r->folder, name);
    if (in == NULL)
        return;
    for (uint32_t first = r->first, end; first < r->end; first = end) {
        end = (first / r->job->column_blocks + 1) * r->job->column_blocks;
        if (!add_band(r, in, first, end < r->end ? end : r->end, point_bytes))
            break;
    }
    fclose(in);
}

static void add_arrays(const struct tile_range *r)
{
    char name[FILE_NAME_ROOM];
    for (size_t i = 0; i < r->job->output_count; i++) {
        const size_t n = job_output_values(r->job, i);
        add_array(r, file_name_output(r->job, i, FILE_NAME_VALUES, name), n * sizeof(double));
        if (r->job->errors)
            add_array(r, file_name_output(r->job, i, FILE_NAME_ERRORS, name), n * sizeof(float));
    }
    add_array(r, FILE_NAME_STATUS, 1);
}

size_t tile_checksums_find_damage(const char *folder, const struct job *job, uint32_t first,
                                  uint32_t count, uint32_t *damaged)
{
    const struct tile_range r = {folder, job, first, first + count,
                                 mem_alloc(count, sizeof *r.checksums)};
    add_arrays(&r);
    FILE *in = open_file(folder, FILE_NAME_RECORDS);
    bool is_readable = in != NULL && fseeko(in, (off_t)first * TILE_RECORD_BYTES, SEEK_SET) == 0;
    size_t found = 0;
    for (uint32_t i = 0; i < count; i++) {
        unsigned char bytes[TILE_RECORD_BYTES];
        struct tile_record record;
        is_readable = is_readable && fread(bytes, sizeof bytes, 1, in) == 1;
        if (is_readable && tile_record_decode(bytes, &record) && record.crc == r.checksums[i])
            continue;
        if (damaged != NULL)
            damaged[found] = first + i;
        found++;
    }
    if (in != NULL)
        fclose(in);
    mem_free(r.checksums);
    return found;
}

bool tile_checksums_match(const char *folder, const struct job *job)
{
    return tile_checksums_find_damage(folder, job, 0, job_tile_count(job), NULL) == 0;
}
