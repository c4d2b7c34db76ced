#ifndef WORKER_HOST_PROCESS_H
#define WORKER_HOST_PROCESS_H

#include <stdbool.h>

/* The start and the end of the worker's process, as far as libuv does not cover them. */

/* Prepares the C library, before all other calls. Converts the arguments to UTF-8, and returns
 * their number. */
int process_init(int argc, char ***argv);

/* Returns the free memory of the heap to the system. */
void process_release_memory(void);

/* Kills the process if it has not exited after this many seconds. */
void process_end_within(unsigned seconds);

/* Has the process killed one second after its parent's death. Returns false if the parent is
 * already dead. Linux only. */
bool process_follow_parent(void);

#endif
