#ifndef COMMON_NET_KEY_FOLDER_H
#define COMMON_NET_KEY_FOLDER_H

#include "common/net/key.h"
#include <stddef.h>

/* The broker's folder of keys:
 *
 *   broker.key       its own pair; made with the folder (0700)
 *   broker-next.key  the pair that a rotation will put in its place, when one is prepared
 *   allowed          who may come in: lines "ROLE NAME PUBLIC-KEY SINCE", as ssh's authorized_keys;
 *                    ROLE is "revoked" for those who may no more
 *   NAME.key         made for NAME, to be carried to its machine; the broker does not need them
 *
 * Changes lock the folder and replace files whole; a running broker follows within a second. */

struct key_folder_entry {
    unsigned role; /* 0: revoked */
    char name[KEY_NAME_MAX + 1], public[KEY_CHARS + 1], since[32];
};

struct key_folder { /* the allowed file */
    struct key_folder_entry *entries;
    size_t count;
    size_t broken; /* lines that are not understood: they let nobody in */
    int first_broken;
};

/* ERR_NOT_AUTHORISED when the file cannot be read or may be changed by others. `out` is filled also
 * when some lines are broken. */
[[nodiscard]] int key_folder_read(const char *folder, struct key_folder *out, struct err *err);
void key_folder_fini(struct key_folder *k);

/* The broker's own pair. ERR_NOT_AUTHORISED when there is none. */
[[nodiscard]] int key_folder_broker(const char *folder, struct key *key, struct err *err);

/* Makes NAME.key (its path in `path`) and lets it in; makes the folder and the broker's pair when
 * there are none. ERR_OTHER when the name is taken. `address`, the broker's, may be NULL. */
[[nodiscard]] int key_folder_new(const char *folder, enum role role, const char *name,
                                 const char *address, char *path, size_t size, struct err *err);

/* Revokes all keys of that name; its key file, if it is here, is removed. */
[[nodiscard]] int key_folder_revoke(const char *folder, const char *name, struct err *err);

/* A rotation has two steps. prepare: the next pair is made, and pinned beside the present one in
 * the key files that are here (those elsewhere: key_folder_pin). rotate: it takes the place of the
 * present one. Without the first step the second leaves everybody out whose file is not here.
 * `public` (41 bytes) receives the key to be pinned. */
[[nodiscard]] int key_folder_prepare(const char *folder, char public[KEY_CHARS + 1],
                                     struct err *err);
[[nodiscard]] int key_folder_rotate(const char *folder, char public[KEY_CHARS + 1],
                                    struct err *err);

/* Pins the broker's next (or new) key in one key file, beside the one that it has. */
[[nodiscard]] int key_folder_pin(const char *file, const char *public, struct err *err);

#endif
