/* See peaks.h. All bounds include the errors, so a step that is left out cannot hold the true peak.
 * Which steps a point searches does not depend on the other points of its run. */
#include "common/solver/propagator/peaks.h"

#include "common/base/extremes.h"
#include "common/solver/propagator/arc_queue.h"
#include <string.h>

/* The rounding errors of a polynomial's values, relative to the sum of its moduli. */
constexpr double HORNER_ROUNDING = 0x1p-49;

/* A factor may have underflowed, which matters if the peak is the root of a square. */
constexpr double FACTOR_UNDERFLOW = 0x1p-1000;

/* The search for one signal. */
struct search {
    struct row lower; /* the highest lower bound on the peak */
    struct peaks *peaks;
    const struct peak_run *run;
    const struct propagator_kernel *kernel;
    size_t index;
    const struct linear_signal *signal;
    const struct lane_features *z;
};

void peaks_fini(struct peaks *p)
{
    mem_free(p->piece);
    mem_free(p->step);
    mem_free(p->states);
}

void peaks_start(struct peaks *p, const struct cell_maps *m)
{
    p->count = 0;
    if (m->arc_count > p->step_capacity) {
        mem_free(p->step);
        p->step = mem_alloc_aligned(64, m->arc_count * sizeof *p->step);
        p->step_capacity = m->arc_count;
    }
    if (m->group_count > p->piece_capacity) {
        mem_free(p->piece), mem_free(p->states);
        p->piece = mem_alloc_aligned(64, m->group_count * sizeof *p->piece);
        p->states = mem_alloc_aligned(64, 2 * p->system->n * m->group_count * sizeof *p->states);
        p->piece_capacity = m->group_count;
    }
}

void peaks_add_piece(struct peaks *p, const struct cell_maps *m, const struct row *x,
                     const struct row *error)
{
    const size_t n = p->system->n;
    struct row *to = p->states + 2 * n * p->count++;
    m->kernel->copy_rows(x, n, to);
    m->kernel->copy_rows(error, n, to + n);
}

/* ---- pieces and outlines ---- */

static void load_features(const struct search *s, size_t piece)
{
    const struct linear_system *system = s->peaks->system;
    const struct row *x = s->peaks->states + 2 * system->n * piece;
    s->kernel->form_features(system->n, x, x + system->n, system->place + s->signal->features.first,
                             s->z);
}

static uint32_t find_reaching(const struct search *s, const struct row *upper)
{
    return s->kernel->find_reaching(upper, &s->lower) & s->run->lanes;
}

/* Writes the bound of a piece, and the error of the signal in its outlines. */
static void bound_piece(struct search *s, size_t piece, struct row *error)
{
    const double *size = cell_maps_get_bounds(s->run->maps, piece) + s->signal->features.first;
    load_features(s, piece);
    s->kernel->bound_peak(s->z, size, size + s->peaks->system->place_count,
                          &s->peaks->piece[piece].upper, error);
}

#define FOR_ARCS(k, s, piece)                                                                      \
    for (size_t k = (s)->run->maps->group[piece].first; (k) < (s)->run->maps->group[piece].end;    \
         (k)++)                                                                                    \
        if ((s)->run->maps->arc[k].signal == (s)->index)

static void outline_piece(struct search *s, size_t piece)
{
    struct peak_piece *own = &s->peaks->piece[piece];
    struct row error;
    if (own->is_outlined || find_reaching(s, &own->upper) == 0)
        return;
    own->is_outlined = true;
    bound_piece(s, piece, &error);
    FOR_ARCS (k, s, piece) {
        struct map_item *outline = &s->run->maps->arc[k].outline;
        cell_maps_evaluate(s->run->maps, outline, s->run->basis, s->run->room);
        s->kernel->enclose_peak(
            s->z, s->run->room, outline->count, s->signal->is_modulus,
            &(struct peak_bounds){&error, &own->upper, &s->peaks->step[k], &s->lower});
    }
}

/* The pieces with the largest bounds come first, because they exclude the most. */
static void outline_pieces(struct search *s)
{
    struct peaks *p = s->peaks;
    struct row highest = {}, error;
    for (size_t piece = 0; piece < p->count; piece++) {
        p->piece[piece].is_outlined = false;
        bound_piece(s, piece, &error);
        s->kernel->raise_peaks(&p->piece[piece].upper, 1, &highest);
    }
    for (size_t piece = 0; piece < p->count; piece++)
        if ((s->kernel->find_reaching(&p->piece[piece].upper, &highest) & s->run->lanes) != 0)
            outline_piece(s, piece);
    for (size_t piece = 0; piece < p->count; piece++)
        outline_piece(s, piece);
}

/* ---- arcs ---- */

/* Queues the polynomial of one point in one step. */
static void queue_arc(const struct peak_run *run, struct map_item *arc, size_t lane,
                      const struct lane_features *z, struct arc_queue *queue)
{
    const struct expansion *e = arc->expansion;
    const size_t terms = arc->count;
    double *factor = run->room->lane, c[SIGNAL_SAMPLES_MAX];
    run->maps->kernel->multiply(
        factor, run->basis->lane + lane, cell_maps_get_row(run->maps, arc),
        (struct product_shape){1, e->terms, e->stride, .a_stride = ROW_LANES, e->stride});
    memset(c, 0, terms * sizeof *c);
    double error = 0;
    for (size_t f = 0; f < z->count; f++) {
        const double x = z->value[f].lane[lane], dx = z->error[f].lane[lane];
        double size = 0, own = FACTOR_UNDERFLOW;
        for (size_t l = 0, k = f; l < terms; l++, k += z->count)
            c[l] += factor[k] * x, size += fabs(factor[k]), own += expansion_get_errors(e)[k];
        error += (size + own) * dx + (own + HORNER_ROUNDING * size) * fabs(x);
    }
    arc_queue_add(queue, lane, c, terms, error);
}

/* The peak lies between `low` and `high`, which become those of the observable. */
static void unwrap_peak(const struct linear_signal *signal, double peak, double low, double high,
                        double *value, double *error)
{
    double x[] = {peak, low, high};
    for (size_t k = 0; k < 3; k++) {
        x[k] = signal->is_negated ? 0 - x[k] : x[k];
        x[k] = signal->is_root ? sqrt(find_greater(0, x[k])) : x[k];
    }
    *value = x[0];
    *error = find_greater(fabs(x[1] - x[0]), fabs(x[2] - x[0])) + 0x1p-51 * fabs(x[0]);
}

static void search_piece(const struct search *s, size_t piece, struct arc_queue *queue)
{
    bool has_features = false;
    FOR_ARCS (k, s, piece)
        FOR_EACH_LANE (lane, find_reaching(s, &s->peaks->step[k])) {
            if (!has_features)
                load_features(s, piece);
            has_features = true;
            queue_arc(s->run, &s->run->maps->arc[k].arc, lane, s->z, queue);
        }
}

void peaks_find(struct peaks *p, const struct peak_run *run, size_t signal,
                const struct lane_features *z, struct row *value, struct row *error)
{
    struct search s = {.peaks = p, run, run->maps->kernel, signal, &p->system->signal[signal], z};
    struct arc_queue queue;
    arc_queue_start(&queue, s.kernel, s.signal->is_modulus);
    s.lower = queue.low;
    outline_pieces(&s);
    for (size_t piece = 0; piece < p->count; piece++)
        if (p->piece[piece].is_outlined)
            search_piece(&s, piece, &queue);
    arc_queue_flush(&queue);
    for (size_t lane = 0; lane < ROW_LANES; lane++)
        unwrap_peak(s.signal, queue.value.lane[lane], queue.low.lane[lane], queue.high.lane[lane],
                    &value->lane[lane], &error->lane[lane]);
}
