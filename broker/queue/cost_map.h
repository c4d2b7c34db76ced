#ifndef BROKER_QUEUE_COST_MAP_H
#define BROKER_QUEUE_COST_MAP_H

#include "broker/queue/tile.h"

/* The cost (speed.h) of a job's tiles as a function of their place in the grid. The map divides the
 * tiles into at most 1,024 rectangular cells. A cell with results has their mean cost; the cost of
 * every other cell is interpolated. The map also chooses samples: tiles to solve
 * out of order, so that expensive regions are known before the sweep reaches them. */

struct cost_map;

struct cost_map_spec {
    uint32_t column_blocks;
    double prior_ns; /* the cost of a tile until one is measured */
    /* The cost of writing a tile apart from its neighbours; 0: negligible. If it is positive, the
     * job is sampled only once its tiles are measured to cost more than this. */
    double write_ns;
    bool prior_is_guess; /* then the job is sampled even if it seems short */
};

/* Borrows `tiles` until the map is destroyed. Returns owned. */
struct cost_map *cost_map_create(const struct tile_table *tiles, const struct cost_map_spec *spec);
void cost_map_destroy(struct cost_map *m);

/* The cost of a solved tile. */
void cost_map_note_cost(struct cost_map *m, uint32_t tile, double ns);
/* An estimate for a tile in progress. It stands for its cell until the cell's first result, because
 * the most expensive samples are the last to end. */
void cost_map_note_progress(struct cost_map *m, uint32_t tile, double ns);

/* Multiplies all measured costs by a factor. */
void cost_map_scale(struct cost_map *m, double factor);

/* Whether a tile in this state waits for a worker as a whole. */
static inline bool cost_map_is_waiting(enum tile_state state)
{
    return state == TILE_OPEN || state == TILE_HELD;
}
/* The tile has begun or ceased to wait for a worker. */
void cost_map_note_waiting(struct cost_map *m, uint32_t tile, bool waiting);

bool cost_map_is_measured(const struct cost_map *m);
double cost_map_tile_ns(struct cost_map *m, uint32_t tile);

/* The estimated cost of the tiles that wait for a worker. */
struct cost_left {
    double total_ns, largest_ns;
};
struct cost_left cost_map_left(struct cost_map *m);

/* Whether the next lease should be a sample. */
bool cost_map_wants_sample(const struct cost_map *m);
/* Whether the first samples, which go before all other tiles, have been taken. */
bool cost_map_is_surveyed(const struct cost_map *m);
uint32_t cost_map_count_samples(const struct cost_map *m); /* taken so far */
/* Chooses an open tile as a sample, first those that came back unsolved. False: there is none. */
bool cost_map_take_sample(struct cost_map *m, uint32_t *tile);

#endif
