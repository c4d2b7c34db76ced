/* See stability.h. The Jacobian has the linearisation A in its first rows and columns. Below it are
 * the normals of the section and of the level sets, and for an autonomous orbit the next column is
 * the direction of the flow. The neutral directions are removed by elimination, with errors. */
#include "common/solver/search/stability.h"

#include "common/solver/method/multipliers.h"
#include <float.h>
#include <math.h>
#include <string.h>

#define CLEAR_DECAY  0x1p-36 /* of the largest entry of the Jacobian; see is_evident */
#define CLEAR_GROWTH 0x1p-16 /* rounding splits a Jordan block, always to the unstable side too */

enum { STATES = STEADY_STATES_MAX };

struct stability {
    const struct model_search *search;
    struct eigen *eigen;
    struct ball *row[2 * STATES]; /* of state_count + 1 entries */
    bool is_eliminated[STATES];
    double *value, *error; /* of the matrix that remains */
    struct disc *disc;
    struct multiplier *multiplier;
};

struct stability *stability_create(struct search_context *c)
{
    const struct model_search *search = c->search;
    const size_t n = search->state_count, rows = n + search_count_neutral(search);
    struct stability *s = search_allocate(c, 1, sizeof *s);
    s->search = search;
    s->eigen = c->eigen = eigen_create(n);
    s->row[0] = search_allocate(c, rows * (n + 1), sizeof **s->row);
    for (size_t i = 1; i < rows; i++)
        s->row[i] = s->row[i - 1] + n + 1;
    s->value = search_allocate(c, 2 * n * n, sizeof *s->value);
    s->error = s->value + n * n;
    s->disc = search_allocate(c, n, sizeof *s->disc);
    s->multiplier = search_allocate(c, n, sizeof *s->multiplier);
    return s;
}

/* Returns x - y z. */
static struct ball subtract_product(struct ball x, struct ball y, struct ball z)
{
    const double product = y.value * z.value;
    const double spread = fabs(y.value) * z.error + y.error * (fabs(z.value) + z.error);
    return (struct ball){x.value - product,
                         x.error + spread + DBL_EPSILON * (fabs(x.value) + fabs(product))};
}

static struct ball divide(struct ball x, struct ball y)
{
    const double quotient = x.value / y.value, least = fabs(y.value) - y.error;
    const double spread = least > 0 ? (x.error + fabs(quotient) * y.error) / least : INFINITY;
    return (struct ball){quotient, spread + DBL_EPSILON * fabs(quotient)};
}

/* Turns the monodromy matrix into the derivative of the Poincaré map, A - f g'A / g'f. */
static void project_along_flow(struct stability *s, size_t n)
{
    struct ball normal[ORBIT_STATES_MAX + 1] = {{0, 0}}; /* -g'A, then -g'f */
    for (size_t j = 0; j <= n; j++)
        for (size_t i = 0; i < n; i++)
            normal[j] = subtract_product(normal[j], s->row[n][i], s->row[i][j]);
    for (size_t j = 0; j < n; j++) {
        const struct ball delay = divide(normal[j], normal[n]);
        for (size_t i = 0; i < n; i++)
            s->row[i][j] = subtract_product(s->row[i][j], s->row[i][n], delay);
    }
}

/* Restricts the rows above a normal to its plane, in which one state follows from the others. */
static void eliminate_state(struct stability *s, size_t n, size_t normal_row)
{
    const struct ball *normal = s->row[normal_row];
    size_t pivot = 0;
    for (size_t j = 1; j < n; j++)
        if (s->is_eliminated[pivot] ||
            (!s->is_eliminated[j] && fabs(normal[j].value) > fabs(normal[pivot].value)))
            pivot = j;
    s->is_eliminated[pivot] = true;
    for (size_t j = 0; j < n; j++) {
        const struct ball slope = divide(normal[j], normal[pivot]);
        for (size_t i = 0; !s->is_eliminated[j] && i < normal_row; i++)
            s->row[i][j] = subtract_product(s->row[i][j], s->row[i][pivot], slope);
    }
}

static void load_rows(struct stability *s, const struct ball *jacobian)
{
    const enum steady_kind kind = s->search->steady.kind;
    const size_t n = s->search->state_count, size = n + search_count_neutral(s->search);
    const size_t stride = search_count_equations(s->search);
    for (size_t i = 0; i < size; i++)
        for (size_t j = 0; j < n + (kind == STEADY_AUTONOMOUS); j++)
            s->row[i][j] = jacobian[i * stride + j];
    for (size_t i = 0; kind != STEADY_EQUILIBRIUM && i < n; i++) /* the residual has A - I */
        s->row[i][i] = jacobian[stride * stride + i];
}

/* If no output shows the stability of an equilibrium, it only guides the search. Estimates of the
 * eigenvalues then suffice where their verdict is clear. They are far cheaper than enclosures,
 * which also become useless for transport along many cells. */
static bool is_evident(struct stability *s, const struct uncertain_matrix *a, struct disc *disc)
{
    const struct steady_search *steady = &s->search->steady;
    if (steady->uses_spectrum || steady->kind != STEADY_EQUILIBRIUM ||
        !eigen_estimate(s->eigen, a, disc))
        return false;
    double mu = -INFINITY, largest = 0, error = 0;
    for (size_t k = 0; k < a->n * a->n; k++) {
        largest = fmax(largest, fabs(a->re[k]));
        error += a->error[k];
    }
    for (size_t i = 0; i < a->n; i++)
        mu = fmax(mu, disc[i].re);
    return mu < -CLEAR_DECAY * largest - error ||
           mu > CLEAR_GROWTH * largest + sqrt(error * largest);
}

/* Whether a state reads no other one that remains, or none of them reads it, as in a cascade. Its
 * diagonal entry is then an eigenvalue. */
static bool is_separable(const struct stability *s, size_t n, size_t i)
{
    bool reads = false, is_read = false;
    for (size_t j = 0; j < n && !(reads && is_read); j++)
        if (j != i && !s->is_eliminated[j]) {
            reads |= s->row[i][j].value != 0 || s->row[i][j].error != 0;
            is_read |= s->row[j][i].value != 0 || s->row[j][i].error != 0;
        }
    return !(reads && is_read);
}

/* Eliminates the separable states, and writes their discs. Returns their number. */
static size_t separate_states(struct stability *s, size_t n)
{
    size_t count = 0;
    for (size_t before = SIZE_MAX; count != before;) {
        before = count;
        for (size_t i = 0; i < n; i++)
            if (!s->is_eliminated[i] && is_separable(s, n, i)) {
                s->is_eliminated[i] = true;
                s->disc[count++] = (struct disc){s->row[i][i].value, 0, s->row[i][i].error};
            }
    }
    return count;
}

/* Removes the neutral directions from the rows, and encloses the eigenvalues. Returns their number.
 */
static size_t find_eigenvalues(struct stability *s)
{
    const size_t n = s->search->state_count, neutral = search_count_neutral(s->search);
    memset(s->is_eliminated, 0, sizeof s->is_eliminated);
    for (size_t k = n + neutral; k-- > n;)
        eliminate_state(s, n, k);
    const size_t known = separate_states(s, n);
    for (size_t k = 0, entries = 0; k < n * n; k++)
        if (!s->is_eliminated[k / n] && !s->is_eliminated[k % n]) {
            s->value[entries] = s->row[k / n][k % n].value;
            s->error[entries++] = s->row[k / n][k % n].error;
        }
    const struct uncertain_matrix a = {n - neutral - known, s->value, NULL, s->error};
    if (a.n > 0 && !is_evident(s, &a, s->disc + known))
        eigen_enclose(s->eigen, &a, s->disc + known);
    return n - neutral;
}

static void write_spectrum(struct stability *s, size_t count, struct ball *to)
{
    double re_error[STATES], im_error[STATES];
    multipliers_classify(s->disc, count, count, true, SYMMETRY_NONE, s->multiplier);
    if (s->search->steady.kind == STEADY_EQUILIBRIUM)
        multipliers_treat_as_exponents(s->multiplier, count);
    else
        multipliers_find_arguments(s->multiplier, count);
    multipliers_sort(s->multiplier, count, re_error, im_error);
    for (size_t k = 0; k < count; k++) {
        to[2 * k] = (struct ball){s->multiplier[k].disc.re, re_error[k]};
        to[2 * k + 1] = (struct ball){s->multiplier[k].disc.im, im_error[k]};
    }
}

/* The largest real part of the eigenvalues, or the logarithm of their largest modulus. */
struct growth_bounds {
    double low, value, high;
};

static struct growth_bounds bound_growth(const struct disc *disc, size_t count, bool is_orbit)
{
    struct growth_bounds g = {-INFINITY, -INFINITY, -INFINITY};
    for (const struct disc *d = disc; d < disc + count; d++) {
        const double centre = is_orbit ? hypot(d->re, d->im) : d->re;
        const double radius = d->radius + 2 * DBL_EPSILON * fabs(centre);
        if (!isfinite(centre + radius))
            return (struct growth_bounds){-INFINITY, 0, INFINITY};
        g.low = fmax(g.low, centre - radius);
        g.value =
            fmax(g.value, is_orbit ? fmax(centre, radius / 2) : centre); /* it may round to 0 */
        g.high = fmax(g.high, centre + radius);
    }
    return is_orbit ? (struct growth_bounds){log(fmax(g.low, 0)), log(g.value), log(g.high)} : g;
}

void stability_analyse(struct stability *s, const struct ball *jacobian, struct ball cycle,
                       struct ball *parameter)
{
    const struct search_layout *at = &s->search->at;
    const bool is_orbit = s->search->steady.kind != STEADY_EQUILIBRIUM;
    if (search_count_neutral(s->search) == s->search->state_count) {
        parameter[at->mu] = (struct ball){-INFINITY, 0};
        parameter[at->stable] = (struct ball){1, 0};
        return;
    }
    load_rows(s, jacobian);
    if (s->search->steady.kind == STEADY_AUTONOMOUS)
        project_along_flow(s, s->search->state_count);
    const size_t count = find_eigenvalues(s);
    const struct growth_bounds g = bound_growth(s->disc, count, is_orbit);
    const struct ball growth = {g.value, fmax(g.high - g.value, g.value - g.low)};
    const int verdict = (g.high < 0) - (g.low > 0);
    parameter[at->mu] = is_orbit ? divide(growth, cycle) : growth;
    parameter[at->stable] = (struct ball){verdict, verdict == 0};
    if (s->search->steady.uses_eigenvalues)
        write_spectrum(s, count, parameter + at->eigenvalue);
}

static void keep_better(struct ball *x, struct ball y)
{
    if (y.error < x->error)
        *x = y;
}

void stability_refine(struct stability *s, const struct ball *jacobian,
                      const struct ball *transverse, struct ball cycle, struct ball *parameter)
{
    const size_t n = s->search->state_count;
    const struct ball scale = transverse[n * n];
    load_rows(s, jacobian);
    for (size_t k = 0; k < n * n; k++)
        s->row[k / n][k % n] = transverse[k];
    const size_t count = find_eigenvalues(s);
    const struct growth_bounds g = bound_growth(s->disc, count, true);
    const struct ball growth = {scale.value + g.value,
                                scale.error + fmax(g.high - g.value, g.value - g.low)};
    keep_better(&parameter[s->search->at.mu], divide(growth, cycle));
    if (!s->search->steady.uses_eigenvalues)
        return;
    struct ball part[2 * ORBIT_STATES_MAX];
    const double factor = exp(scale.value);
    const struct ball negative = {-factor, factor * expm1(scale.error + DBL_EPSILON) + DBL_MIN};
    write_spectrum(s, count, part);
    for (size_t k = 0; k < 2 * count; k++)
        keep_better(&parameter[s->search->at.eigenvalue + k],
                    subtract_product((struct ball){0, 0}, negative, part[k]));
}
