/* See pieces.h. The *natural size* of an entry of a map is about what it reaches in the first
 * radian of the piece. It only sets the target, so the bound holds whatever it is. */
#include "common/solver/propagator/pieces.h"

#include "common/base/extremes.h"
#include "common/simd/scalar.h"
#include "common/solver/propagator/comparison.h"

/* The maps share this part of the tolerance. The rest is for the growth of their errors. */
constexpr double TOLERANCE_SHARE = 1e-3;
/* Rounding errors exceed any smaller truncation error. */
constexpr double ACCURACY_MIN = 8e-15;
/* The errors of a map are relative to its largest entries in the rectangle, so a point loses digits
 * if it decays faster than others. A piece has at most this exponent of decay. */
constexpr double DECAY_MAX = 4;
/* Both axes contribute, and a Lebesgue constant of about 3 multiplies their errors. */
constexpr double AXIS_SHARE = 1.0 / 6;

/* The logarithms of the factors by which complex parameters exceed the natural sizes. */
struct excess {
    double map, coefficient;
};

/* ---- the pieces ---- */

static double measure_length(const struct pieces *p, const struct step_mesh *m, size_t piece)
{
    return fabs(m->step[p->first[piece + 1] - 1].end - m->step[p->first[piece]].start);
}

static double bound_decay(const struct linear_system *s, const double *size)
{
    double most = 0;
    for (size_t k = 0; k < s->rates.end; k++)
        most = find_greater(s->coefficient[k].row == s->coefficient[k].column ? size[k] : 0, most);
    return most;
}

/* The initial time and each event are pieces of their own. */
static void join_steps(struct pieces *p, const struct step_mesh *m, double phase_max)
{
    const struct linear_system *s = m->course->system;
    double length = 0, rate = 0, decay = 0;
    p->first = mem_alloc(m->count + 1, sizeof *p->first);
    for (size_t k = 0; k < m->count; k++) {
        const double own = fabs(m->step[k].end - m->step[k].start);
        const double own_decay = own * bound_decay(s, m->size + k * s->coefficient_count);
        if (own == 0 || length == 0 || decay + own_decay > DECAY_MAX ||
            (length + own) * find_greater(rate, m->rate[k]) > phase_max) {
            p->first[p->count++] = k;
            length = rate = decay = 0;
        }
        length += own, decay += own_decay, rate = find_greater(rate, m->rate[k]);
    }
    p->first[p->count] = m->count;
}

static void take_largest(const struct pieces *p, size_t piece, const double *size, size_t count,
                         double *most)
{
    for (size_t c = 0; c < count; c++)
        most[c] = size[p->first[piece] * count + c];
    for (size_t k = p->first[piece] + 1; k < p->first[piece + 1]; k++)
        for (size_t c = 0; c < count; c++)
            most[c] = find_greater(size[k * count + c], most[c]);
}

static void find_natural_sizes(struct pieces *p, const struct step_mesh *m, size_t piece)
{
    const struct linear_system *s = m->course->system;
    const size_t order = s->n + 1, event = m->step[p->first[piece]].event;
    const double length = measure_length(p, m, piece);
    double *size = p->size + piece * s->coefficient_count;
    double *natural = p->natural + piece * order * order;
    struct square v;
    take_largest(p, piece, m->size, s->coefficient_count, size);
    if (event != COURSE_NO_EVENT) {
        for (size_t k = s->reset[event].first; k < s->reset[event].end; k++)
            natural[s->coefficient[k].row * order + s->coefficient[k].column] = size[k];
        return;
    }
    for (size_t k = 0; k < order * order; k++)
        v.entry[k / order][k % order] = k / order == k % order;
    if (length > 0)
        comparison_bound_growth(s, size, 2 * comparison_find_rate(s, size, 0.5 / length), &v);
    for (size_t k = 0; k < order * order; k++)
        natural[k] = v.entry[k / order][k % order];
}

/* ---- the bound ---- */

static double take_ratio(double largest, double size, double natural)
{
    return size == 0 ? largest : find_greater(spread_limit(size / natural, INFINITY), largest);
}

/* `size` is room for the coefficients. */
static struct excess measure_excess(const struct pieces *p, const struct step_mesh *m, size_t piece,
                                    const double *complex_size, double *size)
{
    const struct linear_system *s = m->course->system;
    const size_t order = s->n + 1, event = m->step[p->first[piece]].event;
    const double *real = p->size + piece * s->coefficient_count;
    const double *natural = p->natural + piece * order * order,
                 length = measure_length(p, m, piece);
    double map = 1, coefficient = 1, exponent = 0;
    take_largest(p, piece, complex_size, s->coefficient_count, size);
    if (event != COURSE_NO_EVENT) {
        for (size_t k = s->reset[event].first; k < s->reset[event].end; k++)
            map = take_ratio(map, size[k], real[k]);
        return (struct excess){scalar_log(map), 0};
    }
    if (length > 0) {
        struct square v;
        const double rate = comparison_find_rate(s, size, 0.1 / length) + 0.5 / length;
        if (rate == INFINITY)
            return (struct excess){INFINITY, INFINITY};
        comparison_bound_growth(s, size, rate, &v);
        for (const struct matrix_place *e = s->place; e < s->place + s->entry_count; e++)
            map = take_ratio(map, v.entry[e->row][e->column], natural[e->row * order + e->column]);
        exponent = rate * length;
    }
    for (size_t k = s->signal[0].coefficients.first; k < s->coefficient_count; k++)
        coefficient = take_ratio(coefficient, size[k], real[k]);
    return (struct excess){exponent + scalar_log(map),
                           coefficient > 1 ? scalar_log(coefficient) : 0};
}

static double raise_excess(struct excess e, const struct linear_signal *signal)
{
    return (signal->is_quadratic ? 2 : 1) * e.map + e.coefficient;
}

/* Returns the number of nodes that an ellipse proves to suffice. */
static double try_ellipse(const struct pieces *p, struct step_mesh *m, size_t d, size_t ellipse)
{
    const struct linear_system *s = m->course->system;
    const double *complex_size = step_mesh_bound_in_ellipse(m, d, ellipse);
    double *size AUTO_FREE = mem_alloc(s->coefficient_count, sizeof *size), worst = 0;
    for (size_t piece = 0; piece < p->count && worst < INFINITY; piece++) {
        const struct excess e = measure_excess(p, m, piece, complex_size, size);
        for (size_t k = 0; k < s->signal_count; k++)
            worst = find_greater(raise_excess(e, &s->signal[k]), worst);
    }
    return majorant_invert_factor(majorant_ellipse[ellipse],
                                  worst - scalar_log(AXIS_SHARE * p->accuracy));
}

/* The number of nodes has one minimum, because the logarithm of the bound is convex in log rho. */
static void count_nodes(struct pieces *p, struct step_mesh *m, size_t d)
{
    const size_t first = p->ellipse[d];
    double nodes = try_ellipse(p, m, d, first);
    for (int step = -1; step <= 1 && p->ellipse[d] == first; step += 2)
        for (int e = (int)first + step; e >= 0 && e < MAJORANT_ELLIPSES; e += step) {
            const double count = try_ellipse(p, m, d, (size_t)e);
            if (count >= nodes && nodes < INFINITY)
                break;
            nodes = count, p->ellipse[d] = (size_t)e;
        }
    p->nodes[d] = ceil(find_greater(2, nodes));
}

void pieces_plan(struct pieces *p, struct step_mesh *m, double phase_max)
{
    const struct linear_system *s = m->course->system;
    join_steps(p, m, phase_max);
    p->accuracy =
        find_greater(TOLERANCE_SHARE * s->model->tolerance / (double)p->count, ACCURACY_MIN);
    p->size = mem_alloc(p->count, s->coefficient_count * sizeof *p->size);
    p->natural = mem_alloc(p->count, (s->n + 1) * (s->n + 1) * sizeof *p->natural);
    for (size_t piece = 0; piece < p->count; piece++)
        find_natural_sizes(p, m, piece);
    for (size_t d = 0; d < 2; d++)
        if (m->rectangle.half[d] > 0)
            count_nodes(p, m, d);
        else
            p->nodes[d] = 1;
}

void pieces_fini(struct pieces *p)
{
    mem_free(p->first);
    mem_free(p->size);
    mem_free(p->natural);
    *p = (struct pieces){};
}

/* Returns the error of interpolating along both axes, in natural sizes. */
static double sum_errors(const struct pieces *p, const double excess[2])
{
    double sum = 0;
    for (size_t d = 0; d < 2; d++)
        if (p->nodes[d] > 1)
            sum += majorant_find_factor(majorant_ellipse[p->ellipse[d]], p->nodes[d]) *
                   scalar_exp(excess[d]);
    return sum * pieces_bound_lebesgue(find_lesser(p->nodes[0], p->nodes[1]));
}

void pieces_bound_truncation(const struct pieces *p, struct step_mesh *m, size_t piece,
                             double *truncation)
{
    const struct linear_system *s = m->course->system;
    const size_t order = s->n + 1;
    double *size AUTO_FREE = mem_alloc(s->coefficient_count, sizeof *size);
    struct excess e[2] = {};
    struct square natural;
    for (size_t d = 0; d < 2; d++)
        if (p->nodes[d] > 1)
            e[d] =
                measure_excess(p, m, piece, step_mesh_bound_in_ellipse(m, d, p->ellipse[d]), size);
    for (size_t k = 0; k < order * order; k++)
        natural.entry[k / order][k % order] = p->natural[piece * order * order + k];
    const double of_map = sum_errors(p, (double[]){e[0].map, e[1].map});
    for (size_t k = 0; k < s->entry_count; k++)
        truncation[k] = of_map * natural.entry[s->place[k].row][s->place[k].column];
    for (const struct linear_signal *x = s->signal; x < s->signal + s->signal_count; x++) {
        const double own = sum_errors(p, (double[]){raise_excess(e[0], x), raise_excess(e[1], x)});
        comparison_bound_signal(s, x, p->size + piece * s->coefficient_count, &natural, &natural,
                                truncation + x->features.first);
        for (size_t f = x->features.first; f < x->features.end; f++)
            truncation[f] *= own;
    }
}

/* Rivlin, The Chebyshev Polynomials, theorem 1.2. */
double pieces_bound_lebesgue(double n)
{
    return 1 + 2 / M_PI * scalar_log(n);
}
