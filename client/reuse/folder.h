#ifndef CLIENT_REUSE_FOLDER_H
#define CLIENT_REUSE_FOLDER_H

#include "client/reuse/reuse.h"

/* A folder of results as a source for the library, which has none of the command's sessions. */

struct reuse_folder {
    const char *path;
    const char *label; /* for messages */
};

/* The source borrows the folder. */
struct reuse_source reuse_folder_make_source(struct reuse_folder *folder);

#endif
