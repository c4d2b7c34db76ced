/* See old_sweep.h. A conversion first moves aside what is in the way. One rename then makes the old
 * data folder the run's .hillsweep. Finally, the job's files move from there into the folder. */
#include "client/results/old_sweep.h"

#include "client/connection/session.h"
#include "client/results/folder_path.h"
#include "client/results/folder_status.h"
#include "client/results/run_folder.h"
#include "client/results/run_record.h"
#include "common/base/disk.h"
#include "common/results/file_names.h"
#include "common/results/loaders.h"
#include "common/results/piece_record.h"
#include "common/results/reused.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#define OLD_DATA      SWEEP_NAME "/data"
#define OLD_RESULTS   OLD_DATA "/jobs/1"
#define MOVED_RESULTS DATA_NAME "/jobs/1"

struct conversion {
    const char *folder;
    char results[PATH_MAX]; /* the subfolder that has the sweep's files */
    struct buf *displaced;
    struct err *err;
    int rc; /* after a failure, the further steps do nothing */
};

/* --- moving files ---------------------------------------------------------------------------- */

/* A copy of the folder has lost its hard links, so the contents may have to be compared. */
static bool are_files_equal(const char *first, const char *second)
{
    struct stat a, b;
    if (lstat(first, &a) != 0 || lstat(second, &b) != 0 || !S_ISREG(a.st_mode) ||
        !S_ISREG(b.st_mode) || a.st_size != b.st_size)
        return false;
    if (a.st_dev == b.st_dev && a.st_ino == b.st_ino)
        return true;
    FILE *files[] = {fopen(first, "rbe"), fopen(second, "rbe")};
    char blocks[2][BUFSIZ];
    bool are_equal = files[0] && files[1];
    for (off_t left = a.st_size; are_equal && left > 0; left -= BUFSIZ) {
        const size_t size = left < BUFSIZ ? (size_t)left : BUFSIZ;
        are_equal = fread(blocks[0], size, 1, files[0]) == 1 &&
                    fread(blocks[1], size, 1, files[1]) == 1 &&
                    memcmp(blocks[0], blocks[1], size) == 0;
    }
    for (size_t i = 0; i < 2; i++)
        if (files[i])
            fclose(files[i]);
    return are_equal;
}

static bool is_script(const char *name)
{
    for (unsigned i = 0; i < LOADERS; i++)
        if (strcmp(name, loader_name(i)) == 0)
            return true;
    return false;
}

/* Renames an entry of the folder, unless the sweep has the same file. The user's scripts stay. */
static void move_aside(void *arg, const char *name)
{
    struct conversion *c = arg;
    char path[PATH_MAX], own[PATH_MAX], backup[PATH_MAX];
    folder_path_join(c->folder, name, path);
    if (c->rc != 0 || !folder_path_exists(c->folder, name) || is_script(name) ||
        are_files_equal(path, folder_path_join(c->results, name, own)))
        return;
    if (disk_back_up(path, path, backup) != 0)
        c->rc = disk_fail(c->err, "rename", path);
    else
        buf_printf(c->displaced, "%s%s", c->displaced->len ? ", " : "",
                   backup + strlen(c->folder) + 1);
}

static void move_in(void *arg, const char *name)
{
    struct conversion *c = arg;
    char from[PATH_MAX], to[PATH_MAX];
    folder_path_join(c->results, name, from);
    folder_path_join(c->folder, name, to);
    move_aside(c, name);
    if (c->rc == 0 && (folder_path_exists(c->folder, name) ? unlink(from) : rename(from, to)) != 0)
        c->rc = disk_fail(c->err, "move", from);
}

static void visit_results(struct conversion *c, file_name_fn *visit)
{
    DIR *dir = opendir(c->results);
    if (!dir) {
        c->rc = disk_fail(c->err, "read the folder", c->results);
        return;
    }
    for (const struct dirent *entry; (entry = readdir(dir));)
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
            visit(c, entry->d_name);
    closedir(dir);
}

static void sync_subfolder(struct conversion *c, const char *name)
{
    if (c->rc == 0)
        c->rc = disk_sync_folder(&disk_system, FOLDER_PATH(c->folder, name), c->err);
}

/* --- the steps of a conversion --------------------------------------------------------------- */

/* Takes the lock of the broker in a data folder. Returns its descriptor, or -1. */
static int lock_data(struct conversion *c, const char *lock_name)
{
    char path[PATH_MAX];
    const int fd =
        open(folder_path_join(c->folder, lock_name, path), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0) {
        c->rc = disk_fail(c->err, "open", path);
    } else if ((flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) ||
               run_folder_busy(c->folder)) {
        err_set(c->err, ERR_STORAGE, "another sweep or run is using the folder %s", c->folder);
        c->rc = err_hint(c->err, "wait for it to finish, or name another folder with -o");
    }
    return fd;
}

static void move_data(struct conversion *c, const struct job *job)
{
    char from[PATH_MAX], to[PATH_MAX];
    const int lock_fd = lock_data(c, OLD_DATA "/" BROKER_LOCK_NAME);
    move_aside(c, DATA_NAME);
    file_name_each(job, move_aside, c);
    for (enum piece_kind kind = 0; kind < PIECE_KINDS; kind++)
        move_aside(c, piece_record_name_file(kind));
    move_aside(c, REUSED_FILE);
    sync_subfolder(c, ".");
    if (c->rc == 0)
        run_record_remove(c->folder);
    if (c->rc == 0 && rename(folder_path_join(c->folder, OLD_DATA, from),
                             folder_path_join(c->folder, DATA_NAME, to)) != 0)
        c->rc = disk_fail(c->err, "move", from);
    if (lock_fd >= 0)
        close(lock_fd);
}

static void move_results(struct conversion *c)
{
    const int lock_fd = lock_data(c, DATA_NAME "/" BROKER_LOCK_NAME);
    folder_path_join(c->folder, MOVED_RESULTS, c->results);
    sync_subfolder(c, ".");
    if (c->rc == 0)
        visit_results(c, move_in);
    sync_subfolder(c, ".");
    if (c->rc == 0 && rmdir(c->results) != 0)
        c->rc = disk_fail(c->err, "remove", c->results);
    sync_subfolder(c, DATA_NAME "/jobs");
    rmdir(FOLDER_PATH(c->folder, DATA_NAME "/jobs"));
    unlink(FOLDER_PATH(c->folder, SWEEP_NAME "/job"));
    if (lock_fd >= 0)
        close(lock_fd);
}

/* --- the decision ---------------------------------------------------------------------------- */

static int64_t count_stored(const char *folder, const struct job *job)
{
    cJSON *status = folder_status_read_outlined(folder, job);
    const int64_t points = message_get_integer(status, "points_done", 0);
    cJSON_Delete(status);
    return points;
}

static int refuse_both(const struct conversion *c, struct err *err)
{
    err_set(err, ERR_JOB_REFUSED,
            "the folder %s holds two sets of results: those of `hillsweep run` in the folder "
            "itself, and those of an earlier sweep in its subfolder " OLD_RESULTS,
            c->folder);
    return err_hint(err, "name another folder with -o");
}

/* The folder itself holds another job than the sweep's. Only that job may continue there. */
static int keep_both(const struct conversion *c, const struct job *own, struct job_file *job)
{
    if (!job || job_file_matches(job, own))
        return 0;
    refuse_both(c, c->err);
    return err_hint(c->err, "name another folder with -o; to continue the sweep there, first move "
                            "the subfolder " SWEEP_NAME " into it");
}

/* A broker with --results has room for only one job. */
static int refuse_several(const struct conversion *c)
{
    err_set(c->err, ERR_JOB_REFUSED,
            "an earlier sweep has left several jobs in %s/" OLD_DATA "/jobs", c->folder);
    return err_hint(c->err, "to reuse the points of one of them, name it with --from in "
                            "`hillsweep run`, and name another folder with -o");
}

/* `own` is the job of the folder itself, or NULL. If it is the sweep's job too, a run's database
 * may still be that of another job, whose files the sweep has overwritten. */
static int convert_if_wanted(struct conversion *c, struct job_file *swept, const struct job *own,
                             struct job_file *job)
{
    if (own && !job_file_matches(swept, own))
        return keep_both(c, own, job);
    const bool has_run = own && folder_path_exists(c->folder, DATA_NAME "/" DATABASE_NAME);
    if (job && !job_file_matches(job, swept->job))
        return has_run ? refuse_both(c, c->err) : 1;
    if (has_run && count_stored(c->folder, own) > count_stored(c->results, swept->job))
        return 0;
    if (folder_path_exists(c->folder, OLD_DATA "/jobs/2"))
        return refuse_several(c);
    move_data(c, swept->job);
    return c->rc;
}

static int convert_data(struct conversion *c, struct job_file *job)
{
    char path[PATH_MAX];
    struct job_file swept, own;
    if (job_file_load_stored(folder_path_join(c->results, FILE_NAME_JOB, path), NULL, &swept,
                             c->err))
        return err_prefix(c->err, "%s", path);
    const bool has_own = job_file_load_stored(folder_path_join(c->folder, FILE_NAME_JOB, path),
                                              &swept, &own, NULL) == 0;
    const int rc = convert_if_wanted(c, &swept, has_own ? own.job : NULL, job);
    if (has_own)
        job_file_fini(&own);
    job_file_fini(&swept);
    return rc;
}

int old_sweep_convert(const char *folder, struct job_file *job, struct buf *displaced,
                      struct err *err)
{
    struct conversion c = {.folder = folder, .displaced = displaced, .err = err};
    folder_path_join(folder, OLD_RESULTS, c.results);
    if (access(folder, W_OK) != 0) /* finished results can be read as they are */
        return 0;
    const int rc = folder_path_exists(c.results, FILE_NAME_JOB) ? convert_data(&c, job) : 0;
    if (rc == 0 && folder_path_exists(folder, SWEEP_NAME) &&
        folder_path_exists(folder, MOVED_RESULTS))
        move_results(&c);
    return rc ? rc : c.rc;
}

void old_sweep_report(const struct session *session, const char *folder, struct buf *displaced)
{
    if (displaced->len > 0)
        session_say(session,
                    "the results of the earlier sweep are now in %s; files of another run, or of "
                    "your own, were in their way, and are kept there as %s",
                    folder, buf_text(displaced));
}
