/* See core.h: chooses ZeroMQ's library, or implements its functions with pyzmq, whose wheels for
 * Windows have no library that can be loaded. _remote/zeromq.py is the other half.
 *
 * The functions are called without the interpreter lock. An exception other than ZeroMQ's, such as
 * KeyboardInterrupt, stays set, and makes all further calls fail until broker.c raises it. */
#include "client/python/core.h"

#include "client/library/zmq.h"
#include "common/base/err.h"
#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static PyObject *backend; /* zeromq.Backend.call */
static _Thread_local int last_error;

/* The contents of a zmq_msg_t, and the reply to a call. */
struct reply {
    long long number; /* of a message: whether more frames follow */
    void *data;       /* owned */
    size_t size;
};
_Static_assert(sizeof(struct reply) <= sizeof(zmq_msg_t), "a message holds a reply");

/* Returns the error number of a tuple (error, number, bytes). */
static int read_reply(PyObject *tuple, struct reply *reply)
{
    int error;
    const char *data;
    Py_ssize_t size;
    if (!tuple || !PyArg_ParseTuple(tuple, "iLy#", &error, &reply->number, &data, &size))
        return ECANCELED;
    if (error != 0 || size == 0)
        return error;
    reply->data = malloc((size_t)size);
    if (!reply->data)
        return ENOMEM;
    reply->size = (size_t)size;
    memcpy(reply->data, data, reply->size);
    return 0;
}

/* Calls the backend with the arguments of Py_BuildValue, the first of which names the method.
 * Returns 0, or -1 with last_error set. */
static int call_backend(struct reply *reply, const char *format, ...)
{
    PyGILState_STATE lock = PyGILState_Ensure();
    int error = ECANCELED;
    *reply = (struct reply){0};
    if (!PyErr_Occurred()) {
        va_list list;
        va_start(list, format);
        PyObject *arguments = Py_VaBuildValue(format, list);
        va_end(list);
        PyObject *tuple = arguments ? PyObject_CallObject(backend, arguments) : NULL;
        error = read_reply(tuple, reply);
        Py_XDECREF(tuple);
        Py_XDECREF(arguments);
    }
    PyGILState_Release(lock);
    if (error == 0)
        return 0;
    last_error = error;
    return -1;
}

/* For methods that return no bytes. */
#define CALL(...) call_backend(&(struct reply){0}, __VA_ARGS__)

/* ---- contexts and sockets: the backend knows them by numbers ---- */

static Py_ssize_t to_handle(void *object)
{
    return (Py_ssize_t)(intptr_t)object;
}

static void *to_object(int rc, const struct reply *reply)
{
    // NOLINTNEXTLINE(performance-no-int-to-ptr): the pointer is never dereferenced
    return rc == 0 ? (void *)(intptr_t)reply->number : NULL;
}

static void *create_context(void)
{
    struct reply reply;
    return to_object(call_backend(&reply, "(s)", "create_context"), &reply);
}

static void *create_socket(void *context, int type)
{
    struct reply reply;
    return to_object(call_backend(&reply, "sni", "create_socket", to_handle(context), type),
                     &reply);
}

/* Works even while an exception is set, and sets none, as a destructor must. */
static int close_object(void *object)
{
    PyObject *type, *value, *traceback;
    PyGILState_STATE lock = PyGILState_Ensure();
    PyErr_Fetch(&type, &value, &traceback);
    int rc = CALL("sn", "close", to_handle(object));
    if (rc != 0 && PyErr_Occurred() && PyErr_ExceptionMatches(PyExc_KeyboardInterrupt))
        PyErr_SetInterrupt();
    PyErr_Restore(type, value, traceback);
    PyGILState_Release(lock);
    return rc;
}

static int connect_socket(void *socket, const char *endpoint)
{
    return CALL("sns", "connect", to_handle(socket), endpoint);
}

static int disconnect_socket(void *socket, const char *endpoint)
{
    return CALL("sns", "disconnect", to_handle(socket), endpoint);
}

static int monitor_socket(void *socket, const char *endpoint, int events)
{
    return CALL("snzi", "monitor", to_handle(socket), endpoint, events);
}

/* The library's options are integers, or keys as text with their NUL. */
static int set_option(void *socket, int option, const void *value, size_t size)
{
    if (size != sizeof(int) && size != sizeof(int64_t))
        return CALL("sniy", "set", to_handle(socket), option, (const char *)value);
    long long number = size == sizeof(int) ? *(const int *)value : *(const int64_t *)value;
    return CALL("sniL", "set", to_handle(socket), option, number);
}

// NOLINTNEXTLINE(readability-non-const-parameter): the signature is ZeroMQ's
static int get_option(void *socket, int option, void *value, size_t *size)
{
    struct reply reply;
    int rc = call_backend(&reply, "sni", "get", to_handle(socket), option);
    if (*size == sizeof(int))
        *(int *)value = (int)reply.number;
    else
        *(int64_t *)value = reply.number;
    return rc;
}

/* The library waits for one socket at a time. */
static int poll_socket(zmq_pollitem_t *items, int count, long ms)
{
    struct reply reply;
    assert(count == 1);
    if (call_backend(&reply, "snli", "poll", to_handle(items->socket), ms, items->events) != 0)
        return -1;
    items->revents = (short)reply.number;
    return reply.number != 0;
}

/* ---- messages ---- */

static int send_data(void *socket, const void *data, size_t size, int flags)
{
    return CALL("sny#i", "send", to_handle(socket), data, (Py_ssize_t)size, flags) ? -1 : (int)size;
}

static struct reply get_contents(const zmq_msg_t *message)
{
    struct reply contents;
    memcpy(&contents, message, sizeof contents);
    return contents;
}

static int init_message(zmq_msg_t *message)
{
    *message = (zmq_msg_t){0};
    return 0;
}

static int close_message(zmq_msg_t *message)
{
    free(get_contents(message).data);
    return init_message(message);
}

static int receive_message(zmq_msg_t *message, void *socket, int flags)
{
    struct reply reply;
    if (call_backend(&reply, "sni", "receive", to_handle(socket), flags) != 0)
        return -1;
    close_message(message);
    memcpy(message, &reply, sizeof reply);
    return (int)reply.size;
}

static void *get_data(zmq_msg_t *message)
{
    return get_contents(message).data;
}

static size_t get_size(const zmq_msg_t *message)
{
    return get_contents(message).size;
}

static int has_more(const zmq_msg_t *message)
{
    return get_contents(message).number != 0;
}

/* ---- keys and errors ---- */

/* Copies the bytes that a method makes of a text. */
static int convert_text(const char *method, const char *text, void *out)
{
    struct reply reply;
    int rc = call_backend(&reply, "sy", method, text);
    if (reply.data) {
        memcpy(out, reply.data, reply.size);
        explicit_bzero(reply.data, reply.size);
    }
    free(reply.data);
    return rc;
}

static int find_public_key(char *public, const char *secret)
{
    return convert_text("find_public_key", secret, public);
}

static uint8_t *decode_z85(uint8_t *out, const char *text)
{
    return convert_text("decode_z85", text, out) == 0 ? out : NULL;
}

static int get_error(void)
{
    return last_error;
}

static const char *describe_error(int error)
{
    static _Thread_local char text[128];
    struct reply reply;
    call_backend(&reply, "si", "describe_error", error);
    snprintf(text, sizeof text, "%.*s", (int)reply.size, reply.data ? (char *)reply.data : "");
    free(reply.data);
    return text;
}

static const struct zmq_functions FUNCTIONS = {
    .zmq_close = close_object,
    .zmq_connect = connect_socket,
    .zmq_ctx_new = create_context,
    .zmq_ctx_term = close_object,
    .zmq_curve_public = find_public_key,
    .zmq_disconnect = disconnect_socket,
    .zmq_errno = get_error,
    .zmq_getsockopt = get_option,
    .zmq_msg_close = close_message,
    .zmq_msg_data = get_data,
    .zmq_msg_init = init_message,
    .zmq_msg_more = has_more,
    .zmq_msg_recv = receive_message,
    .zmq_msg_size = get_size,
    .zmq_poll = poll_socket,
    .zmq_send = send_data,
    .zmq_setsockopt = set_option,
    .zmq_socket = create_socket,
    .zmq_socket_monitor = monitor_socket,
    .zmq_strerror = describe_error,
    .zmq_z85_decode = decode_z85,
};

/* ---- the choice; _core.pyi documents these ---- */

static PyObject *load_zmq(PyObject *Py_UNUSED(module), PyObject *args)
{
    const char *path;
    struct err err;
    return PyArg_ParseTuple(args, "z", &path) ? PyBool_FromLong(zmq_load(path, &err) == 0) : NULL;
}

static PyObject *use_pyzmq(PyObject *Py_UNUSED(module), PyObject *call)
{
    if (!backend)
        backend = Py_NewRef(call);
    zmq_use(&FUNCTIONS);
    return Py_NewRef(Py_None);
}

PyMethodDef pyzmq_methods[] = {
    {"load_zmq", load_zmq, METH_VARARGS, NULL},
    {"use_pyzmq", use_pyzmq, METH_O, NULL},
    {NULL, NULL, 0, NULL},
};
