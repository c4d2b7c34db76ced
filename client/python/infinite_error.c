/* See core.h: the causes that the warning about infinite errors names. */
#include "client/python/core.h"

#include "client/library/entry.h"
#include "common/base/buf.h"
#include "common/job/infinite_error.h"

struct explanation {
    const char *job, *folder;
    Py_ssize_t length;
    unsigned long long outputs;
    struct buf text;
};

static int explain(void *arg, struct err *err)
{
    struct explanation *e = arg;
    struct job *job;
    if (job_parse_plan(e->job, (size_t)e->length, e->folder, &job, err) != 0)
        return -1;
    infinite_error_explain(job, e->outputs, &e->text);
    job_destroy(job);
    return 0;
}

static PyObject *explain_infinite_errors(PyObject *module, PyObject *args)
{
    struct explanation e = {0};
    struct arena arena = {0};
    struct entry entry;
    struct err err = {0};
    (void)module;
    if (!PyArg_ParseTuple(args, "s#sK", &e.job, &e.length, &e.folder, &e.outputs))
        return NULL;
    PyThreadState *state = PyEval_SaveThread();
    entry_begin(&entry, NULL, NULL);
    int rc = arena_run(&arena, explain, &e, &err);
    entry_end(&entry);
    PyEval_RestoreThread(state);
    if (PyErr_Occurred() != NULL) { /* such as KeyboardInterrupt */
        arena_fini(&arena);
        return NULL;
    }
    PyObject *text = PyUnicode_FromString(rc == 0 ? buf_text(&e.text) : "");
    arena_fini(&arena);
    return text;
}

/* _core.pyi documents it. */
PyMethodDef infinite_error_methods[] = {
    {"explain_infinite_errors", explain_infinite_errors, METH_VARARGS, NULL},
    {NULL, NULL, 0, NULL},
};
