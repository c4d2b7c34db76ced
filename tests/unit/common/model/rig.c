/* See rig.h. */
#include "tests/unit/common/model/rig.h"

#include <string.h>

static const char *const parameters[] = {"a", "q"};
static double square_breaks[] = {0, 100}, square_terms[] = {0, 0, 1};
static double jump_breaks[] = {0, 1, 100}, jump_terms[] = {0, 1};
static const struct model_table tables[] = {
    {(char *)"W", 1, 3, square_breaks, square_terms, .outside = TABLE_ERROR},
    {(char *)"J", 2, 1, jump_breaks, jump_terms, .outside = TABLE_ERROR}};
static double values[] = {1, 0, 3}, rows[] = {0, 2, 2}, columns[] = {1, 0, 2};
static const struct number_array numbers[] = {
    {.shape = {.rank = 1, .size = {3}}, .value_count = 3, .value = values},
    {{.rank = 2, .size = {3, 3}}, 3, values, {rows, columns}, NULL, 3, true, true}};
static const struct model_text arrays[] = {{.name = "V", .text = "", .numbers = &numbers[0]},
                                           {.name = "S", .text = "", .numbers = &numbers[1]}};

static void append(struct model_texts *texts, struct model_text *room, struct model_text text)
{
    texts->list = room;
    if (texts->count < RIG_ITEMS_MAX)
        room[texts->count++] = text;
}

static void add_event_item(struct rig *r, const char *kind, struct model_text text)
{
    struct model_description *d = &r->description;
    if (strcmp(kind, "set") != 0 && d->event_count < RIG_ITEMS_MAX) {
        r->event[d->event_count++] = (struct model_event_text){
            .when = text, .set = {&r->set[r->set_count], 0}, .stops = strcmp(kind, "stop") == 0};
    } else if (d->event_count > 0 && r->set_count < RIG_ITEMS_MAX) {
        r->set[r->set_count++] = text;
        r->event[d->event_count - 1].set.count++;
    }
}

static void add_item(struct rig *r, const char *kind, struct model_text text)
{
    struct model_description *d = &r->description;
    if (strcmp(kind, "out") == 0) {
        text.name = text.name != NULL ? text.name : "out";
        append(&d->outputs, r->output, text);
    } else if (strcmp(kind, "atol") == 0) {
        append(&d->atol, r->atol, text);
    } else if (strcmp(kind, "from") == 0) {
        d->times.from = text;
    } else if (strcmp(kind, "to") == 0) {
        d->times.to = text;
        d->times.count = 11;
    } else if (strcmp(kind, "period") == 0) {
        d->period = text;
    } else if (strcmp(kind, "numbers") == 0) {
        d->arrays = (struct model_texts){arrays, 2};
    } else if (text.name == NULL) {
        d->starts_periodic |= strcmp(kind, "periodic") == 0;
    } else if (strcmp(kind, "index") == 0) {
        append(&d->indices, r->index, text);
    } else if (strcmp(kind, "let") == 0) {
        append(&d->let, r->let, text);
    } else if (strcmp(kind, "start") == 0) {
        append(&d->start, r->start, text);
    } else {
        add_event_item(r, kind, text);
    }
}

/* Ends the text at the first c, and returns what follows without leading spaces; or NULL. */
static char *split(char *text, char c)
{
    char *at = strchr(text, c);
    if (at == NULL)
        return NULL;
    *at++ = '\0';
    return at + strspn(at, " ");
}

struct rig *rig_create(const char *line)
{
    struct rig *r = mem_alloc(1, sizeof *r);
    r->text = mem_strdup(line);
    r->description = (struct model_description){.times.from.text = "0",
                                                .parameter = parameters,
                                                .parameter_count = 2,
                                                .table = tables,
                                                .table_count = 2,
                                                .event = r->event,
                                                .tolerance = 1e-12};
    for (char *item = r->text, *next; item != NULL; item = next) {
        next = split(item, ';');
        char *text = split(item, ':');
        if (text == NULL)
            append(&r->description.equations, r->equation,
                   (struct model_text){.text = item, .path = "equation"});
        else
            add_item(r, item,
                     (struct model_text){.name = split(item, ' '), .text = text, .path = item});
    }
    return r;
}

void rig_destroy(struct rig *r)
{
    mem_free(r->text);
    mem_free(r);
}

int rig_build(const char *line, struct model **out, struct err *err)
{
    struct rig *r = rig_create(line);
    int status = model_build(&r->description, out, NULL, err);
    rig_destroy(r);
    return status;
}
