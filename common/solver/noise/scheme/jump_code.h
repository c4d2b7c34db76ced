#ifndef COMMON_SOLVER_NOISE_SCHEME_JUMP_CODE_H
#define COMMON_SOLVER_NOISE_SCHEME_JUMP_CODE_H

#include "common/model/evaluator.h"
#include "common/solver/interpreter/code.h"
#include "common/solver/noise/scheme/thinning_code.h"

/* The random events as the direct method (direct.h) needs them. It calls them *channels*.
 * Transparent, and immutable once it has been written. */

struct channel {
    size_t event, watch;
    size_t thinned_rate; /* its number among those of `thinning`, or NO_INDEX */
    bool is_tabulated;   /* each of its resets is x = gain x + amount, with point nodes for both */
    bool needs_call;     /* it is not tabulated, or it stops the path, or an output records it */
};

/* A tabulated reset at one point. */
struct jump_change {
    double *row, gain, amount;
};

struct jump_code {
    /* The rates of the channels or their bounds, the signals of the means, and those of the
     * extrema. */
    struct code *code;
    struct thinning_code thinning;
    struct channel *channel;
    size_t channel_count;
    /* The tabulated resets. Each channel has `width` of them, of which the last may be padding. */
    size_t width;
    size_t *state;           /* [channel_count][width] NO_INDEX for padding */
    struct evaluator *terms; /* [channel_count][width][2] the gains and amounts */
    bool has_calls;
    bool has_conditions; /* a jump may make one true */
};

struct scheme;

void jump_code_write(struct scheme *s);
void jump_code_fini(struct jump_code *j);

#endif
