/* Creates a job's files (folder.h). All are written first and then synced, so that the file system
 * can put them into one transaction. Nothing refers to them until the caller has committed the job,
 * so they may appear one by one; a failure removes those that were made. */
#include "broker/results/internal.h"

#include "broker/results/derived.h"
#include "broker/results/input_files.h"
#include "common/job/inputs.h"
#include "common/job/parameter_table.h"
#include "common/results/loaders.h"
#include "common/base/log.h"
#include "common/results/reused.h"
#include "common/results/revisions.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

struct made {
    char name[FILE_NAME_ROOM];
    int fd;
};

struct making {
    struct result_folder *f;
    FILE *attachment;
    struct made *files;
    size_t count;
};

static uint64_t count_bytes(const struct job *job)
{
    uint64_t bytes = parameter_table_bytes(job);
    for (size_t i = job->points ? 1 : 0; i < job->axis_count; i++)
        bytes += NPY_HEAD_BYTES + job->axis[i].values.count * sizeof(double);
    if (job->has_series)
        bytes += NPY_HEAD_BYTES + job_times_count(job) * sizeof(double);
    for (unsigned slot = 0; slot < folder_slot_count(job); slot++)
        if (folder_has_slot(job, slot))
            bytes += folder_slot_bytes(job, slot);
    return bytes;
}

static const char *format_bytes(uint64_t bytes, char out[32])
{
    static const char *const units[] = {"bytes", "kB", "MB", "GB", "TB", "PB"};
    double value = (double)bytes;
    size_t unit = 0;
    for (; value >= 1000 && unit < 5; unit++)
        value /= 1000;
    snprintf(out, 32, unit ? "%.1f %s" : "%.0f %s", value, units[unit]);
    return out;
}

static int refuse_small_disk(const struct result_folder *f, uint64_t available, struct err *err)
{
    char needed[32], left[32];
    err_set(err, ERR_STORAGE, "the results need %s of disk space, but only %s are free in %s",
            format_bytes(count_bytes(f->job), needed), format_bytes(available, left), f->path);
    return err_hint(err, "free some space, choose another folder, or use fewer points or outputs");
}

static uint64_t get_free_bytes(const struct result_folder *f)
{
    struct statvfs fs;
    if (statvfs(f->path, &fs) != 0)
        return UINT64_MAX; /* reserve_space finds out */
    return (uint64_t)fs.f_bavail * fs.f_frsize;
}

static int reserve_space(const struct result_folder *f, int fd, const char *path, uint64_t bytes,
                         struct err *err)
{
    if (f->disk->fallocate(fd, 0, 0, (off_t)bytes) == 0)
        return 0;
    if (errno == EOPNOTSUPP || errno == ENOSYS) {
        log_warnx("this file system cannot reserve space, so a full disk is detected only when "
                  "writing: %s",
                  path);
        if (ftruncate(fd, (off_t)bytes) == 0)
            return 0;
    }
    if (errno == ENOSPC || errno == EDQUOT || errno == EFBIG)
        return refuse_small_disk(f, get_free_bytes(f), err);
    return disk_fail(err, "reserve space for", path);
}

/* Makes a file that begins with data and has `total` bytes, the others 0. */
static int make_file(struct making *m, const char *name, const void *data, size_t len,
                     uint64_t total, struct err *err)
{
    char path[PATH_MAX];
    folder_path(m->f, name, path);
    int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
    if (fd < 0)
        return disk_fail(err, "make", path);
    struct made *file = &m->files[m->count++];
    file->fd = fd;
    snprintf(file->name, sizeof file->name, "%s", name);
    if (total > len && reserve_space(m->f, fd, path, total, err) != 0)
        return -1;
    return disk_put(m->f->disk, fd, data, len, 0) == 0 ? 0 : disk_fail(err, "write", path);
}

/* Copies the next bytes of the attachment, at most so many, into the file that was made last. */
static int copy_attached(struct making *m, uint64_t at, uint64_t bytes, struct err *err)
{
    enum { BLOCK_BYTES = 1 << 20 };
    const struct made *file = &m->files[m->count - 1];
    void *block AUTO_FREE = mem_alloc(BLOCK_BYTES, 1);
    int rc = 0;
    while (rc == 0 && bytes > 0 && !feof(m->attachment)) {
        size_t len = fread(block, 1, bytes < BLOCK_BYTES ? bytes : BLOCK_BYTES, m->attachment);
        if (ferror(m->attachment) || disk_put(m->f->disk, file->fd, block, len, at) != 0)
            rc = disk_fail(err, "write", file->name);
        at += len;
        bytes -= len;
    }
    return rc;
}

/* What follows the table in the attachment are the reused results. */
static int make_reused(struct making *m, struct err *err)
{
    uint64_t magic = 0;
    if (!m->attachment || fread(&magic, 1, sizeof magic, m->attachment) == 0)
        return 0;
    if (magic != REUSED_MAGIC)
        return err_set(err, ERR_JOB_REFUSED, "the reused results have an unknown format");
    if (make_file(m, REUSED_FILE, &magic, sizeof magic, sizeof magic, err) != 0)
        return -1;
    return copy_attached(m, sizeof magic, UINT64_MAX, err);
}

static int make_constant(struct making *m, unsigned which, struct err *err)
{
    struct buf b = {0};
    char room[FILE_NAME_ROOM];
    folder_format_constant(m->f->job, which, &b);
    int rc = make_file(m, derived_name(m->f->job, which, room), b.data, b.len, b.len, err);
    buf_fini(&b);
    if (rc != 0 || !folder_is_table(m->f->job, which))
        return rc;
    if (copy_attached(m, NPY_HEAD_BYTES, parameter_table_bytes(m->f->job), err) != 0)
        return -1;
    return input_files_check_table(m->f, err);
}

static int make_slot(struct making *m, unsigned slot, struct err *err)
{
    const struct job *job = m->f->job;
    char name[FILE_NAME_ROOM], head[NPY_HEAD_BYTES];
    size_t head_bytes = folder_format_head(job, slot, head);
    folder_slot_name(job, slot, FOLDER_PARTIAL, name);
    return make_file(m, name, head, head_bytes, folder_slot_bytes(job, slot), err);
}

/* Takes the text. A file of that name that is there already is the user's own and stays. */
static int make_unless_present(struct making *m, const char *name, struct buf *text,
                               struct err *err)
{
    char path[PATH_MAX];
    folder_path(m->f, name, path);
    int rc =
        access(path, F_OK) == 0 ? 0 : make_file(m, name, text->data, text->len, text->len, err);
    buf_fini(text);
    return rc;
}

/* A record that is already there belongs to results that were removed by hand. */
static int make_inputs(struct making *m, struct err *err)
{
    const struct buf *record = &m->f->job->inputs;
    char path[PATH_MAX];
    folder_path(m->f, INPUTS_FILE, path);
    unlink(path);
    return record->len > 0 ? make_file(m, INPUTS_FILE, record->data, record->len, 0, err) : 0;
}

/* Adds the scripts and the list of solver revisions. */
static int make_texts(struct making *m, struct err *err)
{
    for (unsigned i = 0; i < LOADERS; i++) {
        struct buf script = {0};
        loader_text(i, m->f->job, &script);
        if (make_unless_present(m, loader_name(i), &script, err) != 0)
            return -1;
    }
    struct buf revisions = {0};
    provenance_format_new(&revisions);
    return make_unless_present(m, REVISIONS_FILE, &revisions, err);
}

/* A search for another file of the job whose name differs from `name` only in case. */
struct case_search {
    const struct result_folder *f;
    const char *name;
    char found[FILE_NAME_ROOM];
};

/* Only the file system knows which letters beyond ASCII it takes for the same. */
static bool is_same_file(const struct result_folder *f, const char *name, const char *other)
{
    char path[2][PATH_MAX];
    struct stat st[2];
    folder_path(f, name, path[0]);
    folder_path(f, other, path[1]);
    return stat(path[0], &st[0]) == 0 && stat(path[1], &st[1]) == 0 && st[0].st_ino == st[1].st_ino;
}

static void compare_case(void *arg, const char *other)
{
    struct case_search *search = arg;
    if (strcmp(search->name, other) != 0 &&
        (strcasecmp(search->name, other) == 0 || is_same_file(search->f, search->name, other)))
        snprintf(search->found, sizeof search->found, "%s", other);
}

/* On a case-insensitive disk, renaming A.partial.npy to A.npy would overwrite the axis a.npy. Such
 * a disk is recognised by finding job.json, which must exist, under its name in upper case. */
static int check_case(const struct result_folder *f, struct err *err)
{
    char path[PATH_MAX], name[FILE_NAME_ROOM];
    folder_path(f, "JOB.JSON", path);
    if (access(path, F_OK) != 0)
        return 0;
    for (size_t i = 0; i < f->job->output_count; i++) {
        struct case_search search = {.f = f,
                                     .name = file_name_output(f->job, i, FILE_NAME_VALUES, name)};
        file_name_each(f->job, compare_case, &search);
        if (!*search.found)
            continue;
        err_set(err, ERR_STORAGE,
                "the files %s and %s would overwrite each other, because the file system of %s "
                "does not distinguish upper and lower case",
                name, search.found, f->path);
        return err_hint(err, "rename the output \"%s\"", f->job->outputs[i].name);
    }
    return 0;
}

static int make_all(struct making *m, struct err *err)
{
    const struct job *job = m->f->job;
    uint64_t available = get_free_bytes(m->f);
    if (available < count_bytes(job))
        return refuse_small_disk(m->f, available, err);
    for (unsigned which = 0; which < folder_constants(job); which++)
        if (make_constant(m, which, err) != 0)
            return -1;
    if (check_case(m->f, err) != 0)
        return -1;
    for (unsigned slot = 0; slot < folder_slot_count(job); slot++)
        if (folder_has_slot(job, slot) && make_slot(m, slot, err) != 0)
            return -1;
    if (make_reused(m, err) != 0 || make_texts(m, err) != 0 || make_inputs(m, err) != 0)
        return -1;
    for (size_t i = 0; i < m->count; i++)
        if (m->f->disk->fsync(m->files[i].fd) != 0)
            return disk_fail(err, "sync", m->files[i].name);
    return disk_sync_folder(m->f->disk, m->f->path, err);
}

struct look {
    const struct result_folder *f;
    struct err *err;
    int rc;
};

static void check_name(void *arg, const char *name)
{
    struct look *look = arg;
    char path[PATH_MAX];
    folder_path(look->f, name, path);
    if (look->rc != 0 || access(path, F_OK) != 0)
        return;
    look->rc = err_set(look->err, ERR_STORAGE, "the file %s already exists", path);
    err_hint(look->err, "the folder holds other results: move them away, or choose another folder");
}

int create_check_names(const struct result_folder *f, struct err *err)
{
    struct look look = {f, err, 0};
    file_name_each(f->job, check_name, &look);
    return look.rc;
}

int create_files(struct result_folder *f, FILE *attachment, struct err *err)
{
    bool made_folder = false;
    if (disk_make_folder(f->disk, f->path, &made_folder, err) != 0) {
        rmdir(f->path);
        return -1;
    }
    unsigned most = folder_slot_count(f->job) + folder_constants(f->job) + LOADERS + 3;
    struct making m = {f, attachment, .files = mem_alloc(most, sizeof *m.files)};
    int rc = make_all(&m, err);
    for (size_t i = 0; i < m.count; i++) {
        char path[PATH_MAX];
        close(m.files[i].fd);
        folder_path(f, m.files[i].name, path);
        if (rc != 0)
            unlink(path);
    }
    if (rc != 0 && made_folder)
        rmdir(f->path);
    free(m.files);
    return rc;
}
