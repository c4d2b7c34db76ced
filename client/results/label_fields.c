/* See label_fields.h. */
#include "client/results/label_fields.h"

#include <string.h>

static bool names_result(const struct job *job, const char *field)
{
    for (size_t i = 0; i < job->output_count; i++) {
        const size_t length = strlen(job->outputs[i].name);
        if (strncmp(field, job->outputs[i].name, length) == 0 &&
            (field[length] == '\0' || strcmp(field + length, ".error") == 0))
            return true;
    }
    return strcmp(field, "status") == 0;
}

static int take_fields(struct label_fields *f, const struct session *session, struct source *source,
                       struct args *args, struct err *err)
{
    size_t kept = 0, results = 0;
    for (size_t i = 0; i < args->option_count; i++) {
        const bool is_field = strcmp(args->options[i].spec->name, "field") == 0;
        const struct label_column *column = NULL;
        if (is_field && !names_result(source->job, args->options[i].value)) {
            if (labels_load(session, source, &f->labels, err) != 0)
                return -1;
            column = labels_find(&f->labels, args->options[i].value);
        }
        if (column != NULL)
            f->chosen[f->count++] = (struct row_label){column, results};
        else
            args->options[kept++] = args->options[i];
        results += is_field && column == NULL;
    }
    args->option_count = kept;
    for (size_t k = 0; results == 0 && k < f->count; k++)
        f->chosen[k].position = source->job->output_count;
    return 0;
}

/* A single argument such as point=a.csv names the file to write, unless a row has that label. */
static bool may_name_file(const struct args *args)
{
    enum format format;
    return args->word_count == 2 && !args_has(args, "output") &&
           format_of_file(args->words[1], &format, NULL) == 0;
}

int label_fields_take(struct label_fields *f, const struct session *session, struct source *source,
                      struct args *args, struct err *err)
{
    if (source->job->points == NULL)
        return 0;
    if (labels_find_argument(args) > 0) {
        if (labels_load(session, source, &f->labels, err) != 0)
            return -1;
        const bool is_optional = may_name_file(args);
        if (labels_replace_argument(&f->labels, args, f->row_argument, is_optional ? NULL : err) &&
            !is_optional)
            return -1;
    }
    return take_fields(f, session, source, args, err);
}

void label_fields_suggest(const struct label_fields *f, struct err *err)
{
    struct buf hint AUTO_FINI = {0};
    if (f->labels.count == 0 || f->count > 0)
        return;
    buf_printf(&hint, "%s The columns of labels are:", err->hint);
    for (size_t k = 0; k < f->labels.count; k++)
        buf_printf(&hint, "%s %s", k > 0 ? "," : "", f->labels.columns[k].name);
    err_hint(err, "%s", buf_text(&hint));
}
