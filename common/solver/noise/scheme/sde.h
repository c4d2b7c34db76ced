#ifndef COMMON_SOLVER_NOISE_SCHEME_SDE_H
#define COMMON_SOLVER_NOISE_SCHEME_SDE_H

#include "common/model/noise.h"
#include "common/solver/noise/scheme/algebra.h"
#include "common/solver/noise/scheme/draws.h"
#include "common/solver/noise/scheme/origins.h"

/* The stochastic differential equation that is integrated: the model in Ito's form, with a further
 * state for each mean and each extremum over time. Transparent.
 *
 * A root in a noise term is 0 for negative arguments. A state whose noise vanishes like a root at
 * some level, as that of a population does at 0, cannot pass this *edge*. Its numerical value may,
 * but then counts as the edge everywhere (full truncation: Lord, Koekkoek and van Dijk 2010). */

#define NO_INDEX SIZE_MAX

struct sde_edge {
    size_t state;
    node_id level; /* a point node */
    node_id side;  /* a point node: 1 for a lower bound, -1 for an upper one, and 0 for neither */
};

/* The parameters that follow those of the job. */
enum { SDE_STEP, SDE_OFFSET, SDE_PARAMETERS };

struct sde {
    struct model *model; /* an owned copy, with hidden states (draws.h) and truncated factors */
    struct expr_graph *graph;
    struct draws draws;
    struct origin *origin;  /* [observable_count] */
    size_t size;            /* states, including the further ones */
    node_id *variable;      /* [size + 1] the states, and then the time */
    node_id *bounded;       /* [size] the states, kept within their bounds */
    node_id *initial;       /* [size] point nodes */
    node_id *drift;         /* [size] */
    node_id *slow_drift;    /* [size] what the steps must resolve: all but runaways (taming.h) */
    node_id *factor;        /* [term_count] */
    node_id *lower, *upper; /* [state_count] point nodes, which may be infinite */
    size_t *state_of;       /* [observable_count] its further state, or NO_INDEX */
    bool *is_wall;          /* [event_count] see walls.h */
    bool has_walls;
    struct sde_edge *edge;
    size_t edge_count;
    /* The last states are the running maxima of these signals. A minimum negates its signal. */
    struct node_list peak;
    node_id time, step, offset; /* `offset` appears only in sums with the time */
    bool is_tamed;              /* the drift depends on the step size */
    bool is_rough;              /* roots, jumps or kinks may lower the weak order to 1/2 */
};

/* `has_steps` is false for the direct method. */
void sde_init(struct sde *e, const struct model *m, bool has_steps);
void sde_fini(struct sde *e);

/* out[i] is roots[i] at the states x and at another time. out may be roots. */
void sde_evaluate(const struct sde *e, const node_id *roots, size_t count, const node_id *x,
                  node_id time, node_id *out);

/* out[i] is the derivative of roots[i] by the time, if the states change at the given rates. */
void sde_find_rates(const struct sde *e, const node_id *roots, size_t count, const node_id *rate,
                    node_id *out);

#endif
