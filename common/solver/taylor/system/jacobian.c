/* Lists the terms of the Jacobian for the variational equation. See program.h. */
#include "common/solver/taylor/system/builder.h"

#include "common/base/buf.h"

static bool depends_only_on(const struct function *f, size_t first, size_t second)
{
    for (const struct partial *d = f->partial; d < f->partial + f->partial_count; d++)
        if (d->state != first && d->state != second)
            return false;
    return true;
}

/* The tangents must be a triangular factor of the covariance, and nothing else. A saltation matrix
 * could couple states that the Jacobian does not. */
static bool may_have_background(const struct program *p, const struct system *s)
{
    return p->state_count > BACKGROUND_STATES && p->state_count <= TANGENT_BLOCK &&
           !s->observers.needs_growth && !s->needs_all_tangents &&
           (p->is_smooth || (!p->has_state_crossings && s->model->event_count == 0));
}

static void find_background(struct program *p)
{
    for (size_t i = 0; i < p->state_count; i++)
        for (size_t j = 0; j < i && !p->has_background; j++)
            if (depends_only_on(&p->rhs[i], i, j) && depends_only_on(&p->rhs[j], i, j))
                p->has_background = p->jacobian[i].is_background = p->jacobian[j].is_background =
                    true;
}

static void permute_states(struct program *p)
{
    size_t next_background = 0, next = p->has_background ? BACKGROUND_STATES : 0;
    p->permutation = mem_alloc(p->state_count + 1, sizeof *p->permutation);
    for (size_t i = 0; i < p->state_count; i++) {
        p->jacobian[i].factor_row = p->jacobian[i].is_background ? next_background++ : next++;
        p->permutation[p->jacobian[i].factor_row] = i;
    }
}

/* The partials by the background come first, and then those of higher degree. */
static bool precedes(const struct program *p, const struct partial *a, const struct partial *b)
{
    const bool is_background = p->jacobian[a->state].is_background;
    return is_background != p->jacobian[b->state].is_background ? is_background
                                                                : a->terms > b->terms;
}

static void sort_partials(const struct program *p, struct function *f)
{
    for (size_t j = 1; j < f->partial_count; j++) {
        struct partial d = f->partial[j], *place = &f->partial[j];
        for (; place > f->partial && precedes(p, &d, place - 1); place--)
            *place = place[-1];
        *place = d;
    }
}

static struct term_list list_terms(struct program *p, const struct partial *partial, size_t count)
{
    struct term_list list = {.partial = partial, .partial_count = count, .first = p->term_count};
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

static void list_row(struct program *p, struct function *f, struct jacobian_row *r)
{
    size_t count = 0;
    sort_partials(p, f);
    for (size_t j = 0; !r->is_background && j < f->partial_count; j++)
        count += p->jacobian[f->partial[j].state].is_background;
    r->coupling = list_terms(p, f->partial, count);
    r->own = list_terms(p, f->partial + count, f->partial_count - count);
}

void jacobian_list_terms(struct program *p, const struct system *s)
{
    p->jacobian = mem_alloc(p->state_count + 1, sizeof *p->jacobian);
    if (may_have_background(p, s))
        find_background(p);
    permute_states(p);
    for (size_t i = 0; i < p->state_count; i++)
        list_row(p, &p->rhs[i], &p->jacobian[i]);
    FOR_PAIRS (pair, p)
        if (pair->integral != NO_INDEX)
            p->jacobian[pair->integral].is_integral =
                p->jacobian[pair->integral].own.partial_count == 1;
}
