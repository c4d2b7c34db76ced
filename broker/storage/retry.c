/* Opens the failed points of a job again. Each tile with such points ceases to be durable as a
 * whole, and its other points become pieces (pieces.c), so that they are not solved twice. */
#include "broker/storage/internal.h"
#include "common/results/point_status.h"
#include "common/results/job_states.h"

/* The broker holds pieces in memory. Beyond these limits, solved points are solved again. */
enum { TILE_PIECES_MAX = 256, KEPT_BYTES_MAX = 256 << 20 };

struct retry {
    struct storage *storage;
    struct storage_job *job;
    uint32_t *tiles; /* with failed points */
    size_t tile_count, kept_bytes;
};

static int list_tile(void *arg, const struct database_tile *row)
{
    struct retry *r = arg;
    if (row->failed > 0 && row->tile < job_tile_count(r->job->spec)) {
        r->tiles = mem_resize(r->tiles, r->tile_count + 1, sizeof *r->tiles);
        r->tiles[r->tile_count++] = row->tile;
    }
    return 0;
}

static int read_piece(struct storage_job *j, struct piece_data *piece, const uint8_t *statuses,
                      struct err *err)
{
    const unsigned status_plane = tile_status_plane(j->spec);
    if (piece_data_read_values(piece, &j->folder, err) != 0)
        return -1;
    memcpy(piece->data + piece_data_offset(j->spec, piece->count, status_plane),
           statuses + piece->first, piece->count);
    return 0;
}

/* Reads the runs between the failed points of a tile, unless the tile is damaged. */
static int read_solved_runs(struct retry *r, const struct database_tile *row,
                            struct piece_data **end, struct err *err)
{
    struct storage_job *j = r->job;
    const uint8_t *statuses = status_expand(r->storage, j, row);
    const uint32_t points = (uint32_t)job_tile_points(j->spec, row->tile);
    uint32_t crc, pieces = 0;
    if (status_tile_crc(r->storage, j, row->tile, statuses, &crc, err) != 0)
        return -1;
    if (crc != row->crc || r->kept_bytes > KEPT_BYTES_MAX)
        return 0;
    for (uint32_t first = 0, count; first < points && pieces < TILE_PIECES_MAX;
         first += count + 1) {
        const uint8_t *failed = memchr(statuses + first, POINT_FAILED, points - first);
        count = (failed ? (uint32_t)(failed - statuses) : points) - first;
        if (count == 0)
            continue;
        *end = piece_data_create(j->spec, row->tile, first, count);
        if (read_piece(j, *end, statuses, err) != 0)
            return -1;
        r->kept_bytes += (*end)->bytes;
        pieces++;
        end = &(*end)->next;
    }
    return 0;
}

static int record_pieces(struct storage_job *j, const struct piece_data *list, struct err *err)
{
    for (const struct piece_data *piece = list; piece; piece = piece->next)
        piece_list_add(&j->pieces, j->record.key, piece);
    return piece_list_save(&j->pieces, err);
}

/* The pieces are recorded first: after a crash, they are ignored while the tile is durable. */
static int retry_tile(struct retry *r, uint32_t tile, struct err *err)
{
    struct storage *s = r->storage;
    struct storage_event event = {.type = STORAGE_RETRY, .job = r->job->id, .tile = tile};
    struct database_tile row;
    struct buf statuses = {0};
    int rc = database_read_tile(s->database, r->job->id, tile, &row, &statuses, err) > 0 ? 0 : -1;
    if (rc == 0)
        rc = read_solved_runs(r, &row, &event.pieces, err);
    buf_fini(&statuses);
    if (rc == 0)
        rc = record_pieces(r->job, event.pieces, err);
    if (rc == 0 && !verify_drop_tile(s, r->job, tile, &(struct storage_event){0}))
        rc = err_set(err, ERR_STORAGE, "its result files cannot be written");
    if (rc != 0) {
        piece_list_remove(&r->job->pieces, tile, 0, UINT32_MAX);
        piece_data_destroy_list(event.pieces);
        return -1;
    }
    pieces_publish(r->job, event.pieces);
    event.points_failed = row.failed;
    mailbox_add_event(s, &event);
    return 0;
}

static int retry_job(struct storage *s, struct storage_job *j, struct err *err)
{
    if (!j || j->tiles_changed || (j->over && j->record.state != JOB_DONE))
        return err_set(err, ERR_STORAGE, "its result files are not available");
    struct retry r = {.storage = s, .job = j};
    int rc = database_read_tiles(s->database, j->id, UINT64_MAX >> 1, list_tile, &r, err);
    for (size_t i = 0; i < r.tile_count && rc == 0; i++)
        rc = retry_tile(&r, r.tiles[i], err);
    mem_free(r.tiles);
    return rc;
}

void retry_run(struct storage *s, uint32_t job)
{
    struct storage_event event = {.type = STORAGE_RETRIED, .job = job};
    if (retry_job(s, jobs_find(s, job), &event.err) != 0)
        err_prefix(&event.err, "the failed points of job %u cannot be retried", job);
    mailbox_add_event(s, &event);
}
