/* See guess.h. */
#include "common/solver/search/guess.h"

#include "common/base/buf.h"
#include "common/solver/search/newton.h"
#include "common/solver/search/steady.h"
#include <math.h>
#include <string.h>

struct line {
    bool has_solution;
    struct ball solution[STEADY_STATES_MAX + 1]; /* the last one */
    bool is_waiting;                             /* for the second attempts of other points */
};

struct guess_search {
    struct search_points *points;
    struct steady *steady; /* NULL for "find", which uses ... */
    struct newton newton;  /* ... this */
    size_t first, count;   /* the unknowns */
    struct line *line;     /* [capacity] */
};

struct guess_search *guess_search_create(struct search_points *points)
{
    const struct search_context *c = points->context;
    const struct search_layout *at = &c->search->at;
    struct guess_search *g = mem_alloc(1, sizeof *g);
    g->points = points;
    g->steady = steady_create(points);
    g->first = g->steady != NULL ? at->state : at->unknown;
    g->count = g->steady != NULL ? at->slack - at->state : c->search->find.count;
    g->line = mem_alloc(c->capacity, sizeof *g->line);
    g->newton = (struct newton){.context = c,
                                .stage = c->stage[SEARCH_CONDITIONS],
                                .first = g->first,
                                .count = g->count,
                                .measured = g->count};
    if (g->steady == NULL)
        newton_init(&g->newton);
    return g;
}

void guess_search_destroy(struct guess_search *g)
{
    if (g == NULL)
        return;
    steady_destroy(g->steady);
    newton_fini(&g->newton);
    mem_free(g->line);
    mem_free(g);
}

static void find_unknowns(struct guess_search *g)
{
    struct search_point *point = g->points->point;
    if (g->steady != NULL) {
        steady_solve(g->steady);
        return;
    }
    for (size_t i = 0; i < g->points->count; i++)
        if (point[i].status == SEARCH_ACTIVE)
            newton_start(&g->newton, i, &point[i]);
    newton_solve(&g->newton, g->points->count);
    for (size_t i = 0; i < g->points->count; i++) {
        const struct ball *x = point[i].parameter + g->first;
        if (point[i].status == SEARCH_ACTIVE && g->newton.iteration[i].status != NEWTON_FOUND)
            search_point_end(&point[i], SEARCH_MISSING, g->newton.iteration[i].failure);
        for (size_t j = 0; point[i].status == SEARCH_ACTIVE && j < g->count; j++)
            point[i].is_limited |=
                !search_is_accurate(g->points->context, x[j].error, fabs(x[j].value));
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
    search_points_prepare(g->points, g->points->context->search->at.unknown);
    find_unknowns(g);
    for (size_t i = 0; i < g->points->count; i++)
        if (g->line[i].is_waiting)
            point[i].status = SEARCH_ACTIVE;
}

void guess_search_solve(struct guess_search *g, size_t position)
{
    const struct search_point *point = g->points->point;
    const size_t bytes = g->count * sizeof(struct ball);
    for (size_t i = 0; i < g->points->count; i++) {
        g->line[i].has_solution &= position > 0;
        if (g->line[i].has_solution)
            memcpy(point[i].parameter + g->first, g->line[i].solution, bytes);
    }
    find_unknowns(g);
    if (position > 0)
        retry_missing(g);
    for (size_t i = 0; i < g->points->count; i++)
        if (point[i].status == SEARCH_ACTIVE) {
            g->line[i].has_solution = true;
            memcpy(g->line[i].solution, point[i].parameter + g->first, bytes);
        }
    search_points_evaluate(g->points, SEARCH_RESULTS);
}
