/* Lets the tests see which methods have done the work of a call. */
#include "client/python/core.h"

#include "common/solver/method/work_tally.h"

/* Takes `value`, which may be NULL. Releases and clears *dictionary after a failure. */
static void set_item(PyObject **dictionary, const char *key, PyObject *value)
{
    if (value == NULL || PyDict_SetItemString(*dictionary, key, value) != 0)
        Py_CLEAR(*dictionary);
    Py_XDECREF(value);
}

static PyObject *convert_work(const struct method_work *w)
{
    PyObject *deferrals = PyDict_New();
    for (size_t i = 0; deferrals != NULL && i < w->reason_count; i++)
        set_item(&deferrals, w->deferral[i].reason,
                 PyLong_FromUnsignedLongLong(w->deferral[i].count));
    return Py_BuildValue("LLLN", (long long)w->counts.finished, (long long)w->counts.attempts,
                         (long long)w->counts.steps, deferrals);
}

static PyObject *count_work(PyObject *Py_UNUSED(module), PyObject *function)
{
    struct work_tally tally = {0};
    struct work_tally *previous = work_tally_request(&tally);
    PyObject *result = PyObject_CallNoArgs(function);
    work_tally_request(previous);
    if (result == NULL)
        return NULL;
    PyObject *methods = PyDict_New();
    for (size_t i = 0; methods != NULL && i < tally.count; i++)
        set_item(&methods, tally.method[i].method, convert_work(&tally.method[i]));
    return Py_BuildValue("NN", result, methods);
}

/* _core.pyi documents it. */
PyMethodDef work_methods[] = {
    {"count_work", count_work, METH_O, NULL},
    {NULL, NULL, 0, NULL},
};
