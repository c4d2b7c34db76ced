#ifndef COMMON_NET_LIMITS_H
#define COMMON_NET_LIMITS_H

#include <stdbool.h>

/* How many connections the broker has room for. Each takes a file descriptor. Workers may take
 * five eighths of all descriptors, and new connections of any kind wait once three quarters are in
 * use. So workers cannot keep clients out, and strangers cannot keep the broker from its files. */

/* Raises the soft limit on descriptors to 65,536, as far as the hard limit allows. Returns how many
 * workers then fit. */
unsigned limits_raise(void);

/* Libzmq accepts every connection, and spins when the descriptors run out. So the caller checks
 * limits_is_full every LIMITS_LOOK_MS, and lets the kernel hold back new connections until
 * limits_has_room. That function counts all descriptors, so it is called less often. */
enum { LIMITS_LOOK_MS = 5, LIMITS_COUNT_MS = 100 };
bool limits_is_full(void);
bool limits_has_room(void);
void limits_hold_back(void *socket, bool hold); /* of a bound tcp:// socket; nothing for ipc:// */

#endif
