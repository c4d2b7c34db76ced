#include "common/results/piece_record.h"

#include "common/results/point_status.h"
#include "common/simd/crc32c.h"
#include <string.h>

struct record_header {
    uint32_t tile, first, count, crc, status_count;
};

struct state_header {
    uint32_t revision, bytes;
};

static const struct {
    const char *name, *magic;
} files[PIECE_KINDS] = {
    [PIECE_KIND_RESULT] = {"pieces.crc", "HSPiece1"},
    [PIECE_KIND_CHECKPOINT] = {"checkpoint.crc", "HSCheck1"},
};

const char *piece_record_name_file(enum piece_kind kind)
{
    return files[kind].name;
}

bool piece_record_is_file(const struct buf *file, enum piece_kind kind)
{
    return file->len >= PIECE_RECORD_START &&
           memcmp(file->data, files[kind].magic, PIECE_RECORD_MAGIC_BYTES) == 0;
}

void piece_record_begin(struct buf *file, enum piece_kind kind, uint64_t uid)
{
    buf_add(file, files[kind].magic, PIECE_RECORD_MAGIC_BYTES);
    buf_add(file, &uid, sizeof uid);
}

static bool are_all_done(const struct piece_record *record)
{
    for (size_t i = 0; record->status != NULL && i < record->count; i++)
        if (record->status[i] != POINT_DONE)
            return false;
    return true;
}

void piece_record_append(struct buf *file, const struct piece_record *record)
{
    const struct record_header header = {record->tile, record->first, record->count, record->crc,
                                         are_all_done(record) ? 0 : record->count};
    buf_add(file, &header, sizeof header);
    if (header.status_count > 0)
        buf_add(file, record->status, header.status_count);
    if (!piece_record_is_file(file, PIECE_KIND_CHECKPOINT))
        return;
    const struct state_header state = {record->revision, record->state_bytes};
    buf_add(file, &state, sizeof state);
    if (state.bytes > 0)
        buf_add(file, record->state, state.bytes);
}

static bool read_state(const struct buf *file, size_t *offset, struct piece_record *out)
{
    struct state_header h;
    if (file->len - *offset < sizeof h)
        return false;
    memcpy(&h, file->data + *offset, sizeof h);
    if (h.bytes > file->len - *offset - sizeof h)
        return false;
    out->revision = h.revision;
    out->state_bytes = h.bytes;
    out->state = file->data + *offset + sizeof h;
    *offset += sizeof h + h.bytes;
    return true;
}

bool piece_record_next(const struct buf *file, const struct job *job, size_t *offset,
                       struct piece_record *out)
{
    struct record_header h;
    const size_t status_offset = *offset + sizeof h;
    if (status_offset > file->len)
        return false;
    memcpy(&h, file->data + *offset, sizeof h);
    if (h.tile >= job_tile_count(job) || h.count == 0 ||
        (uint64_t)h.first + h.count > job_tile_points(job, h.tile) ||
        (h.status_count != 0 && h.status_count != h.count) ||
        h.status_count > file->len - status_offset)
        return false;
    *out = (struct piece_record){h.tile, h.first, h.count, h.crc,
                                 .status = h.status_count > 0 ? file->data + status_offset : NULL};
    *offset = status_offset + h.status_count;
    return !piece_record_is_file(file, PIECE_KIND_CHECKPOINT) || read_state(file, offset, out);
}

uint32_t piece_record_seed(uint32_t tile, uint32_t first, uint32_t count)
{
    const uint32_t position[] = {tile, first, count};
    return crc32c(0, position, sizeof position);
}
