#ifndef COMMON_SYSTEM_LOAD_H
#define COMMON_SYSTEM_LOAD_H

/* How many threads want this machine's cores. */

/* Returns the threads of the whole machine that run now or want to; -1 when that is not known. fd:
 * /proc/loadavg, open. Takes about a microsecond and allocates nothing. */
int load_runnable(int fd);

/* Returns a descriptor for load_runnable, and sets the machine's number of cores. Returns -1 if
 * this process may use only some cores, since runnable threads may then be waiting for others. */
int load_open(int *cores);

/* Returns how many threads of other programs want a core, on average over a tenth of a second, in
 * which the caller sleeps; 0 when it is not known. */
double load_others(void);

#endif
