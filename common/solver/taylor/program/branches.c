/* Finds the marks that matter only on one side of a selection (GRAPH_HELD). A typical one watches
 * the divisor of u / (1 - exp(-u)), which a polynomial replaces near u = 0. See builder.h. */
#include "common/solver/taylor/program/builder.h"

#include "common/base/buf.h"

/* A branch is 2 * condition + side, or one of these. */
enum { UNUSED = GRAPH_NONE, ALWAYS = -2 };

static void add_use(int *branch, int node, int within)
{
    if (node >= 0)
        branch[node] = branch[node] == UNUSED || branch[node] == within ? within : ALWAYS;
}

/* Returns, owned, the innermost branch that contains all uses of each node. */
static int *find_branches(const struct program *p)
{
    int *branch = allocate_nodes((size_t)p->graph.count);
    for (size_t f = 0; f < p->function_count; f++)
        add_use(branch, p->rhs[f].node, ALWAYS);
    for (const struct monitor *m = p->monitor; m < p->monitor + p->monitor_count; m++)
        add_use(branch, m->side != NULL ? m->argument.node : GRAPH_NONE, ALWAYS);
    for (int n = p->graph.count; n-- > 0;) {
        const struct graph_node *x = &p->graph.node[n];
        const int condition = x->op == GRAPH_HELD ? (int)x->value : GRAPH_NONE;
        if (branch[n] == UNUSED)
            continue;
        add_use(branch, condition, branch[n]);
        add_use(branch, x->a, condition >= 0 ? 2 * condition : branch[n]);
        add_use(branch, x->b, condition >= 0 ? 2 * condition + 1 : branch[n]);
    }
    return branch;
}

/* The other kinds of marks may watch a node that is no operand of their function. */
void branches_assign_marks(struct program *p)
{
    int *branch = find_branches(p);
    for (struct monitor *m = p->monitor; m < p->monitor + p->monitor_count; m++) {
        const int own = branch[m->argument.node];
        if (own >= 0 && (graph_marks_zero(m->kind) || m->kind == GRAPH_BASE)) {
            m->selector = tape_row_of(p->tape, own / 2);
            m->selected_side = own % 2 != 0;
        }
    }
    mem_free(branch);
}
