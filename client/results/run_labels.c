/* See run_labels.h. */
#include "client/results/run_labels.h"

#include "client/results/folder_path.h"
#include "client/results/manifest.h"
#include "common/base/disk.h"
#include "common/job/point_labels.h"

#include <string.h>

static void note_origin(void *arg, const char *name, enum file_origin origin)
{
    *(bool *)arg |= origin == FILE_OURS && strcmp(name, POINT_LABELS_FILE) == 0;
}

bool run_labels_are_ours(const char *folder)
{
    bool are_ours = false;
    manifest_check(folder, note_origin, &are_ours);
    return are_ours;
}

int run_labels_store(const char *folder, const struct job *job, struct err *err)
{
    const struct buf *labels = job->points != NULL ? &job->points->labels : NULL;
    char path[PATH_MAX];
    if (labels == NULL || labels->len == 0 ||
        folder_path_holds(folder, POINT_LABELS_FILE, 0, labels))
        return 0;
    folder_path_join(folder, POINT_LABELS_FILE, path);
    if (folder_path_exists(folder, POINT_LABELS_FILE) && !run_labels_are_ours(folder))
        return err_set(err, ERR_STORAGE,
                       "the file %s may have been edited; remove it, and run again", path);
    if (disk_write_file(&disk_system, path, labels->data, labels->len, DISK_SHARED, err) != 0)
        return -1;
    manifest_extend(folder, POINT_LABELS_FILE);
    return 0;
}
