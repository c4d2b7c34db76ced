/* See random_system.h. */
#include "tests/unit/common/solver/floquet/random_system.h"

#include "common/model/analysis/fingerprint.h"
#include <math.h>
#include <string.h>

enum { N = RANDOM_ORDER_MAX, ORDER = 24 };

typedef long double complex number;

/* ---- systems ---- */

double random_draw(uint64_t *state)
{
    *state = fingerprint_mix(*state, 1);
    return (double)(*state >> 11) * 0x1p-53;
}

/* A multiple of 2^-10 in [-size, size], so that sums of them are exact. */
static double draw_entry(uint64_t *state, double size)
{
    return round((2 * random_draw(state) - 1) * size * 1024) / 1024;
}

static size_t draw_count(uint64_t *state, size_t least, size_t most)
{
    return least + (size_t)(random_draw(state) * (double)(most - least + 1));
}

static void draw_dense(struct random_system *s, uint64_t *state)
{
    const double size = 1 / sqrt((double)s->n), damping = 0.5 + draw_entry(state, 0.5);
    for (size_t k = 0; k < TERMS; k++) {
        for (size_t i = 0; i < s->n; i++) {
            for (size_t j = 0; j < s->n + (s->family == RANDOM_FORCED); j++) {
                s->matrix[k][i][j] = draw_entry(state, k == TERM_A ? size / 4 : size);
                s->matrix[k][i][j] += s->is_complex ? draw_entry(state, size) * I : 0;
            }
            s->matrix[k][i][i] -= k == TERM_ONE ? damping : 0;
        }
    }
}

static void draw_unitary(struct random_system *s, uint64_t *state)
{
    draw_dense(s, state);
    for (size_t k = 0; k < TERMS; k++) {
        for (size_t i = 0; i < s->n; i++) {
            s->matrix[k][i][i] = cimag(s->matrix[k][i][i]) * I;
            for (size_t j = 0; j < i; j++)
                s->matrix[k][i][j] = -conj(s->matrix[k][j][i]);
        }
        if (s->n == 2 && *state % 2 == 0)
            s->matrix[k][1][1] = -s->matrix[k][0][0];
    }
}

/* Positions, then velocities, with a symmetric stiffness and possibly gyroscopic terms. */
static void draw_oscillators(struct random_system *s, uint64_t *state)
{
    const size_t m = s->n / 2;
    const double gyroscopic = random_draw(state) < 0.3 ? 0.5 : 0;
    const double damping =
        s->family == RANDOM_DAMPED ? ldexp(1, -(int)draw_count(state, 0, 20)) : 0;
    for (size_t i = 0; i < m; i++) {
        for (size_t j = 0; j <= i; j++) {
            for (size_t k = 0; k < TERMS; k++)
                s->matrix[k][m + i][j] = s->matrix[k][m + j][i] =
                    draw_entry(state, k >= TERM_Q_COS ? 0.6 : 0.2);
            s->matrix[TERM_ONE][m + i][m + j] = i != j ? draw_entry(state, gyroscopic) : 0;
            s->matrix[TERM_ONE][m + j][m + i] = -s->matrix[TERM_ONE][m + i][m + j];
        }
        s->matrix[TERM_ONE][i][m + i] = 1;
        s->matrix[TERM_ONE][m + i][i] = -1.5 + draw_entry(state, 1.5);
        s->matrix[TERM_A][m + i][i] = s->sweeps_frequency ? 0 : -1;
        s->matrix[TERM_ONE][m + i][m + i] = -damping * (1 + draw_entry(state, 0.5));
    }
}

static void draw_degenerate(struct random_system *s, uint64_t *state)
{
    s->n = 2;
    draw_oscillators(s, state);
    s->matrix[TERM_ONE][1][1] = random_draw(state) < 0.5 ? -0.125 : 0;
    s->n = 4;
    for (size_t k = 0; k < 4 * TERMS; k++)
        s->matrix[k / 4][2 + k % 2][2 + k / 2 % 2] = s->matrix[k / 4][k % 2][k / 2 % 2];
    s->matrix[TERM_ONE][3][0] = random_draw(state) < 0.5;
    if (s->matrix[TERM_ONE][3][0] != 0 || random_draw(state) < 0.3)
        return;
    s->n = 6; /* a ring of three */
    for (size_t k = 0; k < 4 * TERMS; k++)
        s->matrix[k / 4][4 + k % 2][4 + k / 2 % 2] = s->matrix[k / 4][k % 2][k / 2 % 2];
    for (size_t k = 0; k < 9; k++)
        s->matrix[TERM_ONE][k / 3 * 2 + 1][k % 3 * 2] += k % 4 == 0 ? -0.5 : 0.25;
}

/* Makes a system reversible in time, unless it is damped or gyroscopic. */
static void make_symmetric(struct random_system *s)
{
    if (s->family == RANDOM_HAMILTONIAN || s->family == RANDOM_DAMPED ||
        s->family == RANDOM_DEGENERATE) {
        memset(s->matrix[TERM_Q_SIN], 0, sizeof s->matrix[TERM_Q_SIN]);
        return;
    }
    for (size_t k = 0; k < TERMS; k++)
        for (size_t i = 0; i < s->n; i++)
            for (size_t j = 0; j <= i; j++) {
                const double sign = k == TERM_Q_SIN ? -1 : 1;
                s->matrix[k][i][j] = (s->matrix[k][i][j] + sign * s->matrix[k][j][i]) / 2;
                s->matrix[k][j][i] = sign * s->matrix[k][i][j];
            }
}

/* Measures each variable in a unit of its own. */
static void change_units(struct random_system *s, uint64_t *state)
{
    for (size_t i = 0; i < s->n; i++) {
        const double unit = ldexp(1, (int)draw_count(state, 0, 24) - 12);
        for (size_t k = 0; k < TERMS; k++) {
            for (size_t j = 0; j <= s->n; j++)
                s->matrix[k][i][j] *= unit;
            for (size_t j = 0; j < s->n; j++)
                s->matrix[k][j][i] /= unit;
        }
    }
}

void random_system_init(struct random_system *s, enum random_family family, uint64_t seed)
{
    uint64_t state = fingerprint_mix(seed, family);
    const bool is_large = random_draw(&state) < 0.05;
    *s = (struct random_system){.family = family,
                                .is_complex = family == RANDOM_UNITARY || family == RANDOM_COMPLEX,
                                .sweeps_frequency = random_draw(&state) < 0.5};
    s->frequency = 2 + draw_entry(&state, 1);
    s->a[0] = s->sweeps_frequency ? 1.5 + draw_entry(&state, 0.7) : draw_entry(&state, 1);
    s->a[1] = s->a[0] + 1.6 + draw_entry(&state, 1.5);
    s->q[0] = random_draw(&state) < 0.5 ? 0 : draw_entry(&state, 1);
    s->q[1] = s->q[0] + 0.8 + draw_entry(&state, 0.7);
    if (family == RANDOM_HAMILTONIAN || family == RANDOM_DAMPED) {
        s->n = 2 * draw_count(&state, 1, is_large ? N / 2 : 4);
        draw_oscillators(s, &state);
    } else if (family == RANDOM_DEGENERATE) {
        draw_degenerate(s, &state);
    } else {
        s->n = draw_count(&state, 1, (is_large ? N : 6) / (s->is_complex ? 2 : 1));
        (family == RANDOM_UNITARY ? draw_unitary : draw_dense)(s, &state);
    }
    if (random_draw(&state) < 0.25)
        change_units(s, &state);
    else if (random_draw(&state) < 0.5)
        make_symmetric(s);
}

/* The real or the imaginary part of an entry. */
static node_id build_entry(const struct random_system *s, struct expr_graph *g,
                           const node_id *factor, size_t i, size_t j, bool is_imaginary)
{
    node_id sum = node_constant(g, 0);
    for (size_t k = 0; k < TERMS; k++) {
        const double complex c = s->matrix[k][i][j];
        sum = node_add(
            g, sum, node_mul(g, node_constant(g, is_imaginary ? cimag(c) : creal(c)), factor[k]));
    }
    return sum;
}

struct model *random_system_build(const struct random_system *s)
{
    struct model *m = model_create();
    struct expr_graph *g = &m->graph;
    const node_id a = model_add_parameter(m, "a"), q = model_add_parameter(m, "q");
    const node_id w = s->sweeps_frequency ? a : node_constant(g, s->frequency);
    const node_id phase = node_mul(g, w, node_variable(g, NODE_TIME, 0));
    const node_id factor[TERMS] = {
        node_constant(g, 1), a, node_mul(g, q, node_apply(g, NODE_COS, phase, NODE_NONE)),
        node_mul(g, q, node_apply(g, NODE_SIN, phase, NODE_NONE)),
        node_mul(g, q, node_apply(g, NODE_COS, node_add(g, phase, phase), NODE_NONE))};
    const size_t width = s->is_complex ? 2 : 1;
    for (size_t i = 0; i < width * s->n; i++) {
        model_add_state(m, "x");
        node_id rhs = build_entry(s, g, factor, i / width, s->n, false);
        for (size_t j = 0; j < width * s->n; j++) {
            const node_id entry =
                build_entry(s, g, factor, i / width, j / width, i % width != j % width);
            const node_id term = node_mul(g, entry, node_variable(g, NODE_STATE, j));
            rhs = node_apply(g, i % width < j % width ? NODE_SUB : NODE_ADD, rhs, term);
        }
        m->state[i].rhs = rhs;
        m->state[i].part = !s->is_complex ? STATE_REAL : i % 2 == 0 ? STATE_RE : STATE_IM;
    }
    m->period = node_div(g, node_rounded(g, 2 * M_PI, 0x1.2p-52), w);
    m->tolerance = 1e-9;
    return m;
}

/* ---- the reference ---- */

/* The series of A about t, in powers of the time in units of h. */
static void expand_matrix(const struct random_system *s, const long double *parameter,
                          long double t, long double h, number a[ORDER][N][N + 1])
{
    const long double w = parameter[2], q = parameter[1];
    number once = cexpl(I * w * t), twice = once * once;
    for (int k = 0; k < ORDER; k++) {
        const long double factor[TERMS] = {k == 0, k == 0 ? parameter[0] : 0, q * creall(once),
                                           q * cimagl(once), q * creall(twice)};
        for (size_t i = 0; i < s->n; i++) {
            for (size_t j = 0; j <= s->n; j++) {
                a[k][i][j] = 0;
                for (size_t term = 0; term < TERMS; term++)
                    a[k][i][j] += h * factor[term] * s->matrix[term][i][j];
            }
        }
        once *= I * w * h / (k + 1);
        twice *= I * 2 * w * h / (k + 1);
    }
}

/* Row i of a times x, where x[n] is real. Real systems skip the imaginary parts. */
static number multiply_row(const struct random_system *s, const number *a, const number *x)
{
    long double re = 0, im = 0;
    for (size_t j = 0; j <= s->n; j++)
        re += creall(a[j]) * creall(x[j]);
    for (size_t j = 0; s->is_complex && j < s->n; j++) {
        re -= cimagl(a[j]) * cimagl(x[j]);
        im += creall(a[j]) * cimagl(x[j]) + cimagl(a[j]) * creall(x[j]);
    }
    return re + im * I;
}

static void advance_column(const struct random_system *s, number a[ORDER][N][N + 1], number *column)
{
    number x[ORDER + 1][N + 1] = {0};
    memcpy(x[0], column, (s->n + 1) * sizeof *column);
    for (int k = 0; k < ORDER; k++) {
        for (size_t i = 0; i < s->n; i++) {
            for (int l = 0; l <= k; l++)
                x[k + 1][i] += multiply_row(s, a[l][i], x[k - l]);
            x[k + 1][i] /= k + 1;
        }
    }
    for (size_t i = 0; i < s->n; i++) {
        number change = 0;
        for (int k = ORDER; k > 0; k--)
            change += x[k][i];
        column[i] += change;
    }
}

/* One step of the QR algorithm on the leading n x n block, by Givens rotations. */
static void take_qr_step(number m[N + 1][N + 1], size_t n, number shift)
{
    number c[N][N], s[N][N];
    for (size_t i = 0; i < n; i++)
        m[i][i] -= shift;
    for (size_t j = 0; j < n; j++) {
        for (size_t i = j + 1; i < n; i++) {
            const long double r = hypotl(cabsl(m[j][j]), cabsl(m[i][j]));
            c[j][i] = r > 0 ? m[j][j] / r : 1;
            s[j][i] = r > 0 ? m[i][j] / r : 0;
            for (size_t k = 0; k < n; k++) {
                const number x = m[j][k], y = m[i][k];
                m[j][k] = conjl(c[j][i]) * x + conjl(s[j][i]) * y;
                m[i][k] = c[j][i] * y - s[j][i] * x;
            }
        }
    }
    for (size_t j = 0; j < n; j++) {
        for (size_t i = j + 1; i < n; i++) {
            for (size_t k = 0; k < n; k++) {
                const number x = m[k][j], y = m[k][i];
                m[k][j] = x * c[j][i] + y * s[j][i];
                m[k][i] = y * conjl(c[j][i]) - x * conjl(s[j][i]);
            }
        }
    }
    for (size_t i = 0; i < n; i++)
        m[i][i] += shift;
}

static void balance(number m[N + 1][N + 1], size_t n)
{
    for (size_t k = 0; k < 8 * n; k++) {
        const size_t i = k % n;
        long double row = 0, column = 0;
        for (size_t j = 0; j < n; j++) {
            row += cabsl(m[i][j]);
            column += cabsl(m[j][i]);
        }
        const long double factor = ldexpl(1, (ilogbl(row) - ilogbl(column)) / 2);
        for (size_t j = 0; j < n; j++) {
            m[i][j] /= factor;
            m[j][i] *= factor;
        }
    }
}

static void find_eigenvalues(number m[N + 1][N + 1], size_t n, number *eigenvalue)
{
    balance(m, n);
    for (size_t last = n; last-- > 0;) {
        for (int step = 0; step < 1000; step++) {
            long double rest = 0, size = cabsl(m[last][last]);
            for (size_t j = 0; j < last; j++) {
                rest += cabsl(m[last][j]);
                size += cabsl(m[j][j]) + cabsl(m[j][last]);
            }
            if (rest <= 1e-20L * size)
                break;
            take_qr_step(m, last + 1,
                         m[last][last] + (step % 8 == 0 ? rest * (0.3L + 0.7L * I) : 0));
        }
        eigenvalue[last] = m[last][last];
    }
}

/* Gauss-Jordan elimination of (I - M) x = v. column[n] is v. */
static void find_periodic_state(number column[N + 1][N + 1], size_t n, number *x)
{
    number a[N][N + 1];
    for (size_t k = 0; k < n * (n + 1); k++)
        a[k % n][k / n] = k / n == n ? column[n][k % n] : (k % n == k / n) - column[k / n][k % n];
    for (size_t j = 0; j < n; j++) {
        for (size_t i = j + 1; i < n; i++) {
            const bool is_larger = cabsl(a[i][j]) > cabsl(a[j][j]);
            for (size_t k = 0; is_larger && k <= n; k++) {
                const number kept = a[i][k];
                a[i][k] = a[j][k];
                a[j][k] = kept;
            }
        }
        for (size_t i = 0; i < n; i++)
            for (size_t k = n + 1; i != j && k-- > j;)
                a[i][k] -= a[i][j] / a[j][j] * a[j][k];
    }
    for (size_t i = 0; i < n; i++)
        x[i] = a[i][n] / a[i][i];
}

void random_system_solve(const struct random_system *s, double a, double q, struct reference *out)
{
    static number series[ORDER][N][N + 1];
    const long double parameter[] = {a, q, s->sweeps_frequency ? a : s->frequency};
    const size_t n = s->n, columns = n + (s->family == RANDOM_FORCED);
    number column[N + 1][N + 1] = {0};
    *out = (struct reference){.period = 2 * acosl(-1) / parameter[2]};
    const int steps = (int)(22 + out->period * (2 + fabs(a) + fabs(q)) / 2);
    for (size_t j = 0; j <= n; j++)
        column[j][j] = 1;
    for (int step = 0; step < steps; step++) {
        expand_matrix(s, parameter, out->period * step / steps, out->period / steps, series);
        for (size_t j = 0; j < columns; j++)
            advance_column(s, series, column[j]);
    }
    for (size_t j = 0; j < n; j++)
        out->trace += column[j][j];
    if (s->family == RANDOM_FORCED)
        find_periodic_state(column, n, out->periodic_state);
    find_eigenvalues(column, n, out->multiplier);
}
