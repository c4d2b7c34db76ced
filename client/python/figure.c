/* See core.h: the layout, colours, ticks, boundaries and labels of `hillsweep plot`, so that
 * Chart.plot draws the same figure with matplotlib. Arrays are passed as the bytes of doubles. */
#include "client/python/core.h"

#include "client/plot/axis.h"
#include "client/plot/bins.h"
#include "client/plot/choice.h"
#include "client/plot/contour.h"
#include "client/plot/curve_scale.h"
#include "client/plot/label.h"
#include "client/plot/shade.h"

#include <stdlib.h>
#include <string.h>

/* Returns an owned, aligned copy of a bytes object's doubles. */
static double *copy_doubles(PyObject *bytes, size_t *count)
{
    *count = (size_t)PyBytes_Size(bytes) / sizeof(double);
    double *copy = mem_alloc(*count + 1, sizeof *copy);
    memcpy(copy, PyBytes_AsString(bytes), *count * sizeof *copy);
    return copy;
}

static PyObject *build_colour(struct rgb c)
{
    return Py_BuildValue("ddd", c.r / 255.0, c.g / 255.0, c.b / 255.0);
}

static PyObject *build_shade(const struct shade *s)
{
    static const char *const SCALES[] = {"linear", "log", "symlog"};
    static const char *const CRITERIA[] = {NULL, "trace", "flag", "growth"};
    PyObject *colours = PyList_New(0);
    for (size_t i = 0; colours && i < SHADE_COLOURS; i++)
        append_item(&colours, build_colour(s->colours[i]));
    PyObject *labels = PyList_New(0);
    for (const struct shade_label *l = s->label; labels && l < s->label + s->label_count; l++)
        append_item(&labels, Py_BuildValue("dN", l->value, build_colour(l->colour)));
    return Py_BuildValue("sNsd(dd)(dd)zdN", colour_map_name(s->map), colours, SCALES[s->scale.kind],
                         s->scale.linear, s->low, s->high, scale_at(&s->scale, s->low),
                         scale_at(&s->scale, s->high), CRITERIA[s->criterion.kind],
                         s->criterion.level, labels);
}

/* Both arguments may be None. Returns false after raising an exception. */
static bool read_scale(PyObject *log, PyObject *range, struct shade_wish *wish)
{
    wish->has_scale = log != Py_None;
    wish->scale = log == Py_True ? SCALE_SYMLOG : SCALE_LINEAR;
    wish->has_range = range != Py_None;
    return !wish->has_range || PyArg_ParseTuple(range, "dd", &wish->low, &wish->high);
}

static PyObject *choose_shade(PyObject *Py_UNUSED(module), PyObject *args)
{
    PyObject *bytes, *log, *range;
    const char *expression, *map;
    int damped;
    struct shade_wish wish = {0};
    struct err err;
    if (!PyArg_ParseTuple(args, "SspzOO", &bytes, &expression, &damped, &map, &log, &range))
        return NULL;
    if (!read_scale(log, range, &wish))
        return NULL;
    wish.has_map = map != NULL;
    if (map && colour_parse_map(map, &wish.map, &err) != 0)
        return PyErr_Format(PyExc_ValueError, "%s\nhint: %s", err.text, err.hint);
    wish.criterion = criterion_of(expression, damped);
    struct shade shade;
    size_t count;
    double *values AUTO_FREE = copy_doubles(bytes, &count);
    shade_choose(values, count, &wish, &shade);
    return build_shade(&shade);
}

static PyObject *has_labels(PyObject *Py_UNUSED(module), PyObject *args)
{
    const char *expression;
    if (!PyArg_ParseTuple(args, "s", &expression))
        return NULL;
    return PyBool_FromLong(criterion_of(expression, false).has_labels);
}

static PyObject *choose_curve_scale(PyObject *Py_UNUSED(module), PyObject *args)
{
    PyObject *bytes, *log, *range;
    struct shade_wish wish = {0};
    Py_ssize_t curves;
    int is_time, is_logarithmic;
    if (!PyArg_ParseTuple(args, "Sn(pp)OO", &bytes, &curves, &is_time, &is_logarithmic, &log,
                          &range) ||
        !read_scale(log, range, &wish))
        return NULL;
    struct shade shade;
    size_t count;
    double *values AUTO_FREE = copy_doubles(bytes, &count);
    curve_scale_choose(values, (size_t)curves, curves > 0 ? count / (size_t)curves : 0,
                       (struct curve_axis){is_time, is_logarithmic}, &wish, &shade);
    return build_shade(&shade);
}

static PyObject *choose_bins(PyObject *Py_UNUSED(module), PyObject *args)
{
    PyObject *bytes, *log, *range;
    struct shade_wish wish = {0};
    Py_ssize_t histograms;
    if (!PyArg_ParseTuple(args, "SnOO", &bytes, &histograms, &log, &range) ||
        !read_scale(log, range, &wish))
        return NULL;
    struct bins bins;
    size_t count;
    double *values AUTO_FREE = copy_doubles(bytes, &count);
    bins_choose(values, count, (size_t)histograms, &wish, &bins);
    PyObject *edges = PyList_New(0);
    for (size_t i = 0; edges && i <= bins.count; i++)
        append_item(&edges, PyFloat_FromDouble(bins.edges[i]));
    return Py_BuildValue("(NN)", edges, PyBool_FromLong(bins.scale.kind == SCALE_LOG));
}

static PyObject *get_colours(PyObject *Py_UNUSED(module), PyObject *Py_UNUSED(args))
{
    return Py_BuildValue("{sNsNsNsNsNsN}", "stable", build_colour(COLOUR_STABLE), "unstable",
                         build_colour(colour_of_unstable(false)), "negative",
                         build_colour(colour_of_unstable(true)), "undecided",
                         build_colour(colour_of_flag(0.5)), "failed", build_colour(COLOUR_FAILED),
                         "no value", build_colour(COLOUR_NOT_DONE));
}

static PyObject *make_ticks(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct scale scale = {.kind = SCALE_SYMLOG};
    struct ticks ticks;
    unsigned char most;
    if (!PyArg_ParseTuple(args, "dddb", &scale.lo, &scale.hi, &scale.linear, &most))
        return NULL;
    ticks_make(&scale, most, &ticks);
    PyObject *list = PyList_New(0);
    for (const struct tick *t = ticks.items; list && t < ticks.items + ticks.count; t++)
        if (!t->minor)
            append_item(&list, Py_BuildValue("ds", t->value, t->label));
    return list;
}

static PyObject *is_logarithmic(PyObject *Py_UNUSED(module), PyObject *args)
{
    PyObject *bytes;
    struct job_values values = {.listed = true};
    struct axis axis = {0};
    if (!PyArg_ParseTuple(args, "S", &bytes))
        return NULL;
    values.values = copy_doubles(bytes, &values.count);
    if (values.count > 0)
        axis_init(&axis, &values);
    bool logarithmic = axis.scale.kind == SCALE_LOG;
    axis_fini(&axis);
    free(values.values);
    return PyBool_FromLong(logarithmic);
}

static PyObject *choose_criterion(PyObject *Py_UNUSED(module), PyObject *args)
{
    PyObject *expressions;
    int damped;
    struct criterion criteria[JOB_OUTPUTS_MAX];
    size_t count = 0;
    if (!PyArg_ParseTuple(args, "O!p", &PyList_Type, &expressions, &damped))
        return NULL;
    for (; count < JOB_OUTPUTS_MAX && count < (size_t)PyList_Size(expressions); count++) {
        const char *text =
            PyUnicode_AsUTF8AndSize(PyList_GetItem(expressions, (Py_ssize_t)count), NULL);
        if (!text)
            return NULL;
        criteria[count] = criterion_of(text, damped);
    }
    size_t best = criterion_choose(criteria, count);
    if (best == count)
        Py_RETURN_NONE;
    return Py_BuildValue("ns", (Py_ssize_t)best, criterion_label(&criteria[best]));
}

static PyObject *find_boundary(PyObject *Py_UNUSED(module), PyObject *args)
{
    PyObject *value_bytes, *x_bytes, *y_bytes;
    const char *expression;
    if (!PyArg_ParseTuple(args, "sSSS", &expression, &value_bytes, &x_bytes, &y_bytes))
        return NULL;
    const struct criterion criterion = criterion_of(expression, false);
    struct contour contour = {0};
    size_t count, nx, ny;
    double *values AUTO_FREE = copy_doubles(value_bytes, &count);
    double *x AUTO_FREE = copy_doubles(x_bytes, &nx), *y AUTO_FREE = copy_doubles(y_bytes, &ny);
    if (nx > 1 && ny > 1 && count == nx * ny)
        contour_add_boundary(&contour, &criterion, values, x, nx, y, ny);
    PyObject *points = PyBytes_FromStringAndSize(
        (const char *)contour.points, (Py_ssize_t)(contour.count * sizeof *contour.points));
    contour_fini(&contour);
    return points;
}

static PyObject *typeset(PyObject *Py_UNUSED(module), PyObject *args)
{
    const char *text;
    int is_name;
    char name[LABEL_NAME_MAX];
    struct label label;
    if (!PyArg_ParseTuple(args, "sp", &text, &is_name))
        return NULL;
    label_parse(is_name ? label_of_name(text, name) : text, &label);
    PyObject *list = PyList_New(0);
    for (size_t i = 0; list && i < label.count; i++)
        append_item(&list, Py_BuildValue("si", label.runs[i].text, label.runs[i].level));
    label_fini(&label);
    return list;
}

/* ---- the choice of the figure; the enumerations of choice.h are passed by name ---- */

static const char *const DIMENSION_KINDS[] = {"axis", "rows", "index", "time", NULL};
static const char *const ROLES[] = {"free",   "held",   "x",      "y", "family",
                                    "layers", "panels", "median", NULL};
static const char *const VALUES[] = {"plain", "flags", "sections", "samples", NULL};
static const char *const FIGURE_TYPES[] = {"none",      "curves",  "band",       "map",
                                           "histogram", "section", "histograms", "histogram map"};
static const char *const CURVE_COLOURS[] = {"curve", "output", "value"};

/* Returns false after raising an exception. */
static bool find_word(const char *const *words, const char *word, unsigned *place)
{
    for (*place = 0; words[*place] != NULL; ++*place)
        if (strcmp(words[*place], word) == 0)
            return true;
    PyErr_Format(PyExc_ValueError, "unknown word %s", word);
    return false;
}

static bool read_dimensions(PyObject *list, struct choice_request *request)
{
    for (size_t i = 0; i < request->dimension_count; i++) {
        const char *kind_name, *role_name;
        Py_ssize_t size;
        unsigned kind, role;
        int sets_only_start;
        if (!PyArg_ParseTuple(PyList_GetItem(list, (Py_ssize_t)i), "snsp", &kind_name, &size,
                              &role_name, &sets_only_start) ||
            !find_word(DIMENSION_KINDS, kind_name, &kind) || !find_word(ROLES, role_name, &role))
            return false;
        request->dimension[i] =
            (struct choice_dimension){(enum dimension_kind)kind, size > 1 ? (size_t)size : 1,
                                      (enum dimension_role)role, sets_only_start};
    }
    return true;
}

/* Reads all but the dimensions themselves, whose list is returned borrowed; or NULL. */
static PyObject *read_request(PyObject *args, struct choice_request *r)
{
    PyObject *list;
    const char *values_name, *kind_name;
    Py_ssize_t outputs, columns, varying, named, panels;
    int has_partner, has_carry, has_arrays, has_x, overlay, colour, label, other;
    unsigned values;
    if (!PyArg_ParseTuple(args, "O!(snpp)(nnnp)(zppn)(ppp)", &PyList_Type, &list, &values_name,
                          &outputs, &has_partner, &has_carry, &columns, &varying, &named,
                          &has_arrays, &kind_name, &has_x, &overlay, &panels, &colour, &label,
                          &other) ||
        !find_word(VALUES, values_name, &values))
        return NULL;
    *r = (struct choice_request){
        .dimension_count = (size_t)PyList_Size(list),
        .values = (enum choice_values)values,
        .outputs = (size_t)outputs,
        .has_partner = has_partner,
        .has_carry = has_carry,
        .columns = (size_t)columns,
        .varying_columns = (size_t)varying,
        .named_columns = (size_t)named,
        .rows_have_arrays = has_arrays,
        .has_x = has_x,
        .prefers_overlay = overlay,
        .panels_max = (size_t)panels,
        .has_colour_option = colour,
        .has_label_option = label,
        .has_other_option = other,
    };
    if (kind_name != NULL && !choice_parse_kind(kind_name, &r->kind))
        return PyErr_Format(PyExc_ValueError, "unknown kind %s", kind_name);
    return list;
}

static PyObject *build_choice(const struct choice_request *request)
{
    struct choice c;
    const char *refusal = choice_make(request, &c);
    PyObject *roles = PyList_New(0);
    for (size_t i = 0; roles && i < request->dimension_count; i++)
        append_item(&roles, PyUnicode_FromString(ROLES[request->dimension[i].role]));
    return Py_BuildValue("zsNnNsn", refusal, FIGURE_TYPES[c.type], roles, (Py_ssize_t)c.columns,
                         PyBool_FromLong(c.is_overlay), CURVE_COLOURS[c.colours],
                         (Py_ssize_t)c.panels_per_row);
}

static PyObject *choose_figure(PyObject *Py_UNUSED(module), PyObject *args)
{
    struct choice_request request;
    PyObject *list = read_request(args, &request);
    if (list == NULL)
        return NULL;
    request.dimension = mem_alloc(request.dimension_count + 1, sizeof *request.dimension);
    PyObject *answer = read_dimensions(list, &request) ? build_choice(&request) : NULL;
    free(request.dimension);
    return answer;
}

static PyObject *get_figure_limits(PyObject *Py_UNUSED(module), PyObject *Py_UNUSED(args))
{
    return Py_BuildValue("{sisisisisi}", "colours", CHOICE_COLOURS, "named", CHOICE_NAMED_MAX,
                         "curves", CHOICE_CURVES_MAX, "panels", CHOICE_PANELS_MAX, "row columns",
                         CHOICE_ROW_COLUMNS_MAX);
}

/* _core.pyi documents them. */
PyMethodDef figure_methods[] = {
    {"choose_shade", choose_shade, METH_VARARGS, NULL},
    {"has_labels", has_labels, METH_VARARGS, NULL},
    {"choose_curve_scale", choose_curve_scale, METH_VARARGS, NULL},
    {"choose_figure", choose_figure, METH_VARARGS, NULL},
    {"get_figure_limits", get_figure_limits, METH_NOARGS, NULL},
    {"choose_bins", choose_bins, METH_VARARGS, NULL},
    {"get_colours", get_colours, METH_NOARGS, NULL},
    {"make_ticks", make_ticks, METH_VARARGS, NULL},
    {"is_logarithmic", is_logarithmic, METH_VARARGS, NULL},
    {"choose_criterion", choose_criterion, METH_VARARGS, NULL},
    {"find_boundary", find_boundary, METH_VARARGS, NULL},
    {"typeset", typeset, METH_VARARGS, NULL},
    {NULL, NULL, 0, NULL},
};
