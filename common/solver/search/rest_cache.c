/* See rest_cache.h. The *key* of a rest consists of the parameters that precede the states. */
#include "common/solver/search/rest_cache.h"

#include "common/model/analysis/fingerprint.h"
#include "common/simd/bits.h"
#include <string.h>

enum { GROUPS = 16, SLOTS = 1 << 15 }; /* the cache holds the rests of this many groups of points */

struct rest_cache {
    struct search_points *points, missing;
    bool *is_read;             /* [parameter_count] */
    struct search_point *rest; /* [GROUPS * capacity] */
    struct ball *parameter;    /* of all of them */
    size_t count;
    size_t *place;        /* [capacity] of the rest of each point */
    uint16_t slot[SLOTS]; /* the place of the last key with each hash */
};

/* The graph of a stage has no unused nodes. That of the setup has the stimulus too. */
static void find_read_parameters(const struct model_search *s, bool *is_read)
{
    const struct model *setup = s->stage[SEARCH_SETUP];
    for (size_t j = s->at.state; j < s->parameter_count; j++)
        node_mark_variables(&setup->graph, &setup->output[j - s->at.unknown].node, 1,
                            NODE_PARAMETER, is_read);
    for (enum search_stage k = SEARCH_TRANSIENT; k <= SEARCH_SHOOTING; k++)
        for (size_t n = 0; s->stage[k] != NULL && n < s->stage[k]->graph.count; n++)
            if (s->stage[k]->graph.node[n].op == NODE_PARAMETER)
                is_read[s->stage[k]->graph.node[n].index] = true;
}

struct rest_cache *rest_cache_create(struct search_points *points)
{
    const size_t capacity = points->context->capacity;
    const struct model_search *s = points->context->search;
    struct rest_cache *c = search_allocate(points->context, 1, sizeof *c);
    c->points = points;
    c->missing.context = points->context;
    c->is_read = search_allocate(points->context, s->parameter_count, sizeof *c->is_read);
    c->rest = search_allocate(points->context, GROUPS * capacity, sizeof *c->rest);
    c->parameter = search_allocate(points->context, GROUPS * capacity * s->parameter_count,
                                   sizeof *c->parameter);
    c->place = search_allocate(points->context, capacity, sizeof *c->place);
    find_read_parameters(s, c->is_read);
    return c;
}

struct search_points *rest_cache_get_missing(struct rest_cache *c)
{
    return &c->missing;
}

/* Returns the place of a point's rest, which is appended if it is unknown. */
static size_t find_rest(struct rest_cache *c, const struct search_point *point)
{
    const struct model_search *s = c->points->context->search;
    struct ball *key = c->parameter + c->count * s->parameter_count;
    memcpy(key, point->parameter, s->parameter_count * sizeof *key);
    uint64_t hash = 0;
    for (size_t j = 0; j < s->at.state; j++) {
        key[j] = (struct ball){c->is_read[j] ? key[j].value : 0, 0};
        hash = fingerprint_mix(hash, bits_of(key[j].value));
    }
    uint16_t *slot = &c->slot[hash % SLOTS];
    if (*slot < c->count && memcmp(c->rest[*slot].parameter, key, s->at.state * sizeof *key) == 0)
        return *slot;
    c->rest[c->count] = (struct search_point){.status = SEARCH_ACTIVE, .parameter = key};
    return *slot = (uint16_t)c->count++;
}

void rest_cache_request(struct rest_cache *c)
{
    if (c->count + c->points->count > GROUPS * c->points->context->capacity)
        c->count = 0;
    const size_t known = c->count;
    for (size_t i = 0; i < c->points->count; i++)
        if (c->points->point[i].status == SEARCH_ACTIVE)
            c->place[i] = find_rest(c, &c->points->point[i]);
    c->missing.point = c->rest + known;
    c->missing.count = c->count - known;
}

void rest_cache_deliver(struct rest_cache *c)
{
    const struct model_search *s = c->points->context->search;
    for (size_t i = 0; i < c->points->count; i++) {
        struct search_point *point = &c->points->point[i];
        const struct search_point *rest = &c->rest[c->place[i]];
        if (point->status != SEARCH_ACTIVE)
            continue;
        memcpy(point->parameter + s->at.state, rest->parameter + s->at.state,
               (s->parameter_count - s->at.state) * sizeof *point->parameter);
        point->is_limited = rest->is_limited;
        if (rest->status != SEARCH_ACTIVE)
            search_point_end(point, rest->status, rest->reason);
    }
    if (c->points->context->progress.is_stopped) /* the search has not finished */
        c->count -= c->missing.count;
}
