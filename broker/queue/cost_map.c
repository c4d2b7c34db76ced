/* See cost_map.h. The estimate is nearest-neighbour interpolation, so each measured cell counts for
 * the area of its Voronoi region. Samples are chosen by weighted farthest-point sampling: the next
 * one is the cell that is farthest from all leased cells, with distances stretched where the
 * estimated cost is high. Both rules treat the grid as a unit square.
 *
 * A result costs constant time, except the first one of a cell, which takes one pass over the
 * cells. A sample that is lost with its worker is not replaced. An expensive region that lies
 * between all samples is unknown until the sweep reaches it; it is then sampled more densely. */
#include "broker/queue/cost_map.h"

#include "common/base/buf.h"

#include <stdlib.h>

enum {
    CELLS_MAX = 1024,
    SIDE = 32,            /* cells along each axis, if both axes have that many tiles */
    TILES_PER_SAMPLE = 4, /* at most one tile in four is a sample */
    SAMPLES_MAX = 256,
};

#define FAR           4.0F  /* more than any squared distance in the unit square */
#define SPACING       0.125 /* between samples where the cost is average */
#define WORTH_JOB_NS  1e9   /* a cheaper job ends before anybody reads its ETA */
#define REPLAN_FACTOR 2     /* a change of a cell's cost after which samples are chosen again */

struct cell {
    float mean_ns, planned_ns; /* of its results: now, and when samples were last requested */
    uint32_t results, left;    /* left: tiles that are not done */
    float measured_gap;        /* squared distance to `nearest` */
    float leased_gap;          /* squared distance to the nearest cell with a leased tile */
    uint32_t nearest;          /* the nearest cell with results */
};

struct cost_map {
    const struct tile_table *tiles;
    struct cost_map_spec spec;
    uint32_t row_blocks;
    uint32_t rows, columns; /* of cells */
    uint32_t samples_left;
    bool measured;
    bool may_need_sample;
    bool left_is_current;
    struct cost_left left;
    struct cell cells[];
};

static uint32_t smaller(uint32_t a, uint32_t b)
{
    return a < b ? a : b;
}

static uint32_t find_cell(const struct cost_map *m, uint32_t tile)
{
    uint32_t row = tile / m->spec.column_blocks, column = tile % m->spec.column_blocks;
    return (uint32_t)((uint64_t)row * m->rows / m->row_blocks * m->columns +
                      (uint64_t)column * m->columns / m->spec.column_blocks);
}

/* Returns the first of `blocks` tile rows (or columns) that belongs to cell row k of `cells`. */
static uint32_t first_block(uint32_t k, uint32_t cells, uint32_t blocks)
{
    return (uint32_t)(((uint64_t)k * blocks + cells - 1) / cells);
}

static uint32_t count_blocks(uint32_t k, uint32_t cells, uint32_t blocks)
{
    return first_block(k + 1, cells, blocks) - first_block(k, cells, blocks);
}

static uint32_t middle_block(uint32_t k, uint32_t cells, uint32_t blocks)
{
    return first_block(k, cells, blocks) + count_blocks(k, cells, blocks) / 2;
}

static uint32_t middle_tile(const struct cost_map *m, uint32_t cell)
{
    return middle_block(cell / m->columns, m->rows, m->row_blocks) * m->spec.column_blocks +
           middle_block(cell % m->columns, m->columns, m->spec.column_blocks);
}

static double cell_ns(const struct cost_map *m, const struct cell *c)
{
    return m->measured ? (double)m->cells[c->nearest].mean_ns : m->spec.prior_ns;
}

/* Updates each cell's distance to the nearest leased or measured cell for a new such cell. */
static void update_gaps(struct cost_map *m, uint32_t source, bool measured)
{
    const uint32_t source_row = source / m->columns, source_column = source % m->columns;
    const float height = 1 / (float)m->rows, width = 1 / (float)m->columns;
    struct cell *c = m->cells;
    for (uint32_t row = 0; row < m->rows; row++) {
        float down = ((float)row - (float)source_row) * height;
        for (uint32_t column = 0; column < m->columns; column++, c++) {
            float across = ((float)column - (float)source_column) * width;
            float gap = down * down + across * across;
            if (gap < c->leased_gap)
                c->leased_gap = gap;
            if (measured && gap < c->measured_gap) {
                c->measured_gap = gap;
                c->nearest = source;
            }
        }
    }
}

struct cost_map *cost_map_create(const struct tile_table *tiles, const struct cost_map_spec *spec)
{
    uint32_t row_blocks = tiles->count / spec->column_blocks;
    uint32_t rows = smaller(row_blocks, CELLS_MAX / smaller(spec->column_blocks, SIDE));
    uint32_t columns = smaller(spec->column_blocks, CELLS_MAX / rows);
    struct cost_map *m = mem_alloc(1, sizeof *m + (size_t)rows * columns * sizeof *m->cells);
    m->tiles = tiles;
    m->spec = *spec;
    m->row_blocks = row_blocks;
    m->rows = rows;
    m->columns = columns;
    m->samples_left = smaller(tiles->count / TILES_PER_SAMPLE, SAMPLES_MAX);
    for (uint32_t i = 0; i < rows * columns; i++) {
        m->cells[i].left = count_blocks(i / columns, rows, row_blocks) *
                           count_blocks(i % columns, columns, spec->column_blocks);
        m->cells[i].measured_gap = m->cells[i].leased_gap = FAR;
    }
    for (uint32_t tile = 0, n = tiles->in_state[TILE_DONE]; n > 0; tile++) {
        if (tile_get(tiles, tile) == TILE_DONE) {
            cost_map_note_done(m, tile, true);
            n--;
        }
    }
    return m;
}

void cost_map_destroy(struct cost_map *m)
{
    free(m);
}

void cost_map_note_leased(struct cost_map *m, uint32_t tile)
{
    uint32_t cell = find_cell(m, tile);
    if (m->cells[cell].leased_gap == FAR) /* the first lease: the sweep begins in order */
        m->may_need_sample = true;
    if (m->cells[cell].leased_gap > 0)
        update_gaps(m, cell, false);
}

static void set_cost(struct cost_map *m, uint32_t cell, float ns)
{
    struct cell *c = &m->cells[cell];
    if (c->measured_gap > 0)
        update_gaps(m, cell, true);
    c->mean_ns = ns;
    if (ns > REPLAN_FACTOR * c->planned_ns || REPLAN_FACTOR * ns < c->planned_ns) {
        c->planned_ns = ns;
        m->may_need_sample = true;
    }
    m->measured = true;
    m->left_is_current = false;
}

void cost_map_note_cost(struct cost_map *m, uint32_t tile, double ns)
{
    uint32_t cell = find_cell(m, tile);
    struct cell *c = &m->cells[cell];
    float before_ns = c->results > 0 ? c->mean_ns : 0;
    c->results++;
    set_cost(m, cell, before_ns + ((float)ns - before_ns) / (float)c->results);
}

void cost_map_note_progress(struct cost_map *m, uint32_t tile, double ns)
{
    uint32_t cell = find_cell(m, tile);
    if (m->cells[cell].results == 0)
        set_cost(m, cell, (float)ns);
}

void cost_map_note_done(struct cost_map *m, uint32_t tile, bool done)
{
    struct cell *c = &m->cells[find_cell(m, tile)];
    assert(!done || c->left > 0);
    c->left = done ? c->left - 1 : c->left + 1;
    m->left_is_current = false;
}

bool cost_map_is_measured(const struct cost_map *m)
{
    return m->measured;
}

double cost_map_tile_ns(const struct cost_map *m, uint32_t tile)
{
    return cell_ns(m, &m->cells[find_cell(m, tile)]);
}

struct cost_left cost_map_left(struct cost_map *m)
{
    if (m->left_is_current)
        return m->left;
    struct cost_left left = {0};
    for (uint32_t i = 0; i < m->rows * m->columns; i++) {
        double ns = cell_ns(m, &m->cells[i]);
        left.total_ns += ns * m->cells[i].left;
        if (m->cells[i].left > 0 && ns > left.largest_ns)
            left.largest_ns = ns;
    }
    m->left = left;
    m->left_is_current = true;
    return left;
}

/* The prior counts beside the measurements, because the first tiles may be the cheapest. */
static bool is_worth_sampling(const struct cost_map *m, double mean_ns)
{
    if (m->spec.write_ns > 0 && (!m->measured || mean_ns < m->spec.write_ns))
        return false;
    double ns = m->spec.write_ns > 0 || mean_ns > m->spec.prior_ns ? mean_ns : m->spec.prior_ns;
    return ns * m->tiles->count >= WORTH_JOB_NS;
}

static bool find_sample(struct cost_map *m, uint32_t *tile)
{
    uint32_t tiles_left = m->tiles->count - m->tiles->in_state[TILE_DONE];
    if (tiles_left == 0 || m->samples_left == 0)
        return false;
    double mean_ns = cost_map_left(m).total_ns / tiles_left, best = SPACING * SPACING;
    if (!is_worth_sampling(m, mean_ns))
        return false;
    bool found = false;
    for (uint32_t i = 0; i < m->rows * m->columns; i++) {
        double stretch = (1 + cell_ns(m, &m->cells[i]) / mean_ns) / 2;
        double score = (double)m->cells[i].leased_gap * stretch * stretch;
        if (score > best && tile_get(m->tiles, middle_tile(m, i)) == TILE_OPEN) {
            best = score;
            *tile = middle_tile(m, i);
            found = true;
        }
    }
    return found;
}

bool cost_map_take_sample(struct cost_map *m, uint32_t *tile)
{
    m->may_need_sample = m->may_need_sample && find_sample(m, tile);
    m->samples_left -= m->may_need_sample;
    return m->may_need_sample;
}
