/* See step_mesh.h. Interval arithmetic encloses each node on each step in the middle of the
 * rectangle, and majorant/spread.h adds the effect of the axes. */
#include "common/solver/propagator/step_mesh.h"

#include "common/base/extremes.h"
#include "common/model/analysis/analyticity.h"
#include "common/simd/scalar.h"
#include "common/solver/propagator/comparison.h"

/* An enclosure stops this fraction short of the ends of its step, beyond which a jump may lie. */
constexpr double INSET = 0x1p-30;
/* The enclosures of a long step are too wide to tell how many parts it needs. It first gets these.
 */
constexpr size_t FIRST_PARTS = 8;
constexpr double PHASE_TRUSTED = 32;
constexpr size_t ROUNDS_MAX = 12;
/* Each node takes four numbers for each step. */
constexpr size_t NODE_STEPS_MAX = 1 << 20;

void step_mesh_init(struct step_mesh *m, const struct course *c)
{
    const struct linear_system *s = c->system;
    const struct expr_graph *g = &s->model->graph;
    struct buf roots AUTO_FINI = {};
    *m = (struct step_mesh){.factor_size = mem_alloc(s->factor_count, sizeof *m->factor_size),
                            .course = c,
                            .axis_node = {NODE_NONE, NODE_NONE},
                            .row = mem_alloc(g->count, sizeof *m->row)};
    buf_add(&roots, s->factor, s->factor_count * sizeof *s->factor);
    for (size_t k = 0; k < s->coefficient_count; k++)
        buf_add(&roots, &s->coefficient[k].node, sizeof(node_id));
    m->list = node_list_reachable(g, (void *)roots.data, roots.len / sizeof(node_id));
    for (; m->list[m->node_count] != NODE_NONE; m->node_count++)
        for (size_t d = 0; d < 2; d++) {
            const struct expr_node *x = &g->node[m->list[m->node_count]];
            if (x->op == NODE_PARAMETER && x->index == s->axis[d])
                m->axis_node[d] = m->list[m->node_count];
        }
    m->nodes = evaluator_create(s->model, m->list, m->node_count);
}

static void forget_bounds(struct step_mesh *m)
{
    for (size_t d = 0; d < 2; d++)
        for (size_t e = 0; e < MAJORANT_ELLIPSES; e++)
            mem_free(m->complex_size[d][e]), m->complex_size[d][e] = nullptr;
    mem_free(m->storage), mem_free(m->size), mem_free(m->rate);
    m->storage = m->size = m->rate = nullptr;
}

void step_mesh_fini(struct step_mesh *m)
{
    forget_bounds(m);
    evaluator_destroy(m->nodes);
    mem_free(m->step);
    mem_free(m->factor_size);
    mem_free(m->list);
    mem_free(m->row);
}

/* ---- bounds ---- */

static void enclose_nodes(struct step_mesh *m)
{
    const struct linear_system *s = m->course->system;
    const size_t n = m->count, states = s->model->state_count;
    double *time AUTO_FREE = mem_alloc(2 + 2 * states, n * sizeof *time), *x = time + 2 * n;
    double **out AUTO_FREE = mem_alloc(2 * m->node_count, sizeof *out);
    struct variable_values state[ANALYTIC_STATES_MAX], parameter[MODEL_PARAMETERS_MAX];
    for (size_t k = 0; k < n; k++) {
        const double half = (m->step[k].end - m->step[k].start) / 2;
        time[k] = m->step[k].start + half, time[n + k] = (1 - INSET) * fabs(half);
        course_enclose(m->course, &m->step[k], (double[]){time[k], time[n + k]}, x + k, x + n + k,
                       2 * n);
    }
    for (size_t i = 0; i < states; i++)
        state[i] = (struct variable_values){x + 2 * i * n, x + (2 * i + 1) * n, 1};
    for (size_t j = 0; j < s->model->parameter_count; j++)
        parameter[j] = (struct variable_values){&m->course->point[j], nullptr, 0};
    for (size_t d = 0; d < 2; d++)
        parameter[s->axis[d]].value = &m->rectangle.middle[d];
    m->storage = mem_alloc(4 * m->node_count, n * sizeof *m->storage);
    for (size_t k = 0; k < m->node_count; k++) {
        double *own = out[k] = m->storage + 4 * k * n;
        out[m->node_count + k] = own + n;
        m->row[m->list[k]] = (struct enclosure){own, own + n, own + 2 * n, own + 3 * n};
    }
    const struct evaluator_inputs in = {{time, time + n, 1}, state, parameter, nullptr};
    evaluator_run(m->nodes, &in, n, out, out + m->node_count);
}

/* Returns owned [count][coefficient] for these radii and heights of the axes. */
static double *bound_coefficients(const struct step_mesh *m, const double radius[2],
                                  const double height[2])
{
    const struct linear_system *s = m->course->system;
    double *size = mem_resize(nullptr, m->count, s->coefficient_count * sizeof *size);
    for (size_t d = 0; d < 2; d++) /* the second prevails if they are the same */
        for (size_t k = 0; m->axis_node[d] != NODE_NONE && k < m->count; k++) {
            m->row[m->axis_node[d]].radius[k] = radius[d];
            m->row[m->axis_node[d]].height[k] = height[d];
        }
    spread_propagate(&s->model->graph, m->list, s->depends, m->row, m->count);
    for (size_t c = 0; c < s->coefficient_count; c++) {
        const struct enclosure r = m->row[s->coefficient[c].node];
        for (size_t k = 0; k < m->count; k++)
            size[k * s->coefficient_count + c] =
                spread_limit(fabs(r.value[k]) + r.width[k] + r.radius[k], INFINITY);
    }
    return size;
}

const double *step_mesh_bound_in_ellipse(struct step_mesh *m, size_t d, size_t ellipse)
{
    const double *half = m->rectangle.half;
    double radius[] = {half[0], half[1]}, height[] = {0, 0};
    radius[d] *= scalar_cosh(majorant_ellipse[ellipse]);
    height[d] = half[d] * scalar_sinh(majorant_ellipse[ellipse]);
    if (m->complex_size[d][ellipse] == nullptr)
        m->complex_size[d][ellipse] = bound_coefficients(m, radius, height);
    return m->complex_size[d][ellipse];
}

/* ---- the division ---- */

/* A step is also too long if a coefficient of a signal has no bound on it. */
static void measure_rates(struct step_mesh *m)
{
    const struct linear_system *s = m->course->system;
    const double span = fabs(m->step[m->count - 1].end - m->step[0].start);
    forget_bounds(m);
    enclose_nodes(m);
    m->size = bound_coefficients(m, m->rectangle.half, (double[]){0, 0});
    m->rate = mem_alloc(m->count, sizeof *m->rate);
    for (size_t k = 0; k < m->count; k++) {
        const double *size = m->size + k * s->coefficient_count;
        const size_t first = s->signal[0].coefficients.first;
        if (m->step[k].start != m->step[k].end)
            m->rate[k] = find_largest_size(size + first, s->coefficient_count - first) < INFINITY
                             ? comparison_find_rate(s, size, 0.1 / span)
                             : INFINITY;
    }
}

/* The bounds on the effect of errors are sharper on shorter steps, and a background needs that. */
static size_t count_parts(const struct step_mesh *m, size_t k)
{
    const double phase = m->rate[k] * fabs(m->step[k].end - m->step[k].start);
    const double most = m->course->system->has_background ? MESH_PHASE_MAX / 2 : MESH_PHASE_MAX;
    if (phase <= 1.1 * most)
        return 1;
    return phase <= PHASE_TRUSTED ? (size_t)ceil(phase / most) : FIRST_PARTS;
}

/* Returns false if a step is too short to be divided. */
static bool divide_steps(struct step_mesh *m, size_t count)
{
    struct course_step *step = mem_alloc(count, sizeof *step), *next = step;
    bool holds = true;
    for (size_t k = 0; k < m->count; k++) {
        const struct course_step whole = m->step[k];
        const size_t parts = count_parts(m, k);
        for (size_t i = 1; i <= parts; i++, next++) {
            *next = whole;
            next->start = i > 1 ? next[-1].end : whole.start;
            if (i < parts)
                next->end = whole.start + (whole.end - whole.start) * (double)i / (double)parts;
            next->time_error = i == 1 || i == parts ? whole.time_error : 0;
            holds &= parts == 1 || next->start != next->end;
        }
    }
    mem_free(m->step);
    m->step = step, m->count = count;
    return holds;
}

/* A pole within the rectangle makes every part of a step as unbounded as the whole. */
static size_t count_unbounded(const struct step_mesh *m)
{
    size_t count = 0;
    for (size_t k = 0; k < m->count; k++)
        count += m->rate[k] == INFINITY;
    return count;
}

void step_mesh_divide(struct step_mesh *m, struct rectangle r, size_t count_max)
{
    const struct linear_system *s = m->course->system;
    count_max = find_min(count_max, NODE_STEPS_MAX / m->node_count);
    mem_free(m->step);
    m->rectangle = r, m->count = m->course->step_count;
    m->step = mem_copy(m->course->step, m->count, sizeof *m->step);
    for (size_t round = 0; round < ROUNDS_MAX && m->count > 0 && m->count <= count_max; round++) {
        size_t count = 0;
        measure_rates(m);
        for (size_t k = 0; k < m->count; k++)
            count += count_parts(m, k);
        if (count == m->count) {
            for (size_t f = 0; f < s->factor_count; f++)
                m->factor_size[f] = find_largest_size(m->row[s->factor[f]].value + 1, count - 1);
            return;
        }
        if (count > count_max || (round > 1 && 2 * count_unbounded(m) > m->count) ||
            !divide_steps(m, count))
            break;
    }
    m->count = 0;
}
