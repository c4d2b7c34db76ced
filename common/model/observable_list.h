#ifndef COMMON_MODEL_OBSERVABLE_LIST_H
#define COMMON_MODEL_OBSERVABLE_LIST_H

/* The observables that are read from the trajectory. A new one is a file in solver/observers that
 * defines its observer, and a last row here:
 *
 *     ROW(kind, observer, keyword, syntax)
 *
 * The enum of kinds, the table of observers and the parser of outputs are expanded from this list,
 * and each uses only its own columns. A row without a keyword is parsed by code of its
 * own. The members of struct observable (model.h) are named in the comments. */

enum observable_syntax {
    SYNTAX_SHARED,  /* x(10), max(x) and the other rows without a keyword */
    SYNTAX_WORD,    /* keyword */
    SYNTAX_WINDOW,  /* keyword, or keyword(t > 5) */
    SYNTAX_SIGNAL,  /* keyword(x), or keyword(x, t > 5) */
    SYNTAX_SECTION, /* keyword(x, trigger, length) */
};

#define TRAJECTORY_OBSERVABLES(ROW)                                                                \
    /* `node` at `time`, and at each of the model's times */                                       \
    ROW(OBSERVE_VALUE, value_observer, NULL, SYNTAX_SHARED)                                        \
    ROW(OBSERVE_SERIES, series_observer, NULL, SYNTAX_SHARED)                                      \
    /* ln|node| at `time`, for a linear system, even where node overflows */                       \
    ROW(OBSERVE_LNABS, lnabs_observer, NULL, SYNTAX_SHARED)                                        \
    /* the maximum, minimum and mean of `node` over the window [from, to] */                       \
    ROW(OBSERVE_MAX, extremum_observer, NULL, SYNTAX_SHARED)                                       \
    ROW(OBSERVE_MIN, extremum_observer, NULL, SYNTAX_SHARED)                                       \
    ROW(OBSERVE_MEAN, mean_observer, NULL, SYNTAX_SHARED)                                          \
    /* the first and last time in the window at which `trigger` holds, and how often it fires */   \
    ROW(OBSERVE_FIRST, first_last_observer, NULL, SYNTAX_SHARED)                                   \
    ROW(OBSERVE_LAST, first_last_observer, NULL, SYNTAX_SHARED)                                    \
    ROW(OBSERVE_COUNT, count_observer, NULL, SYNTAX_SHARED)                                        \
    /* the time at which the integration ended */                                                  \
    ROW(OBSERVE_END, end_observer, "end", SYNTAX_WORD)                                             \
    /* `node` at the last `length` firings of `trigger` */                                         \
    ROW(OBSERVE_SECTION, section_observer, "section", SYNTAX_SECTION)                              \
    /* the largest Lyapunov exponent over the window */                                            \
    ROW(OBSERVE_LYAPUNOV, lyapunov_observer, "lyapunov", SYNTAX_WINDOW)                            \
    /* how often per unit time the node of `trigger` rises through zero in the window */           \
    ROW(OBSERVE_FREQUENCY, frequency_observer, NULL, SYNTAX_SHARED)                                \
    /* a `formula` of time averages, which has one statistical error (averages.h) */               \
    ROW(OBSERVE_FORMULA, formula_observer, NULL, SYNTAX_SHARED)

#endif
