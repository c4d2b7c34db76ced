#ifndef CLIENT_LIBRARY_PIECE_SOLVER_H
#define CLIENT_LIBRARY_PIECE_SOLVER_H

#include "client/library/tally.h"
#include "common/sweep/part.h"

/* Solves pieces of a grid on one thread, and reports each to the tally of the call. All functions
 * must run under an arena, which owns the temporary arrays. Their errors are those of part_solve.
 */

struct piece_solver {
    const struct job *job;
    struct executor *executor;
    const double *rows; /* as in part_solve; normally NULL */
    struct tally_piece piece;

    /* These start as zeros. */
    struct arrays temporary;
    uint8_t *status;
    size_t capacity, status_capacity; /* in points */
};

/* These write to arrays that have only the points of the piece. */
[[nodiscard]] int piece_solver_solve_part(struct piece_solver *p, const struct part *part,
                                          const struct arrays *out, struct err *err);
[[nodiscard]] int piece_solver_solve_list(struct piece_solver *p, const uint64_t *index,
                                          size_t count, const struct arrays *out, struct err *err);

/* These write to the arrays of the whole grid. They write no status unless they succeed. */
[[nodiscard]] int piece_solver_fill_part(struct piece_solver *p, const struct part *part,
                                         const struct arrays *grid, struct err *err);
[[nodiscard]] int piece_solver_fill_list(struct piece_solver *p, const uint64_t *index,
                                         size_t count, const struct arrays *grid, struct err *err);

#endif
