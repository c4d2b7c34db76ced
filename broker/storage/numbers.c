/* The numbers of new jobs. A numbered folder in DATA/jobs that belongs to no job is the user's: a
 * copy, or a job of another data folder. It is left alone, and no job is given its number. */
#include "broker/storage/internal.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>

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

int numbers_check_unused(const struct storage *s, struct err *err)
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
    err_set(err, ERR_STORAGE,
            "the folder %s/%" PRIu32
            " exists, but the broker's database has no job with that number",
            path, id);
    err_hint(err,
             "choose another data folder, or move the numbered folders out of the subfolder jobs/");
    return -1;
}

static int compare_descending(const void *x, const void *y)
{
    const uint32_t *a = x;
    const uint32_t *b = y;
    return (*a < *b) - (*a > *b);
}

int numbers_find_occupied(struct storage *s, struct err *err)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/jobs", s->data);
    DIR *dir = s->results ? NULL : opendir(path);
    if (!dir)
        return s->results || errno == ENOENT ? 0 : disk_fail(err, "read the folder", path);
    for (uint32_t id; (id = read_job_number(dir)) != 0;) {
        if (id < s->next_job)
            continue;
        s->occupied = mem_resize(s->occupied, s->occupied_count + 1, sizeof *s->occupied);
        s->occupied[s->occupied_count++] = id;
    }
    closedir(dir);
    if (s->occupied_count > 0)
        qsort(s->occupied, s->occupied_count, sizeof *s->occupied, compare_descending);
    numbers_use(s, 0);
    return 0;
}

void numbers_use(struct storage *s, uint32_t job)
{
    if (job >= s->next_job)
        s->next_job = job + 1;
    while (s->occupied_count > 0 && s->occupied[s->occupied_count - 1] <= s->next_job)
        s->next_job += s->occupied[--s->occupied_count] == s->next_job;
}
