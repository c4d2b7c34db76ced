/* Lists the terms of the Jacobian for the variational equation. See program.h. */
#include "common/solver/taylor/program/builder.h"

#include "common/base/buf.h"

/* Sorts by decreasing degree. */
static void sort_partials(struct function *f)
{
    for (size_t j = 1; j < f->partial_count; j++) {
        struct partial d = f->partial[j], *place = &f->partial[j];
        for (; place > f->partial && d.terms > place[-1].terms; place--)
            *place = place[-1];
        *place = d;
    }
}

static struct jacobian_row list_terms(struct program *p, const struct partial *partial,
                                      size_t count)
{
    struct jacobian_row list = {.partial = partial, .partial_count = count, .first = p->term_count};
    const size_t room = p->term_count + count * (size_t)p->order + 1;
    p->term_offset = mem_resize(p->term_offset, room, sizeof *p->term_offset);
    for (int j = 0; j < p->order; j++) {
        for (const struct partial *d = partial; d < partial + count; d++)
            if (j < d->terms)
                p->term_offset[p->term_count++] =
                    (ptrdiff_t)d->state - j * (ptrdiff_t)p->state_count;
        list.end[j] = (uint32_t)(p->term_count - list.first);
    }
    return list;
}

void jacobian_list_terms(struct program *p)
{
    p->jacobian = mem_alloc(p->state_count + 1, sizeof *p->jacobian);
    for (size_t i = 0; i < p->state_count; i++) {
        sort_partials(&p->rhs[i]);
        p->jacobian[i] = list_terms(p, p->rhs[i].partial, p->rhs[i].partial_count);
    }
    FOR_PAIRS (pair, p)
        if (pair->integral != NO_INDEX)
            p->jacobian[pair->integral].is_integral =
                p->jacobian[pair->integral].partial_count == 1;
}
