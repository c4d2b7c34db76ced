/* ZeroMQ is loaded when a broker is first wanted: the solver does without it, and so does whoever
 * has nothing but the solver. */
#include "client/library/zmq.h"

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/system/system.h"
#include <dlfcn.h>
#include <stdatomic.h>
#include <stdlib.h>

static _Atomic(const struct zmq_functions *) chosen;

#define FORWARD(type, name, parameters, arguments)                                                 \
    type name parameters                                                                           \
    {                                                                                              \
        return atomic_load(&chosen)->name arguments;                                               \
    }
ZMQ_FUNCTIONS(FORWARD)

static bool choose_functions(const struct zmq_functions *functions)
{
    const struct zmq_functions *none = NULL;
    return atomic_compare_exchange_strong(&chosen, &none, functions);
}

static bool find_functions(void *library, struct zmq_functions *functions)
{
    bool is_complete = true;
#define FIND(type, name, parameters, arguments)                                                    \
    *(void **)(void *)&functions->name = dlsym(library, #name);                                    \
    is_complete &= functions->name != NULL;
    ZMQ_FUNCTIONS(FIND)
    return is_complete;
}

int zmq_load(const char *path, struct err *err)
{
    struct zmq_functions found;
    if (atomic_load(&chosen))
        return 0;
    void *library = dlopen(path ? path : SYSTEM_ZMQ_LIBRARY, RTLD_NOW | RTLD_LOCAL);
    if (!library) {
        err_set(err, ERR_OTHER,
                "connecting to a broker requires the ZeroMQ library, which cannot be loaded: %s",
                dlerror());
        return err_hint(err, "install " SYSTEM_ZMQ_LIBRARY " (on Debian: apt install libzmq5)");
    }
    if (!find_functions(library, &found)) {
        err_set(err, ERR_OTHER,
                "the installed ZeroMQ library is too old, or lacks CURVE encryption");
        return err_hint(err, "install ZeroMQ 4.3.3 or later, built with CURVE");
    }
    struct zmq_functions *kept = malloc(sizeof *kept);
    if (!kept)
        return arena_no_memory(err);
    *kept = found;
    if (!choose_functions(kept))
        mem_free(kept); /* another thread was first */
    return 0;
}

void zmq_use(const struct zmq_functions *functions)
{
    choose_functions(functions);
}
