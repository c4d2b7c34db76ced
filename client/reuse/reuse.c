/* The source's results are held in memory as a whole, because a table may need them in any order.
 */
#include "client/reuse/reuse.h"

#include "client/reuse/difference.h"
#include "client/reuse/matching.h"
#include "common/migration/migration.h"
#include "common/simd/crc32c.h"
#include "common/base/npy.h"
#include "common/job/parameter_table.h"
#include "common/results/arrays.h"
#include "common/results/point_status.h"
#include "common/protocol/revision.h"
#include "common/results/file_names.h"
#include "common/results/piece_record.h"
#include "common/results/piece_rectangle.h"
#include "common/results/reused.h"
#include "common/results/revisions.h"
#include "common/results/tile_record.h"
#include <string.h>

enum { READ_BYTES = 4 << 20, SOURCE_GIB_MAX = 4 };

/* The values or the errors of one output. */
struct plane {
    const char *output;
    size_t point_bytes;
    struct buf data;
};

struct loaded_source {
    const struct reuse_source *files;
    struct job *job;
    struct buf pieces[PIECE_KINDS], records, status;
    struct plane plane[2 * JOB_OUTPUTS_MAX]; /* in the order of a tile's checksum */
    size_t plane_count;
    bool is_saved_chart; /* it has no checksums */
};

/* ---- loading ---- */

/* Reads a file from `offset` to its end, but at most `most` bytes. */
static int read_file(const struct loaded_source *s, const char *file, uint64_t offset,
                     uint64_t most, struct buf *out, struct err *err)
{
    for (uint64_t asked = 0; asked == out->len && asked < most; asked += READ_BYTES) {
        const size_t length = most - asked < READ_BYTES ? (size_t)(most - asked) : READ_BYTES;
        if (s->files->read(s->files->arg, file, offset + asked, length, out, err) != 0)
            return -1;
    }
    return 0;
}

static bool is_missing(const struct err *err)
{
    return err->code == ERR_STORAGE || err->code == ERR_USAGE;
}

/* A missing file counts as empty. */
static int read_optional(const struct loaded_source *s, const char *file, uint64_t most,
                         struct buf *out, struct err *err)
{
    const int rc = read_file(s, file, 0, most, out, err);
    return rc != 0 && !is_missing(err) ? -1 : 0;
}

static int read_array(const struct loaded_source *s, const char *file, uint64_t bytes,
                      struct buf *out, struct err *err)
{
    struct buf start AUTO_FINI = {0};
    struct npy_head head;
    if (read_file(s, file, 0, NPY_HEAD_BYTES, &start, err) != 0)
        return -1;
    /* The checksums of a run do not cover its heads, which all have the same length. */
    const bool has_head = npy_parse_head(start.data, start.len, &head, NULL) == 0;
    if (read_file(s, file, has_head ? head.data_offset : NPY_HEAD_BYTES, bytes + 1, out, err) != 0)
        return -1;
    return out->len == bytes ? 0
                             : err_set(err, ERR_STORAGE, "its file %s has the wrong size", file);
}

static int check_revision(const struct loaded_source *s, struct err *err)
{
    struct buf text = {0};
    struct revisions found;
    const int rc = read_optional(s, REVISIONS_FILE, REVISIONS_BYTES_MAX, &text, err);
    revisions_parse(buf_text(&text), &found);
    buf_fini(&text);
    if (rc != 0)
        return -1;
    if (found.count == 0) {
        err_set(err, ERR_JOB_REFUSED, "its solver revision is not recorded");
        return err_hint(
            err, "it is recorded by `run` and brokers from version 0.4 on, and in the charts "
                 "and saved folders of Python from version 0.14 on, but not in NetCDF files");
    }
    for (size_t i = 0; i < found.count; i++)
        if (found.list[i] != REVISION_SOLVER)
            return err_set(err, ERR_JOB_REFUSED,
                           "it was computed by solver revision %u, but this is revision %d",
                           found.list[i], REVISION_SOLVER);
    return 0;
}

static int load_job(struct loaded_source *s, struct err *err)
{
    struct buf text AUTO_FINI = {0};
    int rc = read_file(s, FILE_NAME_JOB, 0, JOB_DATA_MAX + JOB_JSON_MAX, &text, err);
    struct migration_input input = {buf_text(&text), text.len, .is_stored = true};
    if (rc != 0 || migration_parse(input, &s->job, NULL) == 0)
        return rc;
    input.folder = s->files->folder; /* the job of a saved chart names the file of its table */
    return migration_parse(input, &s->job, err);
}

static int load_table(struct loaded_source *s, struct err *err)
{
    struct buf values = {0};
    if (s->job->points == NULL || s->job->points->values != NULL)
        return 0;
    const int rc = read_array(s, PARAMETER_TABLE_FILE, parameter_table_bytes(s->job), &values, err);
    mem_free(s->job->points->values);
    s->job->points->values = (double *)(void *)values.data;
    if (rc == 0 && crc32c(0, values.data, values.len) != s->job->points->crc)
        return err_set(err, ERR_STORAGE, "its file " PARAMETER_TABLE_FILE " has been changed");
    return rc;
}

static int load_plane(struct loaded_source *s, size_t output, const char *ending, size_t item_bytes,
                      struct err *err)
{
    char file[FILE_NAME_ROOM];
    struct plane *plane = &s->plane[s->plane_count++];
    plane->output = s->job->outputs[output].name;
    plane->point_bytes = job_output_values(s->job, output) * item_bytes;
    return read_array(s, file_name_output(s->job, output, ending, file),
                      job_points(s->job) * plane->point_bytes, &plane->data, err);
}

static int load_records(struct loaded_source *s, struct err *err)
{
    const uint64_t most = (uint64_t)JOB_TILES_MAX * TILE_RECORD_BYTES;
    s->is_saved_chart = read_file(s, FILE_NAME_RECORDS, 0, most, &s->records, err) != 0;
    return s->is_saved_chart && (!is_missing(err) || s->records.len > 0) ? -1 : 0;
}

/* The source may be running. Values are written before their status, so they are read after it. */
static int load_results(struct loaded_source *s, struct err *err)
{
    const struct job *job = s->job;
    if (job_points(job) * job_point_bytes(job) > (uint64_t)SOURCE_GIB_MAX << 30)
        return err_set(err, ERR_JOB_REFUSED, "its results exceed the limit of %d GiB",
                       SOURCE_GIB_MAX);
    for (enum piece_kind kind = 0; kind < PIECE_KINDS; kind++)
        if (read_optional(s, piece_record_name_file(kind), UINT32_MAX, &s->pieces[kind], err) != 0)
            return -1;
    if (load_records(s, err) != 0 ||
        read_array(s, FILE_NAME_STATUS, job_points(job), &s->status, err) != 0)
        return -1;
    for (size_t k = 0; k < job->output_count; k++)
        if (load_plane(s, k, FILE_NAME_VALUES, sizeof(double), err) != 0 ||
            (job->errors && load_plane(s, k, FILE_NAME_ERRORS, sizeof(float), err) != 0))
            return -1;
    return 0;
}

/* ---- damage ---- */

static uint32_t continue_crc(uint32_t crc, const struct job *job, const struct piece_record *piece,
                             const struct buf *array, size_t point_bytes)
{
    struct job_tile r;
    for (size_t done = 0; done < piece->count;) {
        done += piece_rectangle(job, piece->tile, piece->first + done, piece->count - done, &r);
        for (size_t row = r.row0; row < r.row1; row++)
            crc = crc32c(crc, array->data + (row * job_columns(job) + r.column0) * point_bytes,
                         (r.column1 - r.column0) * point_bytes);
    }
    return crc;
}

/* Copies the statuses of a piece, or of a whole tile, to `status` if its checksum matches. */
static void accept_if_intact(const struct loaded_source *s, const struct piece_record *piece,
                             uint32_t seed, uint8_t *status)
{
    uint32_t crc = seed;
    for (size_t k = 0; k < s->plane_count; k++)
        crc = continue_crc(crc, s->job, piece, &s->plane[k].data, s->plane[k].point_bytes);
    if (continue_crc(crc, s->job, piece, &s->status, 1) != piece->crc)
        return;
    struct job_tile r;
    for (size_t done = 0; done < piece->count;) {
        done += piece_rectangle(s->job, piece->tile, piece->first + done, piece->count - done, &r);
        for (size_t row = r.row0; row < r.row1; row++) {
            const size_t point = row * job_columns(s->job) + r.column0;
            memcpy(status + point, s->status.data + point, r.column1 - r.column0);
        }
    }
}

/* A copy gets a new checksum, which would hide damage. So a point counts as unsolved unless a
 * checksum confirms it. */
static void discard_unconfirmed(struct loaded_source *s)
{
    struct buf status = {0};
    struct tile_record record;
    struct piece_record piece;
    memset(buf_grow(&status, s->status.len), POINT_OPEN, s->status.len);
    const size_t records = s->records.len / TILE_RECORD_BYTES;
    for (uint32_t tile = 0; tile < job_tile_count(s->job) && tile < records; tile++) {
        if (!tile_record_decode(s->records.data + (size_t)tile * TILE_RECORD_BYTES, &record))
            continue;
        piece = (struct piece_record){
            .tile = tile, .count = (uint32_t)job_tile_points(s->job, tile), .crc = record.crc};
        accept_if_intact(s, &piece, 0, status.data);
    }
    for (const struct buf *file = s->pieces; file < s->pieces + PIECE_KINDS; file++)
        for (size_t at = PIECE_RECORD_START; piece_record_next(file, s->job, &at, &piece);)
            accept_if_intact(s, &piece, piece_record_seed(piece.tile, piece.first, piece.count),
                             status.data);
    buf_fini(&s->status);
    s->status = status;
}

/* ---- writing ---- */

static bool is_reusable(uint8_t status)
{
    return status == POINT_DONE || status == POINT_OVERFLOW || status == POINT_LIMITED;
}

/* Writes the status of each point of a tile, and lists the source's points that are reused. Returns
 * their number. */
static size_t match_tile(const struct loaded_source *s, const struct matching *matching,
                         struct job_tile tile, uint8_t *status, uint64_t *reused)
{
    size_t count = 0;
    for (size_t row = tile.row0; row < tile.row1; row++)
        for (size_t column = tile.column0; column < tile.column1; column++, status++) {
            const bool is_found = matching_find(matching, row, column, &reused[count]);
            *status = is_found ? s->status.data[reused[count]] : POINT_OPEN;
            if (is_reusable(*status))
                count++;
            else
                *status = POINT_OPEN;
        }
    return count;
}

static void add_output(const struct loaded_source *s, const char *output, const uint64_t *points,
                       size_t count, struct buf *out)
{
    for (const struct plane *p = s->plane; p < s->plane + s->plane_count; p++) {
        if (strcmp(p->output, output) != 0)
            continue;
        for (size_t i = 0; i < count; i++)
            buf_add(out, p->data.data + points[i] * p->point_bytes, p->point_bytes);
    }
}

/* Appends the block of a tile, and returns its number of reused points. */
static size_t add_block(const struct loaded_source *s, const struct matching *matching,
                        const struct job *job, uint32_t tile, struct buf *out)
{
    uint32_t crc;
    const size_t start = out->len, points = job_tile_points(job, tile);
    uint64_t *reused AUTO_FREE = mem_alloc(points, sizeof *reused);
    buf_grow(out, sizeof crc);
    const size_t count =
        match_tile(s, matching, job_tile(job, tile), buf_grow(out, points), reused);
    for (size_t k = 0; k < job->output_count; k++)
        add_output(s, job->outputs[k].name, reused, count, out);
    crc = crc32c(0, out->data + start + sizeof crc, out->len - start - sizeof crc);
    memcpy(out->data + start, &crc, sizeof crc);
    if (count == 0)
        out->len = start;
    return count;
}

static void write_file(const struct loaded_source *s, const struct job *job, struct buf *out)
{
    struct matching *matching = matching_create(job, s->job);
    struct reused_header header = {.magic = REUSED_MAGIC};
    const uint32_t tiles = job_tile_count(job);
    buf_grow(out, reused_index_offset(tiles + 1));
    for (uint32_t tile = 0; tile <= tiles; tile++) {
        const uint64_t offset = out->len;
        memcpy(out->data + reused_index_offset(tile), &offset, sizeof offset);
        if (tile < tiles)
            header.points += add_block(s, matching, job, tile, out);
    }
    memcpy(out->data, &header, sizeof header);
    if (header.points == 0)
        buf_fini(out);
    matching_destroy(matching);
}

/* The planes of an output are adjacent, and the jobs may list their outputs in different orders. */
static struct arrays view_planes(const struct loaded_source *s, const struct job *job)
{
    struct arrays all = {.status = s->status.data};
    for (size_t k = 0; k < job->output_count; k++) {
        const struct plane *p = s->plane;
        while (strcmp(p->output, job->outputs[k].name) != 0)
            p++;
        all.value[k] = (double *)(void *)p->data.data;
        all.error[k] = job->errors ? (float *)(void *)p[1].data.data : NULL;
    }
    return all;
}

static void copy_points(const struct loaded_source *s, const struct job *job,
                        const struct arrays *grid)
{
    struct matching *matching = matching_create(job, s->job);
    const struct arrays from = view_planes(s, job);
    uint64_t point;
    for (size_t row = 0, to = 0; row < job_rows(job); row++)
        for (size_t column = 0; column < job_columns(job); column++, to++)
            if (matching_find(matching, row, column, &point) && is_reusable(from.status[point]))
                arrays_copy(job, &from, (size_t)point, 1, grid, to);
    matching_destroy(matching);
}

/* ---- the interface ---- */

static int load_source(struct loaded_source *s, struct job *job, struct err *err)
{
    if (parameter_table_check_loaded(job, err) != 0 || check_revision(s, err) != 0 ||
        load_job(s, err) != 0 || difference_check(job, s->job, err) != 0 ||
        load_table(s, err) != 0 || load_results(s, err) != 0) {
        err_prefix(err, "cannot reuse %s", s->files->label);
        return -1;
    }
    if (!s->is_saved_chart)
        discard_unconfirmed(s);
    matching_adopt_values(job, s->job);
    return 0;
}

static void free_source(struct loaded_source *s)
{
    for (size_t k = 0; k < s->plane_count; k++)
        buf_fini(&s->plane[k].data);
    for (enum piece_kind kind = 0; kind < PIECE_KINDS; kind++)
        buf_fini(&s->pieces[kind]);
    buf_fini(&s->records);
    buf_fini(&s->status);
    job_destroy(s->job);
}

int reuse_collect(struct job *job, const struct reuse_source *source, struct buf *out,
                  struct err *err)
{
    struct loaded_source s = {.files = source};
    const int rc = load_source(&s, job, err);
    if (rc == 0)
        write_file(&s, job, out);
    free_source(&s);
    return rc;
}

int reuse_fill(struct job *job, const struct reuse_source *source, const struct arrays *grid,
               struct err *err)
{
    struct loaded_source s = {.files = source};
    const int rc = load_source(&s, job, err);
    if (rc == 0)
        copy_points(&s, job, grid);
    free_source(&s);
    return rc;
}
