/* See chart_route.h. Costs are shares of the cost of integrating every point. */
#include "common/solver/charts/chart_route.h"

#include <math.h>
#include <stdatomic.h>

/* Maps are not even planned if the undivided plane can be interpolated for this share, plus the
 * cost of integrating so many points. */
constexpr double MAP_SHARE_MIN = 0.02;
constexpr double MAP_SETUP_POINTS = 1000;
/* The estimates of interpolation are the more cautious ones, by about this factor. */
constexpr double MAP_HANDICAP = 3.5;

struct chart_choice {
    struct map_choice maps; /* its share is 1 unless they are chosen */
    double share;           /* NaN if it has been of no use to plan the interpolation */
};

struct chart_shared {
    struct node_store *nodes, *records;
    atomic_bool is_claimed, is_chosen;
    struct chart_choice choice;
};

struct chart_shared *chart_route_create_shared(void)
{
    struct chart_shared *shared = mem_alloc(1, sizeof *shared);
    shared->nodes = node_store_create();
    shared->records = node_store_create();
    return shared;
}

void chart_route_destroy_shared(struct chart_shared *shared)
{
    if (shared == nullptr)
        return;
    node_store_destroy(shared->nodes);
    node_store_destroy(shared->records);
    mem_free(shared);
}

static int compare_methods(const struct chart_request *r, struct interpolant *interpolant,
                           struct chart_choice *out, const struct progress *progress)
{
    struct interpolant_forecast own;
    if (interpolant_forecast(interpolant, 0, &own, progress) != 0)
        return -1;
    *out = (struct chart_choice){{.share = 1}, own.share};
    if (own.share < 1 && own.share <= MAP_SHARE_MIN + MAP_SETUP_POINTS / own.points)
        return 0;
    struct map_choice maps;
    if (map_choice_make(&r->maps, &maps, progress) != 0)
        return -1;
    if (maps.share == 1) {
        out->share = own.halving_share == INFINITY ? own.share : (double)NAN;
        return 0;
    }
    const double rival = fmin(MAP_HANDICAP * maps.share, (1 + maps.share) / 2);
    if (own.share >= rival && rival >= own.halving_share &&
        interpolant_forecast(interpolant, rival, &own, progress) != 0)
        return -1;
    out->share = own.share;
    if (own.share >= rival)
        *out = (struct chart_choice){maps, maps.share};
    return 0;
}

/* Threads that arrive together all make the same choice, because none may wait for another. */
static void keep_choice(struct chart_shared *shared, const struct chart_choice *choice)
{
    if (!atomic_exchange(&shared->is_claimed, true)) {
        shared->choice = *choice;
        atomic_store(&shared->is_chosen, true);
    }
}

/* Creates the interpolant if it is chosen. It keeps the cells that the comparison has planned. */
static int choose(struct chart_route *route, const struct chart_request *r,
                  struct chart_choice *out, const struct progress *progress)
{
    const bool is_chosen = atomic_load(&r->shared->is_chosen);
    *out = is_chosen ? r->shared->choice : (struct chart_choice){{.share = 1}, 1};
    if (r->may_interpolate && out->maps.share == 1)
        route->interpolant = interpolant_create(r->maps.problem, r->shared->nodes, r->maps.isa);
    const int status = is_chosen ? 0 : compare_methods(r, route->interpolant, out, progress);
    if (status == 0)
        keep_choice(r->shared, out);
    if (status != 0 || out->maps.share < 1) {
        interpolant_destroy(route->interpolant);
        route->interpolant = nullptr;
    }
    return status;
}

int chart_route_init(struct chart_route *route, const struct chart_request *r,
                     const struct progress *progress)
{
    struct chart_choice choice;
    if (choose(route, r, &choice, progress) != 0)
        return -1;
    if (choice.maps.share < 1)
        route->propagator =
            propagator_create(r->maps.problem, &choice.maps, r->shared->records, r->maps.isa);
    return 0;
}

void chart_route_fini(struct chart_route *route)
{
    interpolant_destroy(route->interpolant);
    propagator_destroy(route->propagator);
}

static struct chart_choice find_choice(const struct chart_request *r)
{
    if (atomic_load(&r->shared->is_chosen))
        return r->shared->choice;
    struct chart_route route = {};
    struct chart_choice choice;
    (void)choose(&route, r, &choice, &(struct progress){}); /* nothing can stop it */
    chart_route_fini(&route);
    return choice;
}

double chart_route_forecast(const struct chart_request *r)
{
    const double share = find_choice(r).share;
    return isnan(share) ? interpolant_forecast_share(r->maps.problem) : share;
}

bool chart_route_composes_maps(const struct chart_request *r)
{
    return find_choice(r).maps.share < 1;
}
