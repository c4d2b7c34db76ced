#ifndef COMMON_SOLVER_METHOD_LANE_SET_H
#define COMMON_SOLVER_METHOD_LANE_SET_H

/* Visits the lanes k of a set, which is a bit mask. The set is evaluated once. */
// NOLINTBEGIN(bugprone-macro-parentheses): k is declared
#define FOR_LANES(k, set)                                                                          \
    for (size_t left_ = (set), k = 0; left_ != 0 && (k = (size_t)__builtin_ctzll(left_), true);    \
         left_ &= left_ - 1)
// NOLINTEND(bugprone-macro-parentheses)

#endif
