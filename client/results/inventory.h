#ifndef CLIENT_RESULTS_INVENTORY_H
#define CLIENT_RESULTS_INVENTORY_H

#include "client/results/job_file.h"
#include "client/results/manifest.h"
#include "common/job/job.h"
#include "common/results/file_names.h"

/* The files of a folder that hillsweep may delete or rename; all others are the user's.
 *
 * The manifest decides wherever it can. What it leaves open (a folder without one, an unfinished
 * run, a copy with new modification times) is decided by the layout: the files of a run are
 * compared with what its job.json implies, and with tiles.crc. */

struct inventory_file {
    char name[FILE_NAME_ROOM];
    enum file_origin origin; /* FILE_OURS or FILE_DOUBTFUL */
};

struct inventory {
    const char *folder; /* borrowed until inventory_fini */
    struct inventory_file *files;
    size_t count;
};

enum inventory_depth {
    INVENTORY_QUICK,    /* assumes that the results match tiles.crc */
    INVENTORY_THOROUGH, /* reads them, unless the manifest has decided */
};

/* `known` is the job that the folder probably has, or NULL (job_file_load_stored). */
void inventory_take(const char *folder, const struct job_file *known, enum inventory_depth depth,
                    struct inventory *out);
void inventory_fini(struct inventory *inventory);

/* Whether a file of the user's has a name that the job needs; that name is written to `name`.
 * Scripts never conflict: the user's script stays, and ours is not written. */
bool inventory_find_conflict(const struct inventory *inventory, const struct job *job,
                             char name[FILE_NAME_ROOM]);

/* The bytes that deleting the files of origin FILE_OURS would free. */
uint64_t inventory_reclaimed_bytes(const struct inventory *inventory);

/* Writes the manifest of a folder in which the job is running or has just finished. Files that a
 * running job still changes are left out. */
void inventory_record(const char *folder, const struct job *job, bool finished);

/* Returns how many points the job in a folder has taken from another job. */
uint64_t inventory_count_reused(const char *folder);

/* Finds an array of a finished job that is missing, has a wrong header or size, or has wrong
 * coordinates. Returns whether there is one. The results themselves are not read. */
bool inventory_find_damage(const char *folder, const struct job *job, char name[FILE_NAME_ROOM]);

#endif
