/* See tile_checksums.h. The checksum of a tile runs over its part of each array in the order of
 * broker/results/tile.h. Each array is read once from start to end, and every piece is added to
 * the checksum of its tile. */
#include "client/results/tile_checksums.h"

#include "client/results/folder_path.h"
#include "common/simd/crc32c.h"
#include "common/base/npy.h"
#include "common/results/file_names.h"
#include "common/results/tile_record.h"

#include <stdio.h>
#include <stdlib.h>

static bool add_piece(FILE *in, size_t bytes, uint32_t *checksum)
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

/* Reads the rows of the tiles that lie side by side, beginning with tile `first`. */
static bool add_band(FILE *in, const struct job *job, uint32_t first, size_t point_bytes,
                     uint32_t *checksums)
{
    struct job_tile band = job_tile(job, first);
    for (size_t row = band.row0; row < band.row1; row++)
        for (uint32_t i = first; i < first + job->column_blocks; i++) {
            struct job_tile tile = job_tile(job, i);
            if (!add_piece(in, (tile.column1 - tile.column0) * point_bytes, &checksums[i]))
                return false;
        }
    return true;
}

static bool add_array(const char *folder, const char *name, const struct job *job,
                      size_t point_bytes, uint32_t *checksums)
{
    char path[PATH_MAX];
    struct stat st;
    if (!folder_path_is_file(folder, name, &st))
        return false;
    FILE *in = fopen(folder_path_join(folder, name, path), "rbe");
    if (!in)
        return false;
    bool ok = fseek(in, NPY_HEAD_BYTES, SEEK_SET) == 0;
    for (uint32_t first = 0; ok && first < job_tile_count(job); first += job->column_blocks)
        ok = add_band(in, job, first, point_bytes, checksums);
    fclose(in);
    return ok;
}

static bool add_arrays(const char *folder, const struct job *job, uint32_t *checksums)
{
    char name[FILE_NAME_ROOM];
    for (size_t i = 0; i < job->output_count; i++) {
        size_t values = job_output_values(job, i);
        file_name_output(job, i, FILE_NAME_VALUES, name);
        if (!add_array(folder, name, job, values * sizeof(double), checksums))
            return false;
        file_name_output(job, i, FILE_NAME_ERRORS, name);
        if (job->errors && !add_array(folder, name, job, values * sizeof(float), checksums))
            return false;
    }
    return add_array(folder, FILE_NAME_STATUS, job, 1, checksums);
}

bool tile_checksums_match(const char *folder, const struct job *job)
{
    size_t count = job_tile_count(job);
    uint32_t *checksums = mem_alloc(count, sizeof *checksums);
    struct buf records = {0};
    bool match = folder_path_read(folder, FILE_NAME_RECORDS, count * TILE_RECORD_BYTES, &records) &&
                 records.len == count * TILE_RECORD_BYTES && add_arrays(folder, job, checksums);
    for (size_t i = 0; match && i < count; i++) {
        struct tile_record record;
        match = tile_record_decode(records.data + i * TILE_RECORD_BYTES, &record) &&
                record.crc == checksums[i];
    }
    buf_fini(&records);
    free(checksums);
    return match;
}
