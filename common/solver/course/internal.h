#ifndef COMMON_SOLVER_COURSE_INTERNAL_H
#define COMMON_SOLVER_COURSE_INTERNAL_H

#include "common/solver/course/course.h"

/* Between course.c (functions as pieces of series), piece.c (where these turn and cross) and
 * tally.c (what is kept of them). samples.h and singularities.h serve course.c. */

#define TERMS 16 /* of a piece */

/* ---- pieces (piece.c) ---- */

/* A function on [from, to], as a Chebyshev series, and what it is off by at most. */
struct piece {
    double from, to, c[TERMS], error;
    int has_no_top, has_no_bottom; /* it grows without bound towards an end, as 1 / z does, ... */
    double unseen;                 /* ... and its integral may have so much more */
    double tip;                    /* the tip of a cusp may lie that far above it, or below if < 0 */
    bool is_near_singularity;      /* within its error, the true function may have any shape */
};

double piece_value(const struct piece *p, double x); /* x from -1 to 1 */
double piece_integral(const struct piece *p); /* over [from, to] */

/* The places x at which the series turns, with both ends: knot[TERMS + 1]. Returns their number. */
struct knot {
    double x, value;
};
int piece_turns(const struct piece *p, struct knot *knot);

/* Where the series, which goes one way between two knots, has the value. */
double piece_cross(const struct piece *p, const struct knot *a, const struct knot *b, double value);
/* How far the piece's error may move a crossing at x. */
double piece_crossing_error(const struct piece *p, double x);

/* ---- tallies (tally.c) ---- */

/* What a reduction knows so far. Of a condition: on which side of 0 the function is, wherever it
 * exceeds its error. The time from one such place to the next is a zone, in which it may have any
 * sign. Times are the job's. */
struct tally {
    double begin, end;       /* of what was seen */
    double best, low, high;  /* extreme, and what bounds the true one */
    double sum, off, length; /* mean */
    int side;                /* 1, -1; 0: not known yet */
    double first, last;      /* NAN: none yet */
    double first_error, last_error;
    double count, doubt; /* how often, for certain; how often besides, at most */
    double open;         /* NAN, or when it may have been for the first time */
    int in_zone;
    double zone;  /* where that begins, */
    double touch; /* where the function turns in it, */
    double zero;  /* and where it is 0; NAN: nowhere */
    int heading, turns;
    double longest_piece;
    double undecided;              /* for how long in the zone whole arcs had no known sign */
    double reached, reached_error; /* where the last arc ended */
    int starts_at_zero;            /* exactly: how it leaves decides */
    int is_broken;                 /* the function is not a number somewhere, */
    int is_lost;                   /* or turns too often to be followed: nothing is known */
};

/* Which side the function begins on, as far as roundings allow: the start is exact. */
enum tally_start { TALLY_BELOW = -1, TALLY_ZERO, TALLY_ABOVE, TALLY_UNKNOWN };

void tally_begin(struct tally *t, const struct expr_reduction *what, double begin,
                 enum tally_start start);
void tally_add(struct tally *t, const struct expr_reduction *what, const struct piece *p);
void tally_read(const struct tally *t, const struct expr_reduction *what, double *value,
                double *error);

#endif
