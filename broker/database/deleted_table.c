/* See database.h: the names of deleted jobs. The first deletion creates their table, so a database
 * of an earlier release needs no migration and a broker can start on a full disk. For the same
 * reason these statements are prepared at each use. */
#include "broker/database/internal.h"

static const char CREATE[] =
    "CREATE TABLE IF NOT EXISTS deleted(job INTEGER NOT NULL, owner TEXT NOT NULL,"
    " name TEXT NOT NULL)";
static const char ADD[] = "INSERT INTO deleted(job, owner, name) VALUES(?1, ?2, ?3)";
static const char TRIM[] = "DELETE FROM deleted WHERE rowid <= last_insert_rowid() - ?1";
static const char GET[] = "SELECT job, owner, name FROM deleted ORDER BY rowid";

int database_add_deleted(struct database *d, uint32_t job, const char *owner, const char *name,
                         struct err *err)
{
    if (statement_run_once(d, statement_prepare_once(d, CREATE), err) != 0)
        return -1;
    sqlite3_stmt *st = statement_prepare_once(d, ADD);
    statement_bind(st, 1, job);
    statement_bind_text(st, 2, owner);
    statement_bind_text(st, 3, name);
    if (statement_run_once(d, st, err) != 0)
        return -1;
    st = statement_prepare_once(d, TRIM);
    statement_bind(st, 1, DELETED_JOBS_MAX);
    return statement_run_once(d, st, err);
}

static const char *get_text(sqlite3_stmt *st, int column)
{
    const unsigned char *text = sqlite3_column_text(st, column);
    return text ? (const char *)text : "";
}

int database_read_deleted(struct database *d, struct deleted_jobs *out, struct err *err)
{
    int rc = statement_has_table(d, "deleted", err);
    if (rc <= 0)
        return rc;
    sqlite3_stmt *st = statement_prepare_once(d, GET);
    while ((rc = st ? sqlite3_step(st) : SQLITE_ERROR) == SQLITE_ROW)
        deleted_jobs_add(out, (uint32_t)sqlite3_column_int64(st, 0), get_text(st, 1),
                         get_text(st, 2));
    rc = rc == SQLITE_DONE ? 0 : statement_fail(d, err);
    sqlite3_finalize(st);
    return rc;
}
