/* Answers that wait until what was asked for is durable, however often the client asks meanwhile.
 */
#include "broker/requests/internal.h"

/* A request whose job, or whose change of one, is on its way to the disk. */
struct answer {
    struct answer *next;
    uint32_t job;  /* that was submitted, or */
    uint32_t turn; /* of the change, from 1, */
    cJSON *status; /* and its answer: the job may be gone by then */
    struct route route;
    uint64_t sender, tag;
};

bool answer_waits(const struct request *r)
{
    struct answer *a = r->s->answers;
    while (a && (a->tag != r->tag || a->sender != r->sender || a->route.user != r->from->user))
        a = a->next;
    if (a)
        a->route = *r->from;
    return a != NULL;
}

static struct answer *add_answer(struct request *r)
{
    struct answer *a = mem_alloc(1, sizeof *a);
    *a = (struct answer){
        .next = r->s->answers, .route = *r->from, .sender = r->sender, .tag = r->tag};
    r->s->answers = a;
    return a;
}

void answer_submission(struct request *r, uint32_t job)
{
    add_answer(r)->job = job;
}

void answer_change(struct request *r, const struct catalogue_job *job)
{
    cJSON *status = job_status_format(r->s, job);
    if (scheduler_stall_reason(r->s->queue)) { /* it counts already, and may be to make room */
        reply_json(r->s, r->from, r->tag, status);
        return;
    }
    struct answer *a = add_answer(r);
    a->turn = ++r->s->answer_turn;
    a->status = status;
}

void answer_order_changes(struct server *s)
{
    if (s->answer_turn != s->answer_ordered)
        storage_note(s->storage, s->answer_turn);
    s->answer_ordered = s->answer_turn;
}

/* Takes the answer's status. */
static void send_answer(struct server *s, struct answer *a, const struct err *err)
{
    if (err)
        reply_error(s, &a->route, a->tag, err);
    else if (a->turn > 0)
        reply_json(s, &a->route, a->tag, a->status);
    else
        reply_json(s, &a->route, a->tag, job_status_format(s, catalogue_get(s->catalogue, a->job)));
}

/* Sends those about a job that was submitted (turn 0), or about all changes up to the turn. */
static void send_answers(struct server *s, uint32_t job, uint32_t turn, const struct err *err)
{
    for (struct answer **at = &s->answers, *a; (a = *at);) {
        if (a->job != job || a->turn > turn) {
            at = &a->next;
            continue;
        }
        send_answer(s, a, err);
        *at = a->next;
        free(a);
    }
}

void answer_submitted(struct server *s, uint32_t job, const struct err *err)
{
    send_answers(s, job, 0, err);
}

void answer_changed(struct server *s, uint32_t turn)
{
    send_answers(s, 0, turn, NULL);
}

void answer_forget_all(struct server *s)
{
    while (s->answers) {
        struct answer *a = s->answers;
        s->answers = a->next;
        cJSON_Delete(a->status);
        free(a);
    }
}
