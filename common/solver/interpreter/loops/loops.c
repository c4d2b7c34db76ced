/* See loops.h. Each group becomes a loop for each of its runs, and one for its other trees. */
#include "common/solver/interpreter/loops/loops.h"

#include "common/expr/supplied.h"
#include "common/solver/interpreter/loops/placement.h"
#include "common/solver/interpreter/loops/runs.h"
#include "common/solver/interpreter/loops/writer.h"

#define LEAST_OPERATION_NS 0.05 /* of a unit of code_cost, in a long run */

struct compiler {
    const struct code *code;
    struct forest forest;
    struct drafts drafts;
    struct loop_writer writer;
    uint32_t *tracked, range_count; /* as in struct loops, so far */
};

/* Numbers the ranges in the order of the rows that they track. */
static void number_ranges(struct compiler *c, struct statement *s, size_t count)
{
    for (size_t i = 0; i < count; i++)
        s[i].rank = c->forest.node[s[i].node].row;
    statements_sort(s, count);
    for (size_t i = 0; i < count; i++) {
        c->tracked[c->range_count] = s[i].index;
        s[i].index = c->range_count++;
    }
}

/* Ranges have no runs, because nothing could undo the effect of an exception. */
static void write_trees(struct compiler *c, const struct statement *s, size_t count)
{
    const enum loop_kind kind = (enum loop_kind)s->kind;
    uint32_t *all AUTO_FREE = mem_alloc(2 * count, sizeof *all), *rest = all + count;
    size_t rest_count = 0;
    drafts_write(&c->drafts, &c->forest, s, count);
    for (uint32_t tree = 0; tree < count; tree++)
        all[tree] = tree;
    for (uint32_t first = 0; first < count;) {
        const uint32_t run = kind == LOOP_OF_TREES ? (uint32_t)runs_measure(&c->drafts, first) : 0;
        if (run == 0) {
            rest[rest_count++] = first++;
            continue;
        }
        writer_add_trees(&c->writer, kind,
                         &(struct tree_selection){&c->drafts, all + first, run, true});
        for (uint32_t tree = first; tree < first + run; tree++)
            if (runs_is_exception(&c->drafts, first, tree))
                rest[rest_count++] = tree;
        first += run;
    }
    if (rest_count > 0)
        writer_add_trees(&c->writer, kind,
                         &(struct tree_selection){&c->drafts, rest, rest_count, false});
}

static void write_group(struct compiler *c, struct statement *s, size_t count)
{
    if (s->kind == LOOP_OF_RANGES)
        number_ranges(c, s, count);
    if (s->kind == LOOP_OF_RANGES || s->kind == LOOP_OF_TREES)
        write_trees(c, s, count);
    else
        writer_add_product(&c->writer, &c->forest, s, &c->code->matrix[s->index]);
}

static void write_parts(struct compiler *c)
{
    struct statement *s = c->forest.statement;
    const size_t count = c->forest.statement_count;
    for (size_t part = 0, first = 0, end = 0; part < c->code->source.part_count; part++) {
        for (; first < count && s[first].part == part; first = end) {
            while (end < count && statements_share_group(&s[first], &s[end]))
                end++;
            write_group(c, s + first, end - first);
        }
        writer_end_part(&c->writer);
    }
}

struct loops *loops_create(const struct code *code, const struct row_map *map)
{
    const struct expr_graph *g = code->source.graph;
    struct loops *loops = mem_alloc(1, sizeof *loops);
    loops->tracked = mem_alloc(code->source.range_count + 1, sizeof *loops->tracked);
    loops->supplied = mem_alloc(g->term_count + 1, sizeof *loops->supplied);
    for (size_t k = 0; k < g->term_count; k++)
        loops->supplied[k] = g->term[k].entry;

    struct compiler c = {code, .tracked = loops->tracked};
    forest_init(&c.forest, &code->source, map);
    placement_choose_rows(&c.forest);
    write_parts(&c);
    writer_finish(&c.writer, &c.forest, loops);
    drafts_fini(&c.drafts);
    forest_fini(&c.forest);
    return loops;
}

void loops_destroy(struct loops *loops)
{
    if (loops == NULL)
        return;
    void *const arrays[] = {loops->loop,    loops->step,
                            loops->list,    loops->constant,
                            loops->tracked, (void *)loops->supplied,
                            loops};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++)
        mem_free(arrays[i]);
}

size_t loops_count_rows(const struct loops *loops)
{
    return loops->row_count;
}

size_t loops_find_tracked(const struct loops *loops, size_t range)
{
    return loops->tracked[range];
}

double loops_cost_ns(const struct loops *loops)
{
    return loops->cost_ns;
}

double loops_bound_cost_ns(const struct code *code)
{
    return LEAST_OPERATION_NS * code_cost(code);
}

loops_runner *loops_find_runner(enum isa isa)
{
    return loop_machine_for(isa)->run;
}
