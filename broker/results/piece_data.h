#ifndef BROKER_RESULTS_PIECE_DATA_H
#define BROKER_RESULTS_PIECE_DATA_H

#include "broker/results/folder.h"
#include "broker/results/result.h"
#include "common/results/arrays.h"
#include "common/results/piece_record.h"

/* The results of consecutive points of one tile, as one block of bytes: the raw planes in ascending
 * order, each padded with zeros to a multiple of 8 bytes. */

struct piece_data {
    struct piece_data *next; /* of a list */
    uint32_t tile, first, count;
    enum piece_kind kind;
    bool is_written;  /* in a checkpoint: the results are durable already */
    struct buf state; /* in a checkpoint: from which its line continues; owned */
    size_t bytes;
    _Alignas(double) unsigned char data[];
};

/* Returns a zeroed piece, owned. The points must lie in the tile. */
struct piece_data *piece_data_create(const struct job *job, uint32_t tile, uint32_t first,
                                     uint32_t count);
/* Returns the complete result of a piece, owned, with statuses that obey the rules of tile.h. */
struct piece_data *piece_data_decode(const struct job *job, const struct result *result);
void piece_data_destroy_list(struct piece_data *first);

/* Makes the statuses obey those rules. */
void piece_data_correct_statuses(const struct job *job, struct piece_data *piece);
/* Returns the planes as borrowed arrays. */
struct arrays piece_data_arrays(const struct job *job, const struct piece_data *piece);

/* Returns where a plane begins in the data of `count` points. */
size_t piece_data_offset(const struct job *job, uint32_t count, unsigned plane);

/* Reads the values and the errors of the piece from the result files. */
[[nodiscard]] int piece_data_read_values(struct piece_data *piece, struct result_folder *f,
                                         struct err *err);
/* Writes them there. */
[[nodiscard]] int piece_data_write_values(const struct piece_data *piece, struct result_folder *f,
                                          struct err *err);
/* Writes the statuses. After a failure, readers see the points only when their tile is complete. */
void piece_data_publish(const struct piece_data *piece, struct result_folder *f);

#endif
