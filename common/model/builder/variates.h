#ifndef COMMON_MODEL_BUILDER_VARIATES_H
#define COMMON_MODEL_BUILDER_VARIATES_H

#include "common/model/builder/builder.h"

/* The random numbers in initial conditions and resets. While the texts are read, each variate is a
 * temporary parameter, as a white noise is (diffusion.h). Without noise, these do nothing. */

/* Adds the temporary parameters, which directly follow those of the white noises. */
void variates_declare(struct builder *b);

/* Fails, without a column, if one of the nodes contains a variate. Nodes may be NODE_NONE. */
int variates_forbid(struct builder *b, const node_id *nodes, size_t count);

/* Gives the variates the form that model/noise.h describes, after the events have been read. */
void variates_finish(struct builder *b);

#endif
