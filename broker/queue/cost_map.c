/* See cost_map.h. The estimate is nearest-neighbour interpolation on the unit square, so each
 * measured cell counts for the area of its Voronoi region. While few cells are measured, that is
 * too coarse for a steep cost, and the logarithm of the cost is interpolated between two of them. A
 * result costs constant time, except the first one of a cell, which takes one pass over the cells.
 * Cost often depends mostly on one axis, so distances along the other may count less; leave-one-out
 * cross-validation decides.
 *
 * Samples follow a two-dimensional Kronecker sequence. It covers the square evenly, and also each
 * axis alone, for the same reason. The last tile precedes the sequence, because a cost that grows
 * along an axis has its peak at the edge, beyond all other samples. Further samples
 * are spread over the rows that remain, so the resolution keeps pace as these shrink. The samples
 * do not depend on measured costs: refining around expensive samples biases the total low wherever
 * neighbouring tiles differ. An expensive region between all samples is unknown until the sweep
 * reaches it. */
#include "broker/queue/cost_map.h"

#include <math.h>

enum {
    CELLS_MAX = 1024,
    SIDE = 32, /* cells along each axis, if both axes have that many tiles */
    FIRST_SAMPLES_FEW = 16,
    FIRST_SAMPLES_MAX = 256,
    PRIOR_SAMPLES = 32,
    ENOUGH_CELLS = 2,     /* measured cells that stand for the whole grid */
    FIT_ALWAYS = 16,      /* the metric is chosen after each of so many measured cells, */
    FIT_MAX = 128,        /* and then after each doubling up to this many */
    SPARSE_CELLS = 64,    /* measured cells, up to which costs are interpolated between them */
    TILES_PER_SAMPLE = 8, /* after the first samples */
    SEQUENCE_MAX = 4096,  /* terms, of which those that fall on no open tile are skipped */
};

#define FAR          4.0F /* more than any squared distance in the unit square */
#define LEASE_NS     5e4  /* cheaper tiles are not worth a lease each */
#define WORTH_JOB_NS 1e9  /* a cheaper job ends before anybody reads its ETA */
/* The steps of the sequence times 2^32: the fractional parts of the golden ratio and of sqrt(2). */
#define ROW_STEP    0x9e3779b9U
#define COLUMN_STEP 0x6a09e667U

struct cell {
    float mean_ns;          /* of its results; if it is not measured, as interpolated, or 0 */
    uint32_t results, left; /* left: tiles that wait for a worker */
    uint32_t nearest;       /* the nearest measured cell, */
    float gap;              /* and the squared distance to it */
};

/* The weights of row and column distances. */
struct metric {
    float rows, columns;
};

static const struct metric metrics[] = {{1, 1}, {1, 0.05F}, {0.05F, 1}};

/* A measured cell and its place in the unit square. */
struct site {
    uint32_t cell;
    float y, x;
};

/* Consecutive tiles of one cell. */
struct run {
    uint32_t first, count, cell;
};

struct cost_map {
    const struct tile_table *tiles;
    struct cost_map_spec spec;
    uint32_t row_blocks;
    uint32_t rows, columns; /* of cells */
    uint32_t samples, sequence_at;
    uint32_t *returned; /* samples that came back unsolved: a stack */
    size_t returned_count;
    double results, results_ns; /* of all cells */
    uint32_t measured;          /* cells */
    struct site sites[FIT_MAX]; /* the first of them */
    struct run recent;          /* of the last tile looked up: the next one is usually in it too */
    const struct metric *metric;
    bool left_is_current;
    struct cost_left left;
    struct cell cells[];
};

static uint32_t smaller(uint32_t a, uint32_t b)
{
    return a < b ? a : b;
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

static struct run find_run(const struct cost_map *m, uint32_t tile)
{
    const uint32_t blocks = m->spec.column_blocks, row = tile / blocks;
    const uint32_t column = tile % blocks * m->columns / blocks;
    return (struct run){row * blocks + first_block(column, m->columns, blocks),
                        count_blocks(column, m->columns, blocks),
                        row * m->rows / m->row_blocks * m->columns + column};
}

static inline uint32_t find_cell(struct cost_map *m, uint32_t tile)
{
    if (tile - m->recent.first >= m->recent.count)
        m->recent = find_run(m, tile);
    return m->recent.cell;
}

/* Returns one tile in eight; for a small job, up to one in four. */
static uint32_t count_first_samples(uint32_t tiles)
{
    return tiles / 8 < FIRST_SAMPLES_FEW ? smaller(tiles / 4, FIRST_SAMPLES_FEW)
                                         : smaller(tiles / 8, FIRST_SAMPLES_MAX);
}

static struct site locate_cell(const struct cost_map *m, uint32_t cell)
{
    const uint32_t row = cell / m->columns, column = cell % m->columns;
    return (struct site){cell, (float)row / (float)m->rows, (float)column / (float)m->columns};
}

/* Returns the squared distance between two sites. */
static float measure_gap(struct metric metric, const struct site *a, const struct site *b)
{
    const float down = (a->y - b->y) * metric.rows, across = (a->x - b->x) * metric.columns;
    return down * down + across * across;
}

/* Interpolates geometrically between the nearest measured cell and the nearest one on the other
 * side, which means that the two are seen at an obtuse angle. */
static float interpolate_ns(const struct cost_map *m, uint32_t cell)
{
    const struct cell *c = &m->cells[cell];
    const struct site here = locate_cell(m, cell), nearest = locate_cell(m, c->nearest);
    const float nearest_ns = m->cells[c->nearest].mean_ns;
    float other_gap = FAR, other_ns = nearest_ns;
    for (const struct site *other = m->sites; other < m->sites + m->measured; other++) {
        const float gap = measure_gap(*m->metric, other, &here);
        if (gap < other_gap && gap + c->gap < measure_gap(*m->metric, other, &nearest)) {
            other_gap = gap;
            other_ns = m->cells[other->cell].mean_ns;
        }
    }
    return nearest_ns * powf(other_ns / nearest_ns, 1 / (1 + sqrtf(other_gap / c->gap)));
}

static double cell_ns(struct cost_map *m, uint32_t cell)
{
    struct cell *c = &m->cells[cell];
    if (m->measured == 0)
        return m->spec.prior_ns;
    if (m->measured > SPARSE_CELLS)
        return (double)m->cells[c->nearest].mean_ns;
    if (c->gap > 0 && c->mean_ns <= 0)
        c->mean_ns = interpolate_ns(m, cell);
    return (double)c->mean_ns;
}

/* Assigns to a newly measured cell all cells for which it is the nearest one. */
static void update_nearest(struct cost_map *m, uint32_t source)
{
    const uint32_t source_row = source / m->columns, source_column = source % m->columns;
    const float height = m->metric->rows / (float)m->rows;
    const float width = m->metric->columns / (float)m->columns;
    struct cell *c = m->cells;
    for (uint32_t row = 0; row < m->rows; row++) {
        float down = ((float)row - (float)source_row) * height;
        for (uint32_t column = 0; column < m->columns; column++, c++) {
            float across = ((float)column - (float)source_column) * width;
            float gap = down * down + across * across;
            if (gap < c->gap) {
                c->gap = gap;
                c->nearest = source;
            }
        }
    }
}

struct cost_map *cost_map_create(const struct tile_table *tiles, const struct cost_map_spec *spec)
{
    uint32_t row_blocks = tiles->count / spec->column_blocks;
    assert(row_blocks <= UINT32_MAX / CELLS_MAX && spec->column_blocks <= UINT32_MAX / CELLS_MAX);
    uint32_t rows = smaller(row_blocks, CELLS_MAX / smaller(spec->column_blocks, SIDE));
    uint32_t columns = smaller(spec->column_blocks, CELLS_MAX / rows);
    struct cost_map *m = mem_alloc(1, sizeof *m + (size_t)rows * columns * sizeof *m->cells);
    m->tiles = tiles;
    m->spec = *spec;
    m->row_blocks = row_blocks;
    m->metric = &metrics[0];
    m->rows = rows;
    m->columns = columns;
    for (uint32_t i = 0; i < rows * columns; i++) {
        m->cells[i].left = count_blocks(i / columns, rows, row_blocks) *
                           count_blocks(i % columns, columns, spec->column_blocks);
        m->cells[i].gap = FAR;
    }
    for (uint32_t tile = 0; tiles->in_state[TILE_OPEN] < tiles->count && tile < tiles->count;
         tile++)
        if (!cost_map_is_waiting(tile_get(tiles, tile)))
            cost_map_note_waiting(m, tile, false);
    return m;
}

void cost_map_destroy(struct cost_map *m)
{
    if (m)
        free(m->returned);
    free(m);
}

/* Returns the error of predicting each site's log cost from the nearest other site. */
static float cross_validate(const struct cost_map *m, struct metric metric)
{
    const struct site *const end = m->sites + m->measured;
    float error = 0;
    for (const struct site *site = m->sites; site < end; site++) {
        float least = FAR;
        uint32_t nearest = site->cell;
        for (const struct site *other = m->sites; other < end; other++) {
            const float gap = measure_gap(metric, site, other);
            if (other != site && gap < least) {
                least = gap;
                nearest = other->cell;
            }
        }
        error += fabsf(logf(m->cells[nearest].mean_ns / m->cells[site->cell].mean_ns));
    }
    return error;
}

static void choose_metric(struct cost_map *m)
{
    const struct metric *best = m->metric;
    float least = INFINITY;
    assert(m->measured <= FIT_MAX);
    for (size_t k = 0; k < sizeof metrics / sizeof *metrics; k++) {
        float error = cross_validate(m, metrics[k]);
        if (error < least) {
            least = error;
            best = &metrics[k];
        }
    }
    if (best == m->metric)
        return;
    m->metric = best;
    for (uint32_t i = 0; i < m->rows * m->columns; i++)
        m->cells[i].gap = FAR;
    for (uint32_t i = 0; i < m->measured; i++)
        update_nearest(m, m->sites[i].cell);
}

static void add_site(struct cost_map *m, uint32_t cell)
{
    update_nearest(m, cell);
    if (m->measured < FIT_MAX)
        m->sites[m->measured] = locate_cell(m, cell);
    uint32_t n = ++m->measured;
    if (m->samples > 0 && (n <= FIT_ALWAYS || (n <= FIT_MAX && (n & (n - 1)) == 0)))
        choose_metric(m);
}

/* Sets the cost of a cell that has had no result before. */
static void set_first_cost(struct cost_map *m, uint32_t cell, float ns)
{
    m->cells[cell].mean_ns = ns;
    m->left_is_current = false;
    if (m->cells[cell].gap > 0)
        add_site(m, cell);
    for (uint32_t i = 0; m->measured <= SPARSE_CELLS && i < m->rows * m->columns; i++)
        if (m->cells[i].gap > 0)
            m->cells[i].mean_ns = 0; /* to be interpolated again */
}

void cost_map_note_cost(struct cost_map *m, uint32_t tile, double ns)
{
    uint32_t cell = find_cell(m, tile);
    struct cell *c = &m->cells[cell];
    m->results++;
    m->results_ns += ns;
    m->left_is_current = false;
    if (c->results++ == 0)
        set_first_cost(m, cell, (float)ns);
    else
        c->mean_ns += ((float)ns - c->mean_ns) / (float)c->results;
}

void cost_map_note_progress(struct cost_map *m, uint32_t tile, double ns)
{
    uint32_t cell = find_cell(m, tile);
    if (m->cells[cell].results == 0)
        set_first_cost(m, cell, (float)ns);
}

void cost_map_scale(struct cost_map *m, double factor)
{
    for (uint32_t i = 0; i < m->rows * m->columns; i++)
        m->cells[i].mean_ns *= (float)factor;
    m->results_ns *= factor;
    m->left_is_current = false;
}

void cost_map_note_waiting(struct cost_map *m, uint32_t tile, bool waiting)
{
    struct cell *c = &m->cells[find_cell(m, tile)];
    assert(waiting || c->left > 0);
    c->left = waiting ? c->left + 1 : c->left - 1;
    m->left_is_current = false;
    if (waiting && tile >= m->tiles->cursor) {
        m->returned = mem_resize(m->returned, m->returned_count + 1, sizeof *m->returned);
        m->returned[m->returned_count++] = tile;
    }
}

bool cost_map_is_measured(const struct cost_map *m)
{
    return m->measured > 0;
}

double cost_map_tile_ns(struct cost_map *m, uint32_t tile)
{
    return cell_ns(m, find_cell(m, tile));
}

/* Returns the geometric mean of the prior and the measured cells. */
static double typical_ns(const struct cost_map *m)
{
    double sum = log(m->spec.prior_ns);
    for (uint32_t i = 0; i < m->rows * m->columns; i++)
        sum += m->cells[i].gap <= 0 ? log((double)m->cells[i].mean_ns) : 0;
    return exp(sum / (m->measured + 1));
}

/* Returns the weight of the interpolation in the total. Until enough samples are measured, one of
 * them may be an outlier, and the rest of the weight goes to the typical cost. */
static double interpolation_weight(const struct cost_map *m)
{
    uint32_t enough =
        smaller(m->samples > 0 ? count_first_samples(m->tiles->count) : 0, ENOUGH_CELLS);
    return m->measured > 0 && m->measured < enough ? (double)m->measured / enough : 1;
}

struct cost_left cost_map_left(struct cost_map *m)
{
    if (m->left_is_current)
        return m->left;
    struct cost_left left = {0};
    const double weight = interpolation_weight(m);
    const double other_ns = weight < 1 ? (1 - weight) * typical_ns(m) : 0;
    for (uint32_t i = 0; i < m->rows * m->columns; i++) {
        double ns = m->cells[i].left > 0 ? cell_ns(m, i) : 0;
        left.total_ns += (weight * ns + other_ns) * m->cells[i].left;
        if (ns > left.largest_ns)
            left.largest_ns = ns;
    }
    m->left = left;
    m->left_is_current = true;
    return left;
}

/* Where writing is cheap, the prior counts for the first few samples, because the first tiles
 * may be the cheapest. */
static bool is_worth_sampling(const struct cost_map *m)
{
    double ns = m->results > 0 ? m->results_ns / m->results : 0;
    if (m->spec.write_ns <= 0 && m->samples < PRIOR_SAMPLES && ns < m->spec.prior_ns)
        ns = m->spec.prior_ns;
    return ns >= m->spec.write_ns + LEASE_NS &&
           (m->spec.prior_is_guess || ns * m->tiles->count >= WORTH_JOB_NS);
}

/* Returns term k of one coordinate of the sequence, scaled to [0, blocks). */
static uint32_t sequence_block(uint32_t k, uint32_t step, uint32_t blocks)
{
    uint32_t fraction = UINT32_MAX / 2 + k * step;
    return (uint32_t)((uint64_t)fraction * blocks >> 32);
}

/* Returns term k of the sequence as a tile of the rows from first_row on. */
static uint32_t sequence_tile(const struct cost_map *m, uint32_t k, uint32_t first_row)
{
    const uint32_t columns = m->spec.column_blocks;
    if (k == 0)
        return m->tiles->count - 1;
    uint32_t row = first_row + sequence_block(k - 1, ROW_STEP, m->row_blocks - first_row);
    return row * columns + sequence_block(k - 1, COLUMN_STEP, columns);
}

bool cost_map_wants_sample(const struct cost_map *m)
{
    if (m->returned_count > 0)
        return true;
    if (m->sequence_at == SEQUENCE_MAX || !is_worth_sampling(m))
        return false;
    return m->samples < count_first_samples(m->tiles->count) + m->results / TILES_PER_SAMPLE;
}

bool cost_map_is_surveyed(const struct cost_map *m)
{
    return m->samples >= count_first_samples(m->tiles->count);
}

uint32_t cost_map_count_samples(const struct cost_map *m)
{
    return m->samples;
}

bool cost_map_take_sample(struct cost_map *m, uint32_t *tile)
{
    const uint32_t first_row = m->tiles->cursor / m->spec.column_blocks;
    while (m->returned_count > 0) {
        *tile = m->returned[--m->returned_count];
        if (tile_get(m->tiles, *tile) == TILE_OPEN)
            return true;
    }
    while (cost_map_wants_sample(m) && first_row < m->row_blocks) {
        *tile = sequence_tile(m, m->sequence_at++, first_row);
        if (tile_get(m->tiles, *tile) == TILE_OPEN) {
            m->samples++;
            return true;
        }
    }
    return false;
}
