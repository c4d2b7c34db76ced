/* See core.h: prepares a job for the page of Chart.explore. */
#include "client/python/core.h"

#include "client/library/entry.h"
#include "client/library/internal.h"
#include "common/base/buf.h"
#include "common/job/page_outputs.h"
#include "common/job/parameter_table.h"
#include "common/job/search_keys.h"

struct formatting {
    const struct job *job;
    struct buf text, omitted;
};

static int format_job(void *arg, struct err *err)
{
    struct formatting *f = arg;
    (void)err;
    page_outputs_format_job(f->job, &f->text);
    page_outputs_list_omitted(f->job, &f->omitted);
    buf_text(&f->omitted);
    return 0;
}

/* Returns the canonical text, which holds the tables of data files instead of their names, and
 * the names of the outputs that it omits. */
static PyObject *make_canonical(const struct job *job)
{
    struct formatting f = {.job = job};
    struct arena arena = {0};
    struct entry entry;
    entry_begin(&entry, NULL, NULL);
    int rc = arena_run(&arena, format_job, &f, NULL);
    entry_end(&entry);
    if (rc != 0)
        return PyErr_NoMemory();
    PyObject *text = Py_BuildValue("(s#s)", f.text.data, (Py_ssize_t)f.text.len, f.omitted.data);
    arena_fini(&arena);
    return text;
}

static PyObject *format_page(PyObject *Py_UNUSED(module), PyObject *args)
{
    const char *job, *folder;
    Py_ssize_t length;
    struct hillsweep_plan *plan;
    struct hillsweep_error error;
    if (!PyArg_ParseTuple(args, "s#s", &job, &length, &folder))
        return NULL;
    PyThreadState *state = PyEval_SaveThread();
    int rc = hillsweep_plan_create(job, (size_t)length, folder, &plan, &error);
    PyEval_RestoreThread(state);
    struct err err;
    if (rc == 0 && (parameter_table_refuse(plan->job, "the web page", &err) != 0 ||
                    job_refuse_carry(plan->job, "the web page", &err) != 0 ||
                    page_outputs_check(plan->job, &err) != 0))
        rc = result_give(-1, &err, &error);
    PyObject *text = rc == 0 ? make_canonical(plan->job) : raise_error(&error);
    hillsweep_plan_destroy(plan);
    return text;
}

static PyObject *format_canonical(PyObject *module, PyObject *args)
{
    PyObject *both = format_page(module, args);
    PyObject *text = both != NULL ? PySequence_GetItem(both, 0) : NULL;
    Py_XDECREF(both);
    return text;
}

/* _core.pyi documents them. */
PyMethodDef page_methods[] = {
    {"format_canonical", format_canonical, METH_VARARGS, NULL},
    {"format_page", format_page, METH_VARARGS, NULL},
    {NULL, NULL, 0, NULL},
};
