#ifndef CLIENT_PLOT_COLOUR_H
#define CLIENT_PLOT_COLOUR_H

#include "common/base/err.h"
#include <stdbool.h>
#include <stdint.h>

/* Colours for numbers: perceptually even and safe for colour-blind eyes. Pure.
 *
 * viridis (van der Walt and Smith 2015) and cividis (Nunez, Anderton and Renslow 2018, PLoS ONE 13
 * e0199239) are matplotlib's tables (CC0), for values of one sign. blues-reds is for values about a
 * middle: it runs from blue through nearly white to red, hues that every kind of colour vision
 * tells apart. Its lightness falls linearly on both sides (Oklab, Ottosson 2020).
 *
 * The stability map colours unstable points. It is blue below its middle and red above, and each
 * of its colours has a luminance contrast of at least 3:1 with COLOUR_STABLE.
 *
 * The chaos map is for Lyapunov exponents. It is white in the middle and has only pale blues, so
 * that regular motion is light and chaos is dark in greyscale too. */

enum colour_map {
    COLOUR_VIRIDIS,
    COLOUR_CIVIDIS,
    COLOUR_BLUES_REDS,
    COLOUR_STABILITY,
    COLOUR_CHAOS,
};

struct rgb {
    uint8_t r, g, b; /* sRGB */
};

/* Points that are not done or have failed: no map comes near these. */
#define COLOUR_NOT_DONE ((struct rgb){0xe4, 0xe4, 0xe4})
#define COLOUR_FAILED   ((struct rgb){0xff, 0x00, 0xff})

#define COLOUR_STABLE ((struct rgb){0xf4, 0xf6, 0xf0})

/* The colour at x in [0, 1] (clamped; 0.5 is the middle of blues-reds); NaN gives NOT_DONE. */
struct rgb colour_at(enum colour_map map, double x);

/* The colour that represents unstable points in a legend. Only a trace has negative ones. */
struct rgb colour_of_unstable(bool is_negative);

/* The colour of the output `stable` at x in [0, 1]: unstable at 0, undecided at 0.5, stable at 1.
 */
struct rgb colour_of_flag(double x);

enum { COLOUR_LABELS = 12 };

/* One of so many unrelated colours, for whole numbers that only name things. They come from the
 * palettes of Okabe and Ito and of Paul Tol. */
struct rgb colour_of_label(unsigned number);

/* "viridis", "cividis", "blues-reds", "stability", "chaos". ERR_USAGE with a hint otherwise. */
[[nodiscard]] int colour_parse_map(const char *name, enum colour_map *out, struct err *err);
const char *colour_map_name(enum colour_map map);

#endif
