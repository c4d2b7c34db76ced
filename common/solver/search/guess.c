/* See guess.h. */
#include "common/solver/search/guess.h"

#include "common/solver/search/level_set.h"
#include "common/solver/search/newton.h"
#include "common/solver/search/steady.h"
#include <math.h>

struct line {
    bool has_solution;
    struct ball *solution;                /* the unknowns of the last one, and ... */
    struct ball axis;                     /* ... its value of the carried axis */
    struct ball found[FIND_UNKNOWNS_MAX]; /* see confirm_attractors */
    bool is_waiting;                      /* for the second attempts of other points */
};

struct guess_search {
    const struct model_search *search;
    struct search_points *points;
    struct steady *steady; /* NULL for "find" alone, which uses ... */
    struct newton newton;  /* ... this */
    struct line *line;     /* [capacity] */
};

struct guess_search *guess_search_create(struct search_points *points)
{
    struct search_context *c = points->context;
    struct guess_search *g = search_allocate(c, 1, sizeof *g);
    g->search = c->search;
    g->points = points;
    g->steady = steady_create(points);
    g->line = search_allocate(c, c->capacity, sizeof *g->line);
    const size_t unknowns = search_count_unknowns(c->search);
    struct ball *solution = search_allocate(c, c->capacity * unknowns, sizeof *solution);
    for (size_t i = 0; i < c->capacity; i++)
        g->line[i].solution = solution + i * unknowns;
    if (g->steady == NULL)
        newton_init(&g->newton, c, c->stage[SEARCH_CONDITIONS]);
    return g;
}

static void solve_conditions(struct guess_search *g)
{
    struct search_point *point = g->points->point;
    for (size_t i = 0; i < g->points->count; i++)
        if (point[i].status == SEARCH_ACTIVE)
            newton_start(&g->newton, i, &point[i]);
    newton_solve(&g->newton, g->points->count);
    for (size_t i = 0; i < g->points->count; i++) {
        const struct ball *x = point[i].parameter + g->search->at.unknown;
        if (point[i].status == SEARCH_ACTIVE && g->newton.iteration[i].status != NEWTON_FOUND)
            search_point_end(&point[i], SEARCH_MISSING, g->newton.iteration[i].failure);
        for (size_t j = 0; point[i].status == SEARCH_ACTIVE && j < g->search->find.count; j++)
            point[i].is_limited |=
                !search_is_accurate(g->points->context, x[j].error, fabs(x[j].value));
    }
}

/* Gives the first `count` unknowns their values in the last solution of each line. */
static void load_solutions(struct guess_search *g, size_t count)
{
    const struct model_search *s = g->search;
    for (size_t i = 0; i < g->points->count; i++) {
        struct search_point *point = &g->points->point[i];
        if (!g->line[i].has_solution)
            continue;
        for (size_t j = 0; j < count; j++)
            point->parameter[search_locate_unknown(s, j)] = g->line[i].solution[j];
        if (s->carry.has_previous)
            point->parameter[s->at.previous] = g->line[i].axis;
    }
    if (s->steady.has_transient)
        level_set_project(g->points);
}

static void keep_solution(struct guess_search *g, size_t index)
{
    const struct ball *parameter = g->points->point[index].parameter;
    struct line *line = &g->line[index];
    line->has_solution = true;
    line->axis = parameter[g->search->carry.axis];
    for (size_t j = 0; j < search_count_unknowns(g->search); j++)
        line->solution[j] = parameter[search_locate_unknown(g->search, j)];
}

/* The first transient had the guesses of "find" as its parameters. A second one, with the values
 * that were found, must approach a solution with the same values. */
static void confirm_attractors(struct guess_search *g, bool is_carried)
{
    const struct model_search *s = g->search;
    struct search_point *point = g->points->point;
    for (size_t i = 0; i < g->points->count; i++)
        memcpy(g->line[i].found, point[i].parameter + s->at.unknown,
               s->find.count * sizeof(struct ball));
    search_points_prepare(g->points, s->at.state);
    if (is_carried)
        load_solutions(g, s->state_count);
    steady_solve(g->steady, is_carried);
    for (size_t i = 0; i < g->points->count; i++)
        for (size_t j = 0; point[i].status == SEARCH_ACTIVE && j < s->find.count; j++) {
            const struct ball x = point[i].parameter[s->at.unknown + j], y = g->line[i].found[j];
            if (search_find_distance(x, y) > x.error + y.error)
                search_point_end(&point[i], SEARCH_MISSING,
                                 "the transient does not approach the solution that meets the "
                                 "conditions; set \"after\" to 0, or give another start");
        }
}

static void find_unknowns(struct guess_search *g, bool is_carried)
{
    const struct model_search *s = g->search;
    if (g->steady != NULL && s->find.count > 0) /* the start may depend on the guesses */
        search_points_prepare(g->points, s->at.state);
    if (is_carried)
        load_solutions(g, search_count_unknowns(s));
    if (g->steady == NULL) {
        solve_conditions(g);
    } else if (s->find.count == 0) {
        steady_solve(g->steady, is_carried);
    } else {
        steady_solve_any(g->steady);
        search_points_check(g->points);
        if (s->steady.has_transient)
            confirm_attractors(g, is_carried);
    }
}

/* Repeats, from the job's own guess, the searches that failed from the last solution. */
static void retry_missing(struct guess_search *g)
{
    struct search_point *point = g->points->point;
    for (size_t i = 0; i < g->points->count; i++) {
        g->line[i].is_waiting = point[i].status == SEARCH_ACTIVE;
        if (g->line[i].is_waiting)
            point[i].status = SEARCH_IDLE;
        else if (point[i].status == SEARCH_MISSING && g->line[i].has_solution)
            point[i].status = SEARCH_ACTIVE;
    }
    search_points_prepare(g->points, g->search->at.unknown);
    find_unknowns(g, false);
    for (size_t i = 0; i < g->points->count; i++)
        if (g->line[i].is_waiting)
            point[i].status = SEARCH_ACTIVE;
}

void guess_search_solve(struct guess_search *g, size_t position)
{
    for (size_t i = 0; i < g->points->count; i++)
        g->line[i].has_solution &= position > 0;
    find_unknowns(g, position > 0);
    if (position > 0)
        retry_missing(g);
    for (size_t i = 0; g->search->carry.length > 0 && i < g->points->count; i++)
        if (g->points->point[i].status == SEARCH_ACTIVE)
            keep_solution(g, i);
    search_points_evaluate(g->points, SEARCH_RESULTS);
}

void guess_search_walk_line(struct guess_search *g, size_t index, struct state_cursor *cursor)
{
    struct line *line = &g->line[index];
    state_cursor_pass_flag(cursor, &line->has_solution);
    state_cursor_pass(cursor, &line->axis, sizeof line->axis);
    state_cursor_pass(cursor, line->solution,
                      search_count_unknowns(g->search) * sizeof *line->solution);
}
