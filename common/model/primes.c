/* See primes.h. */
#include "common/model/primes.h"

struct prime_list *primes_copy(const struct prime_list *from)
{
    if (from == nullptr)
        return nullptr;
    struct prime_list *list = mem_copy(from, 1, sizeof *list);
    expr_graph_copy(&list->graph, &from->graph);
    list->prime = mem_copy(from->prime, from->count, sizeof *list->prime);
    return list;
}

void primes_destroy(struct prime_list *list)
{
    if (list == nullptr)
        return;
    expr_graph_fini(&list->graph);
    mem_free(list->prime);
    mem_free(list);
}
