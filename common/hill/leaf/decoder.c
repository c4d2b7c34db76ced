/* See decoder.h. The walk over a leaf is the solver's (../methods/solver.c), without whatever
 * judges a point: those that did not pass come as exceptions. */
#include "common/hill/leaf/decoder.h"

#include "common/base/extremes.h"
#include "common/hill/outputs/fields.h"
#include "common/hill/outputs/transpose.h"
#include "common/results/reason.h"
#include <math.h>
#include <stdio.h>
#include <string.h>

_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "numbers travel as they lie in memory");

/* What the solver has integrated, which decides how the outputs are numbered. */
enum span { SPAN_AS_STATED, SPAN_HALF_PERIOD, SPAN_WITHOUT_PERIOD, SPANS };

/* The outputs, numbered for one span, and what evaluates them. */
struct reader {
    struct outputs outputs;
    struct margin margin;
    struct surface *surface;
    struct fields *fields;
    double *value, *error; /* of the strip */
};

struct leaf_decoder {
    struct leaf_decoder_spec spec;
    double *axis_q, *axis_a; /* copies; LANES more may be read of a */
    struct start start;
    size_t output_count;
    double period, tolerance;
    double a_most, q_most;     /* largest |a| and |q| of the grid */
    struct reader *readers[SPANS]; /* NULL where the outputs do not allow it */
    struct strip strip;
    double q[STRIP];
    uint16_t at[STRIP];
    uint64_t failed_point; /* the lowest so far; UINT64_MAX: none */
    char failure[256];
    bool failure_is_new;
    /* of a transposed chart: a tile with a along its rows */
    double **staged_field;
    float **staged_errors;
    uint8_t *staged_status;
    size_t staged_capacity; /* points */
    /* the tile at hand */
    struct reader *reader;
    struct floquet *floquet; /* NULL: nothing is derived */
    struct leaf_block tile;
    unsigned flags;
    struct target to;
    size_t stride;
};

/* --- life ------------------------------------------------------------------------------------ */

static void reader_destroy(struct reader *r)
{
    if (r == NULL)
        return;
    surface_destroy(r->surface);
    fields_destroy(r->fields);
    margin_fini(&r->margin);
    outputs_fini(&r->outputs);
    mem_free(r->value);
    mem_free(r->error);
    mem_free(r);
}

static struct reader *reader_create(const struct leaf_decoder *e, enum span span, struct err *err)
{
    struct outputs_spec spec = {
        .slice = e->spec.slice, .w_to = e->spec.slice->w_to, .period = e->period};
    struct reader *r = mem_alloc(1, sizeof *r);
    if (span == SPAN_WITHOUT_PERIOD) {
        spec.period = 0;
        spec.w_to = INFINITY;
    }
    if (outputs_init(&r->outputs, &spec, err) != 0) {
        outputs_fini(&r->outputs);
        mem_free(r);
        return NULL;
    }
    outputs_number(&r->outputs, &spec, span == SPAN_HALF_PERIOD, NULL, 0);
    margin_init(&r->margin, r->outputs.probe_count, 0);
    r->surface =
        surface_create(&r->outputs, leaf_kernel_for(e->spec.isa), &r->margin, e->tolerance);
    r->fields = fields_create(&r->outputs, e->spec.isa);
    r->value = lanes_array(r->outputs.quantity_count * STRIP);
    r->error = lanes_array(r->outputs.quantity_count * STRIP);
    return r;
}

static void load_starts(struct leaf_decoder *e, const double *a, size_t count)
{
    start_evaluate(&e->start, count, e->q, a, (double *[]){e->strip.start[0], e->strip.start[1]},
                   NULL);
}

/* What all tiles have in common. */
static void prepare(struct leaf_decoder *e)
{
    e->a_most = find_largest_size(e->axis_a, e->spec.a_count);
    e->q_most = find_largest_size(e->axis_q, e->spec.q_count);
    for (size_t i = 0; i < STRIP; i++)
        e->at[i] = (uint16_t)i;
    if (e->start.is_constant)
        load_starts(e, e->q, STRIP); /* whatever a and q */
}

static double *copy(const double *v, size_t n)
{
    double *out = mem_alloc(n + LANES, sizeof *out);
    memcpy(out, v, n * sizeof *out);
    return out;
}

static int create_readers(struct leaf_decoder *e, struct err *err)
{
    if ((e->readers[SPAN_AS_STATED] = reader_create(e, SPAN_AS_STATED, err)) == NULL)
        return -1;
    if (e->readers[SPAN_AS_STATED]->outputs.counts_zeros)
        return err_set(
            err, ERR_OTHER,
            "a worker sent a compressed result, but the output nu must be sent uncompressed");
    if (!e->readers[SPAN_AS_STATED]->outputs.has_monodromy)
        return 0;
    e->readers[SPAN_WITHOUT_PERIOD] = reader_create(e, SPAN_WITHOUT_PERIOD, NULL);
    e->readers[SPAN_HALF_PERIOD] = reader_create(e, SPAN_HALF_PERIOD, err);
    return e->readers[SPAN_HALF_PERIOD] != NULL ? 0 : -1;
}

struct leaf_decoder *leaf_decoder_create(const struct leaf_decoder_spec *spec, struct err *err)
{
    struct leaf_decoder *e = mem_alloc(1, sizeof *e);
    e->spec = *spec;
    e->failed_point = UINT64_MAX;
    e->axis_q = copy(spec->q, spec->q_count);
    e->axis_a = copy(spec->a, spec->a_count);
    e->output_count = spec->slice->form->model->output_count;
    e->period = spec->slice->period;
    e->tolerance = spec->slice->tolerance;
    start_init(&e->start, spec->slice);
    if (create_readers(e, err) != 0) {
        leaf_decoder_destroy(e);
        return NULL;
    }
    prepare(e);
    return e;
}

static void free_staged(struct leaf_decoder *e)
{
    for (size_t k = 0; e->staged_capacity > 0 && k < e->output_count; k++) {
        mem_free(e->staged_field[k]);
        mem_free(e->staged_errors[k]);
    }
    mem_free(e->staged_field);
    mem_free(e->staged_errors);
    mem_free(e->staged_status);
}

void leaf_decoder_destroy(struct leaf_decoder *e)
{
    if (e == NULL)
        return;
    free_staged(e);
    for (int span = 0; span < SPANS; span++)
        reader_destroy(e->readers[span]);
    floquet_destroy(e->floquet);
    start_fini(&e->start);
    mem_free(e->axis_q);
    mem_free(e->axis_a);
    mem_free(e);
}

/* --- reading --------------------------------------------------------------------------------- */

struct bytes {
    const unsigned char *at;
    size_t left;
};

/* The next n bytes, whatever their alignment; NULL when there are not that many. */
static const unsigned char *take(struct bytes *in, size_t n)
{
    const unsigned char *at = in->at;
    if (n > in->left)
        return NULL;
    in->at += n;
    in->left -= n;
    return at;
}

static int take_into(struct bytes *in, void *out, size_t n)
{
    const unsigned char *at = take(in, n);
    if (at == NULL)
        return -1;
    memcpy(out, at, n);
    return 0;
}

static int cut_short(struct err *err)
{
    return err_set(err, ERR_OTHER, "a worker's compressed result is truncated");
}

struct head {
    uint32_t magic;
    uint16_t leaves;
    uint8_t flags, zero;
    uint32_t exceptions;
};
_Static_assert(sizeof(struct head) == LEAVES_HEAD_BYTES, "no padding");

static struct reader *choose_reader(const struct leaf_decoder *e, unsigned flags)
{
    const enum span span = !(flags & LEAVES_FACTS) ? SPAN_WITHOUT_PERIOD
                           : flags & LEAVES_HALF   ? SPAN_HALF_PERIOD
                                                   : SPAN_AS_STATED;
    return e->readers[e->readers[span] != NULL ? span : SPAN_AS_STATED];
}

static int head_check(const struct leaf_decoder *e, const struct head *h, struct err *err)
{
    int derives = e->reader->outputs.derived_count > 0;
    unsigned known = LEAVES_ERRORS | LEAVES_FACTS | LEAVES_HALF | LEAVES_DAMPED;
    unsigned wanted = e->spec.errors || derives ? LEAVES_ERRORS : 0;
    if (h->magic != LEAVES_MAGIC || h->zero != 0 || (h->flags & ~known) != 0)
        return err_set(err, ERR_OTHER,
                       "a worker's compressed result has a format that this version cannot read");
    if ((h->flags & LEAVES_ERRORS) != wanted || !(h->flags & LEAVES_FACTS) != !derives)
        return err_set(
            err, ERR_OTHER,
            "a worker's compressed result does not match the job's outputs (its flags are %u)",
            h->flags);
    return 0;
}

/* Makes what derives the numbers that follow from the monodromy matrix. */
static int take_facts(struct leaf_decoder *e, struct bytes *in, struct err *err)
{
    double given[8];
    if (take_into(in, given, sizeof given) != 0)
        return cut_short(err);
    for (size_t i = 0; i < 8; i++)
        if (!isfinite(given[i]) || (i > 0 && given[i] < 0))
            return err_set(err, ERR_OTHER,
                           "a worker's compressed result is invalid: it contains an infinite or "
                           "NaN value for the period");
    struct floquet_facts facts = {.period = e->period,
                                  .damping = given[0],
                                  .damping_error = given[1],
                                  .u_bound = given[2],
                                  .v_bound = given[3],
                                  .w_bound = given[4],
                                  .u_uneven = given[5],
                                  .v_uneven = given[6],
                                  .w_uneven = given[7],
                                  .promised = e->tolerance,
                                  .a_most = e->a_most,
                                  .q_most = e->q_most,
                                  .damped = (e->flags & LEAVES_DAMPED) != 0};
    e->floquet = floquet_create(&facts, &e->reader->outputs, &e->start, e->spec.isa);
    return 0;
}

static int take_sheet(struct leaf_decoder *e, size_t i, const struct nodes *nodes, struct bytes *in,
                      struct err *err)
{
    struct sheet *s = &e->reader->surface->sheet[i];
    uint8_t degree[2];
    if (take_into(in, degree, sizeof degree) != 0)
        return cut_short(err);
    if (degree[0] >= nodes->in_a.n || degree[1] >= nodes->in_q.n)
        return err_set(err, ERR_OTHER,
                       "a worker's compressed result is invalid: a polynomial of degrees %u and %u "
                       "cannot be defined by %d x %d interpolation points",
                       degree[0], degree[1], nodes->in_a.n, nodes->in_q.n);
    s->na = degree[0];
    s->nq = degree[1];
    size_t terms = (size_t)(s->na + 1) * (size_t)(s->nq + 1);
    if (take_into(in, s->coef, terms * sizeof *s->coef) != 0)
        return cut_short(err);
    if (!(e->flags & LEAVES_ERRORS))
        return 0;
    double *stated = e->reader->margin.probe[i].stated;
    if (take_into(in, &e->reader->surface->constant[i], sizeof(double)) != 0)
        return cut_short(err);
    for (size_t r = 0; r < (size_t)nodes->in_q.n; r++)
        if (take_into(in, stated + r * NODE_STRIDE, (size_t)nodes->in_a.n * sizeof *stated) != 0)
            return cut_short(err);
    return 0;
}

/* Its place in the tile and its nodes. */
static int take_place(struct leaf_decoder *e, struct bytes *in, struct leaf_block *b,
                      struct nodes *nodes, struct err *err)
{
    uint16_t side[4];
    uint8_t degree[2];
    size_t rows = e->tile.q1 - e->tile.q0, columns = e->tile.a1 - e->tile.a0;
    if (take_into(in, side, sizeof side) != 0 || take_into(in, degree, sizeof degree) != 0)
        return cut_short(err);
    *b = (struct leaf_block){side[0], side[1], side[2], side[3]};
    if (b->q0 >= b->q1 || b->a0 >= b->a1 || b->q1 > rows || b->a1 > columns)
        return err_set(err, ERR_OTHER,
                       "a worker's compressed result is invalid: rows %u to %u and columns %u to "
                       "%u lie outside the assigned block of %zu x %zu grid points",
                       side[0], side[1], side[2], side[3], rows, columns);
    if (degree[0] >= CHEBYSHEV_MAX || degree[1] >= CHEBYSHEV_MAX ||
        !leaf_encoder_fits(b, degree[0], degree[1]))
        return err_set(err, ERR_OTHER,
                       "a worker's compressed result is invalid: a block of %zu x %zu grid points "
                       "cannot have %u x %u interpolation points",
                       b->q1 - b->q0, b->a1 - b->a0, degree[0] + 1u, degree[1] + 1u);
    struct nodes_range range;
    const double *q = e->axis_q + e->tile.q0, *a = e->axis_a + e->tile.a0;
    axis_range(q, b->q0, b->q1, &range.q_low, &range.q_high);
    axis_range(a, b->a0, b->a1, &range.a_low, &range.a_high);
    nodes_lay(nodes, degree[0], degree[1], &range);
    return 0;
}

/* --- expanding ------------------------------------------------------------------------------- */

/* The rows of a tile lie far apart in the results, where the processor does not foresee them. */
static void prefetch_results(const struct leaf_decoder *e, size_t offset, size_t count)
{
    enum { LINE = 64 };
    const struct outputs *o = &e->reader->outputs;
    for (size_t k = 0; k < o->count; k++) {
        if (o->output[k].values > 1)
            continue;
        for (size_t i = 0; i < count; i += LINE / sizeof(double))
            __builtin_prefetch(e->to.fields[k] + offset + i, 0, 2);
        for (size_t i = 0; e->to.errors != NULL && i < count; i += LINE / sizeof(float))
            __builtin_prefetch(e->to.errors[k] + offset + i, 0, 2);
    }
}

/* Columns [column, column + count) of a row of the leaf, which go `offset` points behind the tile's
 * first. */
static void expand_strip(struct leaf_decoder *e, const double *a, size_t column, size_t count,
                         double q, size_t offset)
{
    struct strip *strip = &e->strip;
    uint16_t unused[STRIP];
    strip->count = count;
    strip->column = column;
    strip->stride = STRIP;
    strip->q = q;
    strip->a = a;
    strip->value = e->reader->value;
    strip->error = e->reader->error;
    prefetch_results(e, offset, count);
    if (!e->start.is_constant)
        load_starts(e, a, count);
    surface_solve(e->reader->surface, strip, unused);
    if (e->floquet != NULL)
        floquet_solve(e->floquet, strip, e->at, count, unused);
    struct points points = {.count = count,
                            .q = e->q,
                            .a = a,
                            .start = {strip->start[0], strip->start[1]},
                            .starts_finite = e->start.is_constant && isfinite(strip->start[0][0]) &&
                                             isfinite(strip->start[1][0]),
                            .value = strip->value,
                            .error = strip->error,
                            .stride = STRIP,
                            .limited = strip->limited};
    fields_put(e->reader->fields, &points, &e->to, offset);
}

static bool is_open(const uint8_t *status, size_t n)
{
    unsigned any = 0;
    for (size_t i = 0; i < n; i++)
        any |= status[i];
    return any == 0;
}

static int expand_leaf(struct leaf_decoder *e, const struct leaf_block *b, struct err *err)
{
    const double *columns = e->axis_a + e->tile.a0;
    for (size_t q = b->q0; q < b->q1; q++) {
        double at = e->axis_q[e->tile.q0 + q];
        if (!is_open(e->to.status + q * e->stride + b->a0, b->a1 - b->a0))
            return err_set(
                err, ERR_OTHER,
                "a worker's compressed result is invalid: it covers some grid points twice");
        for (size_t i = 0; i < STRIP; i++)
            e->q[i] = at;
        surface_row(e->reader->surface, at);
        for (size_t a = b->a0; a < b->a1; a += STRIP)
            expand_strip(e, columns + a, a - b->a0, b->a1 - a < STRIP ? b->a1 - a : STRIP, at,
                         q * e->stride + a);
    }
    return 0;
}

/* All leaves; -1 also when they do not cover the tile. */
static int expand_leaves(struct leaf_decoder *e, size_t count, struct bytes *in, struct err *err)
{
    size_t points = (e->tile.q1 - e->tile.q0) * (e->tile.a1 - e->tile.a0), covered = 0;
    struct leaf_block b;
    struct nodes nodes;
    for (size_t i = 0; i < count; i++) {
        if (take_place(e, in, &b, &nodes, err) != 0)
            return -1;
        for (size_t k = 0; k < e->reader->outputs.probe_count; k++)
            if (take_sheet(e, k, &nodes, in, err) != 0)
                return -1;
        margin_lay(&e->reader->margin, &nodes, e->axis_a + e->tile.a0 + b.a0, b.a1 - b.a0);
        if (expand_leaf(e, &b, err) != 0)
            return -1;
        covered += (b.q1 - b.q0) * (b.a1 - b.a0);
    }
    if (covered != points)
        return err_set(
            err, ERR_OTHER,
            "a worker's compressed result is incomplete: it covers only %zu of %zu points", covered,
            points);
    return 0;
}

/* Of one point. */
static size_t count_values(const struct outputs *o)
{
    size_t values = 0;
    for (size_t k = 0; k < o->count; k++)
        values += o->output[k].values;
    return values;
}

/* The points that were solved by themselves. */
static int take_exceptions(struct leaf_decoder *e, size_t count, struct bytes *in, struct err *err)
{
    size_t width = e->tile.a1 - e->tile.a0, points = (e->tile.q1 - e->tile.q0) * width;
    const struct outputs *o = &e->reader->outputs;
    size_t values = count_values(o);
    const unsigned char *place = count <= points ? take(in, count * sizeof(uint32_t)) : NULL;
    const unsigned char *value = place != NULL ? take(in, values * count * sizeof(double)) : NULL;
    const unsigned char *error =
        e->to.errors != NULL && value != NULL ? take(in, values * count * sizeof(float)) : value;
    const unsigned char *status = error != NULL ? take(in, count) : NULL;
    if (status == NULL)
        return cut_short(err);
    size_t before = 0;
    for (size_t i = 0; i < count; i++) {
        uint32_t at;
        memcpy(&at, place + i * sizeof at, sizeof at);
        if (at >= points || at < before)
            return err_set(err, ERR_OTHER,
                           "a worker's compressed result is invalid: its points are not in order "
                           "(at point %u of %zu)",
                           at, points);
        before = (size_t)at + 1;
        size_t to = at / width * e->stride + at % width;
        for (size_t k = 0, earlier = 0; k < o->count; earlier += o->output[k++].values) {
            size_t n = o->output[k].values, from = earlier * count + i * n;
            memcpy(&e->to.fields[k][to * n], value + from * sizeof(double), n * sizeof(double));
            if (e->to.errors != NULL)
                memcpy(&e->to.errors[k][to * n], error + from * sizeof(float), n * sizeof(float));
        }
        e->to.status[to] = status[i];
    }
    return 0;
}

static int run(struct leaf_decoder *e, struct bytes *in, struct err *err)
{
    struct head head;
    if (take_into(in, &head, sizeof head) != 0)
        return cut_short(err);
    e->reader = choose_reader(e, head.flags);
    if (head_check(e, &head, err) != 0)
        return -1;
    e->flags = head.flags;
    if ((e->flags & LEAVES_FACTS) && take_facts(e, in, err) != 0)
        return -1;
    fields_begin(e->reader->fields);
    if (expand_leaves(e, head.leaves, in, err) != 0 ||
        take_exceptions(e, head.exceptions, in, err) != 0)
        return -1;
    if (in->left > 0)
        return err_set(
            err, ERR_OTHER,
            "a worker's compressed result is invalid: it has %zu unexpected bytes at its end",
            in->left);
    return 0;
}

/* Returns the first output that has a NaN at a place of the target, or else the last output. */
static const struct output *find_nan_output(const struct leaf_decoder *e,
                                            const struct leaf_decoder_target *to, size_t place)
{
    const struct outputs *o = &e->reader->outputs;
    for (size_t k = 0; k + 1 < o->count; k++)
        for (size_t i = 0, n = o->output[k].values; i < n; i++)
            if (isnan(to->fields[k][place * n + i]))
                return &o->output[k];
    return &o->output[o->count - 1];
}

/* Values of the later axis of the results. */
static size_t count_columns(const struct leaf_decoder *e)
{
    return e->spec.is_transposed ? e->spec.q_count : e->spec.a_count;
}

/* The reason of fields.h will not do: its point may not be the lowest, or an exception may have
 * replaced it. `t` has the rows and columns of the target. */
static void note_failure(struct leaf_decoder *e, const struct leaf_block *t,
                         const struct leaf_decoder_target *to)
{
    const uint8_t *failed = NULL;
    for (size_t row = 0; !failed && row < t->q1 - t->q0; row++)
        failed = memchr(to->status + row * to->stride, POINT_FAILED, t->a1 - t->a0);
    if (!failed)
        return;
    size_t place = (size_t)(failed - to->status);
    size_t row = t->q0 + place / to->stride, column = t->a0 + place % to->stride;
    if ((uint64_t)row * count_columns(e) + column >= e->failed_point)
        return;
    const struct outputs *o = &e->reader->outputs;
    e->failed_point = (uint64_t)row * count_columns(e) + column;
    e->failure_is_new = true;
    snprintf(e->failure, sizeof e->failure, "the output %.64s evaluates to NaN",
             find_nan_output(e, to, place)->name);
    reason_add_coordinate(e->failure, sizeof e->failure, true, o->parameter[1],
                          e->axis_q[e->spec.is_transposed ? column : row]);
    reason_add_coordinate(e->failure, sizeof e->failure, false, o->parameter[0],
                          e->axis_a[e->spec.is_transposed ? row : column]);
}

static int expand_tile(struct leaf_decoder *e, const struct leaf_block *at, struct bytes *in,
                       const struct leaf_decoder_target *to, struct err *err)
{
    e->tile = *at;
    e->to = (struct target){.fields = to->fields, .errors = to->errors, .status = to->status};
    e->stride = to->stride;
    for (size_t q = 0; q < at->q1 - at->q0; q++)
        memset(to->status + q * to->stride, POINT_OPEN, at->a1 - at->a0);
    int rc = run(e, in, err);
    floquet_destroy(e->floquet);
    e->floquet = NULL;
    return rc;
}

static void reserve_staged(struct leaf_decoder *e, size_t points)
{
    const struct outputs *o = &e->readers[SPAN_AS_STATED]->outputs;
    if (points <= e->staged_capacity)
        return;
    free_staged(e);
    e->staged_capacity = points;
    e->staged_field = mem_alloc(o->count, sizeof *e->staged_field);
    e->staged_errors = mem_alloc(o->count, sizeof *e->staged_errors);
    e->staged_status = mem_alloc(points, 1);
    for (size_t k = 0; k < o->count; k++) {
        e->staged_field[k] = mem_alloc(points * o->output[k].values, sizeof(double));
        e->staged_errors[k] =
            e->spec.errors ? mem_alloc(points * o->output[k].values, sizeof(float)) : NULL;
    }
}

/* `at` has values of a in its rows. */
static int expand_transposed(struct leaf_decoder *e, const struct leaf_block *at, struct bytes *in,
                             const struct leaf_decoder_target *to, struct err *err)
{
    const struct leaf_block own = {at->a0, at->a1, at->q0, at->q1};
    const size_t rows = own.q1 - own.q0, width = own.a1 - own.a0;
    const struct transposition m = {0, 0, rows, width, width, 1, to->stride};
    reserve_staged(e, rows * width);
    const struct leaf_decoder_target staged = {
        e->staged_field, to->errors != NULL ? e->staged_errors : NULL, e->staged_status, width};
    if (expand_tile(e, &own, in, &staged, err) != 0)
        return -1;
    for (size_t k = 0; k < e->reader->outputs.count; k++) {
        const size_t n = e->reader->outputs.output[k].values;
        transpose_plane(m, to->fields[k], staged.fields[k], n * sizeof(double));
        if (to->errors != NULL)
            transpose_plane(m, to->errors[k], staged.errors[k], n * sizeof(float));
    }
    transpose_plane(m, to->status, staged.status, 1);
    return 0;
}

int leaf_decoder_run(struct leaf_decoder *e, const struct leaf_block *at, const void *data,
                     size_t len, const struct leaf_decoder_target *to, struct err *err)
{
    struct bytes in = {data, len};
    struct leaf_block tile = *at;
    struct leaf_decoder_target target = *to;
    if (e->spec.is_one_column) {
        const size_t width = target.stride = count_columns(e);
        if (at->q0 % width != 0 || at->q1 % width != 0)
            return err_set(err, ERR_OTHER,
                           "a worker sent a compressed result, but this tile must be sent "
                           "uncompressed");
        tile = (struct leaf_block){at->q0 / width, at->q1 / width, 0, width};
    }
    if ((e->spec.is_transposed ? expand_transposed : expand_tile)(e, &tile, &in, &target, err) != 0)
        return -1;
    if (*fields_reason(e->reader->fields))
        note_failure(e, &tile, &target);
    return 0;
}

const char *leaf_decoder_take_failure(struct leaf_decoder *e, uint64_t *point)
{
    bool is_new = e->failure_is_new;
    e->failure_is_new = false;
    *point = e->failed_point;
    return is_new ? e->failure : NULL;
}
