/* Stands in for broker.c where ZeroMQ's header is missing. */
#include "client/library/internal.h"

static int refuse_call(struct hillsweep_error *error)
{
    struct err err;
    err_set(&err, ERR_OTHER, "this build of libhillsweep knows no brokers");
    err_hint(&err, "apt install libzmq3-dev, and build it again");
    return result_give(-1, &err, error);
}

int hillsweep_broker_open(const char *endpoint, const char *keys, const char *zmq,
                          struct hillsweep_broker **broker, struct hillsweep_error *error)
{
    (void)endpoint, (void)keys, (void)zmq;
    *broker = NULL;
    return refuse_call(error);
}

void hillsweep_broker_close(struct hillsweep_broker *broker)
{
    (void)broker;
}

void hillsweep_broker_disconnect(struct hillsweep_broker *broker)
{
    (void)broker;
}

int hillsweep_broker_submit_priority(struct hillsweep_broker *broker, const char *job,
                                     size_t length, const char *folder, int priority, unsigned *id,
                                     struct hillsweep_error *error)
{
    (void)priority;
    return hillsweep_broker_submit(broker, job, length, folder, id, error);
}

int hillsweep_broker_submit(struct hillsweep_broker *broker, const char *job, size_t length,
                            const char *folder, unsigned *id, struct hillsweep_error *error)
{
    (void)broker, (void)job, (void)length, (void)folder, (void)id;
    return refuse_call(error);
}

int hillsweep_broker_ask(struct hillsweep_broker *broker, const char *request, const char *object,
                         const char **answer, struct hillsweep_error *error)
{
    (void)broker, (void)request, (void)object, (void)answer;
    return refuse_call(error);
}

int hillsweep_broker_read(struct hillsweep_broker *broker, unsigned job, const char *file,
                          uint64_t offset, size_t length, void *out, size_t *got,
                          struct hillsweep_error *error)
{
    (void)broker, (void)job, (void)file, (void)offset, (void)length, (void)out, (void)got;
    return refuse_call(error);
}
