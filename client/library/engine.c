#include "client/library/engine.h"

#include "common/base/arena.h"
#include "common/base/buf.h"
#include <float.h>
#include <math.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SIDE   64   /* values of each axis that an engine for points is planned for */
#define SHELLS 1025 /* [-1, 1], and from one power of 4 to the next on either side */

enum { WAITING = 64 }; /* more threads than that make their workspaces anew */

struct workspace {
    struct arena arena; /* of the solver's memory */
    struct solver *solver;
};

struct shelf {
    _Atomic(struct workspace *) space[WAITING];
};

struct engine {
    struct engine *next;
    unsigned number; /* of its range */
    double *times;   /* of a curve */
    size_t time_count;
    struct sweep *sweep;
    struct shelf *shelf;
};

/* ---- workspaces ---- */

static struct workspace *take_space(struct shelf *shelf)
{
    for (size_t i = 0; i < WAITING; i++) {
        struct workspace *w = NULL;
        if (atomic_load_explicit(&shelf->space[i], memory_order_relaxed))
            w = atomic_exchange(&shelf->space[i], NULL);
        if (w)
            return w;
    }
    return calloc(1, sizeof(struct workspace));
}

static void destroy_space(struct workspace *w)
{
    if (w)
        arena_fini(&w->arena);
    mem_free(w);
}

static void put_space(struct shelf *shelf, struct workspace *w)
{
    for (size_t i = 0; i < WAITING; i++) {
        struct workspace *none = NULL;
        if (atomic_compare_exchange_strong(&shelf->space[i], &none, w))
            return;
    }
    destroy_space(w);
}

struct call {
    const struct engine *engine;
    struct workspace *space;
    void (*work)(struct solver *solver, void *arg);
    void *arg;
};

static int run_call(void *arg, struct err *err)
{
    const struct call *c = arg;
    (void)err;
    if (!c->space->solver)
        c->space->solver = solver_create(c->engine->sweep);
    c->work(c->space->solver, c->arg);
    return 0;
}

int engine_work(const struct engine *e, void (*work)(struct solver *solver, void *arg), void *arg,
                struct err *err)
{
    struct call c = {e, take_space(e->shelf), work, arg};
    if (!c.space)
        return arena_no_memory(err);
    if (arena_run(&c.space->arena, run_call, &c, err) != 0) {
        mem_free(c.space);
        return -1;
    }
    put_space(e->shelf, c.space);
    return 0;
}

const struct sweep *engine_sweep(const struct engine *e)
{
    return e->sweep;
}

void engine_take(const struct engine *e, size_t count, const double *const label[2], double *room,
                 const double *taken[2])
{
    sweep_take(e->sweep, count, label, room, taken);
}

/* ---- ranges ---- */

/* Shell 0 is [-1, 1], shell 2 n - 1 from 4^(n - 1) to 4^n, shell 2 n the same below 0. The narrower
 * a range, the fewer terms its points take. */
static unsigned find_shell(double x)
{
    uint64_t bits;
    memcpy(&bits, &x, sizeof bits);
    bits = (bits & INT64_MAX) + ((1ull << 52) - 1);
    int exponent = (int)(bits >> 52) - 1023; /* |x| <= 2^exponent, the least such power */
    return (exponent > 0) * ((unsigned)(exponent + 1) / 2 * 2 - (x > 0)); /* no branch to guess */
}

static void set_shell(struct engine_range *r, int axis, unsigned shell)
{
    int power = ((int)shell + 1) / 2 * 2;
    double high = fmin(ldexp(1, power), DBL_MAX), low = shell > 0 ? ldexp(1, power - 2) : -1;
    r->low[axis] = shell % 2 || shell == 0 ? low : -high;
    r->high[axis] = shell % 2 || shell == 0 ? high : -low;
}

/* The range that the number stands for: 0 is the grid's, for all that lies in it, else a shell of
 * each axis. */
static struct engine_range range_of(const struct engine_list *l, unsigned number)
{
    struct engine_range r = l->grid;
    if (number > 0) {
        set_shell(&r, 0, (number - 1) / SHELLS);
        set_shell(&r, 1, (number - 1) % SHELLS);
    }
    return r;
}

unsigned engine_list_number(const struct engine_list *l, double q, double a)
{
    const struct engine_range *g = &l->grid;
    if (q >= g->low[0] && q <= g->high[0] && a >= g->low[1] && a <= g->high[1])
        return 0;
    return 1 + SHELLS * find_shell(q) + find_shell(a);
}

/* ---- making engines ---- */

/* What an engine is made for. */
struct order {
    const struct sweep_spec *job;
    bool whole_grid;
    unsigned number;
    struct engine_range range;
    const double *times;
    size_t time_count;
    struct engine *engine; /* the outcome; NULL: refused */
    struct err *err;
};

static void fill_axis(double low, double high, double *axis)
{
    for (int i = 0; i < SIDE; i++)
        axis[i] = low + (high - low) * i / (SIDE - 1);
    axis[SIDE - 1] = high;
}

/* The outputs of a curve. The texts follow the array. */
static struct output_text *list_values(size_t time_count, size_t lead)
{
    enum { LONGEST = 32 };
    struct output_text *out = mem_alloc(2 * time_count, sizeof *out + LONGEST);
    char *text = (char *)(out + 2 * time_count);
    for (size_t k = 0; k < 2 * time_count; k++, text += LONGEST) {
        const char *what = k < time_count ? "z" : "dz";
        snprintf(text, LONGEST, "%s(t[%zu])", what, lead + k % time_count);
        out[k] = (struct output_text){what, text};
    }
    return out;
}

/* Returns the outputs, owned. */
static struct output_text *ask_for_curve(const struct order *o, struct sweep_spec *spec,
                                         double *times)
{
    size_t lead = o->times[0] > o->job->times[0]; /* the solution begins before the curve */
    double last = o->times[o->time_count - 1];
    times[0] = o->job->times[0];
    memcpy(times + lead, o->times, o->time_count * sizeof *times);
    struct output_text *outputs = list_values(o->time_count, lead);
    spec->times = times;
    spec->time_count = lead + o->time_count;
    spec->outputs = outputs;
    spec->output_count = 2 * o->time_count;
    /* A formula goes on after w.t, which ends where the job needs no more of it. */
    if (!spec->f && spec->table_count == 0 && spec->period == 0 && last > spec->w_to)
        spec->w_to = last;
    return outputs;
}

static int make_sweep(const struct order *o, struct engine *e, struct err *err)
{
    struct sweep_spec spec = *o->job;
    struct output_text *outputs = NULL;
    double axis[2][SIDE], *times = NULL;
    e->number = o->number;
    if (!o->whole_grid && isfinite(o->range.low[0])) {
        fill_axis(o->range.low[0], o->range.high[0], axis[0]);
        fill_axis(o->range.low[1], o->range.high[1], axis[1]);
        spec.q = axis[0];
        spec.a = axis[1];
        spec.q_count = spec.a_count = SIDE;
        spec.q_label.is_range = spec.a_label.is_range = true;
    }
    if (!o->whole_grid) {
        spec.method = SWEEP_POINT;
        spec.q_blocks = spec.a_blocks = 1;
    }
    if (o->times) {
        times = mem_alloc(o->time_count + 1, sizeof *times);
        outputs = ask_for_curve(o, &spec, times);
    }
    int rc = sweep_create(&spec, &e->sweep, err);
    mem_free(outputs);
    mem_free(times);
    return rc;
}

static void destroy_engine(struct engine *e)
{
    for (size_t i = 0; e->shelf && i < WAITING; i++)
        destroy_space(atomic_load(&e->shelf->space[i]));
    mem_free(e->shelf);
    sweep_destroy(e->sweep);
    mem_free(e->times);
    mem_free(e);
}

static int make_engine(void *arg, struct err *err)
{
    struct order *o = arg;
    struct engine *e = mem_alloc(1, sizeof *e);
    if (make_sweep(o, e, err) != 0)
        return -1;
    e->shelf = mem_alloc(1, sizeof *e->shelf);
    if (o->times) {
        e->times = mem_alloc(o->time_count, sizeof *e->times);
        memcpy(e->times, o->times, o->time_count * sizeof *e->times);
        e->time_count = o->time_count;
    }
    o->engine = e;
    return 0;
}

/* ---- lists ---- */

static struct engine *order_engine(struct order *o)
{
    struct arena arena = {0};
    if (arena_run(&arena, make_engine, o, o->err) != 0)
        return NULL;
    arena_release(&arena);
    return o->engine;
}

static const struct engine *add_engine(struct engine_list *l, struct engine *e)
{
    if (!e)
        return NULL;
    e->next = atomic_load(&l->first);
    while (!atomic_compare_exchange_weak(&l->first, &e->next, e))
        ; /* another thread may add the same one: two do no harm */
    return e;
}

const struct engine *engine_list_add(struct engine_list *l, const struct sweep_spec *job,
                                     struct err *err)
{
    struct order o = {.job = job, .whole_grid = true, .err = err};
    struct engine *e = order_engine(&o);
    if (e)
        sweep_range(e->sweep, l->grid.low, l->grid.high);
    return add_engine(l, e);
}

const struct engine *engine_list_find(struct engine_list *l, const struct sweep_spec *job, double q,
                                      double a, struct err *err)
{
    unsigned number = engine_list_number(l, q, a);
    for (const struct engine *e = atomic_load(&l->first); e; e = e->next)
        if (e->number == number)
            return e;
    struct order o = {.job = job, .number = number, .range = range_of(l, number), .err = err};
    return add_engine(l, order_engine(&o));
}

struct engine *engine_list_take_curve(struct engine_list *l, const struct sweep_spec *job, double q,
                                      double a, const double *times, size_t time_count,
                                      struct err *err)
{
    unsigned number = engine_list_number(l, q, a);
    struct order o = {job, false, number, range_of(l, number), times, time_count, NULL, err};
    for (size_t i = 0; i < ENGINE_CURVES; i++) {
        struct engine *e = atomic_exchange(&l->curve[i], NULL);
        if (e && e->number == number && e->time_count == time_count &&
            memcmp(times, e->times, time_count * sizeof *times) == 0)
            return e;
        if (e)
            engine_list_put_curve(l, e);
    }
    return order_engine(&o);
}

/* The one that was put back first makes room. */
void engine_list_put_curve(struct engine_list *l, struct engine *e)
{
    for (size_t i = 0; e && i < ENGINE_CURVES; i++)
        e = atomic_exchange(&l->curve[i], e);
    if (e)
        destroy_engine(e);
}

void engine_list_fini(struct engine_list *l)
{
    for (struct engine *e = atomic_load(&l->first), *next; e; e = next) {
        next = e->next;
        destroy_engine(e);
    }
    for (size_t i = 0; i < ENGINE_CURVES; i++)
        if (atomic_load(&l->curve[i]))
            destroy_engine(atomic_load(&l->curve[i]));
}
