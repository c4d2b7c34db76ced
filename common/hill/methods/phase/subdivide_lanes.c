/* Near turning points every point has its own: there the lanes of a vector are each on a stretch of
 * its own, so that none of them waits for the others. */
#include "common/hill/methods/phase/internal.h"

#include "common/base/arena.h"
#include <math.h>
#include <string.h>

enum { FEW_LANES = 2 }; /* are faster one by one, with several stretches at a time */

/* The lane's next stretch was crossed; returns whether there is another. */
static int next_stretch(struct phase_lane *s)
{
    s->t0 = s->end[--s->count];
    return s->count > 0;
}

/* Puts the first half on top; 0 when there is no middle. */
static int halve(struct phase_lane *s)
{
    int top = s->count - 1, depth = s->depth[top];
    double end = s->end[top], middle = s->t0 + (end - s->t0) / 2;
    if (!(middle > s->t0 && middle < end) || depth >= PHASE_DEPTH)
        return 0;
    s->depth[top] = (uint8_t)(depth + 1);
    s->depth[top + 1] = (uint8_t)(depth + 1);
    s->end[top + 1] = middle;
    s->count++;
    return 1;
}

/* The current stretches of up to PHASE_BLOCK lanes: solved[i] tells how. */
static void solve_block(struct phase_work *w, const struct phase_atom *atom, const uint16_t *lane,
                        size_t n, int force, double (*out)[LANES], int64_t *solved)
{
    _Alignas(64) double t0[PHASE_BLOCK], t1[PHASE_BLOCK], a[PHASE_BLOCK];
    struct phase_block block;
    for (size_t i = 0; i < PHASE_BLOCK; i++) {
        size_t k = lane[i < n ? i : n - 1];
        t0[i] = w->lane[k].t0;
        t1[i] = w->lane[k].end[w->lane[k].count - 1];
        a[i] = w->a[k];
    }
    w->coefficients_kernel->fill(atom, w->q, t0, t1, &block);
    w->kernel->solve_each(&w->p->tables, &block, n, a, w->target, force, out, solved);
    w->visits += (double)n;
}

/* One step of a block of lanes; returns how many of them have something left to do, listed in
 * still[]. */
static size_t step(struct phase_work *w, const struct phase_atom *atom, const uint16_t *lane,
                   size_t n, uint16_t *still)
{
    _Alignas(64) double out[PHASE_ENTRIES][LANES];
    _Alignas(64) int64_t solved[LANES], one[LANES];
    size_t left = 0;
    solve_block(w, atom, lane, n, 0, out, solved);
    for (size_t i = 0; i < n; i++) {
        struct phase_lane *s = &w->lane[lane[i]];
        int goes_on = 1;
        if (solved[i] != 0) {
            phase_subdivide_append(w, lane[i], &out[0][i], LANES, solved[i]);
            goes_on = next_stretch(s);
        } else if (!halve(s)) {
            _Alignas(64) double last[PHASE_ENTRIES][LANES];
            solve_block(w, atom, lane + i, 1, 1, last, one);
            phase_subdivide_append(w, lane[i], last[0], LANES, one[0]);
            goes_on = next_stretch(s);
        }
        if (goes_on)
            still[left++] = lane[i];
    }
    return left;
}

/* ---- one lane, whose stretches fill the block ---- */

/* Consecutive stretches of the same depth. */
struct run {
    size_t count;
    int depth;
    double joint[PHASE_BLOCK + 1];
    double entry[PHASE_BLOCK][PHASE_ENTRIES];
    int64_t solved[PHASE_BLOCK];
};

/* Not inlined, to keep its arrays out of the recursion's frames. */
__attribute__((noinline)) static void solve_run(struct phase_work *w, const struct phase_atom *atom,
                                                size_t lane, int force, struct run *r)
{
    _Alignas(64) double t0[PHASE_BLOCK], t1[PHASE_BLOCK], a[PHASE_BLOCK], out[PHASE_ENTRIES][LANES];
    _Alignas(64) int64_t solved[LANES];
    struct phase_block block;
    cancel_poll();
    for (size_t i = 0; i < PHASE_BLOCK; i++) {
        const size_t k = i < r->count ? i : r->count - 1;
        t0[i] = r->joint[k];
        t1[i] = r->joint[k + 1];
        a[i] = w->a[lane];
    }
    w->coefficients_kernel->fill(atom, w->q, t0, t1, &block);
    w->kernel->solve_each(&w->p->tables, &block, r->count, a, w->target, force, out, solved);
    w->visits += (double)r->count;
    for (size_t i = 0; i < r->count; i++) {
        r->solved[i] = solved[i];
        for (int e = 0; e < PHASE_ENTRIES; e++)
            r->entry[i][e] = out[e][i];
    }
}

/* Adds both halves of stretch i of r to `halves`, if it has a middle and they have room. */
static bool add_halves(const struct run *r, size_t i, struct run *halves)
{
    const double t0 = r->joint[i], t1 = r->joint[i + 1], middle = t0 + (t1 - t0) / 2;
    if (!(middle > t0 && middle < t1) || r->depth >= PHASE_DEPTH || halves->count == PHASE_BLOCK)
        return false;
    halves->joint[++halves->count] = middle;
    halves->joint[++halves->count] = t1;
    return true;
}

/* Crosses the stretches of r. The halves of adjacent ones that are too long are tried together. */
static void cross_run(struct phase_work *w, const struct phase_atom *atom, size_t lane,
                      const struct run *r)
{
    for (size_t i = 0; i < r->count;) {
        if (r->solved[i] != 0) {
            phase_subdivide_append(w, lane, r->entry[i], 1, r->solved[i]);
            i++;
            continue;
        }
        struct run next = {.depth = r->depth + 1, .joint = {r->joint[i]}};
        while (i < r->count && r->solved[i] == 0 && add_halves(r, i, &next))
            i++;
        const int is_forced = next.count == 0;
        if (is_forced)
            next.joint[++next.count] = r->joint[++i];
        solve_run(w, atom, lane, is_forced, &next);
        if (is_forced)
            phase_subdivide_append(w, lane, next.entry[0], 1, next.solved[0]);
        else
            cross_run(w, atom, lane, &next);
    }
}

void phase_subdivide_lanes(struct phase_work *w, double t0, double t1, int depth,
                           const uint16_t *lane, size_t n)
{
    struct phase_atom atom;
    uint16_t now[STRIP], still[STRIP];
    phase_coefficients_find_atom(w->p, t0, &atom);
    if (n <= FEW_LANES) {
        for (size_t i = 0; i < n; i++)
            cross_run(w, &atom, lane[i],
                      &(struct run){.count = 1, .depth = depth, .joint = {t0, t1}});
        return;
    }
    for (size_t i = 0; i < n; i++) {
        struct phase_lane *s = &w->lane[lane[i]];
        s->t0 = t0;
        s->end[0] = t1;
        s->depth[0] = (uint8_t)depth;
        s->count = 1;
        /* It has been tried as a whole. */
        halve(s);
    }
    memcpy(now, lane, n * sizeof *now);
    while (n > 0 && !(w->visits > w->limit)) {
        cancel_poll();
        size_t left = 0;
        for (size_t at = 0; at < n; at += PHASE_BLOCK)
            left +=
                step(w, &atom, now + at, n - at < PHASE_BLOCK ? n - at : PHASE_BLOCK, still + left);
        memcpy(now, still, left * sizeof *now);
        n = left;
    }
}
