#ifndef COMMON_SYSTEM_SEAT_H
#define COMMON_SYSTEM_SEAT_H

#include <stdbool.h>

/* Whether a session is on this machine's first seat, and the seat has a graphical display. Always
 * false on a Linux machine without systemd's login manager. */
bool seat_is_in_use(void);

#endif
