/* See dense_kernel.h. Compiled once per instruction set. `at` is the first lane of a vector. */
#include "common/hill/methods/propagator/dense_kernel.h"

#include "common/simd/vector.h"
#include <float.h>

#define INLINE static inline __attribute__((always_inline))

/* The error may grow, and S may shrink, between the ends of a part with dense output. */
#define DENSE_MARGIN 2.0

#define BITS_OF_ONE 0x3ff0000000000000

typedef uint64_t unsigned_bits __attribute__((vector_size(VECTOR_BYTES)));

struct matrix {
    vector zz, zp, pz, pp;
};

struct ellipse {
    vector zz, zp, pp;
};

/* The rows that receive the results of one part. */
struct rows {
    double *value[2], *error[2];
    double p_unit;
};

INLINE struct matrix load_matrix(const double *m, size_t at)
{
    return (struct matrix){load(m, at), load(m, at + LANES), load(m, at + 2 * (size_t)LANES),
                           load(m, at + 3 * (size_t)LANES)};
}

INLINE struct ellipse load_ellipse(dense_ellipse q, size_t at)
{
    return (struct ellipse){load(q[0], at), load(q[1], at), load(q[2], at)};
}

INLINE void store_ellipse(dense_ellipse to, size_t at, struct ellipse e)
{
    store(to[0], at, e.zz);
    store(to[1], at, e.zp);
    store(to[2], at, e.pp);
}

/* M Q M^T. Rounding may make a diagonal entry of a very thin ellipse negative. */
INLINE struct ellipse map_ellipse(const struct matrix *m, dense_ellipse q, size_t at)
{
    vector zz = load(q[0], at), zp = load(q[1], at), pp = load(q[2], at);
    vector a = m->zz * zz + m->zp * zp, b = m->zz * zp + m->zp * pp;
    vector c = m->pz * zz + m->pp * zp, d = m->pz * zp + m->pp * pp;
    return (struct ellipse){absolute(a * m->zz + b * m->zp), a * m->pz + b * m->pp,
                            absolute(c * m->pz + d * m->pp)};
}

/* At most 6 % more than the root of |x|, by halving its bit pattern. It is positive even for 0, and
 * above 2^512 if x is not finite. */
INLINE vector bound_root(vector x)
{
    return (vector)((bits)((unsigned_bits)absolute(x) >> 1) + BITS_OF_ONE / 2);
}

INLINE vector find_extent(vector diagonal)
{
    return (vector)((bits)bound_root(diagonal) & (diagonal != 0));
}

/* (1 + r / size) Q + (size + r) r I encloses the sum for any positive size; the root of half the
 * trace is best. Its reciprocal, taken from the bit pattern, is up to an eighth too large. */
INLINE struct ellipse add_disc(struct ellipse e, vector radius)
{
    vector size = bound_root((e.zz + e.pp) * 0.5);
    vector factor = radius * (vector)(2 * BITS_OF_ONE - (bits)size) + 1;
    vector added = (size + radius) * radius;
    return (struct ellipse){e.zz * factor + added, e.zp * factor, e.pp * factor + added};
}

/* Lengthens the axes that are shorter than the radius. */
static struct ellipse enclose_disc(struct ellipse e, vector squared_radius)
{
    vector mean = (e.zz + e.pp) * 0.5, inverse = 1 / larger(mean, all(DBL_MIN));
    vector difference = (e.zz - e.pp) * 0.5 * inverse, mixed = e.zp * inverse;
    vector spread = root(difference * difference + mixed * mixed);
    vector longer = larger(squared_radius, mean + mean * spread);
    vector shorter = larger(squared_radius, mean - mean * spread);
    vector middle = (longer + shorter) * 0.5;
    vector scale = choose(spread > 0, (longer - shorter) * 0.5 / spread, all(0));
    return (struct ellipse){middle + difference * scale, mixed * scale,
                            middle - difference * scale};
}

INLINE void store_results(const struct rows *to, size_t at, const vector state[2],
                          const vector error[2])
{
    store(to->value[0], at, state[0]);
    store(to->error[0], at, error[0]);
    store(to->value[1], at, state[1] * to->p_unit);
    store(to->error[1], at, error[1] * to->p_unit);
}

INLINE void map_state(const struct matrix *m, const double *column, const struct dense_state *s,
                      size_t at, vector out[2])
{
    vector z = load(s->z, at), p = load(s->p, at);
    out[0] = m->zz * z + m->zp * p;
    out[1] = m->pz * z + m->pp * p;
    if (column != NULL) {
        out[0] += load(column, at) * load(s->unit, at);
        out[1] += load(column, at + LANES) * load(s->unit, at);
    }
}

INLINE vector size_before(const struct dense_state *s, size_t at)
{
    return absolute(load(s->z, at)) + absolute(load(s->p, at));
}

/* Dense output: the errors at the start of the part are mapped as a box. */
INLINE void read_ahead(const struct dense_step *step, const double *matrix, const double *column,
                       const struct dense_state *s, const struct dense_lanes *lanes, struct rows to)
{
    const double constant = dense_error_constant(step), per_q = dense_error_per_q(step);
    const double forced = step->force_own + step->drive_factor * step->force_drive;
    for (size_t at = 0, count = lanes->count; at < count; at += WIDTH) {
        const struct matrix m = load_matrix(matrix, at);
        vector state[2], by_z = load(s->error[0], at), by_p = load(s->error[1], at);
        vector local = (load(lanes->q_size, at) * per_q + constant) * size_before(s, at);
        map_state(&m, column, s, at, state);
        if (column != NULL)
            local += load(s->unit, at) * forced;
        const vector error[] = {absolute(m.zz) * by_z + absolute(m.zp) * by_p + local,
                                absolute(m.pz) * by_z + absolute(m.pp) * by_p + local};
        store_results(&to, at, state, error);
    }
}

/* S of the error contract, at most 8 % too small. */
INLINE vector find_scale(const struct dense_step *step, const struct dense_state *s,
                         const struct dense_lanes *lanes, size_t at)
{
    vector z = absolute(load(s->z, at)), slope = absolute(load(s->p, at)) * load(lanes->slope, at);
    return larger(larger(z, slope), (z + slope) * 0.707) + load(s->unit, at) * step->least_size;
}

/* The larger of the errors of z and, if it matters, of z' over the point's omega. */
INLINE vector combine_rows(const struct dense_lanes *lanes, size_t at, vector of_z, vector of_p)
{
    return lanes->judges_derivative ? larger(of_p * load(lanes->slope, at), of_z) : of_z;
}

INLINE void mark_excess(int64_t *mask, size_t at, vector error, vector allowed)
{
    *(loose_bits *)(void *)(mask + at) |= ~(error <= allowed);
}

/* Advances the state and its ellipses over a part. Each loop has a short chain of dependent
 * operations, so that the processor overlaps its iterations. */
INLINE void take_step(const struct dense_step *step, const double *matrix, const double *column,
                      struct dense_state *s, const struct dense_lanes *lanes)
{
    _Alignas(64) double of_own[LANES], of_drive[LANES];
    const size_t count = lanes->count;
    const bool has_one_ellipse = lanes->has_one_ellipse;
    for (size_t at = 0; at < count; at += WIDTH) {
        const struct matrix m = load_matrix(matrix, at);
        vector state[2], own = size_before(s, at) * step->own;
        map_state(&m, column, s, at, state);
        store(s->z, at, state[0]);
        store(s->p, at, state[1]);
        vector drive = (load(lanes->q_size, at) * step->drive_q + step->drive) * size_before(s, at);
        if (column != NULL) {
            own += load(s->unit, at) * step->force_own;
            drive += load(s->unit, at) * step->force_drive;
        }
        store(of_own, at, has_one_ellipse ? own + drive * step->drive_factor : own);
        store(of_drive, at, drive);
        store_ellipse(s->own, at, map_ellipse(&m, s->own, at));
        if (!has_one_ellipse)
            store_ellipse(s->drive, at, map_ellipse(&m, s->drive, at));
    }
    for (size_t at = 0; at < count; at += WIDTH) {
        store_ellipse(s->own, at, add_disc(load_ellipse(s->own, at), load(of_own, at)));
        if (!has_one_ellipse)
            store_ellipse(s->drive, at, add_disc(load_ellipse(s->drive, at), load(of_drive, at)));
    }
}

/* Stores and judges the state after a step that ends at an output time. */
INLINE void read_step(const struct dense_step *step, struct dense_state *s,
                      struct dense_lanes *lanes, struct rows to)
{
    const double tolerance = lanes->tolerance / DENSE_MARGIN;
    for (size_t at = 0, count = lanes->count; at < count; at += WIDTH) {
        const vector own_z = find_extent(load(s->own[0], at));
        const vector own_p = find_extent(load(s->own[2], at));
        const vector state[] = {load(s->z, at), load(s->p, at)};
        const vector scale = find_scale(step, s, lanes, at);
        const vector worst = combine_rows(lanes, at, own_z, own_p);
        vector error[] = {own_z, own_p};
        if (!lanes->has_one_ellipse) {
            error[0] += find_extent(load(s->drive[0], at)) * step->drive_factor;
            error[1] += find_extent(load(s->drive[2], at)) * step->drive_factor;
        }
        store(s->error[0], at, error[0]);
        store(s->error[1], at, error[1]);
        store_results(&to, at, state, error);
        mark_excess(lanes->is_inaccurate, at, worst, scale * tolerance);
        mark_excess(lanes->may_be_limited, at, worst * lanes->rounding_per_error,
                    scale * lanes->tolerance);
    }
}

/* Follows take_step. */
static void update_kappa(const struct dense_step *step, const double *matrix, struct dense_state *s,
                         struct dense_lanes *lanes)
{
    const double ratio = lanes->omega / lanes->rate, inverse = 1 / ratio;
    for (size_t at = 0; at < lanes->count; at += WIDTH) {
        struct matrix m = load_matrix(matrix, at);
        vector z = load(s->z, at), slope = load(s->p, at) * ratio;
        m.zp *= inverse;
        m.pz *= ratio;
        const struct ellipse e = enclose_disc(map_ellipse(&m, s->kappa, at), z * z + slope * slope);
        store_ellipse(s->kappa, at, e);
        if (step->is_output)
            mark_excess(lanes->is_limited, at,
                        combine_rows(lanes, at, root(e.zz), root(e.pp) * inverse) *
                            (8 * DBL_EPSILON),
                        find_scale(step, s, lanes, at) * lanes->tolerance);
    }
}

INLINE void cross_window(const struct dense_window *w, bool is_forced, struct dense_state *s,
                         struct dense_lanes *lanes)
{
    for (size_t n = 0; n < w->count; n++) {
        const struct dense_step step = w->step[n];
        const double *matrix = w->matrix + n * 4 * LANES;
        const double *column = is_forced ? w->column + n * 2 * LANES : NULL;
        const size_t z = w->row[n][0] * w->stride, dz = w->row[n][1] * w->stride;
        const struct rows to = {
            {w->value + z, w->value + dz}, {w->error + z, w->error + dz}, w->p_unit};
        if (step.is_dense) {
            read_ahead(&step, matrix, column, s, lanes, to);
            continue;
        }
        take_step(&step, matrix, column, s, lanes);
        if (step.is_output)
            read_step(&step, s, lanes, to);
        if (lanes->computes_kappa)
            update_kappa(&w->step[n], matrix, s, lanes);
    }
}

static void advance(const struct dense_window *w, struct dense_state *s, struct dense_lanes *lanes)
{
    if (w->column != NULL)
        cross_window(w, true, s, lanes);
    else
        cross_window(w, false, s, lanes);
}

static bool is_moderate(const struct dense_state *s, size_t count, double forced)
{
    bits is_extreme = {0};
    for (size_t at = 0; at < count; at += WIDTH) {
        const vector size = size_before(s, at) + forced * load(s->unit, at);
        is_extreme |= (size > DENSE_MODERATE) | ((size < 1 / DENSE_MODERATE) & (size > 0));
    }
    return !any(is_extreme);
}

ISA_DEFINE(dense_kernel) = {is_moderate, advance};
