#include "broker/results/piece_list.h"

#include "broker/results/internal.h"
#include "common/protocol/revision.h"
#include "common/results/point_status.h"
#include "common/simd/crc32c.h"
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* Reads at least `bytes` bytes, or all that there are. Returns whether the file is such a list. */
static bool read_file(const char *path, enum piece_kind kind, size_t bytes, struct buf *out)
{
    const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return false;
    unsigned char block[4096];
    ssize_t count;
    do {
        count = disk_get(&disk_system, fd, block, sizeof block, out->len);
        if (count > 0)
            buf_add(out, block, (size_t)count);
    } while (count > 0 && out->len < bytes && piece_record_is_file(out, kind));
    close(fd);
    return piece_record_is_file(out, kind);
}

static bool is_list(const char *path, enum piece_kind kind)
{
    struct buf start AUTO_FINI = {0};
    return read_file(path, kind, PIECE_RECORD_START, &start);
}

void piece_list_load(struct piece_list *list, uint64_t uid)
{
    char path[PATH_MAX];
    folder_path(list->folder, piece_record_name_file(list->kind), path);
    buf_clear(&list->file);
    if (!read_file(path, list->kind, SIZE_MAX, &list->file) ||
        memcmp(list->file.data + PIECE_RECORD_MAGIC_BYTES, &uid, sizeof uid) != 0)
        buf_fini(&list->file);
    list->has_changed = false;
}

static int write_file(const struct piece_list *list, struct err *err)
{
    char path[PATH_MAX], backup[PATH_MAX];
    struct result_folder *folder = list->folder;
    folder_path(folder, piece_record_name_file(list->kind), path);
    if (access(path, F_OK) == 0 && !is_list(path, list->kind) &&
        disk_back_up(path, path, backup) != 0)
        return disk_fail(err, "rename", path);
    if (disk_write_file(folder->disk, path, list->file.data, list->file.len, DISK_SHARED, err) == 0)
        return 0;
    folder->lost |= access(folder->path, F_OK) != 0;
    return -1;
}

static void delete_file(const struct result_folder *folder, enum piece_kind kind)
{
    char path[PATH_MAX], temporary[NAME_MAX];
    folder_path(folder, piece_record_name_file(kind), path);
    if (is_list(path, kind))
        unlink(path);
    snprintf(temporary, sizeof temporary, "%s.tmp", piece_record_name_file(kind));
    folder_path(folder, temporary, path);
    unlink(path);
}

int piece_list_save(struct piece_list *list, struct err *err)
{
    if (!list->has_changed)
        return 0;
    if (list->file.len == 0)
        delete_file(list->folder, list->kind);
    else if (write_file(list, err) != 0)
        return -1;
    list->has_changed = false;
    return 0;
}

void piece_list_delete_files(const struct result_folder *folder)
{
    for (enum piece_kind kind = 0; kind < PIECE_KINDS; kind++)
        delete_file(folder, kind);
}

static uint32_t compute_crc(const struct job *job, const struct piece_data *piece)
{
    uint32_t crc = piece_record_seed(piece->tile, piece->first, piece->count);
    for (unsigned plane = 0; plane <= tile_status_plane(job); plane++)
        if (tile_has_plane(job, plane))
            crc = crc32c(crc, piece->data + piece_data_offset(job, piece->count, plane),
                         piece->count * tile_point_bytes(job, plane));
    return piece->state.len > 0 ? crc32c(crc, piece->state.data, piece->state.len) : crc;
}

void piece_list_append(struct piece_list *list, uint64_t uid, const struct piece_data *piece)
{
    const struct job *job = list->folder->job;
    const struct piece_record record = {.tile = piece->tile,
                                        .first = piece->first,
                                        .count = piece->count,
                                        .crc = compute_crc(job, piece),
                                        .status = piece_data_arrays(job, piece).status,
                                        .revision = REVISION_SOLVER,
                                        .state_bytes = (uint32_t)piece->state.len,
                                        .state = piece->state.data};
    if (list->file.len == 0)
        piece_record_begin(&list->file, list->kind, uid);
    piece_record_append(&list->file, &record);
    list->has_changed = true;
}

void piece_list_add(struct piece_list *list, uint64_t uid, const struct piece_data *piece)
{
    piece_list_remove(list, piece->tile, piece->first, piece->count);
    piece_list_append(list, uid, piece);
}

void piece_list_remove(struct piece_list *list, uint32_t tile, uint32_t first, uint32_t count)
{
    struct piece_record r;
    size_t kept = PIECE_RECORD_START;
    for (size_t start = kept, end = kept;
         piece_record_next(&list->file, list->folder->job, &end, &r); start = end) {
        if (r.tile == tile && r.first < (uint64_t)first + count && first < r.first + r.count) {
            list->has_changed = true;
            continue;
        }
        if (kept < start)
            memmove(list->file.data + kept, list->file.data + start, end - start);
        kept += end - start;
    }
    list->file.len = kept > PIECE_RECORD_START ? kept : 0;
}

struct piece_data *piece_list_read(const struct piece_list *list, const struct piece_record *record)
{
    const struct job *job = list->folder->job;
    struct piece_data *piece = piece_data_create(job, record->tile, record->first, record->count);
    uint8_t *status = piece->data + piece_data_offset(job, piece->count, tile_status_plane(job));
    for (size_t i = 0; i < piece->count; i++)
        status[i] = record->status != NULL ? record->status[i] : POINT_DONE;
    piece->kind = list->kind;
    if (record->state_bytes > 0)
        buf_add(&piece->state, record->state, record->state_bytes);
    if (piece_data_read_values(piece, list->folder, NULL) == 0 &&
        compute_crc(job, piece) == record->crc)
        return piece;
    piece_data_destroy_list(piece);
    return NULL;
}
