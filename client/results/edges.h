#ifndef CLIENT_RESULTS_EDGES_H
#define CLIENT_RESULTS_EDGES_H

#include "common/base/buf.h"
#include "common/protocol/message/message.h"
#include "common/hill/boundaries.h"

/* The edges of stability of a job's equation, as they are written. */

/* Lines "name q a error", an empty one after each piece. */
void edges_rows(const struct boundaries *e, struct buf *out);
/* "curve,piece,q,a,error" and such lines; pieces of a curve are numbered from 0. */
void edges_csv(const struct boundaries *e, struct buf *out);
/* Returns the document of client/schema.json, owned. */
cJSON *edges_json(const struct boundaries *e, const char *name);

#endif
