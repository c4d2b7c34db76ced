/* Any bytes as a document from the network, as a broker takes it and as a worker does; and once
 * more with a head that fits them, also as a stored document. */
#include "tests/fuzz/fuzz.h"

#include "common/migration/migration.h"
#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum { VALUES_MAX = 10000 };

static void take(const uint8_t *data, size_t size, bool is_stored)
{
    struct migration_input input = {data, size, .is_stored = is_stored, .is_lean = true};
    struct job *lean = NULL, *job = NULL;
    struct err err;
    if (migration_decode(input, &lean, &err))
        return;
    if (job_rows(lean) + job_columns(lean) <
        VALUES_MAX) { /* ranges are quick to name, slow to write */
        input.is_lean = false;
        int rc = migration_decode(input, &job, &err);
        assert(rc == 0 && job_tile_count(job) == job_tile_count(lean));
        job_destroy(job);
    }
    job_destroy(lean);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint32_t head[2];
    take(data, size, false);
    if (size < sizeof head)
        return 0;
    memcpy(head, data, sizeof head);
    size_t left = size - sizeof head;
    head[1] %= (uint32_t)(left / sizeof(double) + 1);
    head[0] = (uint32_t)(left - head[1] * sizeof(double));
    uint8_t *copy = malloc(size);
    memcpy(copy, head, sizeof head);
    memcpy(copy + sizeof head, data + sizeof head, left);
    take(copy, size, false);
    take(copy, size, true);
    free(copy);
    return 0;
}
