#ifndef COMMON_JOB_RANDOM_EVENTS_H
#define COMMON_JOB_RANDOM_EVENTS_H

#include "common/job/internal.h"

/* What a job may leave out if one of its events has a rate: the key "noise", and the equations of
 * the variables that only events change. The canonical text has both. */

/* Whether the text of a job has such an event. */
bool random_events_appear_in(const struct json *root);

/* Adds what is left out, after the keys "start" and "events" have been read. `events` is the value
 * of that key. */
int random_events_complete_job(struct job_reader *r, const struct json *events);

#endif
