/* See core.h: connections to brokers. */
#include "client/python/core.h"

#include "client/library/broker.h"
#include <stdbool.h>

struct broker {
    PyObject_HEAD
    struct hillsweep_broker *broker;
};

static PyObject *broker_new(PyTypeObject *type, PyObject *args, PyObject *Py_UNUSED(kwargs))
{
    const char *endpoint, *keys;
    struct hillsweep_broker *broker;
    struct hillsweep_error error;
    int rc;
    if (!PyArg_ParseTuple(args, "zz", &endpoint, &keys))
        return NULL;
    Py_BEGIN_ALLOW_THREADS
    rc = hillsweep_broker_open(endpoint, keys, NULL, &broker, &error);
    Py_END_ALLOW_THREADS
    if (rc != 0 || PyErr_Occurred()) {
        hillsweep_broker_close(broker);
        return raise_error(&error);
    }
    allocfunc allocate = (allocfunc)PyType_GetSlot(type, Py_tp_alloc);
    struct broker *self = (struct broker *)allocate(type, 0);
    if (self)
        self->broker = broker;
    else
        hillsweep_broker_close(broker);
    return (PyObject *)self;
}

static void broker_dealloc(PyObject *self)
{
    PyTypeObject *type = Py_TYPE(self);
    hillsweep_broker_close(((struct broker *)self)->broker);
    ((freefunc)PyType_GetSlot(type, Py_tp_free))(self);
    Py_DECREF(type);
}

/* An exception such as KeyboardInterrupt may have ended a call to pyzmq halfway (pyzmq.c). The next
 * request then starts with a new connection. */
static bool has_succeeded(struct hillsweep_broker *broker, int rc)
{
    if (!PyErr_Occurred())
        return rc == 0;
    hillsweep_broker_disconnect(broker);
    return false;
}

static PyObject *broker_submit(PyObject *self, PyObject *args)
{
    struct hillsweep_broker *broker = ((struct broker *)self)->broker;
    const char *job, *folder, *labels, *status;
    struct hillsweep_error error;
    Py_ssize_t length;
    unsigned source;
    struct reuse_folder reused = {};
    unsigned long long uid;
    int priority, may_continue, rc;
    if (!PyArg_ParseTuple(args, "s#ziIKpz|ss", &job, &length, &folder, &priority, &source, &uid,
                          &may_continue, &labels, &reused.path, &reused.label))
        return NULL;
    const struct broker_options options = {priority, source, uid, may_continue != 0, labels, reused};
    Py_BEGIN_ALLOW_THREADS
    rc = broker_submit_with(broker, job, (size_t)length, folder, &options, &status, &error);
    Py_END_ALLOW_THREADS
    return has_succeeded(broker, rc) ? PyUnicode_FromString(status) : raise_error(&error);
}

static PyObject *broker_ask(PyObject *self, PyObject *args)
{
    struct hillsweep_broker *broker = ((struct broker *)self)->broker;
    const char *request, *object, *answer;
    struct hillsweep_error error;
    int rc;
    if (!PyArg_ParseTuple(args, "ss", &request, &object))
        return NULL;
    Py_BEGIN_ALLOW_THREADS
    rc = hillsweep_broker_ask(broker, request, object, &answer, &error);
    Py_END_ALLOW_THREADS
    return has_succeeded(broker, rc) ? PyUnicode_FromString(answer) : raise_error(&error);
}

static PyObject *broker_read(PyObject *self, PyObject *args)
{
    struct hillsweep_broker *broker = ((struct broker *)self)->broker;
    const char *file;
    unsigned job;
    unsigned long long offset;
    struct hillsweep_error error;
    Py_buffer view;
    size_t got;
    int rc;
    if (!PyArg_ParseTuple(args, "IsKw*", &job, &file, &offset, &view))
        return NULL;
    Py_BEGIN_ALLOW_THREADS
    rc = hillsweep_broker_read(broker, job, file, offset, (size_t)view.len, view.buf, &got, &error);
    Py_END_ALLOW_THREADS
    PyBuffer_Release(&view);
    return has_succeeded(broker, rc) ? PyLong_FromSize_t(got) : raise_error(&error);
}

static PyObject *broker_disconnect(PyObject *self, PyObject *Py_UNUSED(unused))
{
    Py_BEGIN_ALLOW_THREADS
    hillsweep_broker_disconnect(((struct broker *)self)->broker);
    Py_END_ALLOW_THREADS
    Py_RETURN_NONE;
}

static PyMethodDef broker_methods[] = {
    {"disconnect", broker_disconnect, METH_NOARGS, NULL},
    {"submit", broker_submit, METH_VARARGS, NULL},
    {"ask", broker_ask, METH_VARARGS, NULL},
    {"read", broker_read, METH_VARARGS, NULL},
    {NULL, NULL, 0, NULL},
};

static PyType_Slot broker_slots[] = {
    {Py_tp_new, (void *)broker_new},
    {Py_tp_dealloc, (void *)broker_dealloc},
    {Py_tp_methods, broker_methods},
    {0, NULL},
};

PyType_Spec broker_spec = {
    .name = "hillsweep._core.Broker",
    .basicsize = sizeof(struct broker),
    .flags = Py_TPFLAGS_DEFAULT | Py_TPFLAGS_IMMUTABLETYPE,
    .slots = broker_slots,
};
