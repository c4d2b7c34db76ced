/* See core.h: prepares a job for the page of Chart.explore. */
#include "client/python/core.h"

#include "client/library/entry.h"
#include "client/library/internal.h"
#include "common/base/buf.h"
#include "common/job/page_job.h"

#include <string.h>

struct formatting {
    const struct job *job;
    const char *written;
    struct buf text, omitted;
};

static int write_canonical(void *arg, struct err *err)
{
    struct formatting *f = arg;
    (void)err;
    job_format(f->job, &f->text);
    return 0;
}

static int write_page(void *arg, struct err *err)
{
    struct formatting *f = arg;
    if (page_job_check(f->job, err) != 0)
        return -1;
    page_job_format_written(f->job, f->written, &f->text);
    page_job_list_omitted(f->job, &f->omitted);
    buf_text(&f->omitted);
    return 0;
}

/* Returns the text that `write` makes of a job, and the names of the outputs that it omits. */
static PyObject *format_job(PyObject *args, int (*write)(void *, struct err *))
{
    struct formatting f = {0};
    const char *folder;
    struct hillsweep_plan *plan;
    struct hillsweep_error error;
    if (!PyArg_ParseTuple(args, "ss", &f.written, &folder))
        return NULL;
    PyThreadState *state = PyEval_SaveThread();
    int rc = hillsweep_plan_create(f.written, strlen(f.written), folder, &plan, &error);
    PyEval_RestoreThread(state);
    if (rc != 0)
        return raise_error(&error);
    struct arena arena = {0};
    struct entry entry;
    struct err err;
    f.job = plan->job;
    entry_begin(&entry, NULL, NULL);
    rc = result_give(arena_run(&arena, write, &f, &err), &err, &error);
    entry_end(&entry);
    PyObject *text =
        rc != 0 ? raise_error(&error)
                : Py_BuildValue("(s#s)", f.text.data, (Py_ssize_t)f.text.len, f.omitted.data);
    arena_fini(&arena);
    hillsweep_plan_destroy(plan);
    return text;
}

static PyObject *format_page(PyObject *Py_UNUSED(module), PyObject *args)
{
    return format_job(args, write_page);
}

static PyObject *format_canonical(PyObject *Py_UNUSED(module), PyObject *args)
{
    PyObject *both = format_job(args, write_canonical);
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
