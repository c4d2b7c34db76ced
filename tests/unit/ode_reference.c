#include "tests/unit/ode_reference.h"

#include "common/expr/scope.h"
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef long double real;

#define ORDER     28
#define INPUTS    5
#define LOOKS     24     /* at the side of a switch within a step */
#define NEAR      1e-16L /* of an argument in the units of a job: 0 */
#define STEP_MOST 20000
#define NOTHING   1e-300L /* less than a double needs to be judged */

typedef long double function(long double);

/* What a step of the expression may be. */
enum operation {
    /* sums and products */
    ADD,
    SUB,
    NEG,
    MUL,
    DIV,
    /* by their differential equations */
    SQRT,
    EXP,
    SIN,
    COS,
    SINH,
    COSH,
    TANH,
    POW,
    /* integrals of x' over something */
    LOG,
    LOG1P,
    ATAN,
    ATANH,
    ASIN,
    ACOS,
    ASINH,
    ACOSH,
    /* switches */
    ABS,
    SIGN,
    STEP,
    MIN,
    MAX,
    FLOOR,
    CEIL,
    ROUND,
    MOD,
    OPERATIONS
};

static const char *const operation_names[OPERATIONS] = {
    [ADD] = "add",     [SUB] = "sub",     [NEG] = "neg",   [MUL] = "mul",     [DIV] = "div",
    [SQRT] = "sqrt",   [EXP] = "exp",     [SIN] = "sin",   [COS] = "cos",     [SINH] = "sinh",
    [COSH] = "cosh",   [TANH] = "tanh",   [POW] = "pow",   [LOG] = "log",     [LOG1P] = "log1p",
    [ATAN] = "atan",   [ATANH] = "atanh", [ASIN] = "asin", [ACOS] = "acos",   [ASINH] = "asinh",
    [ACOSH] = "acosh", [ABS] = "abs",     [SIGN] = "sign", [STEP] = "step",   [MIN] = "min",
    [MAX] = "max",     [FLOOR] = "floor", [CEIL] = "ceil", [ROUND] = "round", [MOD] = "mod"};

/* A power series in time: that of an input or constant, or of an operation and its helpers. */
struct series {
    real c[ORDER + 2], one[ORDER + 2], two[ORDER + 2];
    int degree; /* from here on c is 0 */
    enum operation operation;
    const struct series *x, *y; /* its operands */
    real side;                  /* sign, or whole number, of what `one` is the argument of */
    int is_switch;
};

struct state {
    size_t count;
    struct series input[INPUTS], *value, *constant;
    const struct series *ddz;
};

/* ---- sums ---- */

static int least(int a, int b)
{
    return a < b ? a : b;
}

/* sum of x_j y_(k-j) over from <= j <= to, in two parts that go side by side */
static real sum_products(const real *x, const real *y, int k, int from, int to)
{
    real even = 0, odd = 0;
    int j = from;
    for (; j < to; j += 2) {
        even += x[j] * y[k - j];
        odd += x[j + 1] * y[k - j - 1];
    }
    return j == to ? even + odd + x[j] * y[k - j] : even + odd;
}

static real product(const struct series *x, const struct series *y, int k)
{
    int from = k > y->degree ? k - y->degree : 0;
    return sum_products(x->c, y->c, k, from, least(k, x->degree));
}

/* sum of j x_j y_(k-j) over 1 <= j <= last */
static real weighted(const real *x, const real *y, int k, int last)
{
    real s = 0;
    for (int j = 1; j <= last; j++)
        s += (real)j * x[j] * y[k - j];
    return s;
}

/* f_k of f' = x' u */
static real integrate(const struct series *x, const real *u, int k)
{
    return weighted(x->c, u, k, least(k, x->degree)) / k;
}

/* f^2 = x */
static void square_root(const real *x, real *f, int k)
{
    f[k] = k == 0 ? sqrtl(x[0]) : (x[k] - sum_products(f, f, k, 1, k - 1)) / (2 * f[0]);
}

/* sign -1: sine and cosine; 1: the hyperbolic ones */
static void turn(const struct series *x, real *s, real *c, int k, int sign)
{
    function *first = sign < 0 ? sinl : sinhl, *second = sign < 0 ? cosl : coshl;
    s[k] = k == 0 ? first(x->c[0]) : integrate(x, c, k);
    c[k] = k == 0 ? second(x->c[0]) : sign * integrate(x, s, k);
}

/* x^y, y constant */
static void power(const real *x, real y, real *f, int k)
{
    if (k == 0) {
        f[0] = powl(x[0], y);
        return;
    }
    real s = 0;
    for (int j = 1; j <= k; j++)
        s += (y * j - (k - j)) * x[j] * f[k - j];
    f[k] = x[0] == 0 ? 0 : s / (k * x[0]);
}

static real quotient(const real *f, const struct series *x, const struct series *y, int k)
{
    int from = k > y->degree ? k - y->degree : 0;
    return (x->c[k] - sum_products(f, y->c, k, from, k - 1)) / y->c[0];
}

/* ---- operations ---- */

static real pick(const struct series *v, real yes, real no)
{
    return v->side >= 0 ? yes : no;
}

/* f' u = x' sign, u or its square being a polynomial in x */
static void by_integral(struct series *v, const struct series *x, int k)
{
    static const struct {
        function *start;
        real constant, square, linear;
        int root, sign;
    } table[OPERATIONS] = {[LOG] = {logl, 0, 0, 1, 0, 1},     [LOG1P] = {log1pl, 1, 0, 1, 0, 1},
                           [ATAN] = {atanl, 1, 1, 0, 0, 1},   [ATANH] = {atanhl, 1, -1, 0, 0, 1},
                           [ASIN] = {asinl, 1, -1, 0, 1, 1},  [ACOS] = {acosl, 1, -1, 0, 1, -1},
                           [ASINH] = {asinhl, 1, 1, 0, 1, 1}, [ACOSH] = {acoshl, -1, 1, 0, 1, 1}};
    const int i = v->operation;
    const real *u = table[i].root ? v->two : v->one;
    v->one[k] = table[i].linear * x->c[k] + (k == 0 ? table[i].constant : 0);
    if (table[i].square != 0)
        v->one[k] += table[i].square * product(x, x, k);
    if (table[i].root)
        square_root(v->one, v->two, k);
    v->c[k] = k == 0 ? table[i].start(x->c[0])
                     : (table[i].sign * k * x->c[k] - weighted(v->c, u, k, k - 1)) / (k * u[0]);
}

static void by_switch(struct series *v, const real *x, const real *y, int k)
{
    enum operation o = v->operation;
    int is_first = k == 0;
    v->is_switch = o >= FLOOR ? 2 : 1;
    v->one[k] = x[k];
    switch (o) {
    case MOD: /* by a constant */
        v->one[k] = x[k] / y[0];
        v->c[k] = x[k] - (is_first ? v->side * y[0] : 0);
        break;
    case CEIL:
        v->one[k] = -x[k];
        v->c[k] = is_first ? -v->side : 0;
        break;
    case FLOOR:
    case ROUND:
        v->one[k] += is_first && o == ROUND ? 0.5L : 0;
        v->c[k] = is_first ? v->side : 0;
        break;
    case MIN:
    case MAX:
        v->one[k] = x[k] - y[k];
        v->c[k] = o == MAX ? pick(v, x[k], y[k]) : pick(v, y[k], x[k]);
        break;
    case ABS:
        v->c[k] = v->side * x[k];
        break;
    default:
        v->c[k] = !is_first ? 0 : o == SIGN ? v->side : pick(v, 1, 0);
    }
}

static void operate(struct series *v, int k)
{
    const struct series *x = v->x, *y = v->y;
    real *f = v->c;
    switch (v->operation) {
    case ADD:
        f[k] = x->c[k] + y->c[k];
        break;
    case SUB:
        f[k] = x->c[k] - y->c[k];
        break;
    case NEG:
        f[k] = -x->c[k];
        break;
    case MUL:
        f[k] = product(x, y, k);
        break;
    case DIV:
        f[k] = quotient(f, x, y, k);
        break;
    case SQRT:
        square_root(x->c, f, k);
        break;
    case EXP:
        f[k] = k == 0 ? expl(x->c[0]) : integrate(x, f, k);
        break;
    case SIN:
        turn(x, f, v->one, k, -1);
        break;
    case COS:
        turn(x, v->one, f, k, -1);
        break;
    case SINH:
        turn(x, f, v->one, k, 1);
        break;
    case COSH:
        turn(x, v->one, f, k, 1);
        break;
    case TANH: /* f' = (1 - f^2) x' */
        f[k] = k == 0 ? tanhl(x->c[0]) : integrate(x, v->one, k);
        v->one[k] = (k == 0) - sum_products(f, f, k, 0, k);
        break;
    case POW:
        power(x->c, y->c[0], f, k);
        break;
    default:
        v->operation >= ABS ? by_switch(v, x->c, y->c, k) : by_integral(v, x, k);
    }
}

/* ---- ddz as a series ---- */

/* Order k of all operations; returns that of ddz. */
static real expand_order(struct state *s, int k)
{
    for (size_t i = 0; i < s->count; i++)
        if (k <= s->value[i].degree)
            operate(&s->value[i], k);
    return s->ddz->c[k];
}

static void expand(struct state *s)
{
    struct series *z = &s->input[1], *dz = &s->input[2];
    for (int k = 0; k <= ORDER; k++) {
        real f = expand_order(s, k);
        z->c[k + 1] = dz->c[k] / (k + 1);
        dz->c[k + 1] = f / (k + 1);
    }
}

static enum operation find_operation(const char *name)
{
    for (enum operation i = 0; i < OPERATIONS; i++)
        if (strcmp(name, operation_names[i]) == 0)
            return i;
    fprintf(stderr, "reference: no %s\n", name);
    abort();
}

/* What a series of a polynomial is: most operations are by a constant or by time. */
static int find_degree(const struct series *v)
{
    int x = v->x->degree, y = v->y->degree;
    switch (v->operation) {
    case NEG:
        return x;
    case ADD:
    case SUB:
        return x > y ? x : y;
    case MUL:
        return least(x + y, ORDER + 1);
    case DIV:
        return y == 0 ? x : ORDER + 1;
    default:
        return x == 0 && y == 0 ? 0 : ORDER + 1;
    }
}

static const struct series *add_step(struct state *s, enum operation operation,
                                     const struct series *x, const struct series *y)
{
    struct series *v = &s->value[s->count++];
    v->operation = operation;
    v->x = x;
    v->y = y;
    v->degree = find_degree(v);
    return v;
}

/* x^n by multiplications */
static const struct series *add_power(struct state *s, const struct series *x, int n)
{
    const struct series *f = x;
    s->constant->c[0] = 1;
    if (n == 0)
        return s->constant++;
    for (int i = 1; i < abs(n); i++)
        f = add_step(s, MUL, f, x);
    return n > 0 ? f : add_step(s, DIV, s->constant++, f);
}

static const struct series *add_node(struct state *s, const struct expr_node *x,
                                     const struct series *const *at)
{
    if (x->op == NODE_TIME || x->op == NODE_STATE)
        return &s->input[x->op == NODE_TIME ? 0 : 1 + x->index];
    if (x->op == NODE_CONSTANT) {
        s->constant->c[0] = x->value;
        return s->constant++;
    }
    if (x->op == NODE_POWI)
        return add_power(s, at[x->a], (int)at[x->b]->c[0]);
    return add_step(s, find_operation(node_op_name(x->op)), at[x->a],
                    at[x->b != NODE_NONE ? x->b : x->a]);
}

/* The expression's nodes as series that know their operands. */
static void link_steps(struct state *s, const struct expr *ddz)
{
    const struct series **at = mem_alloc(ddz->graph.count, sizeof *at);
    bool *is_used = node_reachable(&ddz->graph, &ddz->root, 1);
    const int degrees[INPUTS] = {1, ORDER + 1, ORDER + 1, 0, 0};
    for (int i = 0; i < INPUTS; i++)
        s->input[i].degree = degrees[i];
    for (node_id n = 0; n <= ddz->root; n++)
        if (is_used[n])
            at[n] = add_node(s, &ddz->graph.node[n], at);
    s->ddz = at[ddz->root];
    mem_free(is_used);
    mem_free(at);
}

/* How many operations there are at most, and how many constants. */
static size_t count_series(const struct expr *ddz)
{
    const struct expr_node *node = ddz->graph.node;
    size_t count = 1;
    for (node_id n = 0; n <= ddz->root; n++)
        count += 1 + (node[n].op == NODE_POWI ? (size_t)fabs(node[node[n].b].value) : 0);
    return count;
}

/* ---- a jump that holds the solution ---- */

/* All switches whose argument is 0, as v's is, turn to that side. */
static void turn_with(struct state *s, const struct series *v, int side)
{
    for (size_t j = 0; j < s->count; j++)
        if (&s->value[j] == v || (s->value[j].is_switch == 1 && fabsl(s->value[j].one[0]) < NEAR))
            s->value[j].side = side;
}

/* z' such that the argument of v, which is linear in it, stays 0: so is each coefficient. force[]:
 * ddz with v on its lower and on its upper side, less z''. speed, longest: what z' and times are
 * like. */
static void expand_held(struct state *s, struct series *v, real speed, real longest,
                        real (*force)[ORDER + 2])
{
    struct series *z = &s->input[1], *dz = &s->input[2];
    for (int k = 0; k <= ORDER; k++, speed /= longest) {
        real with[2];
        z->c[k] = k > 0 ? dz->c[k - 1] / k : z->c[0];
        for (int i = 0; i < 2; i++) {
            dz->c[k] = i * speed;
            expand_order(s, k);
            with[i] = v->one[k];
        }
        dz->c[k] = -with[0] / (with[1] - with[0]) * speed;
        expand_order(s, k);
    }
    for (int i = 0; i < 2; i++) {
        turn_with(s, v, i == 0 ? -1 : 1);
        for (int k = 0; k < ORDER; k++)
            force[i][k] = expand_order(s, k) - (k + 1) * dz->c[k + 1];
    }
}

/* The switch whose argument is 0 now, and is brought back to it from both sides; or NULL. */
static struct series *find_hold(struct state *s)
{
    for (size_t j = 0; j < s->count; j++) {
        struct series *v = &s->value[j];
        real rate[2], side = v->side;
        if (v->is_switch != 1 || !(fabsl(v->one[0]) < NEAR))
            continue;
        for (int i = 0; i < 2; i++) {
            turn_with(s, v, i == 0 ? -1 : 1);
            expand(s);
            rate[i] = v->one[1];
        }
        if (rate[0] > 0 && rate[1] < 0)
            return v;
        turn_with(s, v, (int)side);
        expand(s);
    }
    return NULL;
}

/* ---- steps ---- */

static real value_at(const real *c, int terms, real t)
{
    real s = 0;
    for (int k = terms - 1; k >= 0; k--)
        s = s * t + c[k];
    return s;
}

static real side_at(const struct series *v, real t)
{
    real x = value_at(v->one, ORDER, t);
    return v->is_switch == 2 ? floorl(x) : x > 0 ? 1 : x < 0 ? -1 : 0;
}

/* The side that a step begins with: after a switch its argument is beyond it, if hardly. */
static real first_side(const struct series *v)
{
    int k = 0;
    while (v->is_switch == 1 && k < ORDER && v->one[k] == 0)
        k++;
    return v->is_switch == 2 ? floorl(v->one[0]) : v->one[k] > 0 ? 1 : v->one[k] < 0 ? -1 : 0;
}

static void set_sides(struct state *s)
{
    int changed = 1;
    for (int i = 0; changed && i < 6; i++) {
        changed = 0;
        expand(s);
        for (size_t j = 0; j < s->count; j++) {
            struct series *v = &s->value[j];
            real side = v->is_switch ? first_side(v) : 0;
            changed |= side != v->side;
            v->side = side;
        }
    }
}

static real slope_at(const real *c, int terms, real t)
{
    real s = 0;
    for (int k = terms - 1; k > 0; k--)
        s = s * t + k * c[k];
    return s;
}

/* Where the argument of v turns back between two times, or the later one. */
static real find_turn(const struct series *v, real from, real to)
{
    int rises = slope_at(v->one, ORDER, from) > 0;
    if ((slope_at(v->one, ORDER, to) > 0) == rises)
        return to;
    for (int n = 0; n < 70; n++) {
        real x = 0.5L * (from + to);
        *((slope_at(v->one, ORDER, x) > 0) == rises ? &from : &to) = x;
    }
    return from;
}

/* The first time within the step at which any switch is elsewhere than at its beginning. */
static real find_end(const struct state *s, real h)
{
    for (size_t j = 0; j < s->count; j++) {
        const struct series *v = &s->value[j];
        for (int i = 1; v->is_switch && i <= LOOKS; i++) {
            real from = h * (i - 1) / LOOKS, to = h * i / LOOKS, turn = find_turn(v, from, to);
            if (side_at(v, turn) != v->side && fabsl(value_at(v->one, ORDER, turn)) > NEAR)
                to = turn; /* it was there and back */
            else if (side_at(v, to) == v->side)
                continue;
            for (int n = 0; n < 70; n++) {
                real x = 0.5L * (from + to);
                *(side_at(v, x) == v->side ? &from : &to) = x;
            }
            h = to;
            break;
        }
    }
    return h;
}

/* The first time within the step at which one of both sides no longer leads back. */
static real find_release(real (*force)[ORDER + 2], real h)
{
    for (int side = 0; side < 2; side++)
        for (int i = 0; i <= LOOKS; i++) {
            real from = h * (i - 1) / LOOKS, to = h * i / LOOKS, sign = side == 0 ? 1 : -1;
            if (sign * value_at(force[side], ORDER, to) >= 0)
                continue;
            for (int n = 0; n < 70 && i > 0; n++) {
                real x = 0.5L * (from + to);
                *(sign * value_at(force[side], ORDER, x) >= 0 ? &from : &to) = x;
            }
            h = to;
            break;
        }
    return h;
}

/* As long as the last terms are next to nothing; their sizes are taken as powers of two. */
static real longest_step(const struct state *s, real longest, real size)
{
    int target = ilogbl(1e-20L * size / longest);
    real h = longest;
    for (int k = ORDER - 2; k <= ORDER; k++) {
        real c = s->input[2].c[k];
        if (c != 0 && isfinite(c))
            h = fminl(h, exp2l((real)(target - 1 - ilogbl(c)) / k));
    }
    return h;
}

/* Short beside the pulse and beside the way there. */
static real longest_at(const struct reference_point *p, real t)
{
    real away = fmaxl(fabsl(t - p->pulse_at), p->pulse_width);
    return p->pulse_width > 0 ? fminl(p->longest, 0.2L * away) : p->longest;
}

/* One step, no further than to `stop`. Returns 0 where the solution ends. */
static int advance(struct state *s, const struct reference_point *p, double share, real stop,
                   real *size)
{
    struct series *t = &s->input[0], *z = &s->input[1], *dz = &s->input[2];
    real longest = share * longest_at(p, t->c[0]), rest = stop - t->c[0];
    set_sides(s);
    *size = fmaxl(*size, fmaxl(fabsl(z->c[0]), fabsl(dz->c[0]) * longest));
    *size = fmaxl(*size, fabsl(dz->c[1]) * longest * longest * 1e-3L);
    real h = share * longest_step(s, longest, fmaxl(*size, NOTHING)), force[2][ORDER + 2];
    struct series *held = find_hold(s);
    if (held != NULL)
        expand_held(s, held, *size / longest, longest, force);
    real reach =
        held != NULL ? find_release(force, h < rest ? h : rest) : find_end(s, h < rest ? h : rest);
    /* time has steps, too: past the switch, and no more nor less than the clock goes on */
    reach = fminl((t->c[0] + (reach + 4e-19L * fabsl(t->c[0]))) - t->c[0], rest);
    real end_z = value_at(z->c, ORDER + 2, reach), end_dz = value_at(dz->c, ORDER + 2, reach);
    if (!isfinite(end_z) || !(reach > 0))
        return 0;
    t->c[0] = reach == rest ? stop : t->c[0] + reach;
    z->c[0] = end_z != 0 || end_dz == 0 ? end_z : copysignl(1e-25L * *size, end_dz); /* for roots */
    dz->c[0] = end_dz;
    return 1;
}

static void solve(struct state *s, const struct reference_point *p, double share,
                  struct reference_answer *out)
{
    struct series *t = &s->input[0], *z = &s->input[1], *dz = &s->input[2];
    real size = 0, largest[2] = {0, 0};
    for (int i = 0; i < INPUTS; i++)
        memset(s->input[i].c, 0, sizeof s->input[i].c);
    *out = (struct reference_answer){0};
    t->c[0] = p->from;
    t->c[1] = 1;
    z->c[0] = p->start[0];
    dz->c[0] = p->start[1];
    s->input[3].c[0] = p->a;
    s->input[4].c[0] = p->q;
    for (long n = 0; out->reached < REFERENCE_TIMES; out->reached++) {
        while (t->c[0] < p->time[out->reached]) {
            if (n++ == STEP_MOST || !advance(s, p, share, p->time[out->reached], &size))
                return;
            largest[0] = fmaxl(largest[0], fabsl(z->c[0]));
            largest[1] = fmaxl(largest[1], fabsl(dz->c[0]));
        }
        out->state[out->reached][0] = z->c[0];
        out->state[out->reached][1] = dz->c[0];
        for (int i = 0; i < 2; i++)
            out->largest[out->reached][i] = (double)largest[i];
    }
}

struct reference_answer reference_solve(const struct expr *ddz, const struct reference_point *p)
{
    struct state *s = calloc(1, sizeof *s);
    struct reference_answer first, second;
    size_t most = count_series(ddz);
    s->value = calloc(2 * most, sizeof *s->value);
    s->constant = s->value + most;
    link_steps(s, ddz);
    solve(s, p, 0.85, &second);
    solve(s, p, 1, &first);
    first.reached = first.reached < second.reached ? first.reached : second.reached;
    for (int n = 0; n < first.reached; n++)
        for (int i = 0; i < 2; i++)
            first.doubt[n][i] = (double)fabsl(first.state[n][i] - second.state[n][i]);
    free(s->value);
    free(s);
    return first;
}

struct expr *reference_compile(const char *text)
{
    static const char *const names[] = {"t", "z", "dz", "a", "q"};
    struct expr_scope scope = {.variables = names, .variable_count = INPUTS};
    struct expr *e;
    struct err err;
    if (expr_compile(text, &scope, &e, &err) != 0) {
        fprintf(stderr, "%s: %s\n", text, err.text);
        abort();
    }
    return e;
}
