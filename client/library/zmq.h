#ifndef CLIENT_LIBRARY_ZMQ_H
#define CLIENT_LIBRARY_ZMQ_H

#include "client/library/include/zmq.h"

/* Chooses what implements ZeroMQ's functions. The first success holds for the whole process. */

struct err;

#define ZMQ_POINTER(type, name, parameters, arguments) type(*name) parameters;
struct zmq_functions {
    ZMQ_FUNCTIONS(ZMQ_POINTER)
};

/* Loads ZeroMQ's library. path: NULL for the system's. */
[[nodiscard]] int zmq_load(const char *path, struct err *err);

/* Uses another implementation. Borrows it for the life of the process. */
void zmq_use(const struct zmq_functions *functions);

#endif
