#ifndef COMMON_JOB_POINT_LABELS_H
#define COMMON_JOB_POINT_LABELS_H

#include "common/job/parameter_table.h"

/* The labels of the rows of "points": the columns of text. They are no part of the job's identity,
 * so neither its canonical text nor its document has them. A folder of results has them in
 * POINT_LABELS_FILE, which the Python package (_labels.py) also reads and writes:
 *
 *     {"names": ["ID", "site"], "levels": [["P07", "P03"], ["Oslo", "Lyon"]],
 *      "index_levels": 0, "table_crc32": 1234}
 *
 * Each of `levels` is a column of texts or of numbers, whose name may be null. The first
 * `index_levels` of them are the index of a data frame; without that key, all are. `table_crc32`
 * is zlib's CRC-32 of the table's values, and tells whether the labels belong to this table. */

#define POINT_LABELS_FILE  PARAMETER_TABLE_AXIS ".labels.json"
#define POINT_LABELS_START "{\"names\": [" /* of every such file */

/* Sets table->labels, if there are any. For each column, `texts` has the name and then a text for
 * each row, and each of these ends with a NUL. The table must be loaded. */
void point_labels_format(struct parameter_table *table, const struct buf *texts);

/* Returns `table_crc32` of a loaded table. */
uint32_t point_labels_checksum(const struct parameter_table *table);

#endif
