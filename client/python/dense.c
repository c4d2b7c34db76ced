/* See dense.h. */
#include "client/python/dense.h"

#include "common/base/extremes.h"
#include "common/base/search.h"
#include "common/model/model.h"
#include "common/solver/method/track.h"
#include <math.h>
#include <string.h>

#define TRACK_CAPSULE "hillsweep.track"

#define NOISE_MAX   1e-3  /* of a variable; the solver's error is smooth within a step */
#define ROUNDING    1e-12 /* of a variable's peak; it stands for an error that is not estimated */
#define COARSE_TAIL 0.01  /* of a variable; an interval with a larger tail gets COARSE_PARTS */

enum { FINE_PARTS = 2, COARSE_PARTS = 5 };

static size_t count_doubles(const Py_buffer *view)
{
    return (size_t)view->len / sizeof(double);
}

/* Releases the views. Returns the answer, or NULL with an exception if their sizes were invalid. */
static PyObject *finish_call(Py_buffer *view, size_t count, bool is_valid, bool answer)
{
    while (count > 0)
        PyBuffer_Release(&view[--count]);
    return is_valid ? PyBool_FromLong(answer)
                    : PyErr_Format(PyExc_ValueError, "the sizes of the arrays do not match");
}

/* ---- the steps of an integration ---- */

struct track *dense_get_track(PyObject *capsule)
{
    return PyCapsule_GetPointer(capsule, TRACK_CAPSULE);
}

static void destroy_track(PyObject *capsule)
{
    track_destroy(dense_get_track(capsule));
}

static PyObject *create_track(PyObject *Py_UNUSED(module), PyObject *Py_UNUSED(unused))
{
    struct track *track = track_create();
    PyObject *capsule =
        track != NULL ? PyCapsule_New(track, TRACK_CAPSULE, destroy_track) : PyErr_NoMemory();
    if (capsule == NULL)
        track_destroy(track);
    return capsule;
}

static PyObject *list_steps(PyObject *Py_UNUSED(module), PyObject *capsule)
{
    const struct track *track = dense_get_track(capsule);
    if (track == NULL)
        return NULL;
    const size_t count = track_count_steps(track);
    PyObject *bytes = PyBytes_FromStringAndSize(NULL, (Py_ssize_t)(2 * count * sizeof(double)));
    for (size_t k = 0; bytes != NULL && k < count; k++) {
        const double ends[] = {track_find_step(track, k)->start, track_find_step(track, k)->end};
        memcpy(PyBytes_AsString(bytes) + k * sizeof ends, ends, sizeof ends);
    }
    return bytes;
}

PyObject *dense_list_events(const struct model *m, PyObject *capsule)
{
    const struct track *track = dense_get_track(capsule);
    if (track == NULL)
        return NULL;
    if (track->is_full || track_count_steps(track) == 0)
        Py_RETURN_NONE;
    const size_t *event = (const void *)track->events.data;
    const double *time = (const void *)track->times.data;
    PyObject *list = PyList_New(0);
    for (size_t k = 0; k < track->events.len / sizeof *event; k++, time += 2)
        if (event[k] < m->event_count) /* a method may add events of its own */
            append_item(&list, Py_BuildValue("(sdd)", m->event[event[k]].name, time[0], time[1]));
    return list;
}

static PyObject *sample_track(PyObject *Py_UNUSED(module), PyObject *args)
{
    enum { TIMES, VALUES, ERRORS, VIEWS };
    PyObject *capsule;
    Py_buffer v[VIEWS];
    if (!PyArg_ParseTuple(args, "Oy*w*w*", &capsule, &v[TIMES], &v[VALUES], &v[ERRORS]))
        return NULL;
    const struct track *track = dense_get_track(capsule);
    const size_t count = count_doubles(&v[TIMES]);
    const bool is_valid = track != NULL && v[VALUES].len == 2 * v[ERRORS].len;
    const bool is_covered = is_valid && count_doubles(&v[VALUES]) == track->states * count &&
                            track_sample(track, v[TIMES].buf, count, v[VALUES].buf, v[ERRORS].buf);
    return finish_call(v, VIEWS, is_valid, is_covered);
}

/* ---- the convergence of Chebyshev series ---- */

/* One variable at the nodes of all intervals. Adjacent intervals share a node. */
struct samples {
    size_t intervals, degree;
    size_t width;         /* doubles in a value: 2 if it is complex */
    const double *weight; /* [2][degree + 1] of the values in the last two coefficients */
    const double *value;  /* [node][width] */
    const float *error;   /* [node] NaN under local error control */
    const double *misfit; /* [interval] a known deviation of the series */
    double tolerance, atol;
};

static double find_modulus(const double *x, size_t width)
{
    return width == 1 ? fabs(x[0]) : hypot(x[0], x[1]);
}

/* Returns the sum of the moduli of the last two coefficients. */
static double measure_tail(const struct samples *s, size_t interval)
{
    const double *x = s->value + interval * s->degree * s->width;
    double before[2] = {0}, last[2] = {0};
    for (size_t part = 0; part < s->width; part++)
        for (size_t j = 0; j <= s->degree; j++) {
            before[part] += s->weight[j] * x[j * s->width + part];
            last[part] += s->weight[s->degree + 1 + j] * x[j * s->width + part];
        }
    return find_modulus(before, s->width) + find_modulus(last, s->width);
}

/* Raises parts[interval] to what the variable needs, and returns whether it needs any splitting. An
 * interval with an undefined value is not split. */
static bool raise_parts(const struct samples *s, uint8_t *parts)
{
    bool needs_splitting = false;
    double peak = 0;
    for (size_t j = 0; j <= s->intervals * s->degree; j++)
        peak = find_greater(find_modulus(s->value + j * s->width, s->width), peak);
    for (size_t k = 0; k < s->intervals; k++) {
        double size = 0, error = 0;
        for (size_t j = k * s->degree; j <= (k + 1) * s->degree; j++) {
            size = find_greater(find_modulus(s->value + j * s->width, s->width), size);
            error = find_greater(isnan(s->error[j]) ? ROUNDING * peak : (double)s->error[j], error);
        }
        const double allowed = s->tolerance * size + s->atol + find_lesser(error, NOISE_MAX * size);
        const double excess = find_greater(s->misfit[k], measure_tail(s, k)) - allowed;
        if (excess > 0 && parts[k] < COARSE_PARTS)
            parts[k] = excess > COARSE_TAIL * size ? COARSE_PARTS : FINE_PARTS;
        needs_splitting |= excess > 0;
    }
    return needs_splitting;
}

static PyObject *count_parts(PyObject *Py_UNUSED(module), PyObject *args)
{
    enum { VALUES, ERRORS, MISFITS, WEIGHTS, ATOL, PARTS, VIEWS };
    Py_buffer v[VIEWS];
    struct samples s;
    if (!PyArg_ParseTuple(args, "y*y*y*y*dy*w*", &v[VALUES], &v[ERRORS], &v[MISFITS], &v[WEIGHTS],
                          &s.tolerance, &v[ATOL], &v[PARTS]))
        return NULL;
    s.intervals = (size_t)v[PARTS].len;
    s.degree = count_doubles(&v[WEIGHTS]) / 2 - 1;
    s.width = v[VALUES].len > 2 * v[ERRORS].len ? 2 : 1;
    s.weight = v[WEIGHTS].buf;
    const size_t variables = count_doubles(&v[ATOL]), nodes = s.intervals * s.degree + 1;
    const bool is_valid = count_doubles(&v[WEIGHTS]) >= 2 &&
                          count_doubles(&v[VALUES]) == variables * nodes * s.width &&
                          (size_t)v[ERRORS].len == variables * nodes * sizeof(float) &&
                          count_doubles(&v[MISFITS]) == variables * s.intervals;
    bool needs_splitting = false;
    memset(v[PARTS].buf, 1, s.intervals);
    for (size_t i = 0; is_valid && i < variables; i++) {
        s.value = (const double *)v[VALUES].buf + i * nodes * s.width;
        s.error = (const float *)v[ERRORS].buf + i * nodes;
        s.misfit = (const double *)v[MISFITS].buf + i * s.intervals;
        s.atol = ((const double *)v[ATOL].buf)[i];
        needs_splitting |= raise_parts(&s, v[PARTS].buf);
    }
    return finish_call(v, VIEWS, is_valid, needs_splitting);
}

/* ---- the values of Chebyshev series ---- */

/* Returns the interval that contains the time, or else the nearest one. */
static size_t find_interval(const double *end, size_t count, double t)
{
    return SEARCH_FIRST(1, count, i, end[i] <= t) - 1;
}

/* Clenshaw's recurrence. */
static double sum_terms(const double *coefficient, size_t terms, double x)
{
    double sum = 0, previous = 0;
    for (size_t j = terms; j-- > 1;) {
        const double next = coefficient[j] - previous + 2 * x * sum;
        previous = sum;
        sum = next;
    }
    return coefficient[0] - previous + x * sum;
}

static PyObject *sum_series(PyObject *Py_UNUSED(module), PyObject *args)
{
    enum { ENDS, SERIES, TIMES, VALUES, VIEWS };
    Py_buffer v[VIEWS];
    Py_ssize_t shape[3];
    if (!PyArg_ParseTuple(args, "y*y*(nnn)y*w*", &v[ENDS], &v[SERIES], &shape[0], &shape[1],
                          &shape[2], &v[TIMES], &v[VALUES]))
        return NULL;
    const size_t variables = (size_t)shape[0], intervals = (size_t)shape[1];
    const size_t terms = (size_t)shape[2], count = count_doubles(&v[TIMES]);
    const bool is_valid = v[SERIES].len > 0 && count_doubles(&v[ENDS]) == intervals + 1 &&
                          count_doubles(&v[SERIES]) == variables * intervals * terms &&
                          count_doubles(&v[VALUES]) == variables * count;
    const double *end = v[ENDS].buf, *series = v[SERIES].buf, *t = v[TIMES].buf;
    double *value = v[VALUES].buf;
    bool is_inside = true;
    for (size_t j = 0; is_valid && j < count; j++) {
        const size_t k = find_interval(end, intervals, t[j]);
        const double width = end[k + 1] - end[k];
        const double x = 2 * (t[j] - end[k]) / (width > 0 ? width : 1) - 1;
        const double nearest = find_lesser(1, find_greater(-1, x));
        is_inside &= x == nearest;
        for (size_t i = 0; i < variables; i++)
            value[i * count + j] = sum_terms(series + (i * intervals + k) * terms, terms, nearest);
    }
    return finish_call(v, VIEWS, is_valid, is_inside);
}

PyMethodDef dense_methods[] = {
    {"create_track", create_track, METH_NOARGS, NULL},
    {"list_steps", list_steps, METH_O, NULL},
    {"sample_track", sample_track, METH_VARARGS, NULL},
    {"count_parts", count_parts, METH_VARARGS, NULL},
    {"sum_series", sum_series, METH_VARARGS, NULL},
    {NULL, NULL, 0, NULL},
};
