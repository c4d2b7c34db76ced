/* Any text as the description of a model (tests/unit/common/model/rig.h). A refusal has a message
 * and a place within its text; an accepted model keeps the promises of model.h. */
#include "tests/fuzz/fuzz.h"

#include "common/model/sample.h"
#include "tests/unit/common/model/rig.h"
#include <assert.h>
#include <string.h>

static void check_function(const struct model *m, node_id n)
{
    assert(n == NODE_NONE || (m->graph.node[n].uses & USES_OBSERVABLE) == 0);
}

static void check_point(const struct model *m, node_id n)
{
    assert(n == NODE_NONE || (m->graph.node[n].uses & (USES_TIME | USES_STATE)) == 0);
}

static void check_observables(const struct model *m)
{
    for (size_t i = 0; i < m->observable_count; i++) {
        const struct observable *o = &m->observable[i];
        check_function(m, o->node);
        check_point(m, o->time);
        check_point(m, o->from);
        check_point(m, o->to);
        assert(o->kind != OBSERVE_VALUE_AT || o->index < i);
    }
    for (const struct model_output *o = m->output; o < m->output + m->output_count; o++) {
        bool *is_used = sample_find_observables(m, &o->node, 1);
        for (size_t i = 0; i < m->observable_count; i++)
            assert(!is_used[i] || m->observable[i].length == 1 ||
                   m->observable[i].length == o->length);
        assert((m->graph.node[o->node].uses & USES_STATE) == 0);
        assert(o->is_section || o->length == 1 || o->length == m->times.count);
        mem_free(is_used);
    }
}

static void check_model(const struct model *m)
{
    for (const struct expr_node *x = m->graph.node; x < m->graph.node + m->graph.count; x++) {
        assert(x->op != NODE_STATE || x->index < m->state_count);
        assert(x->op != NODE_PARAMETER || x->index < m->parameter_count);
        assert(x->op != NODE_OBSERVABLE || x->index < m->observable_count);
    }
    for (size_t i = 0; i < m->state_count; i++) {
        assert(m->state[i].rhs != NODE_NONE);
        check_function(m, m->state[i].rhs);
        check_point(m, m->state[i].initial);
    }
    for (size_t i = 0; i < m->event_count; i++)
        check_function(m, m->event[i].condition);
    check_observables(m);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *line = mem_strndup((const char *)data, size);
    struct rig *r = rig_create(line);
    const struct model_text *faulty;
    struct model *m;
    struct err err = {0};
    struct buf text = {0};
    if (model_build(&r->description, &m, &faulty, &err) == 0) {
        check_model(m);
        model_format(m, NULL, 0, &text);
    } else {
        assert(err.code == ERR_JOB_REFUSED && err.text[0] != '\0');
        assert(err.column == 0 || (size_t)err.column <= strlen(faulty->text) + 1);
    }
    buf_fini(&text);
    model_destroy(m);
    rig_destroy(r);
    mem_free(line);
    return 0;
}
