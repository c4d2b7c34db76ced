/* See default_broker.h. */
#include "common/net/default_broker.h"

#include "common/net/endpoint.h"
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The user's own address. Both texts are empty on systems that have none. */
struct own {
    char folder[32], address[48];
};

#ifdef __linux__
static struct own name_own(void)
{
    struct own own;
    snprintf(own.folder, sizeof own.folder, "/tmp/hillsweep-%u", (unsigned)geteuid());
    snprintf(own.address, sizeof own.address, "ipc://%s/broker", own.folder);
    return own;
}

/* Returns as default_broker_check does. */
static int check_folder(const char *folder, struct err *err)
{
    struct stat st;
    if (lstat(folder, &st) != 0)
        return 0;
    const bool is_own = S_ISDIR(st.st_mode) && st.st_uid == geteuid();
    if (is_own && (st.st_mode & 077) == 0)
        return 1;
    err_set(err, ERR_USAGE, "%s is meant for your own broker, but is not a private folder of yours",
            folder);
    if (is_own)
        return err_hint(err, "run: chmod 700 %s", folder);
    return err_hint(err, "have it removed, or use another address, such as ipc://$HOME/broker: "
                         "give it to the broker with --listen, and set HILLSWEEP_BROKER to it");
}

int default_broker_prepare(bool is_shared, struct default_broker *out, struct err *err)
{
    const struct own own = name_own();
    *out = (struct default_broker){.address = DEFAULT_BROKER_SHARED};
    if (is_shared)
        return 0;
    if (mkdir(own.folder, 0700) != 0 && errno != EEXIST) {
        err_errno(err, ERR_OTHER, "cannot create the folder %s", own.folder);
        return err_hint(err, "give another address with --listen");
    }
    snprintf(out->address, sizeof out->address, "%s", own.address);
    return check_folder(own.folder, err) < 0 ? -1 : 0;
}

int default_broker_check(const char *endpoint, struct err *err)
{
    const struct own own = name_own();
    return strcmp(endpoint, own.address) == 0 ? check_folder(own.folder, err) : 1;
}

static bool is_running(const struct own *own)
{
    return check_folder(own->folder, NULL) > 0 && endpoint_is_served(own->address);
}
#else
static struct own name_own(void)
{
    return (struct own){0};
}

int default_broker_check(const char *endpoint, struct err *err)
{
    (void)endpoint, (void)err;
    return 1;
}

static bool is_running(const struct own *own)
{
    (void)own;
    return false;
}
#endif

static int refuse_ambiguous(const struct own *own, const struct default_broker *found,
                            struct err *err)
{
    err_set(err, ERR_USAGE,
            "two brokers may be meant: your own at %s, and the one at %s, for which the folder "
            "%.200s has a key",
            own->address, found->address, found->key_folder);
    return err_hint(err, "choose one by setting HILLSWEEP_BROKER=%s or HILLSWEEP_KEYS=%.150s",
                    own->address, found->key_folder);
}

int default_broker_find(const char *keys, unsigned roles, struct default_broker *out,
                        struct err *err)
{
    const struct own own = name_own();
    const bool is_named = keys && *keys;
    *out = (struct default_broker){0};
    if (is_named || !key_find_default_folder(roles, out->key_folder))
        *out->key_folder = '\0';
    /* An unusable key is reported when it is needed for a connection. */
    (void)key_find_address(is_named ? keys : out->key_folder, roles, out->address, NULL);
    if (*out->key_folder && is_running(&own))
        return refuse_ambiguous(&own, out, err);
    if (!*out->address)
        snprintf(out->address, sizeof out->address, "%s",
                 is_named ? DEFAULT_BROKER_SHARED : own.address);
    if (*out->address)
        return 0;
    err_set(err, ERR_USAGE, "the broker's address is missing");
    return err_hint(err,
                    "give it, or set HILLSWEEP_BROKER to an address such as tcp://office:7117");
}

static bool is_shared_address(const char *endpoint)
{
    enum endpoint_kind kind;
    return endpoint_kind(endpoint, &kind, NULL) == 0 && kind == ENDPOINT_LOOPBACK &&
           strcmp(strrchr(endpoint, ':'), strrchr(DEFAULT_BROKER_SHARED, ':')) == 0;
}

void default_broker_name_other(const char *endpoint, struct err *err)
{
    const struct own own = name_own();
    const bool is_own = strcmp(endpoint, own.address) == 0;
    if (!err || !*own.address || !(is_own || is_shared_address(endpoint)))
        return;
    const size_t length = strlen(err->text);
    snprintf(err->text + length, sizeof err->text - length,
             "; a broker that was started %s --keys or --insecure listens at %s by default",
             is_own ? "with" : "without", is_own ? DEFAULT_BROKER_SHARED : own.address);
}
