#ifndef CLIENT_RESULTS_RUN_FOLDER_H
#define CLIENT_RESULTS_RUN_FOLDER_H

#include "common/base/err.h"
#include "client/results/job_file.h"
#include <stdbool.h>
#include <stdint.h>

/* The folder of a `run`: results directly in it, the private broker's DATA in .hillsweep, and in
 * there the lock that says that a run is at work. */

#define RUN_FOLDER_PATH_MAX 3072

enum run_folder_state {
    RUN_FOLDER_FRESH, /* nothing of a job is there */
    RUN_FOLDER_BEGUN, /* this job, not finished */
    RUN_FOLDER_DONE,  /* this job, finished */
    RUN_FOLDER_OTHER, /* another job, whatever has become of it */
};

struct run_folder {
    char path[RUN_FOLDER_PATH_MAX];
    char data[RUN_FOLDER_PATH_MAX + 16];
    enum run_folder_state state;
    uint64_t points_failed; /* of a finished one */
    bool made;              /* by this run */
    bool keeps_state;       /* it is FRESH, but has the database of an earlier broker */
    bool replacing;         /* the previous results are set aside, and can be restored */
    struct buf renamed;     /* list of the backups of doubtful files, for a message */
    struct buf displaced;   /* the same for the conversion of an earlier sweep (old_sweep.h) */
    double seconds;         /* that runs have spent on what is there; negative: not known */
    struct job_file stored; /* the job that was found there, if any */
    int lock_fd;
};

/* Where the results of a job file go when nothing is said: its name without ".json", in the current
 * folder when the job's is closed to us, as that of installed examples is. */
void run_folder_default(const char *job_file, char out[RUN_FOLDER_PATH_MAX]);

/* mkdir -p; *made tells whether the last folder is new. */
[[nodiscard]] int run_folder_create(const char *path, bool *made, struct err *err);

/* Makes the folder when it is missing, compares what is there with the job, whose tiles become
 * those of the folder where the file names none, and locks it. ERR_JOB_REFUSED when another job is
 * there (state OTHER) or files that results would overwrite, ERR_STORAGE when it is in use or
 * cannot be written. A folder in state OTHER is not locked, but must be closed too. */
[[nodiscard]] int run_folder_open(const char *path, struct job_file *job, struct run_folder *out,
                                  struct err *err);
void run_folder_close(struct run_folder *f);

/* Locks a folder that run_folder_open has found in state OTHER, and makes it FRESH by setting the
 * previous results aside (replacement.h). If the disk cannot hold both results, the previous ones
 * are deleted at once, provided that the solver accepts the job. */
[[nodiscard]] int run_folder_replace(struct run_folder *f, const struct job *job, struct err *err);

/* To be called when the job has produced its first points, and again when it is finished. Deletes
 * the results that were set aside, and records the job's files in the manifest. */
void run_folder_accept(struct run_folder *f, const struct job *job, bool finished);

/* Extends the record of inputs in a folder that holds the job, which other files may have given
 * this time. A read-only folder stays as it is. */
[[nodiscard]] int run_folder_add_inputs(const char *path, const struct job *job, struct err *err);

/* Removes the files of a job that has produced nothing in a FRESH folder, and restores the previous
 * results, if any. Returns whether it succeeded. */
bool run_folder_abandon(struct run_folder *f);

/* A run that was at work in the folder has ended, after so many seconds. Without this word, as
 * after a power cut, the time that its results took is not known. */
void run_folder_add_time(struct run_folder *f, double seconds);

/* Whether the folder that was opened still lies there: it may have been moved or unmounted. */
bool run_folder_is_there(const struct run_folder *f);

/* Whether this names a folder that a run has made, rather than a job of a broker. */
bool run_folder_is(const char *word);

/* Locks the folder of a run for work on it, whatever its job is. */
[[nodiscard]] int run_folder_open_whole(const char *path, struct run_folder *out, struct err *err);

/* Whether a run is at work in the folder at this moment. */
int run_folder_busy(const char *path);

/* Whether `run` has written to this folder. */
bool run_folder_has_state(const char *path);

#endif
