#ifndef COMMON_SOLVER_CHARTS_CHART_ROUTE_H
#define COMMON_SOLVER_CHARTS_CHART_ROUTE_H

#include "common/solver/interpolation/interpolant.h"
#include "common/solver/propagator/propagator.h"

/* Chooses between the two methods for a chart of a linear system: interpolating its results, or
 * composing transition maps. The choice depends on the problem alone. It is made when it is first
 * needed, and then kept for all threads. */

/* What the threads share. Thread-safe. */
struct chart_shared;

/* Returns owned. */
struct chart_shared *chart_route_create_shared(void);
void chart_route_destroy_shared(struct chart_shared *shared);

struct chart_request {
    struct chart_shared *shared;
    struct map_request maps;
    bool may_interpolate;
};

/* One thread's workspace. At most one member is not NULL. Zeros are valid. */
struct chart_route {
    struct interpolant *interpolant;
    struct propagator *propagator;
};

/* Returns -1 if the progress callback stopped it. The route is then unchanged. */
[[nodiscard]] int chart_route_init(struct chart_route *route, const struct chart_request *r,
                                   const struct progress *progress);
void chart_route_fini(struct chart_route *route);

/* Returns the cost of a point in the middle of the grid over that of integrating it. */
double chart_route_forecast(const struct chart_request *r);
bool chart_route_composes_maps(const struct chart_request *r);

#endif
