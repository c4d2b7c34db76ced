/* See piece_solver.h. */
#include "client/library/piece_solver.h"

#include <string.h>

/* Returns the place of the first failed point among the `count` that were just solved, or 0. */
static size_t find_failed(const struct piece_solver *p, const struct arrays *out, size_t count)
{
    const bool has_failed = p->executor->reason[0] != '\0';
    const uint8_t *failed = has_failed ? memchr(out->status, POINT_FAILED, count) : NULL;
    return failed != NULL ? (size_t)(failed - out->status) : 0;
}

static void reserve_temporary(struct piece_solver *p, const struct arrays *grid, size_t count)
{
    if (count <= p->capacity)
        return;
    arrays_fini(&p->temporary);
    p->capacity = count + count / 8; /* other pieces may have one more row or run */
    arrays_init(&p->temporary, p->job, p->capacity, grid->error[0] != NULL);
}

/* The solver may write a status before the values, so only the statuses take a detour. */
static int solve_in_place(struct piece_solver *p, const struct part *part, struct arrays out,
                          struct err *err)
{
    const size_t count = part_count_points(part);
    uint8_t *status = out.status;
    MEM_RESERVE(p->status, p->status_capacity, count);
    out.status = p->status;
    if (piece_solver_solve_part(p, part, &out, err) != 0)
        return -1;
    memcpy(status, p->status, count);
    return 0;
}

int piece_solver_solve_part(struct piece_solver *p, const struct part *part,
                            const struct arrays *out, struct err *err)
{
    const size_t count = part_count_points(part);
    struct progress progress = tally_begin(&p->piece, count);
    if (part_solve(p->executor, p->job, part, p->rows, out, &progress, err) != 0)
        return -1;
    const uint64_t failed = part_find_point(part, job_columns(p->job), find_failed(p, out, count));
    tally_end(&p->piece, (size_t)failed, p->executor->reason);
    return 0;
}

int piece_solver_solve_list(struct piece_solver *p, const uint64_t *index, size_t count,
                            const struct arrays *out, struct err *err)
{
    const struct job_block block = {.job = p->job, .count = count, .index = index, .rows = p->rows};
    struct progress progress = tally_begin(&p->piece, count);
    if (part_solve_listed(p->executor, block, out, &progress, err) != 0)
        return -1;
    tally_end(&p->piece, (size_t)index[find_failed(p, out, count)], p->executor->reason);
    return 0;
}

int piece_solver_fill_part(struct piece_solver *p, const struct part *part,
                           const struct arrays *grid, struct err *err)
{
    const size_t count = part_count_points(part), columns = job_columns(p->job);
    const uint64_t first = part_find_point(part, columns, 0);
    if (part_find_point(part, columns, count - 1) == first + count - 1)
        return solve_in_place(p, part, arrays_from(grid, p->job, (size_t)first), err);
    reserve_temporary(p, grid, count);
    if (piece_solver_solve_part(p, part, &p->temporary, err) != 0)
        return -1;
    part_scatter(part, p->job, &p->temporary, grid);
    return 0;
}

int piece_solver_fill_list(struct piece_solver *p, const uint64_t *index, size_t count,
                           const struct arrays *grid, struct err *err)
{
    reserve_temporary(p, grid, count);
    if (piece_solver_solve_list(p, index, count, &p->temporary, err) != 0)
        return -1;
    for (size_t i = 0; i < count; i++)
        arrays_copy(p->job, &p->temporary, i, 1, grid, (size_t)index[i]);
    return 0;
}
