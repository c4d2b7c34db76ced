/* keys: who may come in at a broker. Works on its folder of keys (key_folder.h), not on a broker:
 * it is typed where the broker runs, by whoever may write there. */
#include "client/commands/command.h"
#include "common/net/key_folder.h"

#include <string.h>

static int keys_new(struct session *s, const char *folder, struct err *err)
{
    char path[4096];
    enum role role;
    const char *word = s->args->words[1], *name = s->args->words[2];
    const char *address = args_value(s->args, "address");
    if (role_parse(word, &role)) {
        err_set(err, ERR_USAGE, "unknown role \"%.40s\"", word);
        return err_hint(err, "the roles are client, worker and admin");
    }
    if (key_folder_new(folder, role, name, address, path, sizeof path, err))
        return -1;
    if (s->json) {
        cJSON *o = cJSON_CreateObject();
        message_put_string(o, "role", role_name(role));
        message_put_string(o, "name", name);
        message_put_string(o, "file", path);
        session_answer(s, o);
        return 0;
    }
    const char *options = " --broker tcp://THIS-MACHINE:7117 --keys";
    if (address)
        options = role == ROLE_WORKER ? "" : " --keys";
    puts(path);
    session_say(s,
                "copy this key file securely (for example with scp) to the machine of %s, keep it "
                "private (chmod 600), and run this command there:\n  %s%s %s.key%s",
                name, role == ROLE_WORKER ? "hillsweep-worker" : "hillsweep", options, name,
                role == ROLE_WORKER ? "" : " status");
    return 0;
}

static int keys_list(struct session *s, const char *folder, struct err *err)
{
    struct key_folder k;
    if (key_folder_read(folder, &k, err))
        return -1;
    cJSON *o = cJSON_CreateObject(), *list = message_put_array(o, "keys");
    int width = 0;
    for (size_t i = 0; i < k.count; i++)
        width = (int)strlen(k.entries[i].name) > width ? (int)strlen(k.entries[i].name) : width;
    for (size_t i = 0; i < k.count; i++) {
        const struct key_folder_entry *e = &k.entries[i];
        const char *role = e->role ? role_name(e->role) : "revoked";
        cJSON *one = message_add_object(list);
        message_put_string(one, "role", role);
        message_put_string(one, "name", e->name);
        message_put_string(one, "public", e->public);
        message_put_string(one, "since", e->since);
        if (!s->json)
            printf("%-8s  %-*s  %s  %s\n", role, width, e->name, e->public, e->since);
    }
    if (s->json)
        session_answer(s, o);
    else
        cJSON_Delete(o);
    int rc = 0;
    if (k.broken > 0)
        rc = err_set(err, ERR_NOT_AUTHORISED,
                     "%s/allowed:%d: this line in the list of authorised keys is invalid", folder,
                     k.first_broken);
    key_folder_fini(&k);
    return rc;
}

static int keys_revoke(struct session *s, const char *folder, struct err *err)
{
    const char *name = s->args->words[1];
    if (key_folder_revoke(folder, name, err))
        return -1;
    if (s->json) {
        cJSON *o = cJSON_CreateObject();
        message_put_string(o, "revoked", name);
        session_answer(s, o);
    }
    session_say(s, "the key %s is revoked; a running broker refuses it within a second", name);
    return 0;
}

static int keys_rotate(struct session *s, const char *folder, struct err *err)
{
    char public[KEY_CHARS + 1];
    bool first = args_has(s->args, "prepare");
    if (first ? key_folder_prepare(folder, public, err) : key_folder_rotate(folder, public, err))
        return -1;
    if (s->json) {
        cJSON *o = cJSON_CreateObject();
        message_put_string(o, "public", public);
        message_put_bool(o, "in_use", !first);
        session_answer(s, o);
        return 0;
    }
    puts(public);
    if (first)
        session_say(s,
                    "the key above will become the broker's key at the next rotation. The key "
                    "files in %s already accept it. To make any other key file accept it, run:\n  "
                    "hillsweep keys pin '%s' --keys FILE",
                    folder, public);
    else
        session_say(s,
                    "the key above is now the broker's key. A running broker switches to it within "
                    "a second; clients and workers reconnect if their key files accept it");
    return 0;
}

static int keys_pin(struct session *s, const char *file, struct err *err)
{
    if (key_folder_pin(file, s->args->words[1], err))
        return -1;
    session_say(s, "the key file %s now also accepts a broker with the key that you gave", file);
    return 0;
}

static const struct {
    const char *word;
    size_t words;
    const char *takes;
    int (*run)(struct session *s, const char *place, struct err *err);
} ACTIONS[] = {
    {"new", 3, "two arguments: a role and a name", keys_new},
    {"list", 1, "no arguments", keys_list},
    {"revoke", 2, "one argument: the name of a key", keys_revoke},
    {"rotate", 1, "no arguments", keys_rotate},
    {"pin", 2, "one argument: the broker's public key", keys_pin},
};

int command_keys(struct session *s, struct err *err)
{
    const char *place = args_value(s->args, "keys"), *word = s->args->words[0];
    s->is_link_settled = true; /* --keys has another meaning here */
    if (args_has(s->args, "broker") || args_has(s->args, "connect-timeout"))
        session_say(s,
                    "warning: `keys` works on files, and ignores --broker and --connect-timeout");
    if (args_has(s->args, "address") && strcmp(word, "new") != 0)
        return err_set(err, ERR_USAGE, "the option --address applies only to `hillsweep keys new`");
    for (size_t i = 0; i < sizeof ACTIONS / sizeof *ACTIONS; i++) {
        if (strcmp(word, ACTIONS[i].word) != 0)
            continue;
        if (s->args->word_count != ACTIONS[i].words)
            return err_set(err, ERR_USAGE, "the command `hillsweep keys %s` takes %s", word,
                           ACTIONS[i].takes);
        if (place && *place)
            return ACTIONS[i].run(s, place, err);
        err_set(err, ERR_USAGE, "the command `hillsweep keys %s` needs the option --keys", word);
        return err_hint(err, strcmp(word, "pin") == 0 ? "name the key file to change: --keys FILE"
                                                      : "name the broker's key folder: --keys DIR");
    }
    err_set(err, ERR_USAGE, "`hillsweep keys` has no action \"%.40s\"", word);
    return err_hint(err, "use new, list, revoke, rotate or pin");
}
