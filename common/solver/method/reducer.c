#include "common/solver/method/reducer.h"

#include <assert.h>

void reducer_chain_fini(struct reducer_chain *chain)
{
    for (size_t i = 0; i < chain->count; i++)
        chain->reducer[i]->destroy(chain->shared[i]);
}

static void *find_workspace(struct reducers *r, size_t i)
{
    if (r->workspace[i] == NULL)
        r->workspace[i] = r->chain->reducer[i]->workspace_create(r->chain->shared[i], r->isa);
    return r->workspace[i];
}

void reducers_fini(struct reducers *r)
{
    for (size_t i = 0; i < r->chain->count; i++)
        if (r->workspace[i] != NULL)
            r->chain->reducer[i]->workspace_destroy(r->workspace[i]);
}

/* Only the first reducer sees whole rows. */
void reducers_prepare_rows(struct reducers *r, const double *q, size_t count)
{
    const struct reducer *first = r->chain->reducer[0];
    if (first->prepare_rows != NULL)
        first->prepare_rows(find_workspace(r, 0), q, count);
}

int reducers_run(struct reducers *r, struct reduction_batch *batch, const struct progress *progress)
{
    batch->count = batch->strip->count;
    for (size_t i = 0; i < batch->count; i++)
        batch->index[i] = (uint16_t)i;
    for (size_t i = 0; i < r->chain->count && batch->count > 0; i++)
        if (r->chain->reducer[i]->reduce(find_workspace(r, i), batch, progress) != 0)
            return -1;
    assert(batch->count == 0);
    return 0;
}
