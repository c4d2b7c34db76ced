/* See writer.h. An operand whose rows are neither consecutive nor all the same is gathered into a
 * scratch slab, by a step at the beginning of its loop. */
#include "common/solver/interpreter/loops/writer.h"

#include <math.h>
#include <string.h>

/* Times with AVX-512 at 2 GHz. */
#define LOOP_NS          10
#define SLAB_NS          2    /* to dispatch a step */
#define VECTOR_NS        0.35 /* of an arithmetic step */
#define FUNCTION_NS      14   /* for each vector, of which a function computes at least ... */
#define FUNCTION_VECTORS 4    /* ... so many */
#define LISTED_NS        0.6  /* of a number in a list, unless ... */
#define LISTED_VECTOR_NS 1    /* ... its whole vector is consecutive */
#define ENTRY_NS         0.1  /* of a matrix, and ... */
#define LARGE_ENTRY_NS   0.3  /* ... of one that does not fit the cache, with ... */
#define LARGE_ENTRIES    1e5  /* ... more entries than this */

#define COUNT(b, type) ((uint32_t)((b).len / sizeof(type)))

/* ---- lists ---- */

/* Returns the start of the new list, or that of an equal one. The lists from `first_similar` on
 * have the same length, and only they are compared. */
static uint32_t add_list(struct loop_writer *w, const uint32_t *address, size_t count,
                         uint32_t first_similar)
{
    const uint32_t start = COUNT(w->lists, uint32_t), length = (uint32_t)count + VECTOR_MAX;
    uint32_t *entry = buf_grow(&w->lists, length * sizeof *entry), consecutive = 0;
    for (size_t i = length; i-- > 0;) {
        const bool continues = i + 1 < count && address[i + 1] == address[i] + 1;
        consecutive = continues ? consecutive + (consecutive < VECTOR_MAX) : 1;
        entry[i] = address[i < count ? i : count - 1] * LIST_SCALE + consecutive;
    }
    for (uint32_t other = first_similar; other < start; other += length)
        if (memcmp(entry - (start - other), entry, length * sizeof *entry) == 0) {
            w->lists.len -= length * sizeof *entry;
            return other;
        }
    for (size_t i = 0; i < count; i += VECTOR_MAX)
        w->cost_ns +=
            entry[i] % LIST_SCALE == VECTOR_MAX ? LISTED_VECTOR_NS : VECTOR_MAX * LISTED_NS;
    return start;
}

/* ---- operands ---- */

/* The loop that is being written. */
struct open_loop {
    struct loop_writer *writer;
    const struct tree_selection *trees;
    uint32_t *address; /* [tree] room for those of one operand */
    uint32_t first_step, first_list, scratch_count;
};

struct operand {
    uint8_t space;
    bool is_same, is_listed;
    uint32_t at; /* an address, or the start of a list */
};

static void add_constant(struct loop_writer *w, double value)
{
    buf_add(&w->constants, &value, sizeof value);
}

static struct operand describe_constant(const struct open_loop *l, size_t slot)
{
    const struct tree_selection *t = l->trees;
    const double first = drafts_get_slot(t->drafts, t->tree[0], slot)->value;
    bool is_same = true;
    for (size_t i = 1; i < t->count; i++) {
        const double value = drafts_get_slot(t->drafts, t->tree[i], slot)->value;
        is_same &= value == first && !signbit(value) == !signbit(first);
    }
    while (!is_same && COUNT(l->writer->constants, double) % VECTOR_MAX != 0)
        add_constant(l->writer, 1);
    const uint32_t at = COUNT(l->writer->constants, double);
    for (size_t i = 0; i < (is_same ? 1 : t->count); i++)
        add_constant(l->writer, drafts_get_slot(t->drafts, t->tree[i], slot)->value);
    return (struct operand){is_same ? AT_CONSTANT : IN_CONSTANTS, is_same, .at = at};
}

/* For rows or results, depending on the space. */
static struct operand describe_places(const struct open_loop *l, size_t slot, enum loop_space space)
{
    const struct tree_selection *t = l->trees;
    const uint8_t fixed_space = (uint8_t)(space + AT_ROW);
    bool is_same = true, is_consecutive = true;
    for (size_t i = 0; i < (t->is_run ? 2 : t->count); i++) {
        l->address[i] = drafts_find_address(t->drafts, t->tree[i], slot);
        is_same &= l->address[i] == l->address[0];
        is_consecutive &= l->address[i] == l->address[0] + i;
    }
    if (is_same)
        return (struct operand){fixed_space, .is_same = true, .at = l->address[0]};
    if (is_consecutive || t->is_run)
        return (struct operand){(uint8_t)space, .at = l->address[0]};
    return (struct operand){fixed_space, .is_listed = true,
                            .at = add_list(l->writer, l->address, t->count, l->first_list)};
}

static struct operand describe_slot(const struct open_loop *l, size_t slot)
{
    const struct reference *r = drafts_get_slot(l->trees->drafts, l->trees->tree[0], slot);
    switch (r->target) {
    case TO_CONSTANT:
        return describe_constant(l, slot);
    case TO_NODE:
        return describe_places(l, slot, IN_ROWS);
    case TO_RESULT:
        return describe_places(l, slot, IN_RESULTS);
    case TO_RANGE:
        return (struct operand){IN_RANGES, .at = r->index};
    default:
        return (struct operand){AT_SCRATCH, .at = r->index * SLAB_MAX};
    }
}

/* Returns an operand that needs no list. So far, the loop has only steps that gather. */
static struct operand gather(struct open_loop *l, struct operand x)
{
    const struct loop_step *step = (const void *)l->writer->steps.data;
    if (!x.is_listed)
        return x;
    for (size_t k = l->first_step; k < COUNT(l->writer->steps, *step); k++)
        if (step[k].y == x.at)
            return (struct operand){AT_SCRATCH, .at = step[k].x};
    const struct loop_step added = {LOOP_GATHER * LOOP_FORMS, AT_SCRATCH,
                                    .x = l->scratch_count++ * SLAB_MAX, .y = x.at};
    buf_add(&l->writer->steps, &added, sizeof added);
    return (struct operand){AT_SCRATCH, .at = added.x};
}

/* ---- steps ---- */

/* Returns the operation of a step, without a factor that is 1 for all trees, or -1 for all. */
static enum loop_op simplify_operation(const struct tree_selection *t, size_t k)
{
    const struct draft *first = drafts_get(t->drafts, t->tree[0], k);
    bool is_sign = first->op == LOOP_ADD_XY && fabs(first->y.value) == 1;
    for (size_t i = 1; i < t->count && is_sign; i++)
        is_sign = drafts_get(t->drafts, t->tree[i], k)->y.value == first->y.value;
    return !is_sign ? first->op : first->y.value > 0 ? LOOP_ADD : LOOP_SUB;
}

static struct loop_step make_step(struct open_loop *l, size_t k)
{
    const struct drafts *d = l->trees->drafts;
    const uint32_t detail = drafts_get(d, l->trees->tree[0], k)->detail;
    const enum loop_op op = simplify_operation(l->trees, k);
    struct operand x = describe_slot(l, 2 * k), y = {.space = AT_SCRATCH};
    if (op == LOOP_STORE && x.is_listed)
        return (struct loop_step){LOOP_SCATTER * LOOP_FORMS, x.space, .y = x.at};
    if (op == LOOP_ENTRY)
        return (struct loop_step){LOOP_ENTRY * LOOP_FORMS, .y = detail};
    if (op == LOOP_TRACK)
        return (struct loop_step){LOOP_TRACK * LOOP_FORMS, .x = x.at,
                                  .y = x.at + (uint32_t)d->forest->source->range_count};
    x = gather(l, x);
    y = loop_op_has_y(op) ? gather(l, describe_slot(l, 2 * k + 1)) : y;
    const unsigned form = op != LOOP_STORE ? SAME_X * x.is_same + SAME_Y * y.is_same : 0;
    return (struct loop_step){(uint8_t)(op * LOOP_FORMS + form), x.space,   y.space,
                              .function = (uint8_t)detail,       .x = x.at, .y = y.at};
}

/* Appends a step to the body of a loop, and merges it with a preceding load. */
static void append_step(struct loop_step *body, size_t *length, struct loop_step step)
{
    if (*length > 0 && body[*length - 1].opcode == LOOP_LOAD * LOOP_FORMS &&
        step.opcode / LOOP_FORMS <= LOOP_STORE) {
        const struct loop_step load = body[--*length];
        step.opcode += LOADS_FIRST;
        step.a_space = load.x_space;
        step.a = load.x;
    }
    body[(*length)++] = step;
}

static double estimate_step_ns(enum loop_op op, size_t trees)
{
    const double vectors = ceil((double)trees / VECTOR_MAX), slabs = ceil((double)trees / SLAB_MAX);
    if (op == LOOP_CALL || op == LOOP_WAVE || op == LOOP_ENTRY)
        return FUNCTION_NS * fmax(vectors, FUNCTION_VECTORS);
    return VECTOR_NS * vectors + SLAB_NS * slabs;
}

static void add_loop(struct loop_writer *w, struct loop loop)
{
    buf_add(&w->loops, &loop, sizeof loop);
    w->cost_ns += loop.kind != LOOP_PART_END ? LOOP_NS : 0;
}

void writer_add_trees(struct loop_writer *w, enum loop_kind kind, const struct tree_selection *t)
{
    struct open_loop l = {.writer = w,
                          .trees = t,
                          .address = mem_alloc(t->count, sizeof *l.address),
                          .first_step = COUNT(w->steps, struct loop_step),
                          .first_list = COUNT(w->lists, uint32_t),
                          .scratch_count = t->drafts->scratch_count};
    struct loop_step *body AUTO_FREE = mem_alloc(t->drafts->steps + 1, sizeof *body);
    size_t length = 0;
    for (size_t k = 0; k < t->drafts->steps; k++) {
        append_step(body, &length, make_step(&l, k));
        w->cost_ns += estimate_step_ns(drafts_get(t->drafts, 0, k)->op, t->count);
    }
    body[length++] = (struct loop_step){.opcode = LOOP_END * LOOP_FORMS};
    buf_add(&w->steps, body, length * sizeof *body);
    add_loop(w, (struct loop){kind, (uint32_t)t->count, .first_step = l.first_step});
    w->scratch_count = l.scratch_count > w->scratch_count ? l.scratch_count : w->scratch_count;
    mem_free(l.address);
}

/* ---- totals and matrices ---- */

static uint32_t list_rows(struct loop_writer *w, const struct forest *f, struct sum_nodes nodes)
{
    uint32_t *address AUTO_FREE = mem_alloc(nodes.count, sizeof *address);
    for (size_t j = 0; j < nodes.count; j++)
        address[j] = f->node[nodes.node[j]].row;
    return add_list(w, address, nodes.count, COUNT(w->lists, uint32_t));
}

void writer_add_product(struct loop_writer *w, const struct forest *f, const struct statement *s,
                        const struct code_matrix *matrix)
{
    const struct sum_matrix *p = &f->source->product[s->index];
    const struct sum_nodes columns = sums_list_columns(p);
    struct loop loop = {(enum loop_kind)s->kind, (uint32_t)columns.count,
                        .has_consecutive_operands = true, .matrix = matrix};
    loop.operand_list = list_rows(w, f, columns);
    loop.result_list = list_rows(w, f, sums_list_results(p));
    for (size_t j = 0; j < columns.count; j++)
        loop.has_consecutive_operands &=
            f->node[columns.node[j]].row == f->node[columns.node[0]].row + j;
    add_loop(w, loop);
    const double entries = (double)matrix->rows * (double)matrix->columns;
    w->cost_ns += (entries > LARGE_ENTRIES ? LARGE_ENTRY_NS : ENTRY_NS) * entries;
}

/* ---- the whole ---- */

void writer_end_part(struct loop_writer *w)
{
    add_loop(w, (struct loop){.kind = LOOP_PART_END});
}

/* A slab that is not full reads beyond its operands, so spare numbers follow the constants and the
 * rows. */
void writer_finish(struct loop_writer *w, const struct forest *f, struct loops *out)
{
    out->loop = (void *)w->loops.data;
    out->step = (void *)w->steps.data;
    out->list = (void *)w->lists.data;
    out->constant = mem_alloc_aligned(64, w->constants.len + SLAB_MAX * sizeof(double));
    if (w->constants.len > 0)
        memcpy(out->constant, w->constants.data, w->constants.len);
    out->first_scratch_row = f->row_count + -f->row_count % VECTOR_MAX + VECTOR_MAX;
    out->row_count = out->first_scratch_row + ((size_t)w->scratch_count + 1) * SLAB_MAX;
    out->cost_ns = w->cost_ns;
    buf_fini(&w->constants);
    *w = (struct loop_writer){0};
}
