/* See overwrite.h. */
#include "client/results/overwrite.h"

#include "client/results/folder_path.h"
#include "client/results/inventory.h"
#include "common/base/disk.h"
#include "common/job/inputs.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Returns the group that a new file in the folder gets. The folder need not exist yet. */
static gid_t predict_group(const char *folder)
{
    char parent[PATH_MAX];
    struct stat st;
    if (stat(folder, &st) == 0)
        return (st.st_mode & S_ISGID) ? st.st_gid : getegid();
    return strcmp(disk_folder_of(folder, parent), folder) != 0 ? predict_group(parent) : getegid();
}

void overwrite_restrict_umask(const struct job *job, const char *folder)
{
    umask(umask(077) | inputs_choose_umask(&job->inputs, predict_group(folder)));
}

static bool is_stored_file(const char *folder, const struct stat *target)
{
    if (!folder_path_exists(folder, FILE_NAME_STATUS))
        return false;
    struct inventory stored;
    struct stat st;
    bool is_found = false;
    inventory_take(folder, NULL, INVENTORY_QUICK, &stored);
    for (size_t i = 0; i < stored.count && !is_found; i++)
        is_found = folder_path_is_file(folder, stored.files[i].name, &st) &&
                   st.st_dev == target->st_dev && st.st_ino == target->st_ino;
    inventory_fini(&stored);
    return is_found;
}

/* A folder may lie beside the job file that it is named after. The record of a folder from Python
 * may lack that file, and the folder of an earlier release has no record at all. */
static bool is_input_of_neighbour(const char *source, const char *target)
{
    char *folder AUTO_FREE = realpath(source, NULL);
    if (folder == NULL || !folder_path_exists(folder, FILE_NAME_JOB))
        return false;
    struct buf path AUTO_FINI = {0}, inputs AUTO_FINI = {0};
    struct job_file file = {0};
    buf_printf(&path, "%s.json", folder);
    inputs_add_path(&inputs, buf_text(&path));
    if (!folder_path_exists(folder, INPUTS_FILE) &&
        job_file_load(buf_text(&path), &file, &(struct err){0}) == 0)
        inputs_merge(&inputs, &file.job->inputs);
    job_file_fini(&file);
    return inputs_contain(&inputs, target);
}

int overwrite_prepare(const struct job *job, const char *source, const char *target,
                      struct err *err)
{
    char folder[PATH_MAX];
    struct stat st;
    overwrite_restrict_umask(job, disk_folder_of(target, folder));
    if (strcmp(target, "-") == 0 || stat(target, &st) != 0 || !S_ISREG(st.st_mode))
        return 0;
    if (is_stored_file(folder, &st))
        err_set(err, ERR_USAGE, "the output would overwrite %s, which belongs to stored results",
                target);
    else if (inputs_contain(&job->inputs, target) || is_input_of_neighbour(source, target))
        err_set(err, ERR_USAGE, "the output would overwrite %s, which is an input of the job",
                target);
    else
        return 0;
    return err_hint(err, "name another file with -o");
}
