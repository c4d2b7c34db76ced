/* See cell_maps.h. */
#include "common/solver/propagator/cell_maps.h"

#include "common/base/extremes.h"
#include "common/solver/propagator/map_builder.h"
#include <string.h>

/* The pieces are built in so many groups, which threads take one at a time. */
constexpr size_t GROUPS_MAX = 16;
/* The shared records of all cells. Each thread keeps further ones by itself. */
constexpr size_t SHARED_BYTES_MAX = 256 << 20;

/* ---- building ---- */

struct construction {
    const struct cell_maps_request *request;
    size_t groups;
    size_t bytes_left;           /* for the groups that are built here */
    struct map_builder *builder; /* NULL until a group is built here */
};

/* The first piece is the initial time, which may have no record. It joins the first group, so that
 * only an unusable group is empty. */
static int build_group(void *construction, size_t group, struct buf *out,
                       const struct progress *progress)
{
    struct construction *c = construction;
    const struct cell_maps_request *r = c->request;
    const size_t count = r->pieces->count - 1;
    const struct index_range pieces = {group > 0 ? 1 + group * count / c->groups : 0,
                                       1 + (group + 1) * count / c->groups};
    if (c->builder == nullptr)
        c->builder = map_builder_create(r->mesh, r->pieces, r->isa);
    const int status = map_builder_run(c->builder, pieces, c->bytes_left, out, progress);
    c->bytes_left = out->len > 0 ? c->bytes_left - find_min(out->len, c->bytes_left) : 0;
    return status;
}

/* ---- the items ---- */

struct item_lists {
    struct buf items, arcs, groups, bounds;
    bool has_group; /* in the present piece */
    size_t sums;
};

static size_t count_sums(const struct cell_maps *m, const struct map_item *item)
{
    return m->rectangle.half[OUTER] > 0 ? EXPANSION_BAND * item->terms * item->stride : 0;
}

static struct map_item describe_record(struct cell_maps *m, const struct record *r,
                                       struct item_lists *l)
{
    const struct expansion *e = record_get_expansion(r);
    const struct map_item item = {r->kind,  r->count, e->count,      e->stride,
                                  e->terms, r,        .expansion = e};
    l->sums += count_sums(m, &item);
    m->functions_max = e->stride > m->functions_max ? e->stride : m->functions_max;
    m->terms_max = e->terms > m->terms_max ? e->terms : m->terms_max;
    return item;
}

static void raise_bounds(double *most, const double *x, size_t terms, size_t features)
{
    for (size_t f = 0; f < features; f++) {
        double sum = 0;
        for (size_t k = 0; k < terms; k++)
            sum += x[k * features + f];
        most[f] = find_greater(sum, most[f]);
    }
}

static void add_arc(struct cell_maps *m, const struct linear_system *s,
                    const struct record *outline, struct item_lists *l)
{
    const size_t bytes = 2 * s->place_count * sizeof *m->bounds;
    const struct index_range features = s->signal[outline->signal].features;
    struct map_arc arc = {outline->signal, .outline = describe_record(m, outline, l)};
    arc.arc = describe_record(m, record_get_next(outline), l);
    if (!l->has_group) {
        buf_add(&l->items, &(struct map_item){.kind = RECORD_ARC}, sizeof *m->item);
        buf_add(&l->groups, &(struct index_range){.first = m->arc_count}, sizeof *m->group);
        memset(buf_grow(&l->bounds, bytes), 0, bytes);
        m->group = (void *)l->groups.data, m->bounds = (void *)l->bounds.data;
        m->group_count++, l->has_group = true;
    }
    buf_add(&l->arcs, &arc, sizeof arc);
    m->group[m->group_count - 1].end = ++m->arc_count;
    double *size = m->bounds + 2 * (m->group_count - 1) * s->place_count + features.first;
    raise_bounds(size, expansion_get_sizes(arc.outline.expansion), outline->count,
                 index_range_count(features));
    raise_bounds(size + s->place_count, expansion_get_errors(arc.outline.expansion), outline->count,
                 index_range_count(features));
}

static double *place_sums(const struct cell_maps *m, struct map_item *item, double *next)
{
    item->sum = next;
    return next + count_sums(m, item);
}

static void list_items(struct cell_maps *m, const struct linear_system *s)
{
    struct item_lists l = {};
    for (struct node_block **b = m->block; b < m->block + m->block_count; b++)
        for (const struct record *r = (void *)(*b)->data;
             (void *)r < (void *)((*b)->data + (*b)->bytes); r = record_get_next(r)) {
            if (r->kind == RECORD_OUTLINE)
                add_arc(m, s, r, &l);
            else if (r->kind != RECORD_ARC)
                buf_add(&l.items, (struct map_item[]){describe_record(m, r, &l)}, sizeof *m->item);
            l.has_group &= r->kind != RECORD_MAP, m->map_count += r->kind == RECORD_MAP;
        }
    m->item = (void *)l.items.data, m->count = l.items.len / sizeof *m->item;
    m->arc = (void *)l.arcs.data, m->place_count = s->place_count;
    m->bytes += l.items.cap + l.arcs.cap + l.bounds.cap + l.sums * sizeof *m->sums;
    if (l.sums == 0)
        return;
    double *next = m->sums = mem_alloc_aligned(64, l.sums * sizeof *m->sums);
    for (size_t k = 0; k < m->count; k++)
        next = place_sums(m, &m->item[k], next);
    for (size_t k = 0; k < m->arc_count; k++)
        next = place_sums(m, &m->arc[k].outline, next);
    for (size_t k = 0; k < m->arc_count; k++)
        next = place_sums(m, &m->arc[k].arc, next);
}

/* ---- a cell ---- */

int cell_maps_create(const struct cell_maps_request *r, struct cell_maps **out,
                     const struct progress *progress)
{
    struct construction c = {r, find_min(r->pieces->count - 1, GROUPS_MAX), r->bytes_max, nullptr};
    struct cell_maps *m = mem_alloc(1, sizeof *m);
    const double *end = r->mesh->course->final_time;
    *m = (struct cell_maps){.final_time = {end[0], end[1]},
                            .background_peak = course_find_peaks(r->mesh->course),
                            .bytes = sizeof *m,
                            .plane = r->plane,
                            .kernel = propagator_kernel_for(r->isa),
                            .rectangle = r->mesh->rectangle,
                            .block = (struct node_block **)mem_alloc(c.groups, sizeof *m->block),
                            .block_count = c.groups};
    const struct block_task task = {r->cell, c.groups, SHARED_BYTES_MAX, build_group, &c};
    const int status = node_store_share(r->store, &task, m->block, progress);
    map_builder_destroy(c.builder);
    size_t bytes = 0;
    bool is_usable = status == 0;
    for (size_t k = 0; is_usable && k < m->block_count; k++) {
        bytes += m->block[k]->bytes;
        m->bytes += m->block[k]->is_shared ? 0 : m->block[k]->bytes;
        is_usable = m->block[k]->bytes > 0 && bytes <= r->bytes_max;
    }
    *out = is_usable ? m : nullptr;
    if (is_usable)
        list_items(m, r->mesh->course->system);
    else
        cell_maps_destroy(m);
    return status;
}

void cell_maps_destroy(void *maps)
{
    struct cell_maps *m = maps;
    if (m == nullptr)
        return;
    for (size_t k = 0; k < m->block_count; k++)
        node_block_release(m->block[k]);
    void *const owned[] = {(void *)m->block,   m->item, m->arc, m->group, m->bounds, m->sums,
                           m->background_peak, m};
    for (size_t k = 0; k < sizeof owned / sizeof *owned; k++)
        mem_free(owned[k]);
}

/* ---- evaluation ---- */

/* Returns the coordinate in [-1, 1]. The values outside the cell are not used. */
static double find_coordinate(const struct cell_maps *m, size_t d, size_t index)
{
    const double value = m->plane->coordinate[d][find_min(index, m->plane->count[d] - 1)];
    const double half = m->rectangle.half[d];
    return half > 0 ? find_lesser(find_greater((value - m->rectangle.middle[d]) / half, -1), 1) : 0;
}

void cell_maps_select(struct cell_maps *m, const struct run *run, struct row *basis)
{
    const size_t band = run->place.index[OUTER] / EXPANSION_BAND;
    struct row y;
    for (size_t i = 0; m->band != band + 1 && i < EXPANSION_BAND; i++)
        chebyshev_values(find_coordinate(m, OUTER, band * EXPANSION_BAND + i), PIECES_NODES_MAX,
                         m->basis[i]);
    m->band = band + 1, m->row = run->place.index[OUTER] % EXPANSION_BAND;
    for (size_t lane = 0; lane < ROW_LANES; lane++)
        y.lane[lane] = find_coordinate(m, INNER, run->place.index[INNER] + lane);
    m->kernel->write_basis(&y, m->terms_max, basis);
}

const double *cell_maps_get_row(const struct cell_maps *m, struct map_item *item)
{
    if (item->sum == nullptr)
        return item->expansion->number + 2 * item->stride;
    if (item->band != m->band)
        expansion_sum_outer(item->expansion, m->kernel, m->basis[0], item->sum);
    item->band = m->band;
    return item->sum + m->row * item->terms * item->stride;
}

void cell_maps_evaluate(const struct cell_maps *m, struct map_item *item, const struct row *basis,
                        struct row *out)
{
    m->kernel->multiply(out->lane, cell_maps_get_row(m, item), basis->lane,
                        (struct product_shape){item->functions, item->terms, ROW_LANES, ROW_LANES,
                                               1, item->stride, ROW_LANES});
}
