/* See run_notes.h. */
#include "client/commands/run_notes.h"

#include "client/commands/overrides.h"
#include "client/connection/call.h"
#include "client/results/folder_path.h"
#include "client/results/job_outline.h"
#include "client/results/run_record.h"
#include "common/results/file_names.h"
#include <string.h>
#include <unistd.h>

/* The reader supplies the folder. --force could destroy the results if the job file has changed. */
static bool is_repeated(const struct option_spec *option)
{
    return strcmp(option->name, "output") != 0 && strcmp(option->name, "force") != 0 &&
           strcmp(option->name, "end-with-parent") != 0 && strcmp(option->name, "json") != 0;
}

/* A job that came through a pipe cannot be read again, but the folder has a copy. */
static void format_job(const struct run_folder *folder, const struct args *args, struct buf *out)
{
    struct stat st;
    const char *file = args->words[0];
    if (strcmp(file, "-") != 0 && stat(file, &st) == 0 && S_ISREG(st.st_mode))
        buf_str(out, OVERRIDES_FORMAT(args));
    else
        buf_str(out, SHELL_WORD(FOLDER_PATH(folder->path, FILE_NAME_JOB)));
}

static void format_command(const struct run_folder *folder, const struct args *args,
                           struct buf *out)
{
    buf_str(out, "hillsweep run ");
    format_job(folder, args, out);
    for (size_t i = 0; i < args->option_count; i++) {
        const struct option_spec *option = args->options[i].spec;
        if (!is_repeated(option))
            continue;
        buf_printf(out, " --%s", option->name);
        if (option->value)
            buf_printf(out, " %s", SHELL_WORD(args->options[i].value));
    }
}

int run_notes_begin(const struct run_folder *folder, const struct args *args, const struct job *job)
{
    char directory[PATH_MAX];
    struct buf command AUTO_FINI = {0};
    cJSON *facts = cJSON_CreateObject();
    if (args_has(args, "sweep-command"))
        buf_str(&command, args_value(args, "sweep-command"));
    else
        format_command(folder, args, &command);
    if (args_has(args, "sweep-sbatch"))
        message_put_string(facts, "command_end", args_value(args, "sweep-sbatch"));
    message_put_string(facts, "directory", getcwd(directory, sizeof directory) ? directory : ".");
    message_put_string(facts, "command", buf_text(&command));
    if (args_has(args, "end-with-parent"))
        message_put_string(facts, "caller", "Python");
    message_put(facts, "job", job_outline_format(job));
    return run_record_create(folder->path, facts);
}

void run_notes_add_endpoint(int fd, const char *endpoint)
{
    cJSON *facts = cJSON_CreateObject();
    message_put_string(facts, "endpoint", endpoint);
    run_record_append(fd, facts);
}

void run_notes_end(int fd, int exit_code, const char *message, const struct buf *status)
{
    if (fd < 0)
        return;
    cJSON *facts = cJSON_CreateObject(), *last;
    message_put_integer(facts, "exit_code", exit_code);
    message_put_string(facts, "message", message);
    if (status && call_parse_reply(status, &last, NULL) == 0)
        message_put(facts, "status", last);
    run_record_append(fd, facts);
    close(fd);
}

void run_notes_remove_old(const struct run_folder *folder)
{
    if (folder->lock_fd >= 0 || !run_folder_busy(folder->path))
        run_record_remove(folder->path);
}
