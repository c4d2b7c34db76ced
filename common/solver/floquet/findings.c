/* See findings.h. */
#include "common/solver/floquet/findings.h"

#include "common/base/extremes.h"
#include <float.h>
#include <math.h>

#define ROUNDING 0x1p-50 /* of a logarithm or an exponential, and a division */

void findings_init(struct findings *f, const struct linear_problem *p)
{
    const size_t n = p->order;
    *f = (struct findings){.multiplier = mem_alloc(n + 1, sizeof *f->multiplier),
                           .problem = p,
                           .special =
                               mem_alloc(ZERO_SETS * p->subsystem_count + 1, sizeof *f->special),
                           .eigen = eigen_create(n),
                           .disc = mem_alloc(n + 1, sizeof *f->disc),
                           .scratch = mem_alloc(3 * n * n + 1, sizeof *f->scratch)};
    if (p->needs_periodic_state)
        periodic_state_init(&f->periodic, p);
}

void findings_fini(struct findings *f)
{
    periodic_state_fini(&f->periodic);
    eigen_destroy(f->eigen);
    mem_free(f->multiplier);
    mem_free(f->disc);
    mem_free(f->scratch);
    mem_free(f->special);
    *f = (struct findings){0};
}

/* ---- from a record ---- */

static void enclose_eigenvalues(struct findings *f, const struct subsystem *s, const double *value,
                                const double *error, struct disc *disc)
{
    const struct record_layout *r = &f->problem->record;
    const size_t n = s->count;
    double *re = f->scratch, *im = re + n * n, *bound = im + n * n;
    for (size_t i = 0, k = 0; i < n; i++) {
        for (size_t j = 0; j < n; j++, k++) {
            const size_t at = s->row[i] * f->problem->order + s->row[j];
            re[k] = value[r->re + at];
            im[k] = r->im != 0 ? value[r->im + at] : 0;
            bound[k] = error[r->re + at] + (r->im != 0 ? error[r->im + at] : 0);
        }
    }
    eigen_enclose(f->eigen, &(struct uncertain_matrix){n, re, im, bound}, disc);
}

/* Turns the eigenvalues of a constant matrix into the multipliers for a time in which none of them
 * turns by more than a radian, so that distinct ones stay distinct. */
static void exponentiate(struct findings *f)
{
    double rate = 0;
    for (const struct disc *d = f->disc; d < f->disc + f->problem->order; d++)
        rate = fmax(rate, fabs(d->re) + fabs(d->im) + d->radius);
    f->period = rate > 0x1p-1000 && rate < INFINITY ? 1 / rate : 1;
    f->period_error = 0;
    for (struct disc *d = f->disc; d < f->disc + f->problem->order; d++) {
        const double modulus = exp(d->re * f->period), angle = d->im * f->period;
        *d = (struct disc){modulus * cos(angle), modulus * sin(angle),
                           modulus * (expm1(d->radius * f->period) + 2 * ROUNDING)};
    }
}

static void classify_discs(struct findings *f, const struct subsystem *subsystem)
{
    const struct linear_problem *p = f->problem;
    bool is_reciprocal = false;
    for (size_t k = 0, first = 0; k < p->subsystem_count; first += subsystem[k++].count) {
        const struct subsystem *s = &subsystem[k];
        const enum symmetry symmetry = f->log_scale == 0 ? s->symmetry : SYMMETRY_NONE;
        multipliers_classify(&f->disc[first], s->count, s->degree, !p->structure.is_complex,
                             symmetry, &f->multiplier[first]);
        is_reciprocal = is_reciprocal || symmetry != SYMMETRY_NONE;
    }
    f->growth = multipliers_find_growth(f->multiplier, p->order, is_reciprocal);
}

const struct subsystem *findings_classify_subsystems(struct findings *f, uint64_t zeros)
{
    const struct linear_problem *p = f->problem;
    if (zeros == 0)
        return p->subsystem;
    struct subsystem *special = &f->special[zeros % ZERO_SETS * p->subsystem_count];
    for (size_t k = 0; f->zeros[zeros % ZERO_SETS] != zeros && k < p->subsystem_count; k++) {
        special[k] = p->subsystem[k];
        linear_problem_find_symmetry(p, zeros, &special[k]);
    }
    f->zeros[zeros % ZERO_SETS] = zeros;
    return special;
}

/* A point may have a symmetry that the others lack, as at the start of a damping axis. */
static const struct subsystem *find_special_subsystems(struct findings *f,
                                                       const struct point_table *t, size_t point)
{
    uint64_t zeros = 0;
    for (size_t j = 0; j < f->problem->model->parameter_count && j < MODEL_PARAMETERS_MAX; j++)
        zeros |= (uint64_t)(t->parameter[j][point] == 0) << j;
    return findings_classify_subsystems(f, zeros);
}

static void find_multipliers(struct findings *f, const struct point_table *t, size_t point,
                             const double *value, const double *error)
{
    const struct linear_problem *p = f->problem;
    for (size_t k = 0, first = 0; k < p->subsystem_count; first += p->subsystem[k++].count)
        enclose_eigenvalues(f, &p->subsystem[k], value, error, &f->disc[first]);
    if (p->is_constant)
        exponentiate(f);
    classify_discs(f, p->subsystem);
    if (f->growth.verdict == 0)
        classify_discs(f, find_special_subsystems(f, t, point));
    f->log_radius = log(f->growth.radius) + f->log_scale;
    if (f->log_scale != 0)
        f->growth.verdict =
            fabs(f->log_radius) > 1 + f->growth.relative_error ? copysign(1, -f->log_radius) : 0;
    if (p->needs_multipliers || p->needs_quasienergies)
        multipliers_find_arguments(f->multiplier, p->order);
}

static void find_trace(struct findings *f, size_t part, const double *value, const double *error)
{
    const size_t n = f->problem->order;
    for (size_t k = 0; k < n * n; k += n + 1) {
        f->trace[part] += value[k];
        f->trace_error[part] += error[k] + 0x1p-53 * fabs(f->trace[part]);
    }
}

/* The multipliers are x +- sqrt(d). Near a narrow tongue the traceless part of the matrix is small,
 * so it gives more digits of d than the trace does. The zeros within one period number floor(nu),
 * or m - 1 or m in tongue m, and the angle of the multipliers decides between these (Coddington and
 * Levinson, Theory of Ordinary Differential Equations, chapter 8). */
static void find_rotation_number(struct findings *f, const double *record, const double *errors)
{
    const struct record_layout *r = &f->problem->record;
    const double *m = record + r->re, *e = errors + r->re, zeros = record[r->zeros];
    const double x = (m[0] + m[3]) / 2, y = (m[0] - m[3]) / 2;
    const double x_error = (e[0] + e[3]) / 2 + 0x1p-52 * (fabs(m[0]) + fabs(m[3]));
    const double d = y * y + m[1] * m[2];
    const double d_error = (2 * fabs(y) + x_error) * x_error + (fabs(m[1]) + e[1]) * e[2] +
                           fabs(m[2]) * e[1] + ROUNDING * (y * y + fabs(m[1] * m[2]));
    const double angle = atan2(sqrt(fmax(0 - d, 0)), x);
    double error = 0;
    for (int corner = 0; corner < 4; corner++) {
        const double sine = sqrt(fmax((corner / 2 == 0 ? d_error : -d_error) - d, 0));
        error = fmax(error, fabs(atan2(sine, x + (corner % 2 == 0 ? x_error : -x_error)) - angle));
    }
    f->nu = fmod(zeros, 2) == 0 ? zeros + angle / M_PI : zeros + 1 - angle / M_PI;
    f->nu_error = !isfinite(d_error + zeros)
                      ? INFINITY
                      : error / M_PI + (error > 0 ? ROUNDING * (1 + zeros) : 0);
}

/* Whether the largest error exceeds the tolerance, relative to the largest value. */
static bool exceeds_tolerance(const struct findings *f, const double *value, const double *error,
                              size_t count)
{
    double size = 0, largest = 0;
    for (size_t k = 0; k < count; k++) {
        if (!(error[k] < INFINITY))
            return true;
        size = find_greater(fabs(value[k]), size);
        largest = find_greater(error[k], largest);
    }
    return largest > f->problem->model->tolerance * size;
}

void findings_derive(struct findings *f, const struct point_table *t, size_t point,
                     const double *value, const double *error, double log_scale)
{
    const struct linear_problem *p = f->problem;
    const struct record_layout *r = &p->record;
    f->period = value[0];
    f->period_error = error[0];
    f->log_scale = log_scale;
    f->failure = NULL;
    f->is_limited = !p->needs_matrix && exceeds_tolerance(f, value, error, 1);
    if (!p->needs_matrix)
        return;
    linear_problem_find_units(p, error, f->scratch);
    const double largest = linear_problem_find_norm(p, error, f->scratch);
    f->is_limited = largest == INFINITY ||
                    largest > p->model->tolerance * linear_problem_find_norm(p, value, f->scratch);
    f->trace[0] = f->trace[1] = f->trace_error[0] = f->trace_error[1] = 0;
    find_trace(f, 0, value + r->re, error + r->re);
    if (r->im != 0)
        find_trace(f, 1, value + r->im, error + r->im);
    if (r->zeros != 0)
        find_rotation_number(f, value, error);
    if (p->subsystem_count > 0)
        find_multipliers(f, t, point, value, error);
    if (p->needs_growth && !(f->growth.relative_error < INFINITY))
        f->is_limited = true;
    if (p->needs_periodic_state && !periodic_state_solve(&f->periodic, value, error))
        f->failure = "the periodic solution is not unique or does not exist, because a Floquet "
                     "multiplier is 1; add damping, or eliminate conserved quantities";
    else if (p->needs_periodic_state && p->model->needs_stable_start && f->growth.verdict < 0)
        f->failure = "the periodic solution is unstable, so no other solution approaches it; to "
                     "get it nevertheless, add the output stable";
}

bool findings_are_accurate(const struct findings *f)
{
    const struct linear_problem *p = f->problem;
    const double tolerance = p->model->tolerance;
    if (f->failure != NULL || f->is_limited)
        return false;
    if ((p->needs_growth && !(f->growth.relative_error <= tolerance)) || f->nu_error > tolerance)
        return false;
    for (size_t i = 0; (p->needs_multipliers || p->needs_quasienergies) && i < p->order; i++)
        if (!(f->multiplier[i].disc.radius <= tolerance * f->growth.radius))
            return false;
    return !p->needs_periodic_state ||
           !exceeds_tolerance(f, f->periodic.value, f->periodic.error, p->structure.count);
}

/* ---- to the observables ---- */

static inline void store(struct point_table *t, size_t observable, size_t point, double value,
                         double error)
{
    if (observable == NOT_OBSERVED)
        return;
    t->observed[observable].value[point] = value;
    t->observed[observable].error[point] = error >= 0 && value == value ? error : INFINITY;
    point_table_causes(t, point)[observable] = CAUSE_SPECTRUM;
}

/* Stores x times the scale of the matrix. */
static inline void store_scaled(const struct findings *f, struct point_table *t, size_t observable,
                                size_t point, double x, double error)
{
    if (f->log_scale != 0 && (x != 0 || error != 0)) {
        const double scale = exp(f->log_scale);
        error = (error + ROUNDING * fabs(x * f->log_scale)) * scale + DBL_MIN;
        x *= scale;
    }
    store(t, observable, point, x, error);
}

/* Stores x / period. */
static inline void store_rate(const struct findings *f, struct point_table *t, size_t observable,
                              size_t point, double x, double error)
{
    const double rate = x / f->period;
    store(t, observable, point, rate,
          (error + fabs(rate) * f->period_error) / (f->period - f->period_error) +
              ROUNDING * fabs(rate));
}

static void store_quasienergies(struct findings *f, struct point_table *t, size_t point)
{
    const size_t n = f->problem->order;
    double *phase = f->scratch, *error = phase + n;
    multipliers_find_phases(f->multiplier, n, phase, error, error + n);
    for (size_t k = 0; k < n; k++)
        store_rate(f, t, f->problem->observed.quasienergy[k], point, phase[k], error[k]);
}

bool findings_store_rotation_number(struct findings *f, struct point_table *t, size_t point,
                                    const double *value, const double *error)
{
    find_rotation_number(f, value, error);
    store(t, f->problem->observed.nu, point, f->nu, f->nu_error);
    return f->nu_error <= f->problem->model->tolerance;
}

void findings_store_multipliers(struct findings *f, struct point_table *t, size_t point)
{
    const struct linear_problem *p = f->problem;
    double *re_error = f->scratch, *im_error = re_error + p->order;
    multipliers_sort(f->multiplier, p->order, re_error, im_error);
    for (size_t k = 0; k < p->order; k++) {
        store_scaled(f, t, p->observed.multiplier[0][k], point, f->multiplier[k].disc.re,
                     re_error[k]);
        store_scaled(f, t, p->observed.multiplier[1][k], point, f->multiplier[k].disc.im,
                     im_error[k]);
    }
}

void findings_store(struct findings *f, struct point_table *t, size_t point)
{
    const struct linear_problem *p = f->problem;
    const struct floquet_observables *o = &p->observed;
    if (f->failure != NULL) {
        point_table_fail(t, point, "%s", f->failure);
        for (size_t j = 0; j < p->model->observable_count; j++)
            if (!observable_needs_trajectory(&p->model->observable[j]))
                t->observed[j].value[point] = t->observed[j].error[point] = NAN;
        return;
    }
    /* No solution settles on an unstable periodic one. */
    t->is_limited[point] |= f->is_limited || (p->needs_periodic_state && f->growth.verdict < 0);
    store(t, o->period, point, f->period, f->period_error);
    store_scaled(f, t, o->trace[0], point, f->trace[0], f->trace_error[0]);
    store_scaled(f, t, o->trace[1], point, f->trace[1], f->trace_error[1]);
    if (o->mu != NOT_OBSERVED)
        store_rate(f, t, o->mu, point, f->log_radius, f->growth.relative_error);
    store(t, o->nu, point, f->nu, f->nu_error);
    store(t, o->stable, point, f->growth.verdict, f->growth.verdict == 0);
    if (p->needs_quasienergies)
        store_quasienergies(f, t, point);
    if (p->needs_multipliers)
        findings_store_multipliers(f, t, point);
    for (size_t i = 0; p->needs_periodic_state && i < p->structure.count; i++)
        store(t, o->periodic_state[i], point, f->periodic.value[i], f->periodic.error[i]);
}
