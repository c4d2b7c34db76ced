/* See host_list.h. */
#include "client/machines/host_list.h"

#include "client/local/processes.h"
#include "client/terminal/text.h"
#include <string.h>

enum { NAME_BYTES_MAX = 255, FILE_BYTES_MAX = 1 << 20 };

static const char SEPARATORS[] = ", \t\r\n";
static const char DIGITS[] = "0123456789";
static const char NAME_CHARACTERS[] =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-+@:%/";

static bool is_valid_name(const char *name)
{
    const size_t length = strlen(name);
    return length > 0 && length <= NAME_BYTES_MAX && strspn(name, NAME_CHARACTERS) == length &&
           name[0] != '-' && !strstr(name, "@-") && !strstr(name, "/-");
}

static bool is_number(const char *word)
{
    return word[strspn(word, DIGITS)] == '\0';
}

/* Reads NAME or THREADS/NAME. The name is borrowed from the word, which is modified. */
static int parse_host(char *word, struct host *out, struct err *err)
{
    char *slash = word + strspn(word, DIGITS);
    const bool has_threads = slash > word && *slash == '/';
    *out = (struct host){.name = has_threads ? slash + 1 : word};
    if (!is_valid_name(out->name)) {
        text_replace_controls(word);
        err_set(err, ERR_USAGE, "\"%.60s\" is not the name of a machine", word);
        return err_hint(err, "write HOST or USER@HOST, or use an alias from ~/.ssh/config; for "
                             "four threads, write 4/HOST");
    }
    if (!has_threads)
        return 0;
    *slash = '\0';
    if (integer_parse(word, 1, PROCESSES_THREADS_MAX, "the number of threads", &out->threads, err))
        return err_prefix(err, "%.60s", out->name);
    return 0;
}

static int merge_threads(long *known, const struct host *host, struct err *err)
{
    if (*known == 0)
        *known = host->threads;
    if (host->threads == 0 || host->threads == *known)
        return 0;
    err_set(err, ERR_USAGE, "the machine %.60s is given both %ld and %ld threads", host->name,
            *known, host->threads);
    return err_hint(err, "name each machine once");
}

static int add_host(struct host_list *list, char *word, struct err *err)
{
    struct host host;
    if (parse_host(word, &host, err))
        return -1;
    if (strcmp(host.name, ":") == 0)
        return merge_threads(&list->local_threads, &host, err);
    for (size_t i = 0; i < list->count; i++)
        if (strcmp(list->items[i].name, host.name) == 0)
            return merge_threads(&list->items[i].threads, &host, err);
    if (list->count == HOST_LIST_MAX) {
        err_set(err, ERR_USAGE, "a run can use at most %d other machines", HOST_LIST_MAX);
        return err_hint(err, "for a larger pool, start a broker and use `hillsweep submit`");
    }
    list->items[list->count++] = (struct host){mem_strdup(host.name), host.threads};
    return 0;
}

static int check_not_empty(const char *option, const char *text, struct err *err)
{
    if (text[strspn(text, SEPARATORS)] != '\0')
        return 0;
    return err_set(err, ERR_USAGE, "the option --%s names no machine", option);
}

static int add_option(struct host_list *list, const char *text, struct err *err)
{
    char *copy AUTO_FREE = mem_strdup(text), *rest = copy;
    int rc = check_not_empty("on", text, err);
    for (char *word; rc == 0 && (word = strtok_r(rest, SEPARATORS, &rest));)
        rc = add_host(list, word, err);
    return rc;
}

/* Other programs read "lab1 4" as a machine with four threads, so the number is not taken for a
 * name. Alone on its line, it can only be one. */
static int add_line(const struct session *session, struct host_list *list, const char *path,
                    char *line, struct err *err)
{
    const bool has_name = line[strspn(line, "0123456789, \t\r")] != '\0';
    const char *number = NULL, *name = NULL;
    for (char *word; (word = strtok_r(line, SEPARATORS, &line));) {
        if (has_name && is_number(word)) {
            number = number ? number : word;
            continue;
        }
        const char *slash = strchr(word, '/');
        if (!name || !number)
            name = slash ? slash + 1 : word;
        if (add_host(list, word, err))
            return -1;
    }
    if (number)
        session_say(session,
                    "warning: ignoring the number %s beside %s in %s; to give that machine so many "
                    "threads, write %s/%s",
                    number, name, path, number, name);
    return 0;
}

static int read_without_comments(FILE *file, const char *path, struct buf *text, struct err *err)
{
    bool is_comment = false;
    for (int c, count = 0; (c = getc(file)) != EOF; count++) {
        if (c == '\0' || count == FILE_BYTES_MAX)
            return err_set(err, ERR_USAGE, "%s must be a text file with one machine per line",
                           path);
        is_comment = c == '#' || (is_comment && c != '\n');
        if (!is_comment)
            buf_add(text, &(char){(char)c}, 1);
    }
    return ferror(file) ? err_errno(err, ERR_USAGE, "cannot read the list of machines %s", path)
                        : 0;
}

static int add_file(const struct session *session, struct host_list *list, const char *path,
                    struct err *err)
{
    FILE *file = fopen(path, "re");
    if (!file)
        return err_errno(err, ERR_USAGE, "cannot open the list of machines %s", path);
    struct buf text = {0};
    int rc = read_without_comments(file, path, &text, err);
    if (rc == 0)
        rc = check_not_empty("hosts", buf_text(&text), err);
    char *lines = buf_take(&text), *rest = lines;
    for (char *line; rc == 0 && (line = strtok_r(rest, "\n", &rest));)
        rc = add_line(session, list, path, line, err);
    mem_free(lines);
    fclose(file);
    return rc;
}

int host_list_read(const struct session *session, struct host_list *list, struct err *err)
{
    const struct args *args = session->args;
    list->count = 0;
    list->local_threads = 0;
    for (size_t i = 0; i < args->option_count; i++) {
        const char *option = args->options[i].spec->name, *value = args->options[i].value;
        if ((strcmp(option, "on") == 0 && add_option(list, value, err)) ||
            (strcmp(option, "hosts") == 0 && add_file(session, list, value, err)))
            return -1;
    }
    return 0;
}

void host_list_fini(struct host_list *list)
{
    while (list->count > 0)
        mem_free(list->items[--list->count].name);
}
