/* Folders that are being made or removed.
 *
 * DATA/jobs/N is removed at the start if a submission or a deletion was cut off. Only files with
 * the names of a job's files are ever removed there, so the notes that a user adds to a folder
 * stay.
 *
 * The folder of `results` is the user's: before files are made or removed there, their names are
 * noted in DATA/pending; if the job has no row at the next start, they are removed. The note
 * protects against a killed broker; after a power cut it may be missing, and then the files of a
 * half-made submission are in the way of the next one, which is refused with that reason. */
#include "broker/storage/internal.h"

#include "common/base/buf.h"
#include "common/results/file_names.h"
#include "common/results/loaders.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void format_path(const struct storage *s, char path[PATH_MAX])
{
    snprintf(path, PATH_MAX, "%s/pending", s->data);
}

static void add_name(void *arg, const char *name)
{
    buf_printf(arg, "%s\n", name);
}

int pending_note(struct storage *s, const struct storage_job *j, struct err *err)
{
    char path[PATH_MAX];
    struct buf note = {0};
    format_path(s, path);
    buf_printf(&note, "%" PRIu32 "\n%s\n", j->id, j->folder.path);
    folder_each_new_name(&j->folder, add_name, &note);
    int rc = 0, fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0 || disk_put(s->disk, fd, note.data, note.len, 0) != 0)
        rc = disk_fail(err, "write", path);
    if (fd >= 0)
        close(fd);
    buf_fini(&note);
    return rc;
}

void pending_clear(struct storage *s)
{
    char path[PATH_MAX];
    format_path(s, path);
    unlink(path);
}

static char *read_note(const char *path)
{
    FILE *f = fopen(path, "re");
    if (!f)
        return NULL;
    enum { MOST = 1 << 16 };
    char *text = mem_alloc(MOST, 1);
    text[fread(text, 1, MOST - 1, f)] = '\0';
    fclose(f);
    return text;
}

static char *next_line(char **text)
{
    char *line = *text, *end = strchr(line, '\n');
    if (!end)
        return NULL;
    *end = '\0';
    *text = end + 1;
    return line;
}

static void remove_noted(struct storage *s, char *text)
{
    const char *number = next_line(&text), *folder = number ? next_line(&text) : NULL;
    if (!folder || jobs_find(s, (uint32_t)strtoul(number, NULL, 10)))
        return;
    if (s->results) /* the note may be a copy, and then names the original folder */
        folder = s->results;
    for (char *name; (name = next_line(&text));) {
        char path[PATH_MAX];
        if (!strchr(name, '/') &&
            snprintf(path, sizeof path, "%s/%s", folder, name) < (int)sizeof path)
            unlink(path);
    }
    rmdir(folder);
}

static bool is_name_of_result(const char *name)
{
    static const char *const patterns[] = {"*" FILE_NAME_VALUES, FILE_NAME_DRIVE ".tmp",
                                           FILE_NAME_JOB, FILE_NAME_RECORDS};
    bool found = false;
    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++)
        found |= fnmatch(patterns[i], name, 0) == 0;
    for (unsigned i = 0; i < LOADERS; i++)
        found |= strcmp(name, loader_name(i)) == 0;
    return found;
}

void pending_remove_files(const struct storage *s, uint32_t job)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/jobs/%" PRIu32, s->data, job);
    DIR *dir = opendir(path);
    if (!dir)
        return;
    for (struct dirent *e; (e = readdir(dir));)
        if (is_name_of_result(e->d_name))
            unlinkat(dirfd(dir), e->d_name, 0);
    closedir(dir);
    rmdir(path);
}

void pending_sync_removal(const struct storage *s, uint32_t job)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/jobs/%" PRIu32, s->data, job);
    if (access(path, F_OK) != 0)
        snprintf(path, sizeof path, "%s/jobs", s->data);
    if (access(path, F_OK) == 0)
        disk_sync_folder(s->disk, path, NULL);
}

/* Returns the number of the next folder that is named like a job's, or 0 at the end. */
static uint32_t read_job_number(DIR *dir)
{
    for (struct dirent *e; (e = readdir(dir));) {
        char *end;
        unsigned long id = strtoul(e->d_name, &end, 10);
        if (e->d_name[0] >= '1' && e->d_name[0] <= '9' && !*end && id <= UINT32_MAX)
            return (uint32_t)id;
    }
    return 0;
}

int pending_check_unused(const struct storage *s, struct err *err)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/jobs", s->data);
    DIR *dir = opendir(path);
    if (!dir)
        return 0;
    uint32_t id = read_job_number(dir);
    closedir(dir);
    if (id == 0)
        return 0;
    err_set(err, ERR_STORAGE, "%s/%" PRIu32 " exists, but is not a job in the broker's database",
            path, id);
    err_hint(err,
             "choose another data folder, or move the numbered folders out of the folder jobs/");
    return -1;
}

/* A submission that was cut off has a number that the database has not yet used. */
static int sweep_jobs(struct storage *s, const char *jobs, struct err *err)
{
    DIR *dir = opendir(jobs);
    if (!dir)
        return errno == ENOENT ? 0 : disk_fail(err, "read folder", jobs);
    for (uint32_t id; (id = read_job_number(dir)) != 0;)
        if (id >= s->next_job)
            pending_remove_files(s, id);
    closedir(dir);
    return 0;
}

int pending_sweep(struct storage *s, struct err *err)
{
    char path[PATH_MAX];
    format_path(s, path);
    char *note = read_note(path);
    if (note) {
        remove_noted(s, note);
        free(note);
        unlink(path);
    }
    snprintf(path, sizeof path, "%s/jobs", s->data);
    return sweep_jobs(s, path, err);
}
