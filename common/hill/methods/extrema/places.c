/* Turns and crossings between two nodes. */
#include "common/hill/methods/extrema/internal.h"

#define TRIES     3
#define STEP_MOST 1e-3 /* of an interval: the last step towards a place where K is 0 */
#define REST_MOST 0.1  /* of the tolerance, for what a place and the series of z leave */
#define SIGN_SURE 100  /* times what a series of z lacks: that of z' lacks half of it at most */

/* Written in place: a copy of what was just written waits for that. */
uint32_t places_add(struct turns_work *w, enum turns_aim aim, size_t n, size_t k)
{
    if (w->places == w->place_capacity) {
        w->place_capacity = 2 * w->places + 8 * (size_t)LANES;
        w->place = mem_resize(w->place, w->place_capacity, sizeof *w->place);
        w->list = mem_resize(w->list, w->place_capacity, sizeof *w->list);
    }
    struct place *p = &w->place[w->places++];
    p->node = (uint32_t)n;
    p->lane = (uint16_t)k;
    p->aim = aim;
    p->next = 0;
    p->level = 0;
    return (uint32_t)w->places;
}

void places_bound(struct place *p, double at, double begin, double end, double sign)
{
    p->at = at;
    p->begin = begin;
    p->end = end;
    p->sign = sign > 0 ? 1 : -1;
}

/* One place onto lane i of the search. */
static void load_place(struct turns_search *s, const struct place *p, size_t i)
{
    s->node[i] = p->node;
    s->lane[i] = p->lane;
    if (s->is_new && p->aim == TURNS_TURN)
        return;
    s->level[i] = p->level;
    s->at[i] = p->at;
    s->begin[i] = p->begin;
    s->end[i] = p->end;
    s->sign[i] = p->sign;
}

/* When z passes a level, and what that is off by, z being off by `left` besides its error. Returns
 * whether it is known: z is steep enough that its slope is the same as far as its error reaches. */
static int read_crossing(const struct turns_work *w, struct place *p, double left)
{
    const struct part *part = &w->turns->parts->part[p->node];
    double h = part->t1 - part->t0, off = error_at(w, p->node, p->lane) + left;
    p->time = p->at > 0.5 ? part->t1 - h * (1 - p->at) : part->t0 + h * p->at;
    p->error = 2 * h * off / fabs(p->rise) + ROUNDING * fabs(p->time);
    return p->error <= 1e-4 * h;
}

/* Returns whether it is found: a turn's z is off by little where it is not quite there. */
static int read_place(struct turns_work *w, struct place *p, size_t i)
{
    const struct turns_search *s = w->search;
    double allowed = REST_MOST * w->turns->ivp->tolerance * s->size[i], left = s->rest[i];
    p->z = s->z[i];
    p->rise = s->rise[i];
    places_bound(p, s->at[i], s->begin[i], s->end[i], s->sign[i]);
    if (p->aim == TURNS_BEND) /* the sign of z' is all that is asked for */
        return s->left[i] <= STEP_MOST && (left <= allowed || fabs(p->rise) > SIGN_SURE * left);
    left += s->left[i];
    if (!(left <= allowed))
        return 0;
    w->rest[p->lane] = find_greater(w->rest[p->lane], p->aim == TURNS_TURN ? left : 0);
    return p->aim == TURNS_TURN || read_crossing(w, p, left);
}

/* Looks for places from number `from` on that have this aim, and for what is not found at once
 * again, from where it seems to be. is_new: they have no bounds yet. */
void places_search(struct turns_work *w, enum turns_aim aim, size_t from, int is_new)
{
    struct turns_search *s = w->search;
    uint32_t *at = w->list;
    size_t left = 0;
    s->is_new = is_new;
    for (size_t i = from; i < w->places; i++)
        if (w->place[i].aim == aim)
            at[left++] = (uint32_t)i;
    for (int tries = 0; left > 0 && tries < TRIES; tries++) {
        size_t count = left;
        left = 0;
        for (size_t i = 0; i < count; i += LANES) {
            s->count = count - i < LANES ? count - i : LANES;
            for (size_t k = 0; k < LANES; k++)
                load_place(s, &w->place[at[i + (k < s->count ? k : s->count - 1)]], k);
            w->loops->search(&w->way, s, aim);
            for (size_t k = 0; k < s->count; k++)
                if (!read_place(w, &w->place[at[i + k]], k))
                    at[left++] = at[i + k];
        }
        s->is_new = 0;
    }
    for (size_t i = 0; i < left; i++)
        w->is_left[w->place[at[i]].lane] = 1;
}

/* The turn of lane k between the nodes n and n + 1; or, where there may be two, the place between
 * these. */
static void want_turn(struct turns_work *w, size_t n, size_t k)
{
    int is_one = rise_at(w, n, k) * rise_at(w, n + 1, k) < 0;
    w->turn[n * LANES + k] = places_add(w, is_one ? TURNS_TURN : TURNS_BEND, n, k);
    if (is_one)
        return;
    double before = w->a[k] + w->q[k] * w->turns->w[0][n];
    double after = w->a[k] + w->q[k] * w->turns->w[1][n];
    places_bound(&w->place[w->places - 1], before / (before - after), 0, 1, before);
}

void places_want(struct turns_work *w, size_t lanes)
{
    uint32_t all = lanes < LANES ? (1u << lanes) - 1 : UINT32_MAX;
    for (size_t n = 0; n < w->turns->parts->count; n++) {
        for (uint32_t left = w->found[n] & all; left != 0; left &= left - 1)
            want_turn(w, n, (size_t)__builtin_ctz(left));
        w->found[n] = 0;
    }
}

/* Where z' has another sign when z'' changes its own, there is a turn before and one after. */
void places_split(struct turns_work *w)
{
    size_t count = w->places;
    for (size_t i = 0; i < count; i++) {
        const struct place p = w->place[i];
        if (p.aim != TURNS_BEND)
            continue;
        double scale = w->turns->length[p.node], rise = scale * rise_at(w, p.node, p.lane);
        double then = scale * rise_at(w, p.node + 1, p.lane);
        uint32_t *turn = &w->turn[p.node * LANES + p.lane];
        *turn = 0;
        if ((p.rise > 0) == (rise > 0) || w->is_left[p.lane])
            continue;
        *turn = places_add(w, TURNS_TURN, p.node, p.lane);
        const uint32_t next = places_add(w, TURNS_TURN, p.node, p.lane);
        struct place *first = &w->place[*turn - 1], *second = first + 1;
        first->next = next;
        places_bound(first, p.at * rise / (rise - p.rise), 0, p.at, rise);
        places_bound(second, p.at + (1 - p.at) * p.rise / (p.rise - then), p.at, 1, p.rise);
    }
    places_search(w, TURNS_TURN, count, 0);
}

/* The turns of an interval that are known, in order; NULL: no more. */
const struct place *places_first(const struct turns_work *w, size_t n, size_t k)
{
    uint32_t turn = w->turn[n * LANES + k];
    return turn != 0 ? &w->place[turn - 1] : NULL;
}

const struct place *places_next(const struct turns_work *w, const struct place *turn)
{
    return turn->next != 0 ? &w->place[turn->next - 1] : NULL;
}
