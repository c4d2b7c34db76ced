/* See range.h. */
#include "common/solver/search/range.h"

#include "common/solver/search/bracket.h"
#include "common/solver/search/steady.h"
#include <math.h>
#include <string.h>

#define BRANCH_GAP 1e-2 /* of a state's magnitude: more separates two branches of steady states */

/* A point's progress. */
struct range_point {
    struct bracket bracket;
    bool has_result;
    bool is_waiting;   /* for the second attempts of other points */
    double *magnitude; /* the largest of each steady state so far */
    double *solution;  /* the last one from a transient */
};

struct range_search {
    const struct model_search *search;
    struct search_points *points;
    struct search_points trials; /* the same points, at one value of the unknown */
    struct steady *steady;       /* of the trials; may be NULL */
    struct range_point *state;   /* [capacity] */
    double *numbers;             /* [capacity][2][state_count] */
    enum { FROM_START, FROM_TRANSIENT, FROM_SOLUTION } origin; /* of Newton's guesses */
};

struct range_search *range_search_create(struct search_points *points)
{
    struct range_search *r = search_allocate(points->context, 1, sizeof *r);
    r->search = points->context->search;
    r->points = points;
    search_points_init(&r->trials, points->context);
    r->steady = steady_create(&r->trials);
    r->state = search_allocate(points->context, points->context->capacity, sizeof *r->state);
    r->numbers = search_allocate(
        points->context, 2 * points->context->capacity * r->search->state_count, sizeof(double));
    return r;
}

static void solve_steady_states(struct range_search *r)
{
    const size_t first = r->search->at.state;
    search_points_prepare(&r->trials, first);
    for (size_t k = 0; r->origin == FROM_SOLUTION && k < r->trials.count; k++)
        for (size_t i = 0; i < r->search->state_count; i++)
            r->trials.point[k].parameter[first + i].value = r->state[k].solution[i];
    if (r->search->steady.prefers_newton && r->origin != FROM_TRANSIENT)
        steady_solve_directly(r->steady);
    else
        steady_solve(r->steady, false);
}

/* Solves the active points whose bracket has at most this status, at its next value. Returns false
 * if there are none. */
static bool solve_trials(struct range_search *r, enum bracket_status last, enum search_stage stage)
{
    bool has_trials = false;
    r->trials.count = r->points->count;
    for (size_t i = 0; i < r->trials.count; i++) {
        const struct search_point *point = &r->points->point[i];
        struct search_point *trial = &r->trials.point[i];
        const bool is_needed = point->status == SEARCH_ACTIVE && r->state[i].bracket.status <= last;
        trial->status = is_needed ? SEARCH_ACTIVE : SEARCH_IDLE;
        trial->is_limited = false;
        search_point_load(r->points->context, point, trial->parameter);
        trial->parameter[r->search->at.unknown].value = r->state[i].bracket.next;
        has_trials |= is_needed;
    }
    if (r->steady != NULL)
        solve_steady_states(r);
    search_points_evaluate(&r->trials, stage);
    return has_trials && !r->points->context->progress.is_stopped;
}

static void update_bracket(struct range_search *r, size_t index)
{
    const struct search_point *trial = &r->trials.point[index];
    struct range_point *p = &r->state[index];
    const bool is_solved = trial->status == SEARCH_ACTIVE;
    for (size_t i = 0; is_solved && r->steady != NULL && i < r->search->state_count; i++) {
        const double x = trial->parameter[r->search->at.state + i].value;
        p->magnitude[i] = fmax(p->magnitude[i], fabs(x));
        p->solution[i] = r->origin == FROM_TRANSIENT ? x : p->solution[i];
    }
    bracket_update(&p->bracket, is_solved ? trial->result[0] : (struct ball){NAN, NAN});
    if (p->bracket.status != BRACKET_NONE)
        return;
    const char *cause =
        is_solved ? "a side of the condition is NaN in the whole range" : trial->reason;
    search_point_end(&r->points->point[index], SEARCH_MISSING,
                     p->bracket.failure != NULL ? p->bracket.failure : cause);
}

/* A transient may truly jump to another attractor. If Newton's method alone jumps to another
 * branch, that says nothing about the system. */
static bool changes_branch(const struct range_search *r, size_t index)
{
    const struct ball *x = r->points->point[index].parameter + r->search->at.state;
    const struct ball *y = r->trials.point[index].parameter + r->search->at.state;
    if (r->steady == NULL || r->origin == FROM_TRANSIENT)
        return false;
    for (size_t i = 0; i < r->search->state_count; i++)
        if (fabs(x[i].value - y[i].value) >
            BRANCH_GAP * r->state[index].magnitude[i] + x[i].error + y[i].error)
            return true;
    return false;
}

/* The first trial that succeeds gives the values, and the later ones widen the errors. */
static void merge_result(struct range_search *r, size_t index)
{
    const struct search_context *c = r->points->context;
    const size_t values = stage_count_values(c->stage[SEARCH_RESULTS]);
    const struct search_point *trial = &r->trials.point[index];
    struct search_point *point = &r->points->point[index];
    const struct bracket *b = &r->state[index].bracket;
    if (!r->state[index].has_result) {
        r->state[index].has_result = true;
        memcpy(point->parameter, trial->parameter,
               c->search->parameter_count * sizeof(struct ball));
        memcpy(point->result, trial->result, values * sizeof(struct ball));
        point->causes = trial->causes;
        point->is_limited =
            trial->is_limited || fabs(b->a.x - b->b.x) > 2 * c->tolerance * bracket_find_scale(b);
        return;
    }
    for (size_t i = 0; i < values; i++) {
        struct ball *x = &point->result[i];
        const double error = search_find_distance(*x, trial->result[i]) + trial->result[i].error;
        x->error = isnan(error) && isnan(x->error) ? NAN : fmax(x->error, fmin(error, INFINITY));
        search_point_add_causes(point, trial->causes, error);
    }
    if (changes_branch(r, index))
        search_point_end(point, SEARCH_MISSING,
                         "the condition changes where Newton's method jumps to another steady "
                         "state; give a start that stays near one branch");
}

/* Solves the middle of each bracket, and then its ends. The middle may have no steady state,
 * because the Jacobian is singular at some bifurcations. */
static void solve_results(struct range_search *r)
{
    for (int place = 0; place < 3; place++) {
        for (size_t i = 0; i < r->points->count; i++) {
            struct bracket *b = &r->state[i].bracket;
            b->next = (double[]){b->a.x + (b->b.x - b->a.x) / 2, b->a.x, b->b.x}[place];
        }
        if (!solve_trials(r, BRACKET_FOUND, SEARCH_RESULTS))
            return;
        for (size_t i = 0; i < r->points->count; i++) {
            const struct search_point *trial = &r->trials.point[i];
            if (trial->status == SEARCH_ACTIVE)
                merge_result(r, i);
            else if (trial->status != SEARCH_IDLE && place > 0)
                search_point_end(&r->points->point[i], trial->status, trial->reason);
        }
    }
}

static void start_brackets(struct range_search *r)
{
    const size_t n = r->search->state_count;
    for (size_t i = 0; i < r->points->count; i++) {
        double *numbers = memset(r->numbers + 2 * i * n, 0, 2 * n * sizeof *numbers);
        const struct ball *end = r->points->point[i].parameter + r->search->at.range;
        r->state[i] = (struct range_point){.magnitude = numbers, .solution = numbers + n};
        bracket_start(&r->state[i].bracket, &r->search->find, end[0].value, end[1].value,
                      r->points->context->accuracy);
    }
}

/* Advances the brackets until they are beyond this status. */
static void advance_brackets(struct range_search *r, enum bracket_status last)
{
    while (solve_trials(r, last, SEARCH_CONDITIONS))
        for (size_t i = 0; i < r->points->count; i++)
            if (r->trials.point[i].status != SEARCH_IDLE)
                update_bracket(r, i);
}

/* Transients are slow near a bifurcation, so they only find the branch and an interval. Newton's
 * method then searches that interval from the last solution. */
static void retry_missing(struct range_search *r)
{
    struct search_point *point = r->points->point;
    start_brackets(r);
    for (size_t i = 0; i < r->points->count; i++) {
        r->state[i].is_waiting = point[i].status == SEARCH_ACTIVE;
        if (r->state[i].is_waiting)
            point[i].status = SEARCH_IDLE;
        else if (point[i].status == SEARCH_MISSING)
            point[i].status = SEARCH_ACTIVE;
    }
    r->origin = FROM_TRANSIENT;
    advance_brackets(r, BRACKET_AT_EDGE);
    for (size_t i = 0; i < r->points->count; i++) {
        struct bracket *b = &r->state[i].bracket;
        if (point[i].status == SEARCH_ACTIVE)
            bracket_start(b, &r->search->find, b->b.x, b->a.x, r->points->context->accuracy);
    }
    r->origin = FROM_SOLUTION;
    advance_brackets(r, BRACKET_REFINING);
    solve_results(r);
    for (size_t i = 0; i < r->points->count; i++)
        if (r->state[i].is_waiting)
            point[i].status = SEARCH_ACTIVE;
}

void range_search_solve(struct range_search *r)
{
    const struct steady_search *steady = &r->search->steady;
    r->origin = steady->has_transient && !steady->prefers_newton ? FROM_TRANSIENT : FROM_START;
    start_brackets(r);
    advance_brackets(r, BRACKET_REFINING);
    solve_results(r);
    if (steady->prefers_newton)
        retry_missing(r);
}
