/* See partition.h. A mode exp(z t) of y with Re z >= 0 satisfies |z| |y| <= M |y|, where M holds
 * the moduli of the coefficients. The spectral radius of M thus bounds its frequency. A constant
 * decay rate d on the diagonal can be moved to the left side, as hypot(|z|, d), so that stiffness
 * alone needs no short pieces. For periodic coefficients the bound is applied to each cell, and to
 * the mean of M. */
#include "common/solver/collocation/partition.h"

#include <assert.h>
#include <math.h>
#include <string.h>

#define PHASE_MAX    8.0     /* radians in one piece */
#define STIFF_PIECES 32      /* in a span, before fast decays are left unresolved */
#define PIECES_MAX   32768   /* in a span */
#define NARROW_CELL  4       /* bisections */
#define GENERATIONS  8       /* each is smoother by one derivative */
#define SAME_TIME    0x1p-32 /* of the period; the error of merging two kinks is its square */

/* ---- frequencies ---- */

struct moduli {
    size_t n;
    double *matrix, *scratch; /* [n][n] */
    double *decay;            /* [n] what the diagonal of the matrix leaves out */
};

/* Adds the moduli of a cell, times the weight. Behind a jump, a fast decay must be resolved. */
static void add_moduli(struct moduli *b, const struct partition *m, const struct profile *s,
                       size_t cell, double weight)
{
    const struct delay_equation *e = s->equation;
    for (size_t i = 0; i < b->n; i++)
        b->scratch[i] = fabs(m->shift);
    for (size_t k = 0; k < e->structure.count; k++) {
        const struct linear_term t = e->structure.term[k];
        const struct value_range r = s->range[cell * e->structure.count + k];
        if (t.lag != NODE_NONE || t.row != t.state) {
            b->matrix[t.row * b->n + t.state] += weight * m->factor[k] * fmax(r.high, -r.low);
            continue;
        }
        const bool is_decay = r.high < m->shift && e->prepared.switches.count == 0 &&
                              !node_varies(&e->model->graph, e->structure.coefficient[k]);
        b->decay[t.row] = is_decay ? m->shift - r.high : 0;
        b->scratch[t.row] = is_decay ? 0 : fmax(r.high - m->shift, m->shift - r.low);
    }
    for (size_t i = 0; i < b->n; i++)
        b->matrix[i * b->n + i] += weight * b->scratch[i];
}

/* Sets the moduli to their mean over the cells from `first` to before `end`. */
static void average_moduli(struct moduli *b, const struct partition *m, const struct profile *s,
                           size_t first, size_t end)
{
    double length = 0;
    memset(b->matrix, 0, b->n * b->n * sizeof *b->matrix);
    for (size_t c = first; c < end; c++)
        length += s->cell[c].to - s->cell[c].from;
    for (size_t c = first; c < end; c++)
        add_moduli(b, m, s, c, (s->cell[c].to - s->cell[c].from) / length);
}

/* Whether the left side dominates at this frequency. The difference of the two sides is then an
 * M-matrix, so its pivots are positive. With an infinite margin, the decays count as moduli. */
static bool exceeds_all_modes(const struct moduli *b, double frequency, double margin)
{
    const size_t n = b->n;
    double *a = b->scratch;
    for (size_t k = 0; k < n * n; k++)
        a[k] = -b->matrix[k];
    for (size_t i = 0; i < n; i++)
        a[i * n + i] += margin < INFINITY ? hypot(frequency, fmax(b->decay[i] - margin, 0))
                                          : frequency - b->decay[i];
    for (size_t k = 0; k < n; k++) {
        if (!(a[k * n + k] > 0))
            return false;
        for (size_t i = k + 1; i < n; i++)
            for (size_t j = k + 1; j < n; j++)
                a[i * n + j] -= a[i * n + k] / a[k * n + k] * a[k * n + j];
    }
    return true;
}

/* Bisects the logarithm of the frequency. Returns 0 or infinity beyond the range of that. */
static double bound_frequency(const struct moduli *b, double margin)
{
    double low = 0x1p-256, high = 0x1p256;
    for (int i = 0; i < 13; i++) {
        const double middle = sqrt(low * high);
        *(exceeds_all_modes(b, middle, margin) ? &high : &low) = middle;
    }
    return high == 0x1p256 ? INFINITY : low == 0x1p-256 ? 0 : high;
}

/* Returns the frequency that the pieces of a span must resolve. */
static double find_frequency(const struct moduli *b, double span)
{
    const double all = bound_frequency(b, INFINITY), affordable = STIFF_PIECES * PHASE_MAX / span;
    return all <= affordable ? all : fmax(bound_frequency(b, PARTITION_MARGIN / span), affordable);
}

/* Scales the states by powers of two, until the rows and the columns have similar sums. Sums below
 * the frequency do not count. */
static void balance(struct partition *m, const struct moduli *b, const struct delay_structure *s)
{
    const size_t n = b->n;
    const double least = fmax(m->frequency, 1 / partition_span(m));
    double *scale = b->scratch;
    for (size_t i = 0; i < n; i++)
        scale[i] = 1;
    for (size_t visit = 0, unchanged = 0; unchanged < n && visit < 256 * n; visit++) {
        const size_t i = visit % n;
        double row = least / 4, column = least / 4;
        for (size_t j = 0; j < n; j++) {
            row += j != i ? b->matrix[i * n + j] * scale[j] / scale[i] : 0;
            column += j != i ? b->matrix[j * n + i] * scale[i] / scale[j] : 0;
        }
        int exponent;
        frexp(row / column, &exponent);
        scale[i] = ldexp(scale[i], exponent / 2);
        unchanged = exponent / 2 == 0 ? unchanged + 1 : 0;
    }
    for (size_t k = 0; k < s->count; k++)
        m->factor[k] *= scale[s->term[k].state] / scale[s->term[k].row];
}

/* ---- pieces ---- */

static void add_piece(struct partition *m, struct piece piece)
{
    if ((m->count & (m->count - 1)) == 0)
        m->piece = mem_resize(m->piece, 2 * m->count + 1, sizeof *m->piece);
    m->piece[m->count++] = piece;
}

static bool divide_delay(struct partition *m, const struct moduli *b, unsigned halvings)
{
    const double fastest = fmax(bound_frequency(b, INFINITY), fabs(m->shift));
    const double span = fastest > 0 ? fmax(m->delay, 1 / fastest) : m->delay > 0 ? m->delay : 1;
    m->frequency = find_frequency(b, span);
    const double pieces = ldexp(floor(m->frequency * span / PHASE_MAX) + 1, (int)halvings);
    if (!(pieces <= PIECES_MAX))
        return false;
    m->periods = (size_t)pieces;
    m->period = span / pieces;
    add_piece(m, (struct piece){0, m->period, 0});
    return true;
}

static bool divide_cells(struct partition *m, struct moduli *b, const struct profile *s,
                         unsigned halvings)
{
    const double periods = fmax(ceil(m->delay / s->period - SAME_TIME), 1);
    const double span = periods * s->period;
    m->frequency = find_frequency(b, span);
    for (const struct profile_cell *c = s->cell; c < s->cell + s->cell_count; c++) {
        average_moduli(b, m, s, (size_t)(c - s->cell), (size_t)(c - s->cell) + 1);
        const double frequency = fmax(find_frequency(b, span), m->frequency);
        const double length = c->to - c->from;
        const double pieces = ldexp(floor(frequency * length / PHASE_MAX) + 1, (int)halvings);
        if (!(periods * ((double)m->count + pieces) <= PIECES_MAX))
            return false;
        for (size_t i = 1; i <= (size_t)pieces; i++) {
            const double from = i > 1 ? m->piece[m->count - 1].to : c->from;
            const double to = (double)i < pieces ? c->from + length * (double)i / pieces : c->to;
            add_piece(m, (struct piece){from, to, c->segment});
        }
        /* A delay also repeats a narrow pulse or a singularity, where no piece resolves it. */
        m->is_rough |= c->bisections >= NARROW_CELL;
    }
    m->period = s->period;
    m->periods = (size_t)periods;
    average_moduli(b, m, s, 0, s->cell_count);
    return true;
}

/* ---- breakpoints ---- */

static bool contains_time(const double *time, size_t count, double t, double period)
{
    for (size_t i = 0; i < count; i++)
        if (fabs(fabs(fabs(time[i] - t) - period / 2) - period / 2) <= SAME_TIME * period)
            return true;
    return false;
}

static void split_piece(struct partition *m, double time)
{
    for (size_t i = 0; i < m->count; i++) {
        const struct piece p = m->piece[i];
        if (fmin(time - p.from, p.to - time) > SAME_TIME * m->period) {
            m->piece[i].to = time;
            add_piece(m, (struct piece){time, p.to, p.segment});
            return;
        }
    }
}

/* Ends pieces at the images of the jumps under the delays, generation by generation. Returns false
 * if they exceed the limit. */
static bool add_breakpoints(struct partition *m, const struct profile *s, double *time,
                            size_t limit)
{
    size_t count = 0, next = 0;
    for (; count < s->cell_count && s->cell[count].segment == count; count++)
        time[count] = s->cell[count].from;
    limit += count;
    for (int generation = 0; generation < GENERATIONS; generation++)
        for (const size_t end = count; next < end; next++)
            for (size_t k = 0; k < s->equation->structure.count; k++) {
                const double image = fmod(time[next] + s->lag[k], m->period);
                if (m->factor[k] == 0 || s->lag[k] == 0 ||
                    contains_time(time, count, image, m->period))
                    continue;
                if (count == limit)
                    return false;
                split_piece(m, time[count++] = image);
            }
    return true;
}

static int compare_pieces(const void *a, const void *b)
{
    const struct piece *p = a, *q = b;
    return p->from != q->from ? (p->from > q->from) - (p->from < q->from)
                              : (p->to > q->to) - (p->to < q->to);
}

/* ---- the partition ---- */

static bool vanishes(const struct profile *s, size_t term)
{
    for (size_t c = 0; c < s->cell_count; c++) {
        const struct value_range r = s->range[c * s->equation->structure.count + term];
        if (r.low != 0 || r.high != 0)
            return false;
    }
    return true;
}

/* Sets the factors of the shift, and the longest delay. A term that is in no feedback loop changes
 * no exponent, and is dropped. It would make those of a chain of equal units ill-conditioned. */
static void shift_terms(struct partition *m, const struct profile *s)
{
    const struct delay_structure *structure = &s->equation->structure;
    const size_t n = s->equation->model->state_count;
    uint64_t depends[64] = {0}; /* a bit for each state; Warshall's algorithm makes it transitive */
    assert(n <= 64);
    for (size_t k = 0; k < structure->count; k++)
        depends[structure->term[k].row] |= (uint64_t)!vanishes(s, k) << structure->term[k].state;
    for (size_t j = 0; j < n; j++)
        for (size_t i = 0; i < n; i++)
            depends[i] |= (depends[i] >> j & 1) != 0 ? depends[j] : 0;
    m->factor = mem_resize(m->factor, structure->count + 1, sizeof *m->factor);
    m->delay = 0;
    for (size_t k = 0; k < structure->count; k++) {
        const bool is_in_loop = depends[structure->term[k].state] >> structure->term[k].row & 1;
        m->factor[k] = is_in_loop && !vanishes(s, k) ? exp(-m->shift * s->lag[k]) : 0;
        m->delay = m->factor[k] != 0 ? fmax(m->delay, s->lag[k]) : m->delay;
    }
}

bool partition_build(struct partition *m, const struct profile *s, double shift, unsigned halvings,
                     size_t breakpoints)
{
    const struct delay_equation *e = s->equation;
    const size_t n = e->model->state_count;
    double *storage AUTO_FREE =
        mem_alloc(2 * n * n + n + s->cell_count + breakpoints, sizeof *storage);
    struct moduli b = {n, storage, storage + n * n, storage + 2 * n * n};
    m->shift = shift;
    m->count = 0;
    m->is_rough = false;
    shift_terms(m, s);
    average_moduli(&b, m, s, 0, s->cell_count);
    const bool fits =
        e->is_periodic ? divide_cells(m, &b, s, halvings) : divide_delay(m, &b, halvings);
    if (fits && e->prepared.switches.count > 0)
        m->is_rough |= !add_breakpoints(m, s, b.decay + n, breakpoints);
    if (fits) {
        qsort(m->piece, m->count, sizeof *m->piece, compare_pieces);
        balance(m, &b, &e->structure);
    }
    return fits;
}

void partition_fini(struct partition *m)
{
    mem_free(m->factor);
    mem_free(m->piece);
}
