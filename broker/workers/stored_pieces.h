#ifndef BROKER_WORKERS_STORED_PIECES_H
#define BROKER_WORKERS_STORED_PIECES_H

#include "broker/net/context.h"
#include "broker/results/piece_data.h"

/* Passes the pieces of split tiles between storage, the scheduler, and the assembly that joins them
 * when their tile is complete. */

/* A worker has sent a piece. Takes the result. */
void stored_pieces_add(struct server *s, struct result *result);
/* Storage has made that piece durable. */
void stored_pieces_confirm(struct server *s, uint32_t job, const struct piece_data *piece);
/* Storage has found a list of pieces, which need not be solved again. Borrows the list. */
void stored_pieces_restore(struct server *s, uint32_t job, const struct piece_data *list);

#endif
