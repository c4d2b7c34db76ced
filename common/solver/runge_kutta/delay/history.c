/* See history.h. */
#include "common/solver/runge_kutta/delay/history.h"

#include "common/base/buf.h"
#include <string.h>

enum { FIRST_CAPACITY = 4, KEPT_BYTES = 1 << 18 };

static void resize(struct history *h, size_t capacity)
{
    h->piece = mem_resize(h->piece, capacity, sizeof *h->piece);
    h->coefficient = mem_resize(h->coefficient, capacity * h->stride, sizeof *h->coefficient);
    h->mask = capacity - 1;
}

/* An odd stride spreads the pieces of a source over the sets of the cache. */
void history_init(struct history *h, size_t sources, size_t terms)
{
    *h = (struct history){.sources = sources,
                          .stride = (sources | 1) * PIECE_TERMS,
                          .cursor = mem_alloc(terms, sizeof *h->cursor),
                          .rest = mem_alloc(sources, sizeof *h->rest)};
    resize(h, FIRST_CAPACITY);
}

void history_fini(struct history *h)
{
    mem_free(h->piece);
    mem_free(h->coefficient);
    mem_free(h->cursor);
    mem_free(h->rest);
}

void history_clear(struct history *h, size_t terms)
{
    if (history_count_bytes(h, h->mask + 1) > KEPT_BYTES)
        resize(h, FIRST_CAPACITY);
    h->first = h->end = 0;
    memset(h->cursor, 0, terms * sizeof *h->cursor);
}

double *history_open_trial(struct history *h, double start, double end, double sharpness)
{
    h->piece[h->end & h->mask] = (struct piece){start, end, 1 / (end - start), sharpness};
    return history_find_polynomial(h, h->end, 0);
}

void history_expand_trial(struct history *h, double origin, double ratio, size_t terms)
{
    for (size_t source = 0; source < h->sources; source++) {
        double *c = history_find_polynomial(h, h->end, source), power = 1;
        for (size_t j = 0; origin != 0 && j < terms; j++)
            for (size_t i = PIECE_TERMS - 1; i-- > j;)
                c[i] += origin * c[i + 1];
        for (size_t i = 0; i < PIECE_TERMS; i++, power *= ratio)
            c[i] = i < terms ? c[i] * power : 0;
    }
}

/* The ring is full. A piece moves to the new half if its number has the new bit of the mask. */
static void enlarge(struct history *h)
{
    const size_t capacity = h->mask + 1;
    resize(h, 2 * capacity);
    for (size_t number = h->first; number < h->end; number++) {
        const size_t place = number & (capacity - 1);
        if ((number & capacity) == 0)
            continue;
        h->piece[place + capacity] = h->piece[place];
        memcpy(history_find_polynomial(h, number, 0), h->coefficient + place * h->stride,
               h->sources * PIECE_TERMS * sizeof *h->coefficient);
    }
}

void history_append_trial(struct history *h, double oldest)
{
    h->end++;
    while (history_find_piece(h, h->first)->end < oldest)
        h->first++;
    if (h->end - h->first > h->mask)
        enlarge(h);
}

void history_scale(struct history *h, size_t first, double factor)
{
    for (size_t number = h->first; number < h->end; number++) {
        double *c = history_find_polynomial(h, number, first);
        for (size_t i = 0; i < (h->sources - first) * PIECE_TERMS; i++)
            c[i] *= factor;
    }
}
