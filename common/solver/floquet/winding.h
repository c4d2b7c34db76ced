#ifndef COMMON_SOLVER_FLOQUET_WINDING_H
#define COMMON_SOLVER_FLOQUET_WINDING_H

#include <stdbool.h>
#include <stddef.h>

/* The angle of a curve (u, v) about the origin, including its whole turns, for x from -1 to 1. That
 * range is cut into pieces on each of which u or v provably keeps its sign. A piece has the *half
 * plane* h if the angle differs from h pi/2 by less than pi/2. Transparent. */

enum { WINDING_PIECES_MAX = 256 };

/* A Chebyshev series, and a bound on its distance from the true function. */
struct winding_series {
    const double *coefficient;
    size_t terms;
    double error;
};

struct winding {
    size_t count; /* 0 if the curve comes too near the origin */
    double end[WINDING_PIECES_MAX];
    int half_plane[WINDING_PIECES_MAX];
};

/* Follows the curve {u, v}, which is known to lie in the given half plane at x. */
void winding_trace(struct winding *w, const struct winding_series curve[2], double x,
                   int half_plane);

/* The count must not be 0. */
int winding_find_half_plane(const struct winding *w, double x);

/* These convert between a half plane and the number of zeros that v has had since the angle was 0,
 * given the present v. The first needs a v whose sign is certain. */
int winding_from_zeros(double zeros, double v);
double winding_to_zeros(int half_plane, double v);

#endif
