#ifndef BROKER_RESULTS_PIECE_LIST_H
#define BROKER_RESULTS_PIECE_LIST_H

#include "broker/results/piece_data.h"
#include "common/results/piece_record.h"

/* The records of a job's stored pieces. The list is kept in memory in the format of its file
 * (common/results/piece_record.h), which is always replaced as a whole. */

struct piece_list {
    struct result_folder *folder; /* borrowed */
    enum piece_kind kind;
    struct buf file;  /* empty if there are no records */
    bool has_changed; /* since the file was read or written */
};

/* Reads the file. A missing file, or that of another job, gives an empty list. */
void piece_list_load(struct piece_list *list, uint64_t uid);
/* Writes the changes durably. An empty list has no file. */
[[nodiscard]] int piece_list_save(struct piece_list *list, struct err *err);
/* Deletes the files of both kinds, unless they are the user's own. */
void piece_list_delete_files(const struct result_folder *folder);

/* Adds the record of a piece that overlaps no other. */
void piece_list_append(struct piece_list *list, uint64_t uid, const struct piece_data *piece);
/* Adds the record of a piece, in place of all records that overlap it. */
void piece_list_add(struct piece_list *list, uint64_t uid, const struct piece_data *piece);
/* Removes the records that overlap these points of a tile. */
void piece_list_remove(struct piece_list *list, uint32_t tile, uint32_t first, uint32_t count);

/* Reads a piece from the result files. Returns it owned, or NULL if it is damaged or unreadable. */
struct piece_data *piece_list_read(const struct piece_list *list,
                                   const struct piece_record *record);

#endif
