/* The states of a tile:
 *
 *                      LEASE            ARRIVE             DURABLE
 *            OPEN ------------> LEASED ---------> ARRIVED ---------> DONE
 *             ^ ^                 | ^                ^                 |
 *     RELEASE | +-----RELEASE-----+ | LEASE, ARRIVE  | ARRIVE
 *             |                     |                |
 *            HELD ------------------+               CUT  <--SPLIT-- OPEN, LEASED
 *
 * REJECT: from ARRIVED back to OPEN. CORRUPT: from DONE back to OPEN, when its bytes on disk are
 * others. HELD, OPEN and DONE are where a restart finds a tile (DONE by DURABLE from OPEN). A late
 * result may turn OPEN into ARRIVED; the holder of a HELD tile says HELLO first. DURABLE from OPEN
 * and LEASED: a second result may be stored when the first one was rejected. */
#include "broker/queue/tile.h"


enum { NO = 0xff, BLOCK = 4096 /* tiles */ };

/* clang-format off */
static const uint8_t next_state[TILE_CUT + 1][TILE_EVENTS] = {
    /*              LEASE        RELEASE    ARRIVE        DURABLE    HOLD       REJECT     SPLIT     CORRUPT */
    [TILE_OPEN]    = {TILE_LEASED, NO,        TILE_ARRIVED, TILE_DONE, TILE_HELD, NO,        TILE_CUT, NO},
    [TILE_HELD]    = {TILE_LEASED, TILE_OPEN, NO,           NO,        NO,        NO,        NO,       NO},
    [TILE_LEASED]  = {TILE_LEASED, TILE_OPEN, TILE_ARRIVED, TILE_DONE, NO,        NO,        TILE_CUT, NO},
    [TILE_ARRIVED] = {NO,          NO,        NO,           TILE_DONE, NO,        TILE_OPEN, NO,       NO},
    [TILE_DONE]    = {NO,          NO,        NO,           NO,        NO,        NO,        NO,       TILE_OPEN},
    [TILE_CUT]     = {NO,          NO,        TILE_ARRIVED, NO,        NO,        NO,        NO,       NO},
};
/* clang-format on */

static bool allows_event(unsigned state, unsigned event)
{
    return next_state[state][event] != NO;
}

static const char *const state_names[] = {"open", "held", "leased", "arrived", "done", "cut"};
static const char *const event_names[] = {"lease", "release", "arrive", "durable",
                                          "hold",  "reject",  "split",  "corrupt"};
const struct queue_table_view tile_view = {"tile",      TILE_CUT + 1, TILE_EVENTS,
                                           state_names, event_names,  allows_event};

void tile_table_init(struct tile_table *t, const struct queue_config *config, uint32_t row_blocks,
                     uint32_t column_blocks)
{
    *t = (struct tile_table){.config = config, .count = row_blocks * column_blocks};
    t->state = mem_alloc(t->count, 1);
    t->band_done = mem_alloc(row_blocks, sizeof *t->band_done);
    t->in_state[TILE_OPEN] = t->count;
    t->open_in = mem_alloc(t->count / BLOCK + 1, sizeof *t->open_in);
    for (uint32_t tile = 0; tile < t->count; tile++)
        t->open_in[tile / BLOCK]++;
}

void tile_table_fini(struct tile_table *t)
{
    free(t->state);
    free(t->open_in);
    free(t->band_done);
    free(t->shared);
    free(t->author);
}

enum tile_state tile_get(const struct tile_table *t, uint32_t tile)
{
    return (enum tile_state)t->state[tile];
}

bool tile_can(const struct tile_table *t, uint32_t tile, enum tile_event event)
{
    return next_state[t->state[tile]][event] != NO;
}

uint32_t tile_author(const struct tile_table *t, uint32_t tile)
{
    return t->author ? t->author[tile] : 0;
}

void tile_set_author(struct tile_table *t, uint32_t tile, uint32_t host)
{
    if (!t->author)
        t->author = mem_alloc(t->count, sizeof *t->author);
    t->author[tile] = (uint16_t)host;
}

bool tile_is_shared(const struct tile_table *t, uint32_t tile)
{
    return t->shared && (t->shared[tile / 8] >> tile % 8 & 1);
}

void tile_share(struct tile_table *t, uint32_t tile)
{
    if (!t->shared)
        t->shared = mem_alloc(t->count / 8 + 1, 1);
    t->shared[tile / 8] |= (uint8_t)(1 << tile % 8);
}

static void clear_shared(struct tile_table *t, uint32_t tile)
{
    if (t->shared)
        t->shared[tile / 8] &= (uint8_t) ~(1 << tile % 8);
}

static void band_add(struct tile_table *t, uint32_t column_blocks, uint32_t tile)
{
    t->band_done[tile / column_blocks]++;
    while (t->bands_done < t->count / column_blocks && t->band_done[t->bands_done] == column_blocks)
        t->bands_done++;
}

static void band_take(struct tile_table *t, uint32_t column_blocks, uint32_t tile)
{
    uint32_t band = tile / column_blocks;
    t->band_done[band]--;
    t->bands_done = band < t->bands_done ? band : t->bands_done;
}

void tile_event(struct tile_table *t, uint32_t column_blocks, uint32_t tile, enum tile_event event)
{
    assert(tile < t->count);
    uint8_t from = t->state[tile], to = next_state[from][event];
    assert(to != NO);
    queue_note_event(t->config, QUEUE_TILES, from, event);
    if (from == to)
        return;
    t->state[tile] = to;
    t->in_state[from]--;
    t->in_state[to]++;
    if (from == TILE_OPEN)
        t->open_in[tile / BLOCK]--;
    if (to == TILE_OPEN) {
        t->open_in[tile / BLOCK]++;
        t->open_from = tile < t->open_from ? tile : t->open_from;
        clear_shared(t, tile);
    }
    if (to == TILE_DONE)
        band_add(t, column_blocks, tile);
    if (from == TILE_DONE)
        band_take(t, column_blocks, tile);
}

/* Returns the lowest open tile from `at` on, or how many tiles there are. */
static uint32_t find_open(const struct tile_table *t, uint32_t at)
{
    while (at < t->count && t->state[at] != TILE_OPEN) {
        at++;
        while (at < t->count && t->open_in[at / BLOCK] == 0)
            at = (at / BLOCK + 1) * BLOCK;
    }
    return at < t->count ? at : t->count;
}

bool tile_first_open(struct tile_table *t, uint32_t limit, uint32_t *tile)
{
    t->cursor = find_open(t, t->cursor);
    *tile = t->open_from = find_open(t, t->open_from);
    return *tile < limit && *tile < t->count;
}
