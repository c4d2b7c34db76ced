#ifndef BROKER_RESULTS_PIECE_DATA_H
#define BROKER_RESULTS_PIECE_DATA_H

#include "broker/results/folder.h"
#include "broker/results/result.h"

/* The results of consecutive points of one tile, as one block of bytes: the raw planes in ascending
 * order, each padded with zeros to a multiple of 8 bytes. */

struct piece_data {
    struct piece_data *next; /* of a list */
    uint32_t tile, first, count;
    size_t bytes;
    _Alignas(double) unsigned char data[];
};

/* Returns a zeroed piece, owned. The points must lie in the tile. */
struct piece_data *piece_data_create(const struct job *job, uint32_t tile, uint32_t first,
                                     uint32_t count);
/* Returns the complete result of a piece, owned, with statuses that obey the rules of tile.h. */
struct piece_data *piece_data_decode(const struct job *job, const struct result *result);
void piece_data_destroy_list(struct piece_data *first);

/* Returns where a plane begins in the data of `count` points. */
size_t piece_data_offset(const struct job *job, uint32_t count, unsigned plane);

/* Reads the values and the errors of the piece from the result files. */
int piece_data_read_values(struct piece_data *piece, struct result_folder *f, struct err *err);
/* Writes one plane of the piece to the result files. */
int piece_data_write(const struct piece_data *piece, struct result_folder *f, unsigned plane,
                     struct err *err);

#endif
