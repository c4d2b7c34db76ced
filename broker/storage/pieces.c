/* Makes the pieces of a slow tile durable before the tile is complete. A piece is a row of the
 * database until its tile is committed. It is also copied into the result files, values before
 * statuses, for readers of an unfinished job. The complete tile is then stored like any other, so
 * records, checksums and repairs know nothing of pieces. */
#include "broker/storage/internal.h"

#include "common/simd/crc32c.h"
#include "common/results/job_states.h"

#include <string.h>

/* The checksum also binds the piece to its job and its place. */
static uint32_t compute_crc(const struct storage_job *j, const struct piece_data *piece)
{
    const uint64_t identity[] = {j->record.key, piece->tile, piece->first, piece->count};
    return crc32c(crc32c(0, identity, sizeof identity), piece->data, piece->bytes);
}

static int write_values(struct storage_job *j, const struct piece_data *piece, struct err *err)
{
    for (unsigned plane = 0; plane < tile_status_plane(j->spec); plane++)
        if (piece_data_write(piece, &j->folder, plane, err) != 0)
            return -1;
    return 0;
}

/* After a failure, readers see these points only when their tile is complete. */
static void write_statuses(struct storage_job *j, const struct piece_data *piece)
{
    piece_data_write(piece, &j->folder, tile_status_plane(j->spec), NULL);
}

int pieces_add_row(struct storage *s, const struct storage_job *j, const struct piece_data *piece,
                   struct err *err)
{
    const struct database_piece row = {piece->tile,           piece->first, piece->count,
                                       compute_crc(j, piece), piece->data,  piece->bytes};
    return database_add_piece(s->database, j->id, &row, err);
}

/* --- in a group ------------------------------------------------------------------------------ */

/* Returns the job of an order if that is a piece which the group must store, else NULL. */
static struct storage_job *find_job(const struct storage *s, const struct group *g,
                                    const struct order *o)
{
    struct storage_job *j = o->type == ORDER_PIECE ? jobs_find(s, o->job) : NULL;
    if (!j || j->over || j->durable[o->piece->tile] || plan_has(g, j->id, o->piece->tile))
        return NULL;
    return j;
}

int pieces_write(struct storage *s, const struct group *g, struct err *err)
{
    for (const struct order *o = g->orders; o; o = o->next) {
        struct storage_job *j = find_job(s, g, o);
        if (!j)
            continue;
        if (write_values(j, o->piece, err) != 0 || jobs_record_revision(j, err) != 0)
            return -1;
        j->touched = j->has_pieces = true;
    }
    return 0;
}

int pieces_commit(struct storage *s, const struct group *g, struct err *err)
{
    for (const struct order *o = g->orders; o; o = o->next) {
        const struct storage_job *j = find_job(s, g, o);
        if (j && pieces_add_row(s, j, o->piece, err) != 0)
            return -1;
    }
    for (size_t i = 0; i < g->entry_count; i++) {
        const struct entry *e = &g->entries[i];
        if (e->fate == FATE_STORE && e->job->has_pieces &&
            database_delete_pieces(s->database, e->job->id, e->record.tile, err) != 0)
            return -1;
    }
    return 0;
}

void pieces_report(struct storage *s, struct group *g)
{
    for (struct order *o = g->orders; o; o = o->next) {
        if (o->type != ORDER_PIECE)
            continue;
        struct storage_job *j = find_job(s, g, o);
        if (j)
            write_statuses(j, o->piece);
        mailbox_add_event(
            s, &(struct storage_event){.type = STORAGE_PIECE, .job = o->job, .pieces = o->piece});
        o->piece = NULL;
    }
}

/* --- when a job is opened again -------------------------------------------------------------- */

int pieces_publish(struct storage_job *j, const struct piece_data *list, struct err *err)
{
    for (const struct piece_data *piece = list; piece; piece = piece->next)
        if (write_values(j, piece, err) != 0)
            return -1;
    for (unsigned plane = 0; list && plane < tile_status_plane(j->spec); plane++)
        if (folder_sync(&j->folder, plane, err) != 0)
            return -1;
    for (const struct piece_data *piece = list; piece; piece = piece->next)
        write_statuses(j, piece);
    return 0;
}

struct loading {
    struct storage_job *job;
    struct piece_data **end;
};

/* A damaged row is left out, and its points are solved again. */
static void load_row(void *arg, const struct database_piece *row)
{
    struct loading *l = arg;
    struct storage_job *j = l->job;
    j->has_pieces = true;
    if (row->tile >= job_tile_count(j->spec) || (!j->over && j->durable[row->tile]) ||
        row->count == 0 || (uint64_t)row->first + row->count > job_tile_points(j->spec, row->tile))
        return;
    struct piece_data *piece = piece_data_create(j->spec, row->tile, row->first, row->count);
    if (row->bytes == piece->bytes)
        memcpy(piece->data, row->data, row->bytes);
    if (compute_crc(j, piece) != row->crc) {
        piece_data_destroy_list(piece);
        return;
    }
    *l->end = piece;
    l->end = &piece->next;
}

int pieces_load(struct storage *s, struct storage_job *j, struct piece_data **list, struct err *err)
{
    *list = NULL;
    if (j->record.state == JOB_DONE || j->tiles_changed)
        return 0;
    if (database_read_pieces(s->database, j->id, load_row, &(struct loading){j, list}, err) != 0)
        return -1;
    return j->over ? 0 : pieces_publish(j, *list, err);
}
