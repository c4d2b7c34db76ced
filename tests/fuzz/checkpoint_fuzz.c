/* Any bytes as the runs of a worker's checkpoint, and as the records of checkpoint.crc. Whatever
 * runs have come, the broker offers only runs that fit the job, and at most one for each line. */
#include "tests/fuzz/fuzz.h"

#include "broker/job/checkpoints.h"
#include "common/job/search_keys.h"
#include "common/simd/crc32c.h"
#include <assert.h>
#include <string.h>

/* One tile of two rows. */
#define JOB                                                                                        \
    "{\"equations\": \"x' = a - b*x\", \"start\": {\"x\": 0}, \"t\": 1, \"output\": \"x(1)\", "    \
    "\"grid\": {\"b\": [1, 2], \"a\": [1, 2, 3, 4, 5, 6]}, \"tiles\": [1, 1]"

enum { COLUMNS = 6, POINTS = 12 };

/* Hardly any mutation would get past the checksums. The layout is that of PROTOCOL.md. */
static void repair_checksums(unsigned char *data, size_t size)
{
    enum { CRC, RESULT_BYTES = 8, STATE_BYTES, WORDS };
    for (uint32_t header[WORDS]; size >= sizeof header;) {
        memcpy(header, data, sizeof header);
        const size_t bytes = sizeof header + header[RESULT_BYTES] + header[STATE_BYTES];
        if (bytes > size)
            return;
        header[CRC] = crc32c(0, data + sizeof *header, bytes - sizeof *header);
        memcpy(data, header, sizeof header);
        data += bytes;
        size -= bytes;
    }
}

static void merge_runs(const struct job *job, const unsigned char *data, size_t size)
{
    struct checkpoints c = {0};
    struct checkpoint_run run;
    bool has_points = false;
    for (size_t at = 0; checkpoint_run_next(data, size, &at, &run);)
        has_points |= checkpoint_run_fits(&run, job) && checkpoints_add(&c, job, &run);
    const bool is_offered = checkpoints_offer(&c, job, 0, 0, POINTS);
    const struct buf offer = checkpoints_get_offer(&c, 0);
    size_t at = 0;
    for (size_t line = SIZE_MAX; checkpoint_run_next(offer.data, offer.len, &at, &run);) {
        assert(checkpoint_run_fits(&run, job));
        assert(!job_has_carry(job) || run.first / COLUMNS != line);
        line = run.first / COLUMNS;
    }
    assert(is_offered == has_points && at == offer.len);
    piece_data_destroy_list(checkpoints_list(&c, job));
    checkpoints_fini(&c);
}

static void copy_records(const struct job *job, const struct buf *file)
{
    struct buf copy = {0};
    struct piece_record record;
    piece_record_begin(&copy, PIECE_KIND_CHECKPOINT, 0);
    for (size_t at = PIECE_RECORD_START; piece_record_next(file, job, &at, &record);) {
        assert(record.tile == 0 && (uint64_t)record.first + record.count <= POINTS);
        piece_record_append(&copy, &record);
        assert(copy.len <= at && at <= file->len);
    }
    buf_fini(&copy);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const text[] = {JOB "}", JOB ", \"carry\": \"a\"}"};
    static struct job *job[2];
    if (size == 0)
        return 0;
    struct buf input = {.data = memcpy(mem_alloc(size, 1), data, size), .len = size};
    repair_checksums(input.data, size);
    for (size_t k = 0; k < 2; k++) {
        if (job[k] == NULL)
            (void)job_parse(text[k], strlen(text[k]), NULL, &job[k], NULL);
        assert(job[k] != NULL);
        merge_runs(job[k], input.data, size);
        if (piece_record_is_file(&input, PIECE_KIND_CHECKPOINT))
            copy_records(job[k], &input);
    }
    buf_fini(&input);
    return 0;
}
