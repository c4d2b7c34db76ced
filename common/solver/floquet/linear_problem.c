/* See linear_problem.h. */
#include "common/solver/floquet/linear_problem.h"

#include "common/base/extremes.h"
#include "common/model/analysis/fingerprint.h"
#include <math.h>

/* ---- the observables ---- */

static size_t *create_indices(size_t count)
{
    size_t *index = mem_alloc(count + 1, sizeof *index);
    for (size_t i = 0; i < count; i++)
        index[i] = NOT_OBSERVED;
    return index;
}

static int note_periodic_state(struct linear_problem *p, size_t j, struct err *err)
{
    const size_t state = p->model->observable[j].index;
    for (size_t i = 0; i < p->structure.count; i++) {
        if (p->structure.state[i] == state) {
            p->observed.periodic_state[i] = j;
            p->needs_periodic_state = true;
            return 0;
        }
    }
    err_set(err, ERR_JOB_REFUSED,
            "\"start\": \"periodic\" cannot find the initial condition of %s, because the "
            "coefficients of the linear equations depend on this variable",
            p->model->state[state].name);
    return err_hint(err, "give this variable an initial condition on a periodic orbit");
}

static int note_multiplier(struct linear_problem *p, size_t j, size_t *index, bool *is_needed,
                           struct err *err)
{
    const size_t k = p->model->observable[j].index;
    if (k >= p->order) {
        err_set(err, ERR_JOB_REFUSED,
                "there is no Floquet multiplier with index %zu, because the system has only %zu", k,
                p->order);
        return err_hint(err, "use an index from 0 to %zu", p->order - 1);
    }
    index[k] = j;
    *is_needed = true;
    return 0;
}

/* Whether the system is a real second-order equation for this row. */
static bool is_position(const struct linear_problem *p, size_t row)
{
    const struct expr_graph *g = &p->model->graph;
    const size_t n = p->structure.count, width = n / 2;
    const node_id *a = p->structure.matrix;
    for (size_t k = 0; width == 2 && k < 4; k++)
        if (!node_is(g, a[(k / 2 * 2 + 1) * n + k % 2 * 2], 0))
            return false;
    const node_id factor = a[width * (row * n + 1 - row)];
    return node_is(g, a[width * (row * n + row)], 0) && !node_is(g, factor, 0) &&
           !node_varies(g, factor);
}

static int note_rotation_number(struct linear_problem *p, size_t j, struct err *err)
{
    p->observed.nu = j;
    for (p->position = 0; p->order == 2 && p->position < 2; p->position++)
        if (is_position(p, p->position))
            return 0;
    err_set(err, ERR_JOB_REFUSED,
            "the output nu requires a single real, linear second-order equation");
    return err_hint(err, "request quasienergy[k] or multiplier[k] instead");
}

static int note_observable(struct linear_problem *p, size_t j, struct err *err)
{
    const struct observable *o = &p->model->observable[j];
    struct floquet_observables *f = &p->observed;
    switch (o->kind) {
    case OBSERVE_PERIODIC_STATE:
        return note_periodic_state(p, j, err);
    case OBSERVE_MU:
    case OBSERVE_STABLE:
        *(o->kind == OBSERVE_MU ? &f->mu : &f->stable) = j;
        p->needs_growth = true;
        return 0;
    case OBSERVE_TRACE:
        f->trace[o->index != 0] = j;
        return 0;
    case OBSERVE_MULTIPLIER_RE:
    case OBSERVE_MULTIPLIER_IM:
        return note_multiplier(p, j, f->multiplier[o->kind == OBSERVE_MULTIPLIER_IM],
                               &p->needs_multipliers, err);
    case OBSERVE_QUASIENERGY:
        return note_multiplier(p, j, f->quasienergy, &p->needs_quasienergies, err);
    default:
        return note_rotation_number(p, j, err);
    }
}

static int note_observables(struct linear_problem *p, struct err *err)
{
    p->observed = (struct floquet_observables){
        NOT_OBSERVED,
        NOT_OBSERVED,
        NOT_OBSERVED,
        NOT_OBSERVED,
        {NOT_OBSERVED, NOT_OBSERVED},
        {create_indices(p->order), create_indices(p->order)},
        create_indices(p->order),
        create_indices(p->structure.count),
    };
    for (size_t j = 0; j < p->model->observable_count; j++) {
        if (p->model->observable[j].kind == OBSERVE_PERIOD)
            p->observed.period = j;
        if (p->model->observable[j].kind <= OBSERVE_PERIOD)
            continue;
        if (p->order == 0) {
            err_set(
                err, ERR_JOB_REFUSED,
                "Floquet outputs such as mu, and \"start\": \"periodic\", require a linear system");
            return err_hint(err,
                            "add the linearised equations for a small perturbation to the system, "
                            "or request the Lyapunov exponent (the output lyapunov) instead");
        }
        p->needs_matrix = true;
        if (note_observable(p, j, err) != 0)
            return -1;
    }
    return 0;
}

/* ---- the period ---- */

static bool needs_period(const struct linear_problem *p)
{
    const struct floquet_observables *f = &p->observed;
    return p->needs_multipliers || p->needs_quasienergies || f->period != NOT_OBSERVED ||
           f->nu != NOT_OBSERVED || f->trace[0] != NOT_OBSERVED || f->trace[1] != NOT_OBSERVED;
}

static int check_initial_conditions(const struct linear_problem *p, struct err *err)
{
    const struct model *m = p->model;
    for (size_t i = 0; i < m->state_count; i++) {
        const node_id initial = m->state[i].initial;
        if (p->terms.is_background[i] &&
            (initial == NODE_NONE || m->graph.node[initial].uses & USES_OBSERVABLE)) {
            err_set(err, ERR_JOB_REFUSED,
                    "the period cannot be found, because the initial condition of %s is missing or "
                    "itself uses the period",
                    m->state[i].name);
            return err_hint(err,
                            "give the initial condition in \"start\", without using the period");
        }
    }
    if (m->graph.node[m->times.from].uses & USES_OBSERVABLE) {
        err_set(err, ERR_JOB_REFUSED,
                "the initial time must not depend on a period that is found numerically");
        return err_hint(err, "write the initial time as a number or a parameter");
    }
    return 0;
}

static int settle_period(struct linear_problem *p, struct err *err)
{
    struct model *m = p->model;
    bool with_forcing = p->needs_periodic_state;
    for (size_t j = 0; j < m->observable_count; j++)
        with_forcing = with_forcing || m->observable[j].trigger.kind == TRIGGER_PERIODIC;
    period_terms_init(&p->terms, m, with_forcing);
    if (period_resolve_terms(m, &p->terms, &p->is_period_unverified, err) != 0)
        return -1;
    p->is_constant = m->period == NODE_NONE && !p->terms.has_background;
    if (p->is_constant && needs_period(p)) {
        err_set(err, ERR_JOB_REFUSED,
                "the coefficients are constant, so the equations have no natural period");
        return err_hint(err, "state a period with the key \"period\", or request only mu and "
                             "stable, which need none");
    }
    return check_initial_conditions(p, err);
}

static int check_events(const struct linear_problem *p, struct err *err)
{
    for (size_t i = 0; i < p->model->event_count; i++) {
        if (p->model->event[i].reset != NULL && (p->needs_matrix || p->terms.has_background)) {
            err_set(err, ERR_JOB_REFUSED,
                    "Floquet theory does not apply, because the event \"%s\" changes the values of "
                    "variables",
                    p->model->event[i].name);
            return err_hint(err, "remove the event; or state the period, and request a Poincaré "
                                 "section with section(...) instead");
        }
    }
    return 0;
}

/* ---- units ---- */

/* The error of entry (i, j) is about proportional to unit[i] / unit[j]. */
void linear_problem_find_units(const struct linear_problem *p, const double *error, double *unit)
{
    const size_t n = p->order;
    double largest = 0;
    for (size_t i = 0; i < n; i++) {
        double row = 0, column = 0;
        for (size_t j = 0; j < p->structure.count; j++) {
            const double *part = error + (j < n ? p->record.re : p->record.im);
            row += part[i * n + j % n], column += part[j % n * n + i];
        }
        unit[i] = isnormal(row / column) ? sqrt(row / column) : 1;
        largest = find_greater(unit[i], largest);
    }
    for (size_t i = 0; i < n; i++)
        unit[i] /= largest;
}

double linear_problem_find_norm(const struct linear_problem *p, const double *record,
                                const double *unit)
{
    const double *entry = record + p->record.re;
    double norm = 0;
    for (size_t i = 0; i < p->structure.count; i++)
        for (size_t j = 0; j < p->order; j++, entry++)
            norm = isnan(*entry) ? INFINITY
                                 : find_greater(fabs(*entry) * unit[j] / unit[i % p->order], norm);
    return norm;
}

/* ---- subsystems ---- */

static bool are_coupled(const struct linear_problem *p, size_t i, size_t j)
{
    const size_t n = p->structure.count, width = n / p->order;
    const node_id *a = p->structure.matrix;
    for (size_t k = 0; k < width; k++)
        if (!node_is(&p->model->graph, a[width * (i * n + j) + k], 0) ||
            !node_is(&p->model->graph, a[width * (j * n + i) + k], 0))
            return true;
    return false;
}

void linear_problem_find_symmetry(const struct linear_problem *p, uint64_t zeros,
                                  struct subsystem *s)
{
    const size_t width = p->structure.count / p->order, n = width * s->count;
    node_id *a = mem_alloc(n * n, sizeof *a);
    for (size_t i = 0; i < n; i++)
        for (size_t j = 0; j < n; j++)
            a[i * n + j] =
                p->structure.matrix[(width * s->row[i / width] + i % width) * p->structure.count +
                                    width * s->row[j / width] + j % width];
    s->symmetry =
        symmetry_classify(&p->model->graph, a, n, p->structure.is_complex, zeros, &s->degree);
    mem_free(a);
}

/* The connected components of the matrix, by breadth-first search. */
static void find_subsystems(struct linear_problem *p)
{
    bool *is_taken = mem_alloc(p->order, sizeof *is_taken);
    p->subsystem = mem_alloc(p->order, sizeof *p->subsystem);
    for (size_t first = 0; first < p->order; first++) {
        if (is_taken[first])
            continue;
        struct subsystem *s = &p->subsystem[p->subsystem_count++];
        s->row = mem_alloc(p->order, sizeof *s->row);
        s->row[s->count++] = first;
        for (size_t k = 0; k < s->count; k++) {
            for (size_t j = first + 1; j < p->order; j++) {
                if (!is_taken[j] && are_coupled(p, s->row[k], j)) {
                    is_taken[j] = true;
                    s->row[s->count++] = j;
                }
            }
        }
        linear_problem_find_symmetry(p, 0, s);
    }
    mem_free(is_taken);
}

static bool is_special_unitary(struct linear_problem *p)
{
    if (p->order != 2 || !p->structure.is_complex || p->subsystem_count != 1 ||
        p->subsystem->symmetry != SYMMETRY_UNITARY)
        return false;
    const node_id *a = p->structure.matrix;
    return fingerprint_vanishes(&p->model->graph, node_add(&p->model->graph, a[1], a[2 * 4 + 3]));
}

static void lay_out_record(struct linear_problem *p)
{
    struct record_layout *r = &p->record;
    const size_t entries = p->needs_matrix ? p->order * p->order : 0;
    *r = (struct record_layout){.re = 1, .length = 1 + entries};
    if (p->structure.is_complex) {
        r->im = r->length;
        r->length += entries;
    }
    if (p->needs_periodic_state) {
        r->particular = r->length;
        r->length += p->structure.count;
    }
    if (p->observed.nu != NOT_OBSERVED)
        r->zeros = r->length++;
}

int linear_problem_init(struct linear_problem *p, const struct model_problem *source,
                        struct err *err)
{
    *p = (struct linear_problem){.source = *source, .model = model_copy(source->model)};
    structure_init(&p->structure, p->model);
    p->order = structure_count_multipliers(&p->structure);
    if (note_observables(p, err) != 0 || settle_period(p, err) != 0 || check_events(p, err) != 0)
        return -1;
    if (p->needs_growth || p->needs_periodic_state || p->needs_multipliers ||
        p->needs_quasienergies)
        find_subsystems(p);
    p->is_special_unitary = !p->needs_periodic_state && is_special_unitary(p);
    lay_out_record(p);
    return 0;
}

void linear_problem_fini(struct linear_problem *p)
{
    for (size_t i = 0; i < p->subsystem_count; i++)
        mem_free(p->subsystem[i].row);
    mem_free(p->subsystem);
    mem_free(p->observed.multiplier[0]);
    mem_free(p->observed.multiplier[1]);
    mem_free(p->observed.quasienergy);
    mem_free(p->observed.periodic_state);
    period_terms_fini(&p->terms);
    structure_fini(&p->structure);
    model_destroy(p->model);
    *p = (struct linear_problem){0};
}
