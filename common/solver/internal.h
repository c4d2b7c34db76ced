#ifndef COMMON_SOLVER_INTERNAL_H
#define COMMON_SOLVER_INTERNAL_H

#include "common/leaf/encoder.h"
#include "common/outputs/fields.h"
#include "common/outputs/floquet.h"
#include "common/solver/deferred.h"
#include "common/solver/drive/cycle.h"
#include "common/solver/general.h"
#include "common/solver/legs.h"
#include "common/solver/parameter.h"
#include "common/solver/phase/phase.h"
#include "common/solver/propagator/lanes.h"
#include "common/solver/sweep.h"
#include "common/solver/tile/tile.h"
#include "common/solver/turns/turns.h"

/* ---- what all points share: sweep.c, sweep_levels.c, sweep_table.c ---- */

struct sweep {
    struct ivp ivp;
    struct parameter q, a; /* ivp has what the equation takes of them */
    struct cycle cycle;
    struct general *general; /* what solves z.ddz and coupled drives; NULL: parts do */
    struct general *reducer; /* beside the parts, what finds reductions; NULL: there are none */
    struct outputs reduced;  /* these alone, numbered in their order */
    struct turns *turns;     /* what finds them faster; NULL: the reducer does */
    struct legs *legs;   /* instead of the reducer, which knows no other background than f; NULL */
    struct phase *phase; /* what solves points by themselves; NULL: parts do */
    enum sweep_method method;
    size_t q_blocks, a_blocks;     /* the tiles */
    double point_ns;               /* of a point by itself, for plans: not this machine's */
    struct levels *levels;         /* NULL: general solves it */
    struct cost_model *cost_model; /* what plans of tiles need to know; NULL: by points */
    struct sweep *rest;            /* of the next times of long series; NULL: there are none */
};

/* The tile that holds the point (q, a), by index: its block and ranges, as yet without a plan. */
void sweep_tile(const struct sweep *s, size_t q, size_t a, struct leaf *tile);

/* Chooses by what points are solved. One level is made now, so that a job that cannot be solved is
 * refused; the other when it is first needed. */
int sweep_build_levels(struct sweep *s, struct err *err);
void sweep_drop_levels(struct sweep *s);

/* See sweep_table_adopt: the table of one lot of times. */
int sweep_adopt_lot(struct sweep *s, const unsigned char *table, size_t len, struct err *err);

/* What its points share of a period; once the drive is the job's own. */
struct floquet_facts sweep_facts(const struct sweep *s);

/* With the kernel of a given instruction set, for tests. */
struct solver *solver_create_with(const struct sweep *s, enum isa isa);

/* ---- one thread's work: solver.c, solver_points.c, solver_deferred.c, solver_lots.c ---- */

struct solver {
    const struct sweep *sweep;
    struct lanes_work *lanes;
    struct tile *tile; /* NULL: by points */
    struct strip strip;
    const double *a;                /* of the strip's points, as starts and outputs see it, */
    double q[STRIP];                /* and q */
    double taken[2][STRIP + LANES]; /* what the equation takes of q and of a, */
    int may_lack_it;                /* which some points may have none of */
    char (*fault)[FAULT_BYTES];     /* [STRIP], see struct points; NULL: there were none */
    int starts_alike;               /* they are in the strip already */
    struct floquet *floquet;        /* NULL: nothing is derived from a monodromy matrix */
    struct floquet_facts facts;
    struct fields *fields;
    struct deferred deferred;
    struct leaf_encoder *leaves;      /* what the tile at hand is written to; NULL: nothing */
    unsigned char is_deferred[STRIP]; /* of the strip */
    /* Points of a row that were left: their values of a, and what comes out. */
    double left_a[STRIP + LANES];
    double **left_field;
    float **left_error;
    double work_ns, chunk_ns;
    const struct kernel *kernel;
    struct general_work *reducer; /* made when a point needs it */
    struct turns_work *turns;
    struct legs_work *legs;       /* the same */
    struct general_work *general; /* NULL: parts do it, */
    struct phase_work *phase;     /* or phases */
    struct solver *rest;          /* of the sweep's rest */
    uint8_t *rest_status;         /* what that says of the points at hand */
    size_t rest_room;
};

/* The caller's yield function, and how many points of the block are done. */
struct caller {
    solver_yield_fn *yield;
    void *arg;
    size_t done;
};

/* The points of one lot (solver_lots.c). */
int solver_lot_block(struct solver *s, const struct block *b, double *const *fields,
                     float *const *errors, uint8_t *status, solver_yield_fn *yield, void *arg);
int solver_lot_points(struct solver *s, size_t count, const double *q, const double *a,
                      double *const *fields, float *const *errors, uint8_t *status,
                      solver_yield_fn *yield, void *arg);

/* Fills the strip with `count` points of one q and their start values. 32 more numbers of a follow
 * that may be read. */
void solver_load(struct solver *s, double q, const double *a, size_t count);
/* The same with a q for each. */
void solver_load_each(struct solver *s, const double *q, const double *a, size_t count);

/* Solves the points at[0..*count) of the strip by what the lanes are turned to, and leaves those
 * that want a finer level there. */
int solver_lanes(struct solver *s, uint16_t *at, size_t *count, const struct caller *c);

/* The same by the strip's row at one level. */
int solver_level(struct solver *s, enum level level, uint16_t *at, size_t *count,
                 const struct caller *c);

/* Solves the strip point by point by phase and amplitude; what is not within the tolerance again,
 * at finer levels. */
int solver_phase(struct solver *s, const struct caller *c);

/* Finds the reductions of the strip's points; q: of each, as the equation takes it, or NULL where
 * all have that of the strip. */
int solver_reduce(struct solver *s, const double *q, const struct caller *c);

/* The strip's points from `offset` on; later marks those that come again (NULL: none). */
void solver_store(struct solver *s, const unsigned char *later, const struct target *to,
                  size_t offset);

/* Solves all points that were deferred. */
int solver_deferred_solve(struct solver *s, const struct block *b, const struct target *to,
                          struct caller *c);

/* Adds them to the leaves that were written, which say nothing of them. */
void solver_deferred_encode(struct solver *s, const struct block *b, const struct target *to);

#endif
