/* See overwrite.h. */
#include "client/results/overwrite.h"

#include "client/results/folder_path.h"
#include "client/results/inventory.h"
#include "common/base/disk.h"
#include <stdlib.h>
#include <string.h>

struct target {
    const char *path, *name; /* the name is the last part of the path */
    struct stat st;
};

static bool is_target(const struct target *t, const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 && st.st_dev == t->st.st_dev && st.st_ino == t->st.st_ino;
}

static bool is_stored_file(const struct target *t)
{
    char folder[PATH_MAX], path[PATH_MAX];
    if (!folder_path_exists(disk_folder_of(t->path, folder), FILE_NAME_STATUS))
        return false;
    struct inventory stored;
    bool is_found = false;
    inventory_take(folder, NULL, INVENTORY_QUICK, &stored);
    for (size_t i = 0; i < stored.count && !is_found; i++)
        is_found = is_target(t, folder_path_join(folder, stored.files[i].name, path));
    inventory_fini(&stored);
    return is_found;
}

/* Whether a string in the job's file is a path to the target. The job is not parsed, because that
 * would build its model and read its data a second time. */
static bool is_data_file(const struct target *t, const char *job_file)
{
    char folder[PATH_MAX], path[PATH_MAX];
    struct buf text = {0};
    bool is_found = false;
    char *real = realpath(job_file, NULL);
    if (real != NULL)
        folder_path_read("", real, JOB_DATA_MAX + JOB_JSON_MAX, &text);
    free(real);
    disk_folder_of(job_file, folder);
    for (char *rest = (char *)buf_text(&text); rest != NULL && !is_found;) {
        const char *string = strsep(&rest, "\"");
        is_found = strstr(string, t->name) != NULL &&
                   is_target(t, *string == '/' ? string : folder_path_join(folder, string, path));
    }
    buf_fini(&text);
    return is_found;
}

int overwrite_check(const char *target, const char *source, struct err *err)
{
    const char *slash = strrchr(target, '/');
    struct target t = {.path = target, .name = slash ? slash + 1 : target};
    if (strcmp(target, "-") == 0 || stat(target, &t.st) != 0 || !S_ISREG(t.st.st_mode))
        return 0;
    if (is_target(&t, source) || is_data_file(&t, source))
        err_set(err, ERR_USAGE, "the output would overwrite %s, which the command reads", target);
    else if (is_stored_file(&t))
        err_set(err, ERR_USAGE, "the output would overwrite %s, which belongs to stored results",
                target);
    else
        return 0;
    return err_hint(err, "name another file with -o");
}
