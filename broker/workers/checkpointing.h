#ifndef BROKER_WORKERS_CHECKPOINTING_H
#define BROKER_WORKERS_CHECKPOINTING_H

#include "broker/net/context.h"

/* Passes checkpoints (PROTOCOL.md, rules 4.31 to 4.35) between workers, the jobs in memory, the
 * scheduler and storage. */

/* Handle PUT_CHECKPOINT, GET_CHECKPOINT and SLOW_POINT. */
void checkpointing_receive(struct server *s, uint32_t worker, const struct wire_msg *msg);
void checkpointing_send(struct server *s, uint32_t worker, const struct wire_msg *request);
void checkpointing_note_slow_point(struct server *s, const struct wire_msg *report);

/* Prepares the checkpoints of a lease's tiles for its worker. Returns whether there are any. */
bool checkpointing_offer(struct server *s, const struct queue_action *lease);

/* Gives changed checkpoints to storage. Returns when it must be called again. */
int64_t checkpointing_tick(struct server *s);

/* Storage has made durable: the runs of a job's checkpoint, a piece, or a tile. */
void checkpointing_confirm(struct server *s, uint32_t id, const struct piece_data *runs);
void checkpointing_note_piece(struct server *s, uint32_t id, const struct piece_data *piece);
void checkpointing_note_tile(struct server *s, uint32_t id, uint32_t tile);

/* Storage has found a list of runs, followed by pieces. The job must be in the queue. */
void checkpointing_restore(struct server *s, uint32_t id, const struct piece_data *list);

#endif
