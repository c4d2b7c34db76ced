/* See database.h: the table in which release 0.4 stored the pieces of unfinished tiles. */
#include "broker/database/internal.h"

static const char DELETE[] = "DELETE FROM pieces WHERE job = ?1";
static const char GET[] =
    "SELECT tile, start, points, crc, data FROM pieces WHERE job = ?1 ORDER BY tile, start";

int database_delete_pieces(struct database *d, uint32_t job, struct err *err)
{
    const int exists = statement_has_table(d, "pieces", err);
    if (exists <= 0)
        return exists;
    sqlite3_stmt *st = statement_prepare_once(d, DELETE);
    statement_bind(st, 1, job);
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
