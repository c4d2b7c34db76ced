/* See ascii_names.h. The parser has checked that all names are valid UTF-8. */
#include "common/results/ascii_names.h"

#include <stdio.h>
#include <string.h>

enum { CAPITAL_ALPHA = 0x391, SMALL_ALPHA = 0x3b1, LETTERS = 25, SUFFIX_MIN = sizeof "_999" - 1 };

static const char *const GREEK[LETTERS] = {
    "alpha", "beta",   "gamma",   "delta", "epsilon", "zeta",    "eta",  "theta", "iota",
    "kappa", "lambda", "mu",      "nu",    "xi",      "omicron", "pi",   "rho",   "sigma",
    "sigma", "tau",    "upsilon", "phi",   "chi",     "psi",     "omega"};

static void spell_character(unsigned code, struct buf *out)
{
    if (code == '[' || code == ',' || code == ']') {
        buf_str(out, code == ']' ? "" : "_");
    } else if (code < 0x80) {
        buf_printf(out, "%c", (char)code);
    } else if (code >= SMALL_ALPHA && code < SMALL_ALPHA + LETTERS) {
        buf_str(out, GREEK[code - SMALL_ALPHA]);
    } else if (code >= CAPITAL_ALPHA && code < CAPITAL_ALPHA + LETTERS) {
        const char *letter = GREEK[code - CAPITAL_ALPHA];
        buf_printf(out, "%c%s", letter[0] - 'a' + 'A', letter + 1);
    } else {
        buf_printf(out, "u%04X", code);
    }
}

static void spell_name(const char *name, struct buf *out)
{
    for (const unsigned char *p = (const unsigned char *)name; *p != 0;) {
        unsigned code = *p++;
        code &= code < 0x80 ? 0x7f : code < 0xe0 ? 0x1f : 0x0f;
        while ((*p & 0xc0) == 0x80)
            code = code << 6 | (*p++ & 0x3fU);
        spell_character(code, out);
    }
}

/* Returns whether the name was free. */
static bool take_name(struct ascii_names *names, const char *name)
{
    const size_t count = names->taken.count;
    return name_index_add(&names->taken, name, strlen(name)) == count;
}

static void add_suffix(char *name, const char *text, uint16_t number)
{
    char suffix[sizeof "_65535"];
    const size_t length = (size_t)snprintf(suffix, sizeof suffix, "_%d", number);
    const size_t room = JOB_FIELD_MAX - (length > SUFFIX_MIN ? length : SUFFIX_MIN);
    const size_t kept = strnlen(text, room);
    memcpy(name, text, kept);
    memcpy(name + kept, suffix, length + 1);
}

static void convert_name(struct ascii_names *names, size_t k)
{
    char *name = names->name[k].ascii;
    struct buf spelled AUTO_FINI = {0};
    spell_name(name, &spelled);
    const char *text = buf_text(&spelled);
    if (strcmp(text, name) != 0) {
        names->has_changes = true;
        snprintf(name, JOB_FIELD_MAX + 1, "%.*s", JOB_FIELD_MAX, text);
        for (uint16_t number = 2; !take_name(names, name); number++)
            add_suffix(name, text, number);
    }
}

static void add_name(struct ascii_names *names, const char *original, char *copy)
{
    take_name(names, original);
    names->name[names->count].original = original;
    names->name[names->count++].ascii = copy;
}

struct ascii_names *ascii_names_create(const struct job *job)
{
    struct ascii_names *names = mem_alloc(1, sizeof *names);
    const size_t columns = parameter_table_columns(job);
    names->name = mem_alloc(job->axis_count + job->output_count + columns, sizeof *names->name);
    names->job = *job;
    names->job.axis = memcpy(names->axes, job->axis, job->axis_count * sizeof *job->axis);
    memcpy(names->outputs, job->outputs, job->output_count * sizeof *job->outputs);
    names->job.outputs = names->outputs;
    for (size_t i = 0; i < job->axis_count; i++)
        add_name(names, job->axis[i].name, names->job.axis[i].name);
    for (size_t i = 0; i < job->output_count; i++)
        add_name(names, job->outputs[i].name, names->job.outputs[i].name);
    if (job->points != NULL) {
        names->table = *job->points;
        names->table.name = mem_copy(job->points->name, columns, sizeof *job->points->name);
        names->job.points = &names->table;
        for (size_t i = 0; i < job->points->column_count; i++)
            add_name(names, job->points->name[i], names->table.name[i]);
    }
    for (size_t k = 0; k < names->count; k++)
        convert_name(names, k);
    return names;
}

void ascii_names_destroy(struct ascii_names *names)
{
    name_index_fini(&names->taken);
    mem_free(names->table.name);
    mem_free(names->name);
    mem_free(names);
}
