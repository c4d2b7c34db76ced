/* See auth.h. One mutex guards the table; the thread takes it for a handshake or a change, the loop
 * for each message, both for microseconds. */
#include "broker/net/auth.h"

#include "common/base/buf.h"
#include "common/base/clock.h"
#include "common/net/endpoint.h"
#include "common/net/key_folder.h"
#include "common/base/log.h"
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

enum { ZAP_FRAMES = 7, ZAP_BYTES = 256, PATH_SIZE = 4096, SAY_MS = 1000 };
enum { USER_LOCAL = 1, USER_REMOTE = 2 }; /* without a folder of keys */

struct user {
    unsigned roles; /* 0: revoked */
    char name[KEY_NAME_MAX + 1], public[KEY_CHARS + 1];
};

/* What a file was when it was last read. */
struct stamp {
    struct timespec mtime;
    ino_t inode;
    off_t size;
    mode_t mode;
};

struct auth {
    char *folder; /* NULL: every peer is local */
    pthread_t thread;
    void *zap; /* REP, the thread's own once it runs */
    auth_changed_fn *changed;
    void *arg;
    struct stamp allowed_stamp, key_stamp;
    _Atomic uint64_t refusals;
    atomic_bool stop, trial;
    bool running;

    pthread_mutex_t lock; /* what follows */
    struct user *users;   /* user number n is users[n - 1] */
    size_t count;
    struct key key;
    unsigned key_turn;
};

/* --- the table ------------------------------------------------------------------------------- */

static struct user *find_user(struct auth *a, const char *public)
{
    for (size_t i = 0; i < a->count; i++)
        if (strcmp(a->users[i].public, public) == 0)
            return &a->users[i];
    return NULL;
}

static struct user *add_user(struct auth *a)
{
    a->users = mem_resize(a->users, a->count + 1, sizeof *a->users);
    struct user *u = &a->users[a->count++];
    *u = (struct user){0};
    return u;
}

/* Gives users the roles that the file has. A key that is named twice has what both lines allow:
 * nothing if one revokes it. */
static bool set_rights(struct auth *a, const struct key_folder *k)
{
    bool changed = false;
    unsigned *roles AUTO_FREE = mem_alloc(a->count + k->count + 1, sizeof *roles);
    bool *named AUTO_FREE = mem_alloc(a->count + k->count + 1, sizeof *named);
    for (size_t i = 0; i < k->count; i++) {
        const struct key_folder_entry *e = &k->entries[i];
        struct user *u = find_user(a, e->public);
        if (!u) {
            u = add_user(a);
            memcpy(u->public, e->public, sizeof u->public);
        }
        memcpy(u->name, e->name, sizeof u->name);
        size_t at = (size_t)(u - a->users);
        roles[at] = named[at] ? roles[at] & e->role : e->role;
        named[at] = true;
    }
    for (size_t i = 0; i < a->count; i++) {
        changed = changed || a->users[i].roles != roles[i];
        a->users[i].roles = roles[i];
    }
    return changed;
}

/* --- following the folder -------------------------------------------------------------------- */

static bool has_changed(const char *folder, const char *name, struct stamp *stamp)
{
    char path[PATH_SIZE];
    struct stat st;
    struct stamp now = {0};
    snprintf(path, sizeof path, "%s/%s", folder, name);
    if (stat(path, &st) == 0)
        now = (struct stamp){st.st_mtim, st.st_ino, st.st_size, st.st_mode};
    bool same = now.mtime.tv_sec == stamp->mtime.tv_sec &&
                now.mtime.tv_nsec == stamp->mtime.tv_nsec && now.inode == stamp->inode &&
                now.size == stamp->size && now.mode == stamp->mode;
    *stamp = now;
    return !same;
}

/* While the broker runs, a file or a line that cannot be read lets no user in, so that a key that
 * is being revoked is revoked. */
static bool follow_rights(struct auth *a)
{
    struct key_folder k;
    struct err err = {0};
    if (!has_changed(a->folder, "allowed", &a->allowed_stamp))
        return false;
    if (key_folder_read(a->folder, &k, &err))
        log_warnx("the broker is refusing all connections: %s", err.text);
    else if (k.broken > 0)
        log_warnx(
            "%s/allowed:%d: ignoring an invalid line in the list of authorised keys count=%zu",
            a->folder, k.first_broken, k.broken);
    pthread_mutex_lock(&a->lock);
    bool changed = set_rights(a, &k);
    pthread_mutex_unlock(&a->lock);
    log_info("keys reloaded allowed=%zu changed=%s", k.count, changed ? "yes" : "no");
    key_folder_fini(&k);
    return changed;
}

static bool follow_key(struct auth *a)
{
    struct key key;
    struct err err;
    if (!has_changed(a->folder, "broker.key", &a->key_stamp))
        return false;
    if (key_folder_broker(a->folder, &key, &err)) {
        log_warnx("the broker keeps its current key, because it cannot load the new one: %s",
                  err.text);
        return false;
    }
    pthread_mutex_lock(&a->lock);
    bool changed = strcmp(key.public, a->key.public) != 0;
    a->key = key;
    a->key_turn += changed;
    pthread_mutex_unlock(&a->lock);
    key_wipe(&key);
    return changed;
}

static void follow_folder(struct auth *a)
{
    bool rights = follow_rights(a), key = follow_key(a);
    if (rights || key)
        a->changed(a->arg);
}

/* --- ZAP ------------------------------------------------------------------------------------- */

/* version, request id, domain, address, routing id, mechanism, credentials */
struct zap_request {
    char text[ZAP_FRAMES][ZAP_BYTES];
    size_t len[ZAP_FRAMES];
    int frames; /* -1: one was too long */
};

static bool receive_request(void *zap, struct zap_request *r)
{
    int more = 1;
    size_t size = sizeof more;
    r->frames = 0;
    for (int i = 0; more; i++) {
        char spare[ZAP_BYTES];
        int n = zmq_recv(zap, i < ZAP_FRAMES ? r->text[i] : spare, ZAP_BYTES - 1, ZMQ_DONTWAIT);
        if (n < 0)
            return false;
        if (i >= ZAP_FRAMES || n >= ZAP_BYTES)
            r->frames = -1;
        if (r->frames >= 0) {
            r->len[i] = (size_t)n;
            r->text[i][n] = '\0';
            r->frames++;
        }
        if (zmq_getsockopt(zap, ZMQ_RCVMORE, &more, &size))
            return false;
    }
    return true;
}

/* Returns the number of the user whose key this is, or 0. */
static uint32_t find_sender(struct auth *a, const struct zap_request *r)
{
    char public[KEY_CHARS + 1];
    if (!a->folder) /* only the socket for workers asks */
        return USER_REMOTE;
    if (r->frames != ZAP_FRAMES || strcmp(r->text[0], "1.0") != 0 ||
        strcmp(r->text[2], ENDPOINT_ZAP_DOMAIN) != 0 || strcmp(r->text[5], "CURVE") != 0 ||
        r->len[6] != 32)
        return 0;
    if (!zmq_z85_encode(public, (const uint8_t *)r->text[6], 32))
        return 0;
    pthread_mutex_lock(&a->lock);
    const struct user *u = find_user(a, public);
    uint32_t number = u && u->roles ? (uint32_t)(u - a->users) + 1 : 0;
    pthread_mutex_unlock(&a->lock);
    return number;
}

static void note_refusal(struct auth *a, const struct zap_request *r, int64_t *said_ms,
                         int64_t now_ms)
{
    static const char v4[] = "::ffff:"; /* an IPv4 address, as a socket for both kinds names it */
    if (atomic_load(&a->trial))
        return;
    if (atomic_fetch_add(&a->refusals, 1) == 0 || now_ms >= *said_ms + SAY_MS) {
        const char *address = r->frames == ZAP_FRAMES ? r->text[3] : "?";
        address += strncmp(address, v4, strlen(v4)) == 0 ? strlen(v4) : 0;
        log_info("an unknown key was refused address=%.60s refusals=%" PRIu64, address,
                 atomic_load(&a->refusals));
        *said_ms = now_ms;
    }
}

static void answer_request(struct auth *a, int64_t *said_ms, int64_t now_ms)
{
    struct zap_request r = {0};
    char id[16] = "";
    if (!receive_request(a->zap, &r))
        return;
    uint32_t user = find_sender(a, &r);
    if (user)
        snprintf(id, sizeof id, "%" PRIu32, user);
    else
        note_refusal(a, &r, said_ms, now_ms);
    zmq_send(a->zap, "1.0", 3, ZMQ_SNDMORE);
    zmq_send(a->zap, r.text[1], r.len[1], ZMQ_SNDMORE);
    zmq_send(a->zap, user ? "200" : "400", 3, ZMQ_SNDMORE);
    zmq_send(a->zap, user ? "OK" : "unknown key", user ? 2 : 11, ZMQ_SNDMORE);
    zmq_send(a->zap, id, strlen(id), ZMQ_SNDMORE);
    zmq_send(a->zap, "", 0, 0);
}

static void *run_thread(void *arg)
{
    struct auth *a = arg;
    int64_t look_ms = clock_now_ms() + AUTH_LOOK_MS, said_ms = 0;
    while (!atomic_load(&a->stop)) {
        int64_t now_ms = clock_now_ms();
        zmq_pollitem_t item = {.socket = a->zap, .events = ZMQ_POLLIN};
        int n = zmq_poll(&item, 1, now_ms < look_ms ? (long)(look_ms - now_ms) : 0);
        now_ms = clock_now_ms();
        if (n > 0)
            answer_request(a, &said_ms, now_ms);
        if (now_ms < look_ms)
            continue;
        if (a->folder)
            follow_folder(a);
        look_ms = now_ms + AUTH_LOOK_MS;
    }
    return NULL;
}

/* --- life ------------------------------------------------------------------------------------ */

struct auth *auth_open_local(unsigned roles)
{
    struct auth *a = mem_alloc(1, sizeof *a);
    pthread_mutex_init(&a->lock, NULL);
    struct user *u = add_user(a);
    u->roles = roles;
    snprintf(u->name, sizeof u->name, AUTH_LOCAL);
    return a;
}

static int start_thread(struct auth *a, void *zmq_ctx, struct err *err)
{
    int linger = 0;
    a->zap = zmq_socket(zmq_ctx, ZMQ_REP);
    if (a->zap)
        zmq_setsockopt(a->zap, ZMQ_LINGER, &linger, sizeof linger);
    if (!a->zap || zmq_bind(a->zap, "inproc://zeromq.zap.01"))
        return err_set(err, ERR_OTHER, "cannot start the part of the broker that checks keys: %s",
                       zmq_strerror(zmq_errno()));
    int rc = pthread_create(&a->thread, NULL, run_thread, a);
    if (rc)
        return err_set(err, ERR_OTHER, "cannot start a thread: %s", err_start_words(rc));
    a->running = true;
    return 0;
}

int auth_add_worker_socket(struct auth *a, void *zmq_ctx, struct err *err)
{
    *add_user(a) = (struct user){.roles = ROLE_WORKER, .name = "remote"};
    return start_thread(a, zmq_ctx, err);
}

/* Reads the folder at the start, when every line must be understood. */
static int read_first(struct auth *a, struct err *err)
{
    struct key_folder k;
    has_changed(a->folder, "allowed", &a->allowed_stamp);
    has_changed(a->folder, "broker.key", &a->key_stamp);
    if (key_folder_broker(a->folder, &a->key, err) || key_folder_read(a->folder, &k, err))
        return -1;
    int rc = 0;
    if (k.broken > 0) {
        rc = err_set(err, ERR_NOT_AUTHORISED,
                     "%s/allowed:%d: this line in the list of authorised keys is invalid",
                     a->folder, k.first_broken);
        err_hint(
            err,
            "correct or remove that line; each line must have the form ROLE NAME PUBLIC-KEY DATE");
    }
    set_rights(a, &k);
    key_folder_fini(&k);
    return rc;
}

int auth_open(void *zmq_ctx, const char *folder, auth_changed_fn *changed, void *arg,
              struct auth **out, struct err *err)
{
    struct auth *a = mem_alloc(1, sizeof *a);
    pthread_mutex_init(&a->lock, NULL);
    a->folder = mem_strdup(folder);
    a->changed = changed;
    a->arg = arg;
    if (read_first(a, err) || start_thread(a, zmq_ctx, err)) {
        auth_close(a);
        return -1;
    }
    *out = a;
    return 0;
}

void auth_stop(struct auth *a)
{
    atomic_store(&a->stop, true);
    if (a->running)
        pthread_join(a->thread, NULL); /* within AUTH_LOOK_MS */
    a->running = false;
}

void auth_close(struct auth *a)
{
    if (!a)
        return;
    auth_stop(a);
    if (a->zap)
        zmq_close(a->zap);
    pthread_mutex_destroy(&a->lock);
    key_wipe(&a->key);
    free(a->users);
    free(a->folder);
    free(a);
}

/* --- questions ------------------------------------------------------------------------------- */

uint32_t auth_user(struct auth *a, zmq_msg_t *frame)
{
    if (!a->folder)
        return a->zap && zmq_msg_gets(frame, "User-Id") ? USER_REMOTE : USER_LOCAL;
    const char *id = zmq_msg_gets(frame, "User-Id");
    return id ? (uint32_t)strtoul(id, NULL, 10) : 0;
}

unsigned auth_roles(struct auth *a, uint32_t user)
{
    pthread_mutex_lock(&a->lock);
    unsigned roles = user >= 1 && user <= a->count ? a->users[user - 1].roles : 0;
    pthread_mutex_unlock(&a->lock);
    return roles & ROLE_ADMIN ? roles | ROLE_CLIENT : roles;
}

void auth_name(struct auth *a, uint32_t user, char out[KEY_NAME_MAX + 1])
{
    pthread_mutex_lock(&a->lock);
    bool known = user >= 1 && user <= a->count;
    memcpy(out, known ? a->users[user - 1].name : "", known ? KEY_NAME_MAX + 1 : 1);
    pthread_mutex_unlock(&a->lock);
}

void auth_explain_revoked(struct auth *a, uint32_t user, struct err *err)
{
    char name[KEY_NAME_MAX + 1];
    auth_name(a, user, name);
    err_set(err, ERR_NOT_AUTHORISED, "the key \"%s\" has been revoked", name);
    err_hint(err, "ask the broker's administrator for a new key");
}

unsigned auth_key(struct auth *a, struct key *key)
{
    pthread_mutex_lock(&a->lock);
    *key = a->key;
    unsigned turn = a->key_turn;
    pthread_mutex_unlock(&a->lock);
    return turn;
}

void auth_set_trial(struct auth *a, bool on)
{
    atomic_store(&a->trial, on);
}

uint64_t auth_refusals(struct auth *a)
{
    return atomic_load(&a->refusals);
}
