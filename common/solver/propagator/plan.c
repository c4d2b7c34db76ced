/* See plan.h. The times are in nanoseconds, and were fitted on a processor with AVX-512. Only their
 * ratios to that of an integrated point matter. */
#include "common/solver/propagator/plan.h"

#include "common/base/extremes.h"
#include "common/solver/propagator/cell_maps.h"
#include "common/solver/propagator/node_map.h"
#include <string.h>

/* One multiplication and addition on one lane. */
constexpr double PRODUCT_NS = 0.06;
/* The pilot, the bound and the series of the coefficients, for each step of a cell. */
constexpr double STEP_NS = 9000;
/* One function at one node, on its way into an expansion. */
constexpr double TRANSFORM_NS = 6;
constexpr double MIXED_FACTOR_NS = 500;
constexpr double VALUE_NS = 4;
constexpr double PEAK_NS = 300;
constexpr double POINT_NS = 20;
/* The truncated series have about this share of the terms that the bound has demanded. */
constexpr double KEPT_SHARE = 0.7;

/* Maps must promise at most this share of the time of integrating their cell. */
constexpr double SHARE_MAX = 0.5;
/* Halves must promise this share of the time of their cell. They are judged only if that time is
 * worth so many setups of a cell, and their own halves only if it is worth far more. */
constexpr double SPLIT_SHARE = 0.85;
constexpr double SPLIT_SETUPS = 40;
constexpr double BLIND_SPLIT_SETUPS = 300;
/* The records of a cell, and of the other cells that the same rows of the grid meet. */
constexpr double RECORD_BYTES_MAX = 96 << 20;
constexpr double BUILDER_BYTES_MAX = 32 << 20;

/* The phases of a piece that are tried. */
constexpr double PHASE_FIRST = 8;
constexpr double PHASE_MAX = 32;

struct estimate {
    double share; /* infinite if the maps cannot be built */
    struct pieces pieces;
};

/* ---- costs ---- */

/* The work on all signals, in functions of the axes. */
struct signal_work {
    double stored, evaluated;
    double sample_products; /* for each node */
    double point_ns;
};

static struct signal_work count_signal_work(const struct map_plan *p, double maps)
{
    const struct linear_system *s = p->system;
    const double steps = (double)p->mesh.count, columns = (double)s->columns;
    const double span = fabs(p->mesh.step[p->mesh.count - 1].end - p->course.initial_time);
    struct signal_work w = {};
    for (size_t k = 0; k < s->signal_count; k++) {
        const struct course_times *t = &p->course.times[k];
        const double features = (double)index_range_count(s->signal[k].features);
        const double coefficients = (double)index_range_count(s->signal[k].coefficients);
        const double part = fabs(t->window[1] - t->window[0]) / span;
        const double samples =
            s->signal[k].use == SIGNAL_VALUES ? (double)t->count : 20 * part * steps;
        w.sample_products += samples * coefficients * (20 * columns + 3 * features);
        if (s->signal[k].use == SIGNAL_VALUES) {
            w.stored += samples * features, w.evaluated += samples * features;
            w.point_ns += VALUE_NS * samples;
        } else if (s->signal[k].use == SIGNAL_MEAN) {
            w.stored += part * maps * features, w.evaluated += part * maps * features;
            w.point_ns += 1.5 * part * maps;
        } else {
            w.stored += (s->signal[k].is_quadratic ? 26 : 18) * part * steps * features,
                w.evaluated += 1.5 * part * steps * features;
            w.point_ns += PEAK_NS + 3 * part * steps;
        }
    }
    return w;
}

/* The axes that change no map multiply the points that share it. */
static double count_sharing_points(const struct map_plan *p, const struct cell *c)
{
    double points = cell_count_points(c);
    for (size_t j = 0; j < p->system->model->parameter_count; j++)
        points *= (p->plane.ignored >> j & 1) != 0 ? (double)p->plane.problem->axis[j].count : 1;
    return points;
}

static double limit_bytes(const struct map_plan *p, const struct cell *c)
{
    return RECORD_BYTES_MAX * (double)c->count[INNER] / (double)p->plane.count[INNER] /
           (double)p->plane.interleaved;
}

static double estimate_share(const struct map_plan *p, const struct cell *c, const struct pieces *x)
{
    const struct linear_system *s = p->system;
    const double n = (double)s->n, columns = (double)s->columns, maps = (double)x->count - 2;
    const double nodes = ROW_LANES * ceil(x->nodes[OUTER] * x->nodes[INNER] / ROW_LANES);
    const double inner = KEPT_SHARE * x->nodes[INNER], outer = 0.5 * x->nodes[OUTER] + 0.5;
    const struct signal_work w = count_signal_work(p, maps + 1);
    const double entries = maps * (double)s->entry_count, advance = 2 * n * n * n + 4 * n * n + 20;
    if (!(find_greater(x->nodes[OUTER], x->nodes[INNER]) <= PIECES_NODES_MAX) ||
        (entries + w.stored) * inner * outer * sizeof(double) > limit_bytes(p, c) ||
        nodes * (double)node_map_count_bytes(s) > BUILDER_BYTES_MAX)
        return INFINITY;
    const double step_products = columns * (200 + 30 * (double)s->rates.end + advance + 3 * n * n);
    const double node_ns = (double)p->mesh.count * (2 * PRODUCT_NS * step_products +
                                                    MIXED_FACTOR_NS * (double)s->mixed_count) +
                           2 * PRODUCT_NS * w.sample_products + TRANSFORM_NS * (entries + w.stored);
    const double point_ns =
        POINT_NS + w.point_ns +
        PRODUCT_NS * (maps * advance +
                      (entries + w.evaluated) * inner * (1 + 2 * outer / (double)c->count[INNER]));
    /* The runs along a slow axis are seldom full. */
    const double filling = p->plane.stride[p->plane.axis[INNER]] >= ROW_LANES ? 1.5 : 1;
    const double setup_ns = STEP_NS * (double)p->mesh.count + nodes * node_ns;
    return (filling * point_ns + setup_ns / count_sharing_points(p, c)) / p->integration.ns;
}

/* ---- one cell ---- */

/* Replaces the best estimate if this phase is cheaper, or brings the nodes nearer to their limit.
 */
static bool try_phase(struct map_plan *p, const struct cell *c, double phase, struct estimate *best)
{
    struct estimate e = {.pieces.ellipse = {best->pieces.ellipse[0], best->pieces.ellipse[1]}};
    pieces_plan(&e.pieces, &p->mesh, phase);
    e.share = estimate_share(p, c, &e.pieces);
    const bool is_better = e.share < best->share || best->pieces.count == 0 ||
                           (best->share == INFINITY && phase < PHASE_FIRST);
    pieces_fini(is_better ? &best->pieces : &e.pieces);
    if (is_better)
        *best = e;
    return is_better;
}

static struct rectangle find_rectangle(const struct cell *c)
{
    struct rectangle r;
    for (size_t d = OUTER; d <= INNER; d++) {
        r.middle[d] = c->low[d] + (c->high[d] - c->low[d]) / 2;
        r.half[d] = find_greater(c->high[d] - r.middle[d], r.middle[d] - c->low[d]);
    }
    return r;
}

/* Only mixed factors give each cell a course of its own. A factor of a pulse could vanish in the
 * middle of a cell, but hardly at this place. */
static int solve_course(struct map_plan *p, const struct cell *c, const struct progress *progress)
{
    constexpr double PLACE[] = {0.5413, 0.5772};
    double at[2], point[MODEL_PARAMETERS_MAX];
    for (size_t d = OUTER; d <= INNER; d++)
        at[d] = p->system->mixed_count > 0 ? c->low[d] + PLACE[d] * (c->high[d] - c->low[d])
                                           : p->plane.coordinate[d][p->plane.count[d] / 2];
    plane_write_point(&p->plane, c->origin, at, point);
    return course_solve(&p->course, point, progress);
}

/* The trial points may have passed over the knots of smoothed tables, at which the mesh must end.
 */
static double count_knots(const struct model *m)
{
    double knots = 0;
    for (size_t i = 0; i < m->table_count; i++)
        knots += (double)m->table[i].pieces;
    return knots;
}

/* The judgement of other cells may have replaced the course and the mesh of this one. */
static int divide_mesh(struct map_plan *p, const struct cell *c, const struct progress *progress)
{
    const double affordable = SHARE_MAX * p->integration.ns * count_sharing_points(p, c) / STEP_NS;
    if (p->meshed.origin == c->origin && memcmp(p->meshed.first, c->first, sizeof c->first) == 0 &&
        memcmp(p->meshed.count, c->count, sizeof c->count) == 0)
        return 0;
    p->meshed = (struct cell){};
    if (solve_course(p, c, progress) != 0)
        return -1;
    const double most = 32 * (p->integration.steps + 1) + count_knots(p->plane.problem->model);
    step_mesh_divide(&p->mesh, find_rectangle(c), (size_t)find_lesser(affordable, most));
    p->meshed = *c;
    return 0;
}

static int judge(struct map_plan *p, const struct cell *c, struct estimate *best,
                 const struct progress *progress)
{
    *best = (struct estimate){INFINITY, {.ellipse = {10, 10}}};
    if (divide_mesh(p, c, progress) != 0)
        return -1;
    if (p->mesh.count == 0)
        return 0;
    try_phase(p, c, PHASE_FIRST, best);
    double phase = 2 * PHASE_FIRST;
    while (phase <= PHASE_MAX && best->share < INFINITY && try_phase(p, c, phase, best))
        phase *= 2;
    for (phase = phase == 2 * PHASE_FIRST ? PHASE_FIRST / 2 : 0; phase >= MESH_PHASE_MAX;
         phase /= 2)
        if (!try_phase(p, c, phase, best))
            break;
    return 0;
}

/* The inner direction is cut between runs, and the outer one between bands. */
static size_t find_half_size(const struct cell *c, size_t d)
{
    const size_t unit = d == INNER ? ROW_LANES : EXPANSION_BAND;
    return c->count[d] >= 2 * (d == INNER ? ROW_LANES : PLANE_SIDE_MIN)
               ? unit * divide_up(c->count[d], 2 * unit)
               : 0;
}

/* Writes the mean share of both halves. A half without maps has the share 1. */
static int judge_halves(struct map_plan *p, const struct cell *c, size_t d, double *share,
                        const struct progress *progress)
{
    struct cell copy = *c;
    int status = 0;
    *share = 0;
    cell_tree_split(&p->tree, &copy, d, find_half_size(c, d));
    for (size_t k = 0; k < 2 && status == 0; k++) {
        struct estimate e;
        status = judge(p, &copy.part[k], &e, progress);
        *share += (e.share <= SHARE_MAX ? e.share : 1) * (double)copy.part[k].count[d] /
                  (double)c->count[d];
        pieces_fini(&e.pieces);
    }
    mem_free(copy.part);
    return status;
}

/* A cell with maps is halved if its halves are cheaper. Any other is halved along the axis that
 * needs more nodes, in the hope that smaller parts need fewer, or leave out a pole. */
static int choose_halves(struct map_plan *p, struct cell *c, const struct estimate *e,
                         const struct progress *progress)
{
    const double *nodes = e->pieces.nodes;
    const size_t harder = nodes[OUTER] != nodes[INNER] ? nodes[INNER] > nodes[OUTER]
                                                       : c->count[INNER] >= c->count[OUTER];
    const double steps = find_greater((double)p->mesh.count, p->integration.steps);
    const double ns = find_lesser(e->share, 1) * p->integration.ns * count_sharing_points(p, c);
    double best = e->share <= SHARE_MAX ? SPLIT_SHARE * e->share : 1;
    size_t direction = SIZE_MAX;
    if (p->course.step_count == 0 || ns < SPLIT_SETUPS * STEP_NS * steps)
        return 0;
    for (size_t d = OUTER; d <= INNER; d++) {
        double share = INFINITY;
        if (find_half_size(c, d) > 0 && judge_halves(p, c, d, &share, progress) != 0)
            return -1;
        if (share < best)
            best = share, direction = d;
    }
    if (direction == SIZE_MAX && best == 1 && c->count[harder] >= 2 * PIECES_NODES_MAX &&
        (e->pieces.count == 0 || nodes[harder] > PIECES_NODES_MAX) &&
        ns >= BLIND_SPLIT_SETUPS * STEP_NS * steps)
        direction = harder;
    if (direction != SIZE_MAX)
        cell_tree_split(&p->tree, c, direction, find_half_size(c, direction));
    return 0;
}

static int build_maps(struct map_plan *p, struct cell *c, const struct pieces *pieces,
                      const struct progress *progress)
{
    if (divide_mesh(p, c, progress) != 0)
        return -1;
    const struct cell_maps_request request = {
        &p->plane, c, &p->mesh, pieces, p->store, (size_t)(2 * limit_bytes(p, c)), p->isa};
    struct cell_maps *maps;
    if (cell_maps_create(&request, &maps, progress) != 0)
        return -1;
    c->fit = maps;
    c->kind = maps != nullptr ? CELL_FITTED : CELL_DIRECT;
    p->tree.bytes += maps != nullptr ? maps->bytes : 0;
    return 0;
}

static int decide_cell(void *plan, struct cell *c, const struct progress *progress)
{
    struct map_plan *p = plan;
    struct estimate e;
    int status = judge(p, c, &e, progress);
    p->share = e.share <= SHARE_MAX ? e.share : 1;
    status = status != 0 ? status : choose_halves(p, c, &e, progress);
    if (status == 0 && c->kind != CELL_SPLIT) {
        c->kind = CELL_DIRECT;
        if (p->share < 1 && !p->is_forecast)
            status = build_maps(p, c, &e.pieces, progress);
    }
    pieces_fini(&e.pieces);
    return status;
}

/* ---- the plan ---- */

double map_plan_bound_share(const struct model_problem *problem, const struct linear_system *system,
                            struct point_effort integration)
{
    double points = 1;
    for (size_t j = 0; j < problem->model->parameter_count; j++)
        if ((system->ignored >> j & 1) != 0 || j == system->axis[OUTER] || j == system->axis[INNER])
            points *= (double)problem->axis[j].count;
    const double share = 2 * STEP_NS * integration.steps / (points * integration.ns);
    return share <= SHARE_MAX ? share : 1;
}

struct map_plan *map_plan_create(const struct model_problem *problem, struct linear_system *system,
                                 struct node_store *store, enum isa isa)
{
    struct map_plan *p = mem_alloc(1, sizeof *p);
    p->system = system, p->store = store, p->isa = isa;
    plane_init(&p->plane, problem, system->axis, system->ignored);
    p->tree = (struct cell_tree){&p->plane, decide_cell, cell_maps_destroy, .owner = p};
    if (p->plane.plane_count == 0 || !course_init(&p->course, system, problem, isa)) {
        map_plan_destroy(p);
        return nullptr;
    }
    step_mesh_init(&p->mesh, &p->course);
    return p;
}

void map_plan_destroy(struct map_plan *p)
{
    if (p == nullptr)
        return;
    cell_tree_clear(&p->tree);
    step_mesh_fini(&p->mesh);
    course_fini(&p->course);
    linear_system_destroy(p->system);
    mem_free(p);
}

int map_plan_forecast(struct map_plan *p, double *share, const struct progress *progress)
{
    const struct plane_place place = plane_locate_middle(&p->plane);
    p->is_forecast = true;
    const bool is_stopped = cell_tree_find(&p->tree, &place, progress) == nullptr;
    p->is_forecast = false;
    cell_tree_clear(&p->tree);
    *share = p->share;
    return is_stopped ? -1 : 0;
}
