#ifndef BROKER_REQUESTS_INTERNAL_H
#define BROKER_REQUESTS_INTERNAL_H

#include "broker/net/access.h"
#include "broker/net/reply.h"
#include "broker/net/send.h"
#include "broker/requests/request.h"

/* One request being answered. */
struct request {
    struct server *s;
    const struct route *from;
    uint64_t sender, tag;
    const cJSON *args;
    struct err err;
};

/* Reads "priority" of the arguments; `otherwise` when there is none. */
int request_get_priority(struct request *r, int64_t otherwise, int64_t *priority);

/* Answer as soon as it is durable: by the status of the job that was submitted or reopened, or by
 * the present one of a job that is being changed or deleted. */
void answer_submission(struct request *r, uint32_t job);
void answer_change(struct request *r, const struct catalogue_job *job);
/* Whether the request has come before and has its answer on the way: that goes to the connection by
 * which it came last. */
bool answer_waits(const struct request *r);

/* Carries out the operation "submit", whose answer comes when the job is durable. */
int submit_run(struct request *r);
/* The arguments of that operation, apart from the document. */
struct submit_terms {
    uint64_t key;
    int32_t priority;
    int64_t reused_bytes, reused_revision;
    bool may_continue;
    double setup_ns; /* the processor time of its validation */
};
/* Queues a validated job, which it takes. The request needs no arguments. */
int submit_store(struct request *r, const struct submit_terms *terms, struct job *job);

/* Copies the document, validates it in another thread, and then calls submit_store or answers with
 * the refusal. */
int validation_begin(struct request *r, const struct submit_terms *terms, const void *document,
                     size_t bytes);
/* Whether the caller's submission with this key is being validated. If so, the answer will go to
 * this request. */
bool validation_is_pending(const struct request *r, uint64_t key);

/* Returns the upload of this key if it matches the arguments "bytes" and "crc32c"; borrowed as in
 * uploads_get. Otherwise returns NULL with r->err. */
const void *submit_find_upload(struct request *r, uint64_t key, size_t *len);

/* Carries out the operation "attach", whose answer comes when the chunk is written. */
int attach_run(struct request *r);
/* Returns the caller's attachment of this key and size, owned; or NULL with r->err. */
FILE *attach_take(struct request *r, uint64_t key, uint64_t bytes);
/* Postpones the expiry of the caller's attachment of this key, if there is one. */
void attach_keep(const struct request *r, uint64_t key);

/* Carries out the operation "labels", whose answer comes when they are durable. */
int labels_run(struct request *r, const struct catalogue_job *job);

/* Deletes a job that has ended, and its results. */
void delete_job(struct server *s, struct catalogue_job *job);
/* Returns when that will be done by itself, in Unix time; 0: never, or it has not ended. */
int64_t delete_time_s(const struct server *s, const struct catalogue_job *job);

/* Return what `status` and `why` answer, owned. */
cJSON *job_status_format(struct server *s, const struct catalogue_job *job);
cJSON *job_status_explain(struct server *s, const struct catalogue_job *job);

/* Returns the workers from place `from` on, some hundred, owned; "next" is where to go on. */
cJSON *workers_list(struct server *s, uint64_t from);
/* Pauses, resumes or limits the workers that "worker" names: a number, a host, or "all". Returns
 * them owned; NULL with err when there is no such worker or "percent" is none. */
enum workers_order { WORKERS_PAUSE, WORKERS_RESUME, WORKERS_LIMIT, WORKERS_STOP };
cJSON *workers_control(struct server *s, enum workers_order order, const cJSON *args,
                       struct err *err);

/* Returns the user's identical job of the current solver revision, if that is queued or running, or
 * if it has succeeded and is the user's newest job. Otherwise returns NULL. */
const struct catalogue_job *identical_find(struct server *s, const char *user,
                                           const struct job *job);

/* Sends NOTICEs about a job to the client from now on. */
void watch_add(struct server *s, const struct route *route, uint64_t tag, uint32_t job);

/* Fails if the system would refuse the threads of libuv's pool, in which case libuv aborts. */
[[nodiscard]] int read_check_pool(struct server *s, struct err *err);

/* A request that libuv's thread pool is working on. */
struct reading {
    struct reading *next;
    struct route route;
    uint64_t tag;
};
/* Enters a request. Returns 0; 1 when it is in progress already, or there are too many now and the
 * client is to ask again; or -1 with err when this client has too many. */
[[nodiscard]] int read_begin(struct server *s, struct reading *r, const struct route *from,
                             uint64_t tag, struct err *err);
void read_end(struct server *s, struct reading *r);

/* Carries out the operation "check", whose answer comes when the tiles have been read. */
int check_run(struct request *r, const struct catalogue_job *job);

/* Carries out the operation "usage", whose answer comes when DATA has been measured. */
int usage_run(struct request *r);

/* Answers FETCH, a page of a result file: of `count` pieces as long as asked for, each so many
 * bytes after the beginning of the one before. */
void read_page(struct server *s, const struct route *from, const struct wire_msg *msg,
               uint32_t count, uint64_t apart);
/* Answers `snapshot`, a field thinned out to q x a cells, by PAGE. */
enum { SNAPSHOT_CELL = 5, SNAPSHOT_CELLS_MAX = WIRE_PART_MAX / SNAPSHOT_CELL };
[[nodiscard]] int read_snapshot(struct server *s, const struct route *from, uint64_t tag,
                                const struct catalogue_job *job, const char *field, uint32_t q,
                                uint32_t a, struct err *err);

#endif
