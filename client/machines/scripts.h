#ifndef CLIENT_MACHINES_SCRIPTS_H
#define CLIENT_MACHINES_SCRIPTS_H

/* The shell scripts of this folder, as strings, so that the client needs no installed files. */

extern const char scripts_connect[]; /* copy.sh, followed by connect.sh */
extern const char scripts_remote[];  /* remote.sh */

#endif
