/* See core.h: properties of a job that warnings, figures and folders need. */
#include "client/python/core.h"

#include "client/library/crew.h"
#include "client/library/entry.h"
#include "client/library/internal.h"
#include "client/library/plan.h"
#include "client/plot/criterion.h"
#include "common/base/buf.h"
#include "common/executor/cause_query.h"
#include "common/executor/search_query.h"
#include "common/job/free_names.h"
#include "common/job/inputs.h"
#include "common/job/notation/name_list.h"
#include "common/job/notation/parameters.h"
#include "common/job/search_keys.h"
#include "common/job/usage.h"
#include "common/migration/migration.h"
#include "common/results/loaders.h"
#include "common/warnings/warning_list.h"
#include <string.h>

struct query {
    const char *job, *folder;
    Py_ssize_t length;
    unsigned long long point;
    int64_t deadline_ns; /* on the processor time of the thread; 0 if there is none */
    PyThreadState *thread;
    void (*answer)(struct query *q, const struct job *job);
    int (*answer_text)(struct query *q,
                       struct err *err); /* instead, if the job need not be valid */
    struct arena arena;                  /* holds the text */
    struct buf text;
    bool trace_decides;
    cause_set causes;
    size_t loader_start[LOADERS]; /* in the text */
    struct parameter_changes changes;
    struct edited_job edited;
    int is_stored;            /* see migration.h */
    struct buf outline;       /* see migration_translate */
    const struct job *parsed; /* for answer_text, instead of the text; may be NULL */
    struct warning_list warnings;
    struct err err;
};

static int parse_and_answer(void *arg, struct err *err)
{
    struct query *q = arg;
    struct job *job = NULL;
    const struct migration_input text = {q->job, (size_t)q->length, q->folder, .is_plan = true};
    if (q->answer_text != NULL ? q->answer_text(q, err) : migration_parse(text, &job, err))
        return -1;
    if (job != NULL)
        q->answer(q, job);
    buf_text(&q->text); /* it may move the block, which the arena must see */
    job_destroy(job);
    return 0;
}

static bool is_late(void *query)
{
    const struct query *q = query;
    return q->deadline_ns > 0 && crew_cpu_ns() > q->deadline_ns;
}

static int check_signals(void *query)
{
    struct query *q = query;
    PyEval_RestoreThread(q->thread);
    const int must_stop = PyErr_CheckSignals() != 0;
    q->thread = PyEval_SaveThread();
    return must_stop;
}

/* Returns whether the query was answered. An exception such as KeyboardInterrupt may be set. */
static bool run_query(struct query *q)
{
    struct entry entry;
    q->thread = PyEval_SaveThread();
    hillsweep_interrupt_set(check_signals, q);
    entry_begin(&entry, is_late, q);
    int rc = arena_run(&q->arena, parse_and_answer, q, &q->err);
    entry_end(&entry);
    hillsweep_interrupt_set(NULL, NULL);
    PyEval_RestoreThread(q->thread);
    return rc == 0;
}

static PyObject *run_text_query(struct query *q)
{
    const char *answer = run_query(q) ? (const char *)q->text.data : "";
    PyObject *text = PyErr_Occurred() == NULL ? PyUnicode_FromString(answer) : NULL;
    arena_fini(&q->arena);
    return text;
}

static void answer_causes(struct query *q, const struct job *job)
{
    cause_set causes[JOB_OUTPUTS_MAX];
    cause_query_run(job, q->point % job_points(job), NULL, causes);
    for (size_t k = 0; k < job->output_count; k++)
        q->causes |= causes[k];
}

static PyObject *find_causes(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct query q = {.answer = answer_causes};
    double seconds;
    if (!PyArg_ParseTuple(args, "s#sKd", &q.job, &q.length, &q.folder, &q.point, &seconds))
        return NULL;
    q.deadline_ns = crew_cpu_ns() + (int64_t)(1e9 * seconds);
    if (!run_query(&q) && is_late(&q))
        q.causes = CAUSE_NOT_SOUGHT;
    arena_fini(&q.arena);
    return PyErr_Occurred() == NULL ? PyLong_FromUnsignedLongLong(q.causes) : NULL;
}

static PyObject *get_last_causes(PyObject *Py_UNUSED(module), PyObject *Py_UNUSED(args))
{
    return PyLong_FromUnsignedLongLong(plan_get_last_causes());
}

static int write_causes(void *query, struct err *Py_UNUSED(err))
{
    struct query *q = query;
    cause_describe(q->causes, &q->text);
    buf_text(&q->text);
    return 0;
}

static PyObject *describe_causes(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct query q = {0};
    if (!PyArg_ParseTuple(args, "K", &q.causes))
        return NULL;
    PyObject *text = arena_run(&q.arena, write_causes, &q, NULL) == 0
                         ? PyUnicode_FromString((const char *)q.text.data)
                         : PyErr_NoMemory();
    arena_fini(&q.arena);
    return text;
}

static PyObject *select_underflow(PyObject *Py_UNUSED(module), PyObject *args)
{
    unsigned long long causes;
    if (!PyArg_ParseTuple(args, "K", &causes))
        return NULL;
    return PyLong_FromUnsignedLongLong(causes & CAUSE_UNDERFLOW);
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

static void answer_loaders(struct query *q, const struct job *job)
{
    for (unsigned i = 0; i < LOADERS; i++) {
        q->loader_start[i] = q->text.len;
        loader_text(i, job, &q->text);
        buf_add(&q->text, "", 1);
    }
}

static PyObject *format_loaders(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct query q = {.answer = answer_loaders};
    if (!PyArg_ParseTuple(args, "s#s", &q.job, &q.length, &q.folder))
        return NULL;
    PyObject *scripts = run_query(&q) ? PyDict_New() : NULL;
    for (unsigned i = 0; scripts != NULL && i < LOADERS; i++) {
        PyObject *text = PyUnicode_FromString((const char *)q.text.data + q.loader_start[i]);
        if (text == NULL || PyDict_SetItemString(scripts, loader_name(i), text) != 0)
            Py_CLEAR(scripts);
        Py_XDECREF(text);
    }
    arena_fini(&q.arena);
    if (scripts == NULL && PyErr_Occurred() == NULL)
        PyErr_SetString(PyExc_RuntimeError, "the job could not be read a second time");
    return scripts;
}

/* Empties the index. */
static void answer_with_names(struct query *q, struct name_index *names)
{
    for (size_t i = 0; i < names->count; i++)
        buf_printf(&q->text, "%s ", name_index_get(names, i));
    name_index_fini(names);
}

static int answer_free_names(struct query *q, struct err *Py_UNUSED(err))
{
    struct name_index names = {0};
    job_list_free_names(q->job, (size_t)q->length, q->folder, &names);
    answer_with_names(q, &names);
    return 0;
}

static PyObject *list_free_names(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct query q = {.answer_text = answer_free_names};
    if (!PyArg_ParseTuple(args, "s#s", &q.job, &q.length, &q.folder))
        return NULL;
    return run_text_query(&q);
}

static int answer_start_names(struct query *q, struct err *Py_UNUSED(err))
{
    struct name_index names = {0};
    usage_list_start_names(q->job, (size_t)q->length, &names);
    answer_with_names(q, &names);
    return 0;
}

static PyObject *list_start_names(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct query q = {.answer_text = answer_start_names};
    return PyArg_ParseTuple(args, "s#", &q.job, &q.length) ? run_text_query(&q) : NULL;
}

/* Returns NULL. The error has no place, since the user does not see the text. */
static PyObject *raise_refusal(struct query *q)
{
    struct hillsweep_error error;
    q->err.code = q->err.code == ERR_USAGE ? ERR_JOB_REFUSED : q->err.code;
    q->err.line = q->err.column = 0;
    result_give(-1, &q->err, &error);
    return raise_error(&error);
}

static int answer_names(struct query *q, struct err *err)
{
    return name_list_format(q->job, (size_t)q->length, &q->text, err);
}

static PyObject *list_names(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct query q = {.answer_text = answer_names};
    if (!PyArg_ParseTuple(args, "s#", &q.job, &q.length))
        return NULL;
    PyObject *text = run_query(&q) && PyErr_Occurred() == NULL
                         ? PyUnicode_FromString((const char *)q.text.data)
                         : raise_refusal(&q);
    arena_fini(&q.arena);
    return text;
}

static int answer_edited(struct query *q, struct err *err)
{
    if (parameters_set(q->job, (size_t)q->length, &q->changes, &q->edited, err) != 0)
        return -1;
    buf_text(&q->edited.text);
    buf_text(&q->edited.warning);
    return 0;
}

static PyObject *set_parameters(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct query q = {.answer_text = answer_edited, .changes.is_incomplete = true};
    int rewrites;
    if (!PyArg_ParseTuple(args, "s#ssp", &q.job, &q.length, &q.changes.values, &q.changes.removed,
                          &rewrites))
        return NULL;
    q.changes.keeps_notation = !rewrites;
    PyObject *answer =
        run_query(&q) && PyErr_Occurred() == NULL
            ? Py_BuildValue("sOs", q.edited.text.data, q.edited.is_rewritten ? Py_True : Py_False,
                            q.edited.warning.data)
            : raise_refusal(&q);
    arena_fini(&q.arena);
    return answer;
}

static int answer_translation(struct query *q, struct err *err)
{
    const struct migration_input text = {q->job, (size_t)q->length, q->folder,
                                         .is_stored = q->is_stored, .is_plan = true};
    if (migration_translate(text, &q->text, &q->outline, err) != 0)
        return -1;
    buf_text(&q->outline);
    return 0;
}

static PyObject *translate(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct query q = {.answer_text = answer_translation};
    if (!PyArg_ParseTuple(args, "s#sp", &q.job, &q.length, &q.folder, &q.is_stored))
        return NULL;
    PyObject *answer = run_query(&q) && PyErr_Occurred() == NULL
                           ? Py_BuildValue("ss", q.text.data, q.outline.data)
                           : raise_refusal(&q);
    arena_fini(&q.arena);
    return answer;
}

static int answer_input(struct query *q, struct err *Py_UNUSED(err))
{
    inputs_add_path(&q->text, q->job);
    return 0;
}

static PyObject *describe_input(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct query q = {.answer_text = answer_input};
    return PyArg_ParseTuple(args, "y", &q.job) ? run_text_query(&q) : NULL;
}

static int answer_is_stored(struct query *q, struct err *Py_UNUSED(err))
{
    q->is_stored = migration_is_stored_file(q->folder, q->job);
    return 0;
}

static PyObject *is_stored_file(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct query q = {.answer_text = answer_is_stored};
    if (!PyArg_ParseTuple(args, "ss", &q.folder, &q.job))
        return NULL;
    run_query(&q);
    arena_fini(&q.arena);
    return PyErr_Occurred() == NULL ? PyBool_FromLong(q.is_stored) : NULL;
}

/* The subjects of the warnings belong to the job, so that stays in the arena. */
static int answer_warnings(struct query *q, struct err *err)
{
    struct job *job = NULL;
    const struct migration_input text = {q->job, (size_t)q->length, .folder = q->folder};
    if (q->parsed == NULL && migration_parse(text, &job, err) != 0)
        return -1;
    q->warnings = warning_list_find(job != NULL ? job : q->parsed);
    return 0;
}

static PyObject *run_warning_query(struct query *q)
{
    q->answer_text = answer_warnings;
    const size_t count = run_query(q) ? q->warnings.count : 0;
    PyObject *list = PyErr_Occurred() == NULL ? PyList_New(0) : NULL;
    for (size_t i = 0; list != NULL && i < count; i++) {
        const struct warning *w = &q->warnings.item[i];
        PyObject *text = PyUnicode_DecodeUTF8(w->text, (Py_ssize_t)strlen(w->text), "replace");
        append_item(&list, Py_BuildValue("ssN", w->kind, w->subject, text));
    }
    arena_fini(&q->arena);
    return list;
}

PyObject *list_warnings_of(const struct job *job)
{
    return run_warning_query(&(struct query){.parsed = job});
}

static PyObject *list_warnings(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct query q = {0};
    return PyArg_ParseTuple(args, "s#s", &q.job, &q.length, &q.folder) ? run_warning_query(&q)
                                                                       : NULL;
}

/* _core.pyi documents them. */
PyMethodDef job_query_methods[] = {
    {"find_causes", find_causes, METH_VARARGS, NULL},
    {"get_last_causes", get_last_causes, METH_NOARGS, NULL},
    {"select_underflow", select_underflow, METH_VARARGS, NULL},
    {"describe_causes", describe_causes, METH_VARARGS, NULL},
    {"describe_input", describe_input, METH_VARARGS, NULL},
    {"explain_missing", explain_missing, METH_VARARGS, NULL},
    {"format_loaders", format_loaders, METH_VARARGS, NULL},
    {"is_stored_file", is_stored_file, METH_VARARGS, NULL},
    {"list_free_names", list_free_names, METH_VARARGS, NULL},
    {"list_names", list_names, METH_VARARGS, NULL},
    {"list_start_names", list_start_names, METH_VARARGS, NULL},
    {"list_warnings", list_warnings, METH_VARARGS, NULL},
    {"set_parameters", set_parameters, METH_VARARGS, NULL},
    {"trace_decides", trace_decides, METH_VARARGS, NULL},
    {"translate", translate, METH_VARARGS, NULL},
    {NULL, NULL, 0, NULL},
};
