/* See core.h: properties of a job that warnings and figures need. */
#include "client/python/core.h"

#include "client/library/entry.h"
#include "client/plot/criterion.h"
#include "common/base/buf.h"
#include "common/executor/search_query.h"
#include "common/job/infinite_error.h"
#include "common/job/search_keys.h"

struct query {
    const char *job, *folder;
    Py_ssize_t length;
    const char *is_infinite; /* [output_count] flags */
    Py_ssize_t output_count;
    void (*answer)(struct query *q, const struct job *job);
    struct arena arena; /* holds the text */
    struct buf text;
    bool trace_decides;
};

static int parse_and_answer(void *arg, struct err *err)
{
    struct query *q = arg;
    struct job *job;
    if (job_parse_plan(q->job, (size_t)q->length, q->folder, &job, err) != 0)
        return -1;
    q->answer(q, job);
    buf_text(&q->text); /* it may move the block, which the arena must see */
    job_destroy(job);
    return 0;
}

/* Returns whether the query was answered. An exception such as KeyboardInterrupt may be set. */
static bool run_query(struct query *q)
{
    struct entry entry;
    struct err err = {0};
    PyThreadState *state = PyEval_SaveThread();
    entry_begin(&entry, NULL, NULL);
    int rc = arena_run(&q->arena, parse_and_answer, q, &err);
    entry_end(&entry);
    PyEval_RestoreThread(state);
    return rc == 0;
}

static PyObject *run_text_query(struct query *q)
{
    const char *answer = run_query(q) ? (const char *)q->text.data : "";
    PyObject *text = PyErr_Occurred() == NULL ? PyUnicode_FromString(answer) : NULL;
    arena_fini(&q->arena);
    return text;
}

static void answer_infinite_errors(struct query *q, const struct job *job)
{
    size_t outputs[JOB_OUTPUTS_MAX] = {0}, count = 0;
    for (size_t k = 0; k < job->output_count && k < (size_t)q->output_count; k++)
        if (q->is_infinite[k] != 0)
            outputs[count++] = k;
    infinite_error_explain(job, outputs, count, &q->text);
}

static PyObject *explain_infinite_errors(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct query q = {.answer = answer_infinite_errors};
    if (!PyArg_ParseTuple(args, "s#sy#", &q.job, &q.length, &q.folder, &q.is_infinite,
                          &q.output_count))
        return NULL;
    return run_text_query(&q);
}

static void answer_missing(struct query *q, const struct job *job)
{
    double coordinates[JOB_AXES_MAX];
    if (!job_has_unknowns(job) || job->points != NULL)
        return;
    for (size_t i = 0; i < job->axis_count; i++)
        coordinates[i] = job->axis[i].values.values[0];
    search_query_explain(job, coordinates, &q->text);
}

static PyObject *explain_missing(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct query q = {.answer = answer_missing};
    if (!PyArg_ParseTuple(args, "s#s", &q.job, &q.length, &q.folder))
        return NULL;
    return run_text_query(&q);
}

static void answer_trace(struct query *q, const struct job *job)
{
    q->trace_decides = criterion_trace_decides(job);
}

static PyObject *trace_decides(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct query q = {.answer = answer_trace, .folder = "."};
    if (!PyArg_ParseTuple(args, "s#", &q.job, &q.length))
        return NULL;
    bool decides = run_query(&q) && q.trace_decides;
    arena_fini(&q.arena);
    return PyErr_Occurred() == NULL ? PyBool_FromLong(decides) : NULL;
}

/* _core.pyi documents them. */
PyMethodDef job_query_methods[] = {
    {"explain_infinite_errors", explain_infinite_errors, METH_VARARGS, NULL},
    {"explain_missing", explain_missing, METH_VARARGS, NULL},
    {"trace_decides", trace_decides, METH_VARARGS, NULL},
    {NULL, NULL, 0, NULL},
};
