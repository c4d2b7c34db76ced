#ifndef CLIENT_RESULTS_RESUME_H
#define CLIENT_RESULTS_RESUME_H

#include "client/results/rows.h"
#include "client/results/points.h"
#include "client/results/output_file.h"

/* An export that was cut short (the broker went, Ctrl-C) goes on where it stopped. What was written
 * waits beside the file as FILE.XXXXXXXX.part; the digits are a checksum of the job, the fields and
 * the format, so that nothing is carried on that would not come out the same. Points are written
 * when they are durable and never change after that. */

uint32_t resume_identity(const struct points *p, enum format format);

/* Reads a file that was opened by output_file_resume: *done is how many points are there as a whole
 * after `head`; what follows them is cut off. Without the same head: 0, and the file is empty. */
[[nodiscard]] int resume_points(struct output_file *s, const struct points *p, enum format format,
                                const struct buf *head, uint64_t *done, struct err *err);

#endif
