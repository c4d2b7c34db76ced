/* See internal.h: w.file, which the table reader makes a table of. */
#include "common/job/internal.h"
#include "common/base/arena.h"
#include "common/table/table.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* NULL and errno when it cannot be opened. O_NONBLOCK: a pipe that nobody writes to must not hang
 * us before fstat has seen it. */
static FILE *open_file(const char *folder, const char *name)
{
    struct buf path = {0};
    struct stat st;
    if (name[0] != '/')
        buf_printf(&path, "%s/", folder[0] ? folder : ".");
    buf_str(&path, name);
    int fd = open(buf_text(&path), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    buf_fini(&path);
    if (fd < 0)
        return NULL;
    bool is_regular = fstat(fd, &st) == 0 && S_ISREG(st.st_mode);
    FILE *file = is_regular ? fdopen(fd, "r") : NULL;
    if (file)
        return file;
    close(fd);
    errno = is_regular ? ENOMEM : S_ISDIR(st.st_mode) ? EISDIR : EINVAL;
    return NULL;
}

static void close_file(void *file)
{
    fclose(file);
}

int job_file_read(const char *folder, const struct table_request *request, struct job *job,
                  struct err *err)
{
    struct table table;
    struct buf text = {0};
    FILE *file = open_file(folder, request->name);
    if (!file) {
        err_errno(err, ERR_JOB_REFUSED, "%.100s cannot be read", request->name);
        return errno == ENOENT ? err_hint(err, "the name is relative to the folder of the job")
                               : -1;
    }
    struct arena_cleanup cleanup;
    arena_cleanup_push(&cleanup, close_file, file);
    int rc = table_read(&(struct table_source){.file = file}, request, &table, err);
    arena_cleanup_pop(&cleanup);
    fclose(file);
    if (rc)
        return -1;
    buf_printf(&text, "%s, ", request->name);
    table_describe(&table, &text);
    job->drive_file = buf_take(&text);
    job->table_t = table.t;
    job->table_w = table.w;
    job->table_count = table.count;
    table.t = table.w = NULL;
    table_fini(&table);
    return 0;
}
