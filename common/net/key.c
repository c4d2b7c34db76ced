/* See key.h. Files are judged by their descriptor, not by their name, so that what is checked is
 * what is read. */
#include "common/net/key.h"

#include "common/net/endpoint.h"
#include "common/system/system.h"
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zmq.h>

enum { FILE_MAX = 4096 };

static const struct {
    enum role role;
    const char *name;
} ROLES[] = {{ROLE_CLIENT, "client"},
             {ROLE_WORKER, "worker"},
             {ROLE_ADMIN, "admin"},
             {ROLE_BROKER, "broker"}};

const char *role_name(enum role role)
{
    for (size_t i = 0; i < sizeof ROLES / sizeof *ROLES; i++)
        if (ROLES[i].role == role)
            return ROLES[i].name;
    return "nobody";
}

static int any_role(const char *text, enum role *role)
{
    for (size_t i = 0; i < sizeof ROLES / sizeof *ROLES; i++) {
        if (strcmp(text, ROLES[i].name) == 0) {
            *role = ROLES[i].role;
            return 0;
        }
    }
    return -1;
}

int role_parse(const char *text, enum role *role)
{
    return any_role(text, role) || *role == ROLE_BROKER ? -1 : 0;
}

bool key_name_is_good(const char *name)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    size_t len = strlen(name);
    return len > 0 && len <= KEY_NAME_MAX && strspn(name, allowed) == len && *name != '.' &&
           *name != '-';
}

bool key_is_z85(const char *text)
{
    unsigned char raw[32];
    static const char alphabet[] = "0123456789abcdefghijklmnopqrstuvwxyz"
                                   "ABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#";
    if (strlen(text) != KEY_CHARS || strspn(text, alphabet) != KEY_CHARS)
        return false;
    bool fits = zmq_z85_decode(raw, text) != NULL; /* five characters may exceed 32 bits */
    explicit_bzero(raw, sizeof raw);
    return fits;
}

void key_wipe(struct key *key)
{
    explicit_bzero(key, sizeof *key);
}

/* --- reading --------------------------------------------------------------------------------- */

static int no_key(struct err *err, const char *path, int line, const char *what)
{
    err_set(err, ERR_NOT_AUTHORISED, "the key file %s is invalid at line %d: %s", path, line, what);
    return err_hint(err, "copy the complete file that `hillsweep keys new` created");
}

static const char *take_key(char *to, const char *value)
{
    if (!key_is_z85(value))
        return "a key must be 40 characters of Z85-encoded text";
    memcpy(to, value, KEY_CHARS + 1);
    return NULL;
}

static const char *take_pin(struct key *key, const char *value)
{
    for (size_t i = 0; i < KEY_PINS; i++)
        if (!*key->pins[i])
            return take_key(key->pins[i], value);
    return "the file lists more than two broker keys";
}

static const char *take_address(struct key *key, const char *value)
{
    if (key_check_address(value, NULL))
        return "the address must have the form tcp://host:port";
    snprintf(key->address, sizeof key->address, "%s", value);
    return NULL;
}

/* NULL, or what is wrong with the line. */
static const char *take_line(struct key *key, const char *name, const char *value)
{
    if (strcmp(name, "role") == 0)
        return any_role(value, &key->role) ? "the role must be client, worker, admin or broker"
                                           : NULL;
    if (strcmp(name, "public") == 0)
        return take_key(key->public, value);
    if (strcmp(name, "secret") == 0)
        return take_key(key->secret, value);
    if (strcmp(name, "broker") == 0)
        return take_pin(key, value);
    if (strcmp(name, "address") == 0)
        return take_address(key, value);
    if (strcmp(name, "name") != 0)
        return "a line must begin with name, role, public, secret, broker or address";
    if (!key_name_is_good(value))
        return "the key's name is invalid";
    snprintf(key->name, sizeof key->name, "%s", value);
    return NULL;
}

static int parse(const char *path, char *text, struct key *key, struct err *err)
{
    int number = 1;
    for (char *line = text, *next; line; line = next, number++) {
        next = strchr(line, '\n');
        if (next)
            *next++ = '\0';
        line[strcspn(line, "\r")] = '\0';
        if (*line == '#' || line[strspn(line, " \t")] == '\0')
            continue;
        char *equals = strstr(line, " = ");
        if (!equals)
            return no_key(err, path, number, "a line must have the form \"name = value\"");
        *equals = '\0';
        const char *wrong = take_line(key, line, equals + 3);
        if (wrong)
            return no_key(err, path, number, wrong);
    }
    if (!key->role || !*key->public || !*key->secret)
        return no_key(err, path, number,
                      "one of the entries \"role\", \"public\" and \"secret\" is missing");
    char public[KEY_CHARS + 1];
    if (zmq_curve_public(public, key->secret) || strcmp(public, key->public) != 0)
        return no_key(err, path, number, "the public key does not match the secret key");
    if (key->role != ROLE_BROKER && !*key->pins[0])
        return no_key(err, path, number, "the broker's public key is missing");
    return 0;
}

static int check_secrecy(int fd, const char *path, struct err *err)
{
    struct stat st;
    if (fstat(fd, &st))
        return err_errno(err, ERR_NOT_AUTHORISED, "cannot read the file %s", path);
    if (!S_ISREG(st.st_mode))
        return err_set(err, ERR_NOT_AUTHORISED, "the key %s is not a regular file", path);
    if (geteuid() != 0 && st.st_uid != geteuid() && st.st_uid != 0) {
        err_set(err, ERR_NOT_AUTHORISED, "the key file %s belongs to another user", path);
        return err_hint(err, "use a copy of the key file that belongs to you");
    }
    if (!SYSTEM_HAS_FILE_MODES || (st.st_mode & 077) == 0)
        return 0;
    err_set(
        err, ERR_NOT_AUTHORISED,
        "the key file %s is accessible to other users (mode %04o), but must be private (mode 0600)",
        path, (unsigned)st.st_mode & 07777);
    return err_hint(
        err, "run `chmod 600 %.180s`; if others may have read the key, create a new one", path);
}

int key_read(const char *path, struct key *key, struct err *err)
{
    char text[FILE_MAX + 1];
    *key = (struct key){0};
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* a pipe must not hold us */
    if (fd < 0) {
        err_errno(err, ERR_NOT_AUTHORISED, "cannot read the key file %s", path);
        return err_hint(
            err,
            "copy the file from the broker's key folder, where `hillsweep keys new` creates it");
    }
    int rc = check_secrecy(fd, path, err);
    ssize_t n = rc ? 0 : read(fd, text, FILE_MAX);
    if (n < 0)
        rc = err_errno(err, ERR_NOT_AUTHORISED, "cannot read the key file %s", path);
    close(fd);
    text[n > 0 ? n : 0] = '\0';
    if (rc == 0)
        rc = parse(path, text, key, err);
    explicit_bzero(text, sizeof text);
    if (rc)
        key_wipe(key);
    else
        system_hide_memory(); /* the process now knows a secret */
    return rc;
}

/* --- finding --------------------------------------------------------------------------------- */

static bool is_folder(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

static bool ends_in_key(const char *name)
{
    size_t len = strlen(name);
    return *name != '.' && len > 4 && strcmp(name + len - 4, ".key") == 0;
}

static int two_fit(struct err *err, const char *folder, const char *a, const char *b)
{
    err_set(err, ERR_NOT_AUTHORISED,
            "the folder %s has several suitable key files, including %s and %s", folder, a, b);
    return err_hint(err, "choose one, as in --keys %.100s/%.100s", folder, a);
}

/* The only key that fits; *found false when there is none. */
static int search(const char *folder, unsigned roles, struct key *key, bool *found, struct err *err)
{
    char first[256] = "", path[4096];
    struct dirent *e;
    DIR *dir = opendir(folder);
    *found = false;
    if (!dir)
        return err_errno(err, ERR_NOT_AUTHORISED, "cannot read the key folder %s", folder);
    int rc = 0;
    while (rc == 0 && (e = readdir(dir))) {
        struct key one;
        snprintf(path, sizeof path, "%s/%s", folder, e->d_name);
        if (!ends_in_key(e->d_name) || (rc = key_read(path, &one, err)))
            continue;
        if (one.role & roles) {
            if (*found)
                rc = two_fit(err, folder, first, e->d_name);
            *found = true;
            snprintf(first, sizeof first, "%s", e->d_name);
            *key = one;
        }
        key_wipe(&one);
    }
    closedir(dir);
    return rc;
}

static int none_fits(struct err *err, const char *place, const struct key *key, unsigned roles)
{
    const char *wanted = roles & ROLE_WORKER ? "worker" : "client";
    if (is_folder(place))
        err_set(err, ERR_NOT_AUTHORISED, "the folder %s has no key file for a %s", place, wanted);
    else
        err_set(err, ERR_NOT_AUTHORISED, "the key file %s has the role %s, but a %s key is needed",
                place, role_name(key->role), wanted);
    return err_hint(
        err, "create one on the broker's machine with: hillsweep keys new %s NAME --keys DIR",
        wanted);
}

int key_find(const char *place, unsigned roles, struct key *key, struct err *err)
{
    bool found = true;
    if (is_folder(place) ? search(place, roles, key, &found, err) : key_read(place, key, err))
        return -1;
    if (found && (key->role & roles))
        return 0;
    none_fits(err, place, key, roles);
    key_wipe(key);
    return -1;
}

int key_check_address(const char *address, struct err *err)
{
    enum endpoint_kind kind;
    if (endpoint_kind(address, &kind, err))
        return -1;
    const bool is_wildcard = strstr(address, "//0.0.0.0:") || strstr(address, "//[::]:");
    if (kind != ENDPOINT_IPC && !is_wildcard && !strpbrk(address, "* \t\r\n") &&
        strlen(address) < KEY_ADDRESS_ROOM)
        return 0;
    err_set(err, ERR_USAGE, "other machines cannot reach a broker at %.100s", address);
    return err_hint(err,
                    "give the name or IP address of the broker's machine, as in tcp://office:7117");
}

int key_find_address(const char *place, unsigned roles, char address[KEY_ADDRESS_ROOM],
                     struct err *err)
{
    struct key key = {0};
    const bool is_named = place && *place && strcmp(place, KEYS_NONE) != 0;
    const int rc = is_named ? key_find(place, roles, &key, err) : 0;
    snprintf(address, KEY_ADDRESS_ROOM, "%s", rc == 0 ? key.address : "");
    key_wipe(&key);
    return rc;
}

/* If a key is found, `folder` says where. */
static int search_defaults(unsigned roles, struct key *key, bool *have,
                           char folder[KEY_FOLDER_ROOM], struct err *err)
{
    char mine[KEY_FOLDER_ROOM] = "";
    const char *xdg = getenv("XDG_CONFIG_HOME"), *home = getenv("HOME");
    if (xdg && *xdg)
        snprintf(mine, sizeof mine, "%s/hillsweep/keys", xdg);
    else if (home && *home)
        snprintf(mine, sizeof mine, "%s/.config/hillsweep/keys", home);
    const char *const places[] = {mine, "/etc/hillsweep/keys"};
    for (size_t i = 0; i < 2 && !*have; i++) {
        snprintf(folder, KEY_FOLDER_ROOM, "%s", places[i]);
        if (is_folder(folder) && access(folder, R_OK | X_OK) == 0 &&
            search(folder, roles, key, have, err))
            return -1;
    }
    return 0;
}

bool key_find_default_folder(unsigned roles, char folder[KEY_FOLDER_ROOM])
{
    struct key key = {0};
    bool have = false;
    const bool has_address =
        search_defaults(roles, &key, &have, folder, &(struct err){0}) == 0 && *key.address != '\0';
    key_wipe(&key);
    return has_address;
}

int key_for(const char *endpoint, const char *place, unsigned roles, struct key *key, bool *have,
            struct err *err)
{
    enum endpoint_kind kind;
    *have = false;
    if (endpoint_kind(endpoint, &kind, err))
        return -1;
    if (kind == ENDPOINT_IPC)
        return 0;
    if (place && strcmp(place, KEYS_NONE) == 0)
        return 0;
    if (place && *place) {
        *have = true;
        return key_find(place, roles, key, err);
    }
    char folder[KEY_FOLDER_ROOM];
    return kind == ENDPOINT_NETWORK ? search_defaults(roles, key, have, folder, err) : 0;
}
