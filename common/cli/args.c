/* See args.h. getopt_long is not used: it keeps its state in globals, prints by itself and cannot
 * say "did you mean". */
#include "common/cli/args.h"

#include "common/base/buf.h"
#include "common/base/log.h"
#include "common/expr/expr.h"
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct parser {
    const struct option_spec *own, *global;
    struct args *out;
    struct err *err;
};

static const struct option_spec *find_in(const struct option_spec *table, const char *name,
                                         size_t len, char letter)
{
    for (; table && table->name; table++)
        if (name ? strlen(table->name) == len && strncmp(table->name, name, len) == 0
                 : table->letter == letter)
            return table;
    return NULL;
}

static const struct option_spec *find(const struct parser *p, const char *name, size_t len,
                                      char letter)
{
    const struct option_spec *spec = find_in(p->own, name, len, letter);
    return spec ? spec : find_in(p->global, name, len, letter);
}

/* Other spellings of options, which are accepted but not listed. */
static const struct option_spec *find_alias(const struct parser *p, const char *name, size_t len)
{
    static const char *const ALIASES[][2] = {
        {"threads", "jobs"}, {"jobs", "threads"}, {"colors", "colours"}};
    for (size_t i = 0; i < sizeof ALIASES / sizeof *ALIASES; i++)
        if (strlen(ALIASES[i][0]) == len && strncmp(ALIASES[i][0], name, len) == 0)
            return find(p, ALIASES[i][1], strlen(ALIASES[i][1]), '\0');
    return NULL;
}

/* How other programs, and others of ours, call it. */
static const struct {
    const char *theirs, *ours;
} SYNONYMS[] = {
    {"cores", "jobs"},
    {"cores", "threads"},   {"port", "listen"},  {"address", "listen"},  {"host", "broker"},
    {"server", "broker"},   {"url", "broker"},   {"out", "output"},      {"dir", "output"},
    {"dir", "data"},        {"folder", "data"},  {"verbose", "log"},     {"v", "log"},
    {"overwrite", "force"}, {"cmap", "colours"}, {"palette", "colours"}, {"clim", "range"},
    {"vmin", "range"},      {"vmax", "range"},   {"figsize", "size"},    {"resolution", "dpi"},
};

static const char *translate(const char *word, const char *const *names)
{
    for (size_t i = 0; i < sizeof SYNONYMS / sizeof *SYNONYMS; i++)
        for (size_t k = 0; strcmp(word, SYNONYMS[i].theirs) == 0 && names[k]; k++)
            if (strcmp(names[k], SYNONYMS[i].ours) == 0)
                return names[k];
    return NULL;
}

/* dashes: those that stood before it. */
static int refuse_unknown(const struct parser *p, const char *dashes, const char *name, size_t len)
{
    const char *names[64];
    size_t n = 0;
    const struct option_spec *tables[] = {p->own, p->global};
    for (int t = 0; t < 2; t++)
        for (const struct option_spec *s = tables[t]; s && s->name && n < 63; s++)
            names[n++] = s->name;
    names[n] = NULL;
    char word[64];
    snprintf(word, sizeof word, "%.*s", (int)(len < 63 ? len : 63), name);
    err_set(p->err, ERR_USAGE, "unknown option %s%s", dashes, word);
    const char *near = expr_nearest(word, names);
    near = near ? near : translate(word, names);
    if (near)
        return err_hint(p->err, "did you mean --%s?", near);
    return err_hint(p->err, "add --help to list the options");
}

static int add(const struct parser *p, const struct option_spec *spec, const char *value)
{
    struct args *out = p->out;
    if (out->option_count == ARGS_OPTIONS_MAX)
        return err_set(p->err, ERR_USAGE, "the command line has too many options");
    out->options[out->option_count].spec = spec;
    out->options[out->option_count++].value = value;
    return 0;
}

/* `next` is the following argument or NULL; *took says whether it was used as the value. */
static int parse_long(const struct parser *p, const char *text, const char *next, bool *took)
{
    size_t len = strcspn(text, "=");
    const struct option_spec *spec = len ? find(p, text, len, '\0') : NULL;
    spec = spec ? spec : find_alias(p, text, len);
    if (!spec)
        return refuse_unknown(p, "--", text, len);
    if (!spec->value) {
        if (text[len] == '=')
            return err_set(p->err, ERR_USAGE, "the option --%s takes no value", spec->name);
        return add(p, spec, NULL);
    }
    if (text[len] == '=')
        return add(p, spec, text + len + 1);
    if (!next)
        return err_set(p->err, ERR_USAGE, "the option --%s needs a value, as in --%s %s",
                       spec->name, spec->name, spec->value);
    *took = true;
    return add(p, spec, next);
}

static int parse_short(const struct parser *p, const char *text, const char *next, bool *took)
{
    if (text[1] && find(p, text, strlen(text), 0)) {
        err_set(p->err, ERR_USAGE, "unknown option -%s", text);
        return err_hint(p->err, "did you mean --%s?", text);
    }
    for (; *text; text++) {
        const struct option_spec *spec = find(p, NULL, 0, *text);
        if (!spec)
            return refuse_unknown(p, "-", text, 1);
        if (!spec->value) {
            if (add(p, spec, NULL))
                return -1;
            continue;
        }
        if (text[1])
            return add(p, spec, text + 1);
        if (!next)
            return err_set(p->err, ERR_USAGE, "the option -%c needs a value, as in -%c %s", *text,
                           *text, spec->value);
        *took = true;
        return add(p, spec, next);
    }
    return 0;
}

int args_parse(int argc, char *const *argv, const struct option_spec *own,
               const struct option_spec *global, bool stop_at_word, struct args *out, int *used,
               struct err *err)
{
    struct parser p = {own, global, out, err};
    bool only_words = false;
    memset(out, 0, sizeof *out);
    int i = 0;
    for (; i < argc; i++) {
        const char *arg = argv[i];
        bool word = only_words || arg[0] != '-' || !arg[1] || isdigit((unsigned char)arg[1]);
        if (word && stop_at_word)
            break;
        if (word) {
            if (out->word_count == ARGS_WORDS_MAX)
                return err_set(err, ERR_USAGE,
                               "a command takes at most %d arguments; divide them among several commands", ARGS_WORDS_MAX);
            out->words[out->word_count++] = arg;
            continue;
        }
        if (strcmp(arg, "--") == 0) {
            only_words = true;
            continue;
        }
        bool took = false;
        const char *next = i + 1 < argc ? argv[i + 1] : NULL;
        if (arg[1] == '-' ? parse_long(&p, arg + 2, next, &took)
                          : parse_short(&p, arg + 1, next, &took))
            return -1;
        i += took;
    }
    if (used)
        *used = i;
    return 0;
}

bool args_has(const struct args *args, const char *name)
{
    for (size_t i = 0; i < args->option_count; i++)
        if (strcmp(args->options[i].spec->name, name) == 0)
            return true;
    return false;
}

const char *args_value(const struct args *args, const char *name)
{
    for (size_t i = args->option_count; i > 0; i--)
        if (strcmp(args->options[i - 1].spec->name, name) == 0)
            return args->options[i - 1].value;
    return NULL;
}

int args_integer(const struct args *args, const char *name, long least, long most, long *value,
                 struct err *err)
{
    const char *text = args_value(args, name);
    char *end;
    if (!text)
        return 0;
    errno = 0;
    long read = strtol(text, &end, 10);
    if (*text == '\0' || *end != '\0' || errno || read < least || read > most)
        return err_set(err, ERR_USAGE, "--%s must be an integer from %ld to %ld, not \"%s\"", name,
                       least, most, text);
    *value = read;
    return 0;
}

int args_choice(const struct args *args, const char *name, const char *const *words, int *place,
                struct err *err)
{
    const char *text = args_value(args, name);
    struct buf list AUTO_FINI = {0};
    for (int i = 0; text && words[i]; i++) {
        if (strcmp(text, words[i]) == 0) {
            *place = i;
            return 0;
        }
        buf_printf(&list, "%s%s", i == 0 ? "" : words[i + 1] ? ", " : " or ", words[i]);
    }
    if (text)
        err_set(err, ERR_USAGE, "the value of --%s must be %s, not \"%s\"", name, buf_text(&list),
                text);
    return text ? -1 : 0;
}

int args_open_log(const struct args *args, const char *program, struct err *err)
{
    static const char *const LEVELS[] = {"warn", "info", "debug", NULL};
    int level = LOG_INFO;
    if (args_choice(args, "log", LEVELS, &level, err))
        return -1;
    log_open(program, (enum log_level)level);
    return 0;
}
