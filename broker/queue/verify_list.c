/* A list with a hash table of places in it: of a host that computed wrongly a million tiles may
 * have to be verified. */
#include "broker/queue/verify_list.h"

#include "broker/queue/ready.h"

enum { TRIES_MAX = 20 };

/* Returns the link that holds the tile's place, or the 0 at the end of its bucket. */
static uint32_t *find_link(const struct job_entry *j, uint32_t tile)
{
    uint32_t *link = &j->verify_buckets[tile % j->verify_cap];
    while (*link && j->verify_list[*link - 1].tile != tile)
        link = &j->verify_list[*link - 1].next;
    return link;
}

struct verification *verify_list_find(const struct job_entry *j, uint32_t tile)
{
    uint32_t place = j->verify_count > 0 ? *find_link(j, tile) : 0;
    return place ? &j->verify_list[place - 1] : NULL;
}

static void grow_list(struct job_entry *j)
{
    j->verify_cap =
        2 * j->verify_cap + 15; /* odd: tiles of one host may lie a power of two apart */
    j->verify_list = mem_resize(j->verify_list, j->verify_cap, sizeof *j->verify_list);
    free(j->verify_buckets);
    j->verify_buckets = mem_alloc(j->verify_cap, sizeof *j->verify_buckets);
    for (uint32_t i = 0; i < j->verify_count; i++) {
        struct verification *v = &j->verify_list[i];
        uint32_t *bucket = &j->verify_buckets[v->tile % j->verify_cap];
        v->next = *bucket;
        *bucket = i + 1;
    }
}

static void add_job(struct queue *q, struct job_entry *j)
{
    j->verify_next = NULL;
    j->verify_prev = q->verify_last;
    *(q->verify_last ? &q->verify_last->verify_next : &q->verify_first) = j;
    q->verify_last = j;
}

static void remove_job(struct queue *q, struct job_entry *j)
{
    *(j->verify_prev ? &j->verify_prev->verify_next : &q->verify_first) = j->verify_next;
    *(j->verify_next ? &j->verify_next->verify_prev : &q->verify_last) = j->verify_prev;
}

struct verification *verify_list_add(struct queue *q, struct job_entry *j, uint32_t tile)
{
    struct verification *v = verify_list_find(j, tile);
    if (v)
        return v;
    if (j->verify_count == 0)
        add_job(q, j);
    if (j->verify_count == j->verify_cap)
        grow_list(j);
    v = &j->verify_list[j->verify_count++];
    *v = (struct verification){.tile = tile, .author = tile_author(&j->tiles, tile)};
    *find_link(j, tile) = (uint32_t)j->verify_count;
    q->verify_open++;
    ready_note_work(q);
    return v;
}

void verify_list_remove(struct queue *q, struct job_entry *j, struct verification *v)
{
    q->verify_open -= v->worker == 0;
    *find_link(j, v->tile) = v->next;
    const struct verification *last = &j->verify_list[--j->verify_count];
    if (v != last) {
        *find_link(j, last->tile) = (uint32_t)(v - j->verify_list) + 1;
        *v = *last;
    }
    if (j->verify_count == 0)
        remove_job(q, j);
}

void verify_list_remove_tile(struct queue *q, struct job_entry *j, uint32_t tile)
{
    struct verification *v = verify_list_find(j, tile);
    if (v)
        verify_list_remove(q, j, v);
}

void verify_list_clear(struct queue *q, struct job_entry *j)
{
    while (j->verify_count > 0)
        verify_list_remove(q, j, &j->verify_list[0]);
    free(j->verify_list);
    free(j->verify_buckets);
    j->verify_list = NULL;
    j->verify_buckets = NULL;
    j->verify_cap = 0;
}

void verify_list_assign(struct queue *q, struct verification *v, uint32_t worker)
{
    q->verify_open -= v->worker == 0;
    q->verify_open += worker == 0;
    v->worker = worker;
    if (worker == 0)
        ready_note_work(q);
}

void verify_list_release(struct queue *q, struct job_entry *j, uint32_t tile, uint32_t worker)
{
    struct verification *v = verify_list_find(j, tile);
    if (!v || v->worker != worker)
        return;
    verify_list_assign(q, v, 0);
    if (++v->tries == TRIES_MAX)
        verify_list_remove(q, j, v);
}
