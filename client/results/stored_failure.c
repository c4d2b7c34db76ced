/* See stored_failure.h. */
#include "client/results/stored_failure.h"

#include "client/results/folder_path.h"
#include "common/simd/crc32c.h"
#include "common/sweep/failure.h"
#include <stdio.h>

/* Offsets in the file that broker/database/backup.c writes. The checksum covers the point and all
 * that follows it. */
enum { CHECKSUM_AT = 8, POINT_AT = 16, REASON_AT = 28 };

static bool decode_failure(struct buf *file, struct point_failure *out)
{
    uint32_t checksum;
    if (file->len <= REASON_AT)
        return false;
    memcpy(&checksum, file->data + CHECKSUM_AT, sizeof checksum);
    memcpy(&out->point, file->data + POINT_AT, sizeof out->point);
    snprintf(out->reason, sizeof out->reason, "%s", buf_text(file) + REASON_AT);
    return checksum == crc32c(0, file->data + POINT_AT, file->len - POINT_AT);
}

bool stored_failure_read(const char *folder, struct point_failure *out)
{
    struct buf file AUTO_FINI = {0};
    return folder_path_read(folder, DATA_NAME "/copies/1.failure", REASON_AT + sizeof *out,
                            &file) &&
           decode_failure(&file, out);
}

void stored_failure_explain(const char *folder, const struct job *job, uint64_t point, char *text,
                            size_t size)
{
    struct point_failure stored;
    if (stored_failure_read(folder, &stored) && stored.point == point)
        snprintf(text, size, "%s", stored.reason);
    else
        failure_explain(job, point, text, size, NULL);
}
