/* See key.h: making and writing keys, which the library does not do. */
#include "common/net/key.h"

#include "common/base/buf.h"
#include "common/base/disk.h"
#include <assert.h>
#include <string.h>
#include <zmq.h>

/* A public key is typed as a word of a command line: none begins as an option does. */
void key_make(struct key *key)
{
    do {
        int rc = zmq_curve_keypair(key->public, key->secret);
        assert(rc == 0); /* a libzmq without CURVE is refused when the program is built */
    } while (key->public[0] == '-');
}

int key_write(const char *path, const struct key *key, bool fresh, struct err *err)
{
    struct buf text AUTO_FINI = {0};
    buf_printf(&text, "# a secret key of hillsweep: keep it 0600\nrole = %s\n",
               role_name(key->role));
    if (*key->name)
        buf_printf(&text, "name = %s\n", key->name);
    buf_printf(&text, "public = %s\nsecret = %s\n", key->public, key->secret);
    for (size_t i = 0; i < KEY_PINS; i++)
        if (*key->pins[i])
            buf_printf(&text, "broker = %s\n", key->pins[i]);
    if (*key->address)
        buf_printf(&text, "address = %s\n", key->address);
    int rc = disk_write_file(&disk_system, path, text.data, text.len,
                             fresh ? DISK_PRIVATE_NEW : DISK_PRIVATE, err);
    explicit_bzero(text.data, text.len);
    return rc;
}
