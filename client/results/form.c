/* See form.h. */
#include "client/results/form.h"

#include "client/results/output_file.h"

#include <string.h>

static int find_name(const char *const *names, const char *name)
{
    for (int i = 0; name && names[i]; i++)
        if (strcmp(name, names[i]) == 0)
            return i;
    return -1;
}

/* "end the file in .csv, .json or .txt, or say --format csv|json|txt" */
static int hint_formats(const char *const *names, struct err *err)
{
    struct buf endings AUTO_FINI = {0}, formats AUTO_FINI = {0};
    for (size_t i = 0; names[i]; i++) {
        buf_printf(&endings, "%s.%s", i == 0 ? "" : names[i + 1] ? ", " : " or ", names[i]);
        buf_printf(&formats, "%s%s", i == 0 ? "" : "|", names[i]);
    }
    err_hint(err, "use a file name ending in %s, or add --format %s", buf_text(&endings),
             buf_text(&formats));
    return -1;
}

int form_choose(const struct session *s, const char *const *names, const char **path, size_t *form,
                struct err *err)
{
    const char *name = args_value(s->args, "format"), *file = args_value(s->args, "output");
    *path = file ? file : "-";
    bool piped = strcmp(*path, "-") == 0;
    if (name && s->json && piped && strcmp(name, "json") != 0)
        return err_set(
            err, ERR_USAGE,
            "--json cannot be combined with --format %.40s when writing to standard output", name);
    if (!name)
        name = !piped ? output_file_ending(*path) : s->json ? "json" : "txt";
    int i = find_name(names, name);
    if (i >= 0) {
        *form = (size_t)i;
        return 0;
    }
    if (name)
        err_set(err, ERR_USAGE, "curves cannot be written in the format \"%.40s\"", name);
    else
        err_set(err, ERR_USAGE, "cannot determine the format from the file name \"%.200s\"", *path);
    return hint_formats(names, err);
}
