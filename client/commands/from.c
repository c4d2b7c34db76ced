#include "client/commands/from.h"

#include "client/results/source.h"
#include "client/reuse/reuse.h"
#include "client/terminal/text.h"
#include "common/results/reused.h"
#include <string.h>
#include <sys/stat.h>

static int read_source(void *source, const char *file, uint64_t offset, size_t length,
                       struct buf *out, struct err *err)
{
    return source_read_some(source, file, offset, length, out, err);
}

static int check_destination(const struct source *source, const char *destination, struct err *err)
{
    struct stat from, to;
    if (source->folder == NULL || destination == NULL || stat(source->folder, &from) != 0 ||
        stat(destination, &to) != 0 || from.st_dev != to.st_dev || from.st_ino != to.st_ino)
        return 0;
    err_set(err, ERR_USAGE, "the new results would replace their source, %s", source->label);
    return err_hint(err, "name another folder with -o");
}

static int check_one_source(const struct args *args, struct err *err)
{
    size_t count = 0;
    for (size_t i = 0; i < args->option_count; i++)
        count += strcmp(args->options[i].spec->name, "from") == 0;
    if (count <= 1)
        return 0;
    err_set(err, ERR_USAGE, "--from is given %zu times, but a job can have only one source", count);
    return err_hint(err, "name the source that has the most points in common with the job");
}

int from_collect(struct session *s, struct job_file *file, const char *destination,
                 struct buf *reused, struct err *err)
{
    const char *word = args_value(s->args, "from");
    struct connection *connection = NULL;
    struct source source = {0};
    if (word == NULL)
        return 0;
    if (check_one_source(s->args, err) != 0)
        return -1;
    int rc = source_open(s, word, &source, &connection, err);
    s->job = 0; /* the command is not about the source */
    if (rc == 0)
        rc = check_destination(&source, destination, err);
    if (rc == 0)
        rc = reuse_collect(
            file->job, &(struct reuse_source){source.label, read_source, &source, source.folder},
            reused, err);
    if (rc == 0) {
        char count[TEXT_MAX], total[TEXT_MAX];
        session_say(s, "reusing %s of %s points from %s", count_format(reused_count(reused), count),
                    count_format(job_points(file->job), total), source.label);
        buf_clear(&file->canonical);
        job_format(file->job, &file->canonical);
    }
    source_close(&source);
    connection_close(connection);
    return rc;
}
