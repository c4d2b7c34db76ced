#ifndef BROKER_QUEUE_PIECE_H
#define BROKER_QUEUE_PIECE_H

#include "broker/queue/worker.h"

/* Tiles that are solved in pieces, because they are slow (broker/scheduler/split.c) or kill workers
 * (failure.c). The pieces of a tile cover it exactly once. Adding a tile or a piece invalidates
 * pointers to the others. */

enum piece_state { PIECE_OPEN, PIECE_LEASED, PIECE_ARRIVED, PIECE_STORED, PIECE_FAILED };

enum piece_event {
    PIECE_LEASE,
    PIECE_RELEASE, /* no lease holds it any more */
    PIECE_ARRIVE,  /* its result is kept until the others are there */
    PIECE_STORE,   /* its result is durable */
    PIECE_BLAME,   /* it was there when its worker died: once more as it is */
    PIECE_SPLIT,   /* it goes on as the first of two parts */
    PIECE_FAIL,    /* it is a single point, and was blamed too often */
    PIECE_EVENTS
};
extern const struct queue_table_view piece_view;

struct piece {
    uint32_t first, count; /* points of the tile */
    uint8_t deaths;
    bool is_suspect; /* of killing workers: its worker solves nothing else meanwhile */
    enum piece_state state;
    uint32_t worker; /* whose result is kept; 0: none is */
};

struct split_tile {
    uint32_t tile;
    uint32_t bisecting_worker; /* is given its suspect pieces, one at a time; 0: none yet */
    uint8_t deaths;
    struct piece *pieces;      /* when the tile is CUT (or ARRIVED after that) */
    size_t piece_count;
    uint32_t open_points, stored_points;
    double piece_points;   /* the size of further pieces on a typical processor; 0: not measured */
    double point_ns;       /* the mean cost of a point in a recent piece */
    bool is_held;          /* as TILE_HELD: workers may still come back with its open pieces */
    bool is_continued;     /* from a checkpoint, so its result may come from several machines */
    uint32_t *failed; /* points, ascending */
    size_t failed_count;
};

struct split_tile *piece_find_tile(const struct job_entry *j, uint32_t tile); /* NULL: none */
struct piece *piece_find(const struct split_tile *s, uint32_t first, uint32_t count);
/* Returns an open piece that this worker may be given, now or when it has nothing else in hand. */
struct piece *piece_find_open(const struct queue *q, const struct job_entry *j,
                              const struct worker *w, struct split_tile **tile);
/* Whether a piece that this worker has sent is kept: should it not fit, its number says which one
 * is to blame. */
bool piece_is_kept_from(const struct queue *q, uint32_t worker);

/* Returns the durable points of the job's unfinished tiles. */
uint64_t piece_count_stored(const struct job_entry *j);
/* Returns the estimated cost of the job's open pieces. */
double piece_open_ns(const struct job_entry *j);

/* Returns the entry of a tile, which is created if there is none. */
struct split_tile *piece_add_tile(struct job_entry *j, uint32_t tile);
void piece_remove_tile(struct job_entry *j, uint32_t tile);
/* Makes a tile CUT, with one open piece. No lease may have the tile pending. */
struct split_tile *piece_cut_tile(struct queue *q, struct job_entry *j, uint32_t tile);
/* Shortens an open piece to at most `count` points, and returns it. The rest is appended. */
struct piece *piece_split(const struct queue *q, struct split_tile *s, struct piece *p,
                          uint32_t count);
/* Returns an open piece of exactly these points, or NULL if they are not free. */
struct piece *piece_carve(struct queue *q, struct job_entry *j, uint32_t tile, uint32_t first,
                          uint32_t count);

bool piece_can(const struct piece *p, enum piece_event event);
/* The one place that changes a piece's state. */
void piece_event(const struct queue *q, struct split_tile *s, struct piece *p,
                 enum piece_event event);
void piece_free_all(struct job_entry *j);

#endif
