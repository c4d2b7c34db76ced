/* See folder.h: the record of the solver revisions that computed a job's results. A file of that
 * name with other contents belongs to the user, and is left alone. */
#include "broker/results/internal.h"

#include "common/protocol/revision.h"
#include "common/results/revisions.h"

#include <fcntl.h>
#include <unistd.h>

static bool read_revisions(const char *path, struct revisions *out)
{
    char text[REVISIONS_BYTES_MAX + 1] = "";
    const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd >= 0) {
        disk_get(&disk_system, fd, text, REVISIONS_BYTES_MAX, 0);
        close(fd);
    }
    return revisions_parse(text, out);
}

void provenance_format_new(struct buf *out)
{
    revisions_format(&(struct revisions){1, {REVISION_SOLVER}}, out);
}

int provenance_record(struct result_folder *f, bool has_results, struct err *err)
{
    if (f->has_revision)
        return 0;
    char path[PATH_MAX];
    struct revisions revisions;
    folder_path(f, REVISIONS_FILE, path);
    const bool is_foreign = !read_revisions(path, &revisions) && access(path, F_OK) == 0;
    if (revisions.count == 0)
        revisions_add(&revisions, 0);
    int rc = 0;
    if (!is_foreign && revisions_add(&revisions, REVISION_SOLVER)) {
        struct buf text AUTO_FINI = {0};
        if (has_results)
            revisions_format(&revisions, &text);
        else
            provenance_format_new(&text);
        rc = disk_write_file(f->disk, path, text.data, text.len, DISK_SHARED, err);
    }
    f->has_revision = rc == 0;
    return rc;
}

bool provenance_is_current(const struct result_folder *f)
{
    char path[PATH_MAX];
    struct revisions found;
    folder_path(f, REVISIONS_FILE, path);
    return read_revisions(path, &found) && found.count == 1 && found.list[0] == REVISION_SOLVER;
}

void provenance_remove(const struct result_folder *f)
{
    char path[PATH_MAX];
    folder_path(f, REVISIONS_FILE, path);
    if (read_revisions(path, &(struct revisions){0}))
        unlink(path);
}
