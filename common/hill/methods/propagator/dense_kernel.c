/* See dense_kernel.h. Compiled once per instruction set. `at` is the first lane of a vector. */
#include "common/hill/methods/propagator/dense_kernel.h"

#include "common/simd/vector.h"
#include <float.h>

#define INLINE [[gnu::always_inline]] static inline

/* Errors are judged at the ends of a step. In between, an error may be this much larger in relation
 * to the solution. */
static constexpr double SAMPLE_MARGIN = 2;

static constexpr int64_t BITS_OF_ONE = 0x3ff0000000000000;

typedef uint64_t unsigned_bits __attribute__((vector_size(VECTOR_BYTES)));

struct matrix {
    vector zz, zp, pz, pp;
};

struct ellipse {
    vector zz, zp, pp;
};

/* The rows that receive z and z' at the end of one part. */
struct rows {
    double *value[2], *error[2];
    double omega;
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

/* ---- ellipses ---- */

/* Returns M Q M^T. Rounding may make a diagonal entry of a very thin ellipse negative. The next
 * disc adds more than that rounding, unless the error exceeds the solution. */
INLINE struct ellipse map_ellipse(const struct matrix *m, dense_ellipse q, size_t at)
{
    const vector zz = load(q[0], at), zp = load(q[1], at), pp = load(q[2], at);
    const vector a = m->zz * zz + m->zp * zp, b = m->zz * zp + m->zp * pp;
    const vector c = m->pz * zz + m->pp * zp, d = m->pz * zp + m->pp * pp;
    return (struct ellipse){absolute(a * m->zz + b * m->zp), a * m->pz + b * m->pp,
                            absolute(c * m->pz + d * m->pp)};
}

/* Returns at most 6 % more than the root of |x|, by halving its bit pattern. The result is positive
 * even for 0, and above 2^512 if x is not finite. */
INLINE vector bound_root(vector x)
{
    return (vector)((bits)((unsigned_bits)absolute(x) >> 1) + BITS_OF_ONE / 2);
}

INLINE vector measure_extent(vector diagonal)
{
    return (vector)((bits)bound_root(diagonal) & (diagonal != 0));
}

/* (1 + r / size) Q + (size + r) r I encloses the sum for any positive size, and the root of half
 * the trace is best. Its reciprocal, taken from the bit pattern, is up to an eighth too large. */
INLINE struct ellipse add_disc(struct ellipse e, vector radius)
{
    const vector size = bound_root((e.zz + e.pp) * 0.5);
    const vector factor = radius * (vector)(2 * BITS_OF_ONE - (bits)size) + 1;
    const vector added = (size + radius) * radius;
    return (struct ellipse){e.zz * factor + added, e.zp * factor, e.pp * factor + added};
}

/* Lengthens the axes that are shorter than the radius. */
static struct ellipse enclose_disc(struct ellipse e, vector squared_radius)
{
    const vector mean = (e.zz + e.pp) * 0.5, inverse = 1 / larger(mean, all(DBL_MIN));
    const vector difference = (e.zz - e.pp) * 0.5 * inverse, mixed = e.zp * inverse;
    const vector spread = root(difference * difference + mixed * mixed);
    const vector longer = larger(squared_radius, mean + mean * spread);
    const vector shorter = larger(squared_radius, mean - mean * spread);
    const vector middle = (longer + shorter) * 0.5;
    const vector scale = choose(spread > 0, (longer - shorter) * 0.5 / spread, all(0));
    return (struct ellipse){middle + difference * scale, mixed * scale,
                            middle - difference * scale};
}

/* ---- states ---- */

INLINE void store_results(const struct rows *to, size_t at, const vector state[2],
                          const vector error[2])
{
    store(to->value[0], at, state[0]);
    store(to->error[0], at, error[0]);
    store(to->value[1], at, state[1] * to->omega);
    store(to->error[1], at, error[1] * to->omega);
}

INLINE void map_state(const struct matrix *m, const struct dense_state *s, size_t at, vector out[2])
{
    const vector z = load(s->z, at), p = load(s->p, at);
    out[0] = m->zz * z + m->zp * p;
    out[1] = m->pz * z + m->pp * p;
}

INLINE vector measure_state(const struct dense_state *s, size_t at)
{
    return absolute(load(s->z, at)) + absolute(load(s->p, at));
}

/* Stores a sample. The errors at the beginning of its step are mapped as a box. */
INLINE void read_sample(const struct dense_part *part, const double *matrix,
                        const struct dense_state *s, const struct dense_lanes *lanes,
                        struct rows to)
{
    const double constant = part->own + part->drive_factor * part->drive;
    const double per_q = part->drive_factor * part->drive_q;
    for (size_t at = 0, count = lanes->count; at < count; at += WIDTH) {
        const struct matrix m = load_matrix(matrix, at);
        const vector by_z = load(s->error[0], at), by_p = load(s->error[1], at);
        const vector local = (load(lanes->q_size, at) * per_q + constant) * measure_state(s, at);
        const vector error[] = {absolute(m.zz) * by_z + absolute(m.zp) * by_p + local,
                                absolute(m.pz) * by_z + absolute(m.pp) * by_p + local};
        vector state[2];
        map_state(&m, s, at, state);
        store_results(&to, at, state, error);
    }
}

/* Advances the state and its ellipses over a step. Each loop has a short chain of dependent
 * operations, so that the processor overlaps its iterations. */
INLINE void take_step(const struct dense_part *part, const double *matrix, struct dense_state *s,
                      const struct dense_lanes *lanes)
{
    alignas(64) double of_own[LANES], of_drive[LANES];
    const size_t count = lanes->count;
    const bool has_one_ellipse = lanes->has_one_ellipse;
    for (size_t at = 0; at < count; at += WIDTH) {
        const struct matrix m = load_matrix(matrix, at);
        const vector own = measure_state(s, at) * part->own;
        vector state[2];
        map_state(&m, s, at, state);
        store(s->z, at, state[0]);
        store(s->p, at, state[1]);
        const vector drive =
            (load(lanes->q_size, at) * part->drive_q + part->drive) * measure_state(s, at);
        store(of_own, at, has_one_ellipse ? own + drive * part->drive_factor : own);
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

/* ---- verdicts ---- */

/* Returns 1 plus the amplitude, to which the tolerance refers. It is at most 8 % too small. */
INLINE vector measure_scale(const struct dense_state *s, const struct dense_lanes *lanes, size_t at)
{
    const vector z = absolute(load(s->z, at));
    const vector slope = absolute(load(s->p, at)) * load(lanes->slope, at);
    return larger(larger(z, slope), (z + slope) * 0.707) + load(s->unit, at);
}

/* Returns the larger of the errors of z and, if it matters, of z' over the point's omega. */
INLINE vector combine_rows(const struct dense_lanes *lanes, size_t at, vector of_z, vector of_p)
{
    return lanes->judges_derivative ? larger(of_p * load(lanes->slope, at), of_z) : of_z;
}

INLINE void mark_excess(int64_t *mask, size_t at, vector error, vector allowed)
{
    *(loose_bits *)(void *)(mask + at) |= ~(error <= allowed);
}

/* Stores and judges the state after a step. The verdict includes the samples that begin there. */
INLINE void read_step(const struct dense_part *part, struct dense_state *s,
                      struct dense_lanes *lanes, struct rows to)
{
    const double tolerance = lanes->tolerance / SAMPLE_MARGIN;
    for (size_t at = 0, count = lanes->count; at < count; at += WIDTH) {
        const vector own_z = measure_extent(load(s->own[0], at));
        const vector own_p = measure_extent(load(s->own[2], at));
        const vector samples = measure_state(s, at) * part->next_samples;
        const vector state[] = {load(s->z, at), load(s->p, at)};
        const vector scale = measure_scale(s, lanes, at);
        vector error[] = {own_z, own_p};
        if (!lanes->has_one_ellipse) {
            error[0] += measure_extent(load(s->drive[0], at)) * part->drive_factor;
            error[1] += measure_extent(load(s->drive[2], at)) * part->drive_factor;
        }
        store(s->error[0], at, error[0]);
        store(s->error[1], at, error[1]);
        store_results(&to, at, state, error);
        mark_excess(lanes->is_inaccurate, at,
                    combine_rows(lanes, at, own_z + samples, own_p + samples), scale * tolerance);
        mark_excess(lanes->may_be_limited, at,
                    combine_rows(lanes, at, own_z, own_p) * lanes->rounding_per_error,
                    scale * lanes->tolerance);
    }
}

/* This must follow take_step. */
static void update_kappa(const struct dense_part *part, const double *matrix, struct dense_state *s,
                         struct dense_lanes *lanes)
{
    const double ratio = lanes->omega / lanes->rate, inverse = 1 / ratio;
    for (size_t at = 0; at < lanes->count; at += WIDTH) {
        struct matrix m = load_matrix(matrix, at);
        const vector z = load(s->z, at), slope = load(s->p, at) * ratio;
        m.zp *= inverse;
        m.pz *= ratio;
        const struct ellipse e = enclose_disc(map_ellipse(&m, s->kappa, at), z * z + slope * slope);
        store_ellipse(s->kappa, at, e);
        if (part->is_read)
            mark_excess(lanes->is_limited, at,
                        combine_rows(lanes, at, root(e.zz), root(e.pp) * inverse) *
                            (8 * DBL_EPSILON),
                        measure_scale(s, lanes, at) * lanes->tolerance);
    }
}

/* ---- the kernel ---- */

static bool is_moderate(const struct dense_state *s, size_t count)
{
    bits is_extreme = {0};
    for (size_t at = 0; at < count; at += WIDTH) {
        const vector size = measure_state(s, at);
        is_extreme |= (size > DENSE_MODERATE) | ((size < 1 / DENSE_MODERATE) & (size > 0));
    }
    return !any(is_extreme);
}

static void advance(const struct dense_window *w, struct dense_state *s, struct dense_lanes *lanes)
{
    for (size_t n = 0; n < w->count; n++) {
        const struct dense_part part = w->part[n];
        const double *matrix = w->matrix + n * 4 * LANES;
        const size_t z = w->row[n][0] * w->stride, dz = w->row[n][1] * w->stride;
        const struct rows to = {
            {w->value + z, w->value + dz}, {w->error + z, w->error + dz}, lanes->omega};
        if (part.is_sample) {
            read_sample(&part, matrix, s, lanes, to);
            continue;
        }
        take_step(&part, matrix, s, lanes);
        if (part.is_read)
            read_step(&part, s, lanes, to);
        if (lanes->computes_kappa)
            update_kappa(&w->part[n], matrix, s, lanes);
    }
}

ISA_DEFINE(dense_kernel) = {is_moderate, advance};
