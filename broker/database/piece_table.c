/* See database.h: the pieces of unfinished tiles. The first piece creates their table, so a
 * database of an earlier release needs no migration. Those releases ignore the table, and solve
 * such tiles from their start. */
#include "broker/database/internal.h"

static const char CREATE[] =
    "CREATE TABLE IF NOT EXISTS pieces(job INTEGER NOT NULL, tile INTEGER NOT NULL,"
    " start INTEGER NOT NULL, points INTEGER NOT NULL, crc INTEGER NOT NULL, data BLOB NOT NULL,"
    " PRIMARY KEY(job, tile, start))";
static const char ADD[] = "INSERT OR REPLACE INTO pieces VALUES(?1, ?2, ?3, ?4, ?5, ?6)";
static const char DELETE[] = "DELETE FROM pieces WHERE job = ?1 AND tile BETWEEN ?2 AND ?3";
static const char GET[] =
    "SELECT tile, start, points, crc, data FROM pieces WHERE job = ?1 ORDER BY tile, start";

int database_add_piece(struct database *d, uint32_t job, const struct database_piece *piece,
                       struct err *err)
{
    if (statement_run_once(d, statement_prepare_once(d, CREATE), err) != 0)
        return -1;
    sqlite3_stmt *st = statement_prepare_once(d, ADD);
    statement_bind(st, 1, job);
    statement_bind(st, 2, piece->tile);
    statement_bind(st, 3, piece->first);
    statement_bind(st, 4, piece->count);
    statement_bind(st, 5, piece->crc);
    sqlite3_bind_blob64(st, 6, piece->data, piece->bytes, SQLITE_STATIC);
    return statement_run_once(d, st, err);
}

int database_delete_pieces(struct database *d, uint32_t job, uint32_t tile, struct err *err)
{
    const int exists = statement_has_table(d, "pieces", err);
    if (exists <= 0)
        return exists;
    sqlite3_stmt *st = statement_prepare_once(d, DELETE);
    statement_bind(st, 1, job);
    statement_bind(st, 2, tile == DATABASE_ALL_TILES ? 0 : tile);
    statement_bind(st, 3, tile);
    return statement_run_once(d, st, err);
}

int database_read_pieces(struct database *d, uint32_t job, database_piece_fn *fn, void *arg,
                         struct err *err)
{
    int rc = statement_has_table(d, "pieces", err);
    if (rc <= 0)
        return rc;
    sqlite3_stmt *st = statement_prepare_once(d, GET);
    statement_bind(st, 1, job);
    while ((rc = st ? sqlite3_step(st) : SQLITE_ERROR) == SQLITE_ROW) {
        struct database_piece piece = {
            .tile = (uint32_t)sqlite3_column_int64(st, 0),
            .first = (uint32_t)sqlite3_column_int64(st, 1),
            .count = (uint32_t)sqlite3_column_int64(st, 2),
            .crc = (uint32_t)sqlite3_column_int64(st, 3),
            .data = sqlite3_column_blob(st, 4),
        };
        piece.bytes = (size_t)sqlite3_column_bytes(st, 4);
        fn(arg, &piece);
    }
    rc = rc == SQLITE_DONE ? 0 : statement_fail(d, err);
    sqlite3_finalize(st);
    return rc;
}
