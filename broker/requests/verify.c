/* See verify.h. */
#include "broker/requests/verify.h"

#include "common/base/search.h"

enum { KEPT = 64, KEYS = 8, FILES = 64, LISTED = 1000, AWAY_MS = 120000 };

enum fate { WAITING, REPAIRED, DIFFERENT };

struct damage {
    uint32_t tile, crc;
    enum fate fate;
};

struct mended {
    char file[48], kept_as[64];
    uint32_t count;
};

struct verification {
    uint64_t keys[KEYS];
    unsigned key_count;
    uint32_t job;
    int64_t asked_ms;
    bool verified, told; /* told: that it is over */
    uint32_t checked;
    struct damage *damage; /* by tile */
    size_t damage_count, damage_room;
    struct mended mended[FILES];
    size_t mended_count;
    struct err err;
};

struct verifications {
    struct verification all[KEPT], queued; /* queued: the report while there is no place */
    unsigned count;
};

struct verifications *verifications_create(void)
{
    return mem_alloc(1, sizeof(struct verifications));
}

void verifications_destroy(struct verifications *v)
{
    if (!v)
        return;
    for (unsigned i = 0; i < v->count; i++)
        free(v->all[i].damage);
    free(v);
}

static struct verification *find_by_key(struct verifications *v, uint64_t key, uint32_t job)
{
    for (unsigned i = 0; i < v->count; i++)
        for (unsigned k = 0; k < v->all[i].key_count; k++)
            if (v->all[i].keys[k] == key && v->all[i].job == job)
                return &v->all[i];
    return NULL;
}

static struct verification *find_running(struct verifications *v, uint32_t job)
{
    for (unsigned i = 0; i < v->count; i++)
        if (v->all[i].job == job && !v->all[i].verified && v->all[i].key_count < KEYS)
            return &v->all[i];
    return NULL;
}

/* Returns a place for a new one: of the one that nobody has asked for the longest, if its client
 * knows the end or went away. NULL: there is none yet. */
static struct verification *find_place(struct verifications *v, int64_t now_ms)
{
    struct verification *found = NULL;
    if (v->count < KEPT)
        return &v->all[v->count++];
    for (unsigned i = 0; i < KEPT; i++) {
        struct verification *one = &v->all[i];
        if ((one->told || now_ms - one->asked_ms > AWAY_MS) &&
            (!found || one->asked_ms < found->asked_ms))
            found = one;
    }
    return found;
}

struct verification *verifications_get(struct verifications *v, int64_t now_ms, uint64_t key,
                                       uint32_t job, bool *fresh)
{
    *fresh = false;
    struct verification *found = find_by_key(v, key, job);
    bool is_known = found;
    if (!found)
        found = find_running(v, job);
    if (!found) {
        found = find_place(v, now_ms);
        if (!found) {
            v->queued.job = job;
            return &v->queued;
        }
        free(found->damage);
        *found = (struct verification){.job = job};
        *fresh = true;
    }
    if (!is_known)
        found->keys[found->key_count++] = key;
    found->asked_ms = now_ms;
    return found;
}

/* --- events ---------------------------------------------------------------------------------- */

/* Returns the first damage at the tile or behind it. */
static size_t find_damage(const struct verification *v, uint32_t tile)
{
    return SEARCH_FIRST(0, v->damage_count, i, v->damage[i].tile < tile);
}

static void add_damage(struct verification *v, const struct storage_event *e)
{
    size_t at = find_damage(v, e->tile);
    if (at < v->damage_count && v->damage[at].tile == e->tile) {
        v->damage[at].fate = WAITING;
        return;
    }
    MEM_RESERVE(v->damage, v->damage_room, v->damage_count + 1);
    memmove(v->damage + at + 1, v->damage + at, (v->damage_count++ - at) * sizeof *v->damage);
    v->damage[at] = (struct damage){e->tile, e->crc, WAITING};
}

static void add_mended(struct verification *v, const char *file, const char *kept_as)
{
    size_t i = 0;
    while (i < v->mended_count && strcmp(v->mended[i].file, file) != 0)
        i++;
    if (i == FILES)
        return;
    if (i == v->mended_count)
        snprintf(v->mended[v->mended_count++].file, sizeof v->mended[i].file, "%.47s", file);
    snprintf(v->mended[i].kept_as, sizeof v->mended[i].kept_as, "%.63s", kept_as);
    v->mended[i].count++;
}

static void note_repaired(struct verification *v, const struct storage_event *e)
{
    size_t at = find_damage(v, e->tile);
    if (at < v->damage_count && v->damage[at].tile == e->tile && v->damage[at].fate == WAITING)
        v->damage[at].fate =
            v->damage[at].crc == e->crc || v->damage[at].crc == 0 ? REPAIRED : DIFFERENT;
}

static void take_event(struct verification *v, const struct storage_event *e)
{
    if (e->type == STORAGE_DURABLE)
        note_repaired(v, e);
    if (v->verified)
        return;
    switch (e->type) {
    case STORAGE_DAMAGED:
        add_damage(v, e);
        break;
    case STORAGE_MENDED:
        add_mended(v, e->err.text, e->err.hint);
        break;
    case STORAGE_CHECKED:
    case STORAGE_VERIFIED:
        v->checked = e->tile;
        v->verified = e->type == STORAGE_VERIFIED;
        v->err = e->err;
        break;
    default:
        break;
    }
}

void verifications_event(struct verifications *v, const struct storage_event *e)
{
    for (unsigned i = 0; i < v->count; i++)
        if (v->all[i].job == e->job)
            take_event(&v->all[i], e);
}

/* --- the report ------------------------------------------------------------------------------ */

static size_t count_damage(const struct verification *v, enum fate fate)
{
    size_t n = 0;
    for (size_t i = 0; i < v->damage_count; i++)
        n += v->damage[i].fate == fate;
    return n;
}

cJSON *verification_report(struct verification *v, uint32_t tiles, bool over)
{
    cJSON *o = cJSON_CreateObject();
    size_t waiting = count_damage(v, WAITING);
    v->told = v->verified && (v->err.code || waiting == 0 || over);
    message_put_integer(o, "job", v->job);
    message_put_string(o, "state",
                       !v->verified  ? "checking"
                       : v->err.code ? "failed"
                       : !v->told    ? "repairing"
                                     : "done");
    message_put_integer(o, "tiles_total", tiles);
    message_put_integer(o, "tiles_checked", v->checked);
    message_put_integer(o, "tiles_damaged", (int64_t)v->damage_count);
    message_put_integer(o, "tiles_repaired", (int64_t)(v->damage_count - waiting));
    message_put_integer(o, "tiles_differ", (int64_t)count_damage(v, DIFFERENT));
    cJSON *damaged = message_put_array(o, "damaged");
    for (size_t i = 0; i < v->damage_count && i < LISTED; i++)
        message_add_integer(damaged, v->damage[i].tile);
    cJSON *mended = message_put_array(o, "mended");
    for (size_t i = 0; i < v->mended_count; i++) {
        cJSON *m = message_add_object(mended);
        message_put_string(m, "file", v->mended[i].file);
        message_put_integer(m, "count", v->mended[i].count);
        if (*v->mended[i].kept_as)
            message_put_string(m, "kept_as", v->mended[i].kept_as);
    }
    message_put_string(o, "reason", v->err.text);
    return o;
}
