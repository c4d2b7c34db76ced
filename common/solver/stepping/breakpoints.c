/* See breakpoints.h. Equal times are merged when they are passed. */
#include "common/solver/stepping/breakpoints.h"

#include "common/base/extremes.h"
#include "common/base/search.h"
#include <math.h>
#include <string.h>

#define ORDER_MAX    8 /* that of the steps */
#define SMOOTH_ORDER 5 /* from which the usual estimate of the local error suffices */
#define BUDGET       4 /* see is_affordable */

/* Frequent kinks or jumps each have few breakpoints, but would never let the steps grow. */
#define PENDING_WEIGHT 4

static struct breakpoint *list_entries(const struct breakpoints *b, size_t *count)
{
    *count = b->heap.len / sizeof(struct breakpoint);
    return (void *)b->heap.data;
}

static void push(struct breakpoints *b, struct breakpoint x)
{
    size_t count;
    buf_grow(&b->heap, sizeof x);
    struct breakpoint *entry = list_entries(b, &count);
    size_t i = count - 1;
    for (; i > 0 && x.time < entry[(i - 1) / 2].time; i = (i - 1) / 2)
        entry[i] = entry[(i - 1) / 2];
    entry[i] = x;
}

static struct breakpoint pop(struct breakpoints *b)
{
    size_t count, i = 0;
    b->heap.len -= sizeof(struct breakpoint);
    struct breakpoint *entry = list_entries(b, &count);
    const struct breakpoint first = entry[0], last = entry[count];
    for (size_t child = 1; child < count; i = child, child = 2 * i + 1) {
        child += child + 1 < count && entry[child + 1].time < entry[child].time;
        if (last.time <= entry[child].time)
            break;
        entry[i] = entry[child];
    }
    entry[i] = last;
    return first;
}

void breakpoints_start(struct breakpoints *b, const double *lag, size_t count, double tolerance,
                       double end)
{
    buf_clear(&b->heap);
    b->lag = memcpy(mem_resize(b->lag, count, sizeof *lag), lag, count * sizeof *lag);
    qsort(b->lag, count, sizeof *lag, compare_doubles);
    b->lag_count = 0;
    for (size_t j = 0; j < count; j++)
        if (b->lag[j] > (b->lag_count > 0 ? b->lag[b->lag_count - 1] : 0))
            b->lag[b->lag_count++] = b->lag[j];
    b->tolerance = tolerance;
    b->end = end;
    b->rough_until = -INFINITY;
}

void breakpoints_fini(struct breakpoints *b)
{
    buf_fini(&b->heap);
    mem_free(b->lag);
}

void breakpoints_add_jump(struct breakpoints *b, struct breakpoint jump)
{
    if (jump.time - jump.time_error <= b->end)
        push(b, jump);
}

/* The steps across unlisted breakpoints of the order p have a length that is proportional to
 * tolerance^(1 / (p + 1)). Listing them pays while they are no denser than those steps. */
static bool is_affordable(const struct breakpoints *b, int order, int generation)
{
    size_t pending;
    double count = 1, excess = b->tolerance;
    list_entries(b, &pending);
    for (int g = 1; g <= generation; g++)
        count *= ((double)b->lag_count + g) / g;
    for (int p = 0; p <= (order > 2 ? order : 2); p++)
        excess *= find_greater(count, PENDING_WEIGHT * (double)pending) / BUDGET;
    return excess <= 1;
}

/* `x` describes the successors, but has the time of their cause. */
static void add_successors(struct breakpoints *b, struct breakpoint x)
{
    const double time = x.time;
    if (x.order > ORDER_MAX || b->lag_count == 0)
        return;
    if (is_affordable(b, x.order, x.generation)) {
        for (size_t j = 0; j < b->lag_count && time + b->lag[j] < b->end; j++) {
            x.time = time + b->lag[j];
            push(b, x);
        }
    } else if (x.order < SMOOTH_ORDER) {
        const double duration = (SMOOTH_ORDER - x.order) * b->lag[b->lag_count - 1];
        b->rough_until = find_greater(time + duration, b->rough_until);
    }
}

void breakpoints_add_cause(struct breakpoints *b, double time, double time_error, int order)
{
    add_successors(b, (struct breakpoint){time, time_error, .order = order, .generation = 1});
}

struct breakpoint breakpoints_pass(struct breakpoints *b, double time, double slack, double reach)
{
    struct breakpoint all = {.time = time, .order = NO_BREAKPOINT};
    for (const struct breakpoint *next = breakpoints_find_next(b);
         next != NULL && next->time <= time + (next->order > 0 ? reach : slack);
         next = breakpoints_find_next(b)) {
        const struct breakpoint x = pop(b);
        if (x.order < all.order || (x.order == all.order && x.generation < all.generation)) {
            all.order = x.order;
            all.generation = x.generation;
        }
        all.time_error = find_greater(x.time_error + fabs(x.time - time), all.time_error);
        all.shift = fabs(x.shift) > fabs(all.shift) ? x.shift : all.shift;
    }
    if (all.order != NO_BREAKPOINT)
        add_successors(b, (struct breakpoint){time, all.order == 0 ? all.time_error : 0, 0,
                                              all.order + 1, all.generation + 1});
    return all;
}
