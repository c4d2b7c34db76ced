/* Keeps results back until their neighbours are there. Rows of a tile are short stretches of the
 * files, each of which costs the kernel a page and the disk a request; those of a whole band of
 * tiles are one. So a large tile waits until all others of its band have come or are durable; but
 * not when nothing else comes, and not for long. When much of what the queue lets storage hold is
 * waiting, the first bands go as they are, so that no worker has to wait for room. A tile of many
 * short rows takes a system call for each, and so waits longer, even if nothing else comes. */
#include "broker/storage/internal.h"

#include "common/base/clock.h"

#define LARGE_BYTES (64u << 10) /* of a tile, when stored */
#define MOST_BYTES  (24u << 20) /* of what waits, as it came */
#define MOST_MS     200

#define TALL_ROWS       1024
#define TALL_BAND_BYTES (8u << 20) /* a worker has room for such a band */
#define TALL_MS         500

static bool waits_for_band(const struct storage_job *j)
{
    return j && !j->over && j->spec->column_blocks > 1 &&
           job_tile_points(j->spec, 0) * job_point_bytes(j->spec) >= LARGE_BYTES;
}

static bool has_tall_tiles(const struct storage_job *j)
{
    if (!waits_for_band(j))
        return false;
    const size_t rows = job_rows(j->spec) / j->spec->row_blocks;
    return rows >= TALL_ROWS &&
           rows * job_columns(j->spec) * job_point_bytes(j->spec) <= TALL_BAND_BYTES;
}

int band_patience_ms(const struct storage *s)
{
    for (size_t i = 0; i < s->bands.count; i++)
        if (!has_tall_tiles(jobs_find(s, s->bands.list[i].result->job)))
            return 0;
    return s->bands.count > 0 ? TALL_MS : 0;
}

/* Moves the results of an order to those that wait, and frees it. */
static void keep_results(struct storage *s, struct order *o)
{
    struct bands *b = &s->bands;
    MEM_RESERVE(b->list, b->room, b->count + o->result_count);
    for (struct result *r = o->results; r; r = r->next) {
        b->list[b->count++] = (struct waiting){r, b->arrivals++, clock_now_ms()};
        b->bytes += r->data_bytes;
    }
    o->results = NULL;
    mailbox_free_order(o);
}

static int compare_places(const void *x, const void *y)
{
    const struct waiting *a = x, *b = y;
    if (a->result->job != b->result->job)
        return a->result->job < b->result->job ? -1 : 1;
    if (a->result->tile != b->result->tile)
        return a->result->tile < b->result->tile ? -1 : 1;
    return a->arrival < b->arrival ? -1 : 1;
}

/* Returns how many results from w on belong to one band. */
static size_t count_band(const struct waiting *w, const struct waiting *end, uint32_t column_blocks)
{
    size_t n = 1;
    while (w + n < end && w[n].result->job == w->result->job &&
           w[n].result->tile / column_blocks == w->result->tile / column_blocks)
        n++;
    return n;
}

/* Whether these n results are all that their band lacks. */
static bool completes_band(const struct storage_job *j, const struct waiting *w, size_t n)
{
    uint32_t column_blocks = j->spec->column_blocks,
             first = w->result->tile / column_blocks * column_blocks;
    size_t i = 0;
    for (uint32_t tile = first; tile < first + column_blocks; tile++) {
        bool here = i < n && w[i].result->tile == tile;
        while (i < n && w[i].result->tile == tile)
            i++;
        if (!here && !j->durable[tile])
            return false;
    }
    return true;
}

/* Returns an order of n results of one job. */
static struct order *make_order(const struct waiting *w, size_t n)
{
    struct order *o = mem_alloc(1, sizeof *o);
    o->type = ORDER_RESULT;
    o->job = w->result->job;
    o->results_end = &o->results;
    for (size_t i = 0; i < n; i++)
        mailbox_join_result(o, w[i].result);
    return o;
}

enum selection { SELECT_COMPLETE, SELECT_FRONT, SELECT_ALL };

/* Appends orders of the selected bands to *end; the others stay. SELECT_FRONT: the first ones,
 * until half as much waits as may. */
static void release_bands(struct storage *s, enum selection which, struct order ***end)
{
    struct bands *b = &s->bands;
    size_t kept = 0;
    qsort(b->list, b->count, sizeof *b->list, compare_places);
    for (size_t i = 0, n; i < b->count; i += n) {
        struct waiting *w = &b->list[i];
        const struct storage_job *j = jobs_find(s, w->result->job);
        bool go = which == SELECT_ALL || !waits_for_band(j) ||
                  (which == SELECT_FRONT && b->bytes > MOST_BYTES / 2);
        n = waits_for_band(j) ? count_band(w, b->list + b->count, j->spec->column_blocks) : 1;
        if (go || w->result->tile >= job_tile_count(j->spec) || completes_band(j, w, n)) {
            for (size_t k = 0; k < n; k++)
                b->bytes -= w[k].result->data_bytes;
            struct order *o = make_order(w, n);
            **end = o;
            *end = &o->next;
        } else {
            memmove(&b->list[kept], w, n * sizeof *w);
            kept += n;
        }
    }
    b->count = kept;
}

static bool has_waited_long(const struct storage *s)
{
    const struct bands *b = &s->bands;
    const int64_t now = clock_now_ms(), most = band_patience_ms(s) > 0 ? TALL_MS : MOST_MS;
    for (size_t i = 0; i < b->count; i++)
        if (now - b->list[i].since_ms > most)
            return true;
    return false;
}

static bool ends_job(const struct order *o)
{
    return o->type == ORDER_OVER || o->type == ORDER_FINISH || o->type == ORDER_DELETE;
}

struct order *band_select(struct storage *s, struct order *orders, bool quiet)
{
    struct order *others = NULL, **others_end = &others, *ready = NULL, **end = &ready;
    bool all = quiet;
    while (orders) {
        struct order *o = orders;
        orders = o->next;
        all = all || ends_job(o) || o->type == ORDER_RETRY;
        if (o->type == ORDER_RESULT && waits_for_band(jobs_find(s, o->job))) {
            keep_results(s, o);
        } else {
            *others_end = o;
            others_end = &o->next;
        }
    }
    *others_end = NULL;
    if (s->bands.count > 0)
        release_bands(s, all || has_waited_long(s) ? SELECT_ALL : SELECT_COMPLETE, &end);
    if (s->bands.bytes > MOST_BYTES)
        release_bands(s, SELECT_FRONT, &end);
    *end = others;
    return ready;
}
