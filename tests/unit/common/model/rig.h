#ifndef TESTS_UNIT_COMMON_MODEL_RIG_H
#define TESTS_UNIT_COMMON_MODEL_RIG_H

/* Describes a model by one line of text, for the tests and the fuzzer of the builder:
 *
 *     x'' = -k*x; let k: 2; start x: 1; start x': 0; to: 10; out: x(10)
 *
 * An item without a colon is an equation. The others are "let NAME", "start NAME", "atol NAME",
 * "atol", "from", "to", "period", "out", "when NAME", "stop NAME", "set NAME" (of the last event)
 * and "periodic". There are 11 times if "to" is given. The parameters are a and q. The
 * table W is x^2 on [0, 100], and the table J jumps at 1.
 *
 * For arrays there are "index NAME", "out NAME", and "numbers", which defines the vector V = (1, 0,
 * 3) and a sparse 3 x 3 matrix S. */

#include "common/model/builder/build.h"

#define RIG_ITEMS_MAX 4097

struct rig {
    struct model_description description;
    char *text; /* owned; everything else points into it */
    struct model_text equation[RIG_ITEMS_MAX], let[RIG_ITEMS_MAX], start[RIG_ITEMS_MAX];
    struct model_text atol[RIG_ITEMS_MAX], set[RIG_ITEMS_MAX], output[RIG_ITEMS_MAX];
    struct model_text index[RIG_ITEMS_MAX];
    struct model_event_text event[RIG_ITEMS_MAX];
    size_t set_count;
};

/* Returns owned. Items beyond RIG_ITEMS_MAX of a kind are dropped. */
struct rig *rig_create(const char *line);
void rig_destroy(struct rig *r);

/* model_build of the line. */
int rig_build(const char *line, struct model **out, struct err *err);

#endif
