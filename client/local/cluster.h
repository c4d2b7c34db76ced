#ifndef CLIENT_LOCAL_CLUSTER_H
#define CLIENT_LOCAL_CLUSTER_H

#include "common/base/err.h"
#include <limits.h>

/* The network address of a run that deploy/slurm/sweep has started. Such a run has no worker of its
 * own. The script creates the keys in FOLDER/.sweep/keys, reads the broker's port from the run's
 * standard output, and then submits the workers. */

struct cluster {
    unsigned port;
    char listen[64];     /* the endpoint that the broker binds */
    char keys[PATH_MAX]; /* the broker's folder of keys */
};

/* Chooses a port on `host`, which is 0.0.0.0 or 127.0.0.1. The port of the previous sweep is kept
 * in FOLDER/.sweep/port and preferred, so that its surviving workers can reconnect. The caller must
 * hold the lock of the folder. */
[[nodiscard]] int cluster_init(struct cluster *cluster, const char *folder, const char *host,
                               struct err *err);

/* Tells the script that the broker has the job, and needs workers. */
void cluster_announce(const struct cluster *cluster);

#endif
