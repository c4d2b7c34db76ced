#include "worker/compute/task.h"

struct task *task_create(enum task_kind kind, struct job_solver *solver)
{
    struct task *t = mem_alloc(1, sizeof *t);
    t->kind = kind;
    t->solver = solver;
    return t;
}

void task_destroy(struct task *t)
{
    if (!t)
        return;
    task_destroy(t->joined);
    tile_result_destroy(t->result);
    buf_fini(&t->input);
    buf_fini(&t->checkpoint.saved);
    buf_fini(&t->checkpoint.report.runs);
    free(t);
}
