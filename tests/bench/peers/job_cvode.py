"""CVODE for published models, which may have events and jumps. The loop is compiled once for all of them."""

import ctypes

import numpy as np
from peers.compiled import compile_library
from peers.cvode import FLAGS, SUNDIALS
from peers.job_code import SIGNATURE, write_jacobian, write_model
from peers.model import Array, Entry

KLU_FLAGS = (f"-I{SUNDIALS}/include/suitesparse", "-lsundials_sunlinsolklu", "-lsundials_sunmatrixsparse")
LOOP = f"typedef void function{SIGNATURE};" + """
#include <cvode/cvode.h>
#include <math.h>
#include <nvector/nvector_serial.h>
#include <string.h>
#include <sunlinsol/sunlinsol_dense.h>
#include <sunlinsol/sunlinsol_klu.h>

enum { CASCADE_MAX = 1000, ORDERING_AMD = 0 };
struct model { int size, event_count; function *start, *rates, *margins, *reset[]; };
struct jacobian { function *values; const int *column_start, *row; };
struct point {
    const struct model *model;
    const struct jacobian *jacobian;
    double parameter;
    double earliest, latest; /* the rates see only the times strictly between two jumps */
};

static double clamp_time(const struct point *p, double t)
{
    return t < p->earliest ? p->earliest : t > p->latest ? p->latest : t;
}

static int on_rates(double t, N_Vector y, N_Vector f, void *data)
{
    const struct point *p = data;
    p->model->rates(clamp_time(p, t), NV_DATA_S(y), p->parameter, NV_DATA_S(f));
    return 0;
}

static int on_margins(double t, N_Vector y, double *margins, void *data)
{
    const struct point *p = data;
    p->model->margins(t, NV_DATA_S(y), p->parameter, margins);
    return 0;
}

static int on_jacobian(double t, N_Vector y, N_Vector f, SUNMatrix m, void *data, N_Vector a, N_Vector b, N_Vector c)
{
    const struct point *p = data;
    double *values = SM_DATA_S(m);
    p->jacobian->values(clamp_time(p, t), NV_DATA_S(y), p->parameter, values);
    for (int j = 0; j <= p->model->size; j++)
        SM_INDEXPTRS_S(m)[j] = p->jacobian->column_start[j];
    for (int k = 0; k < p->jacobian->column_start[p->model->size]; k++) {
        SM_INDEXVALS_S(m)[k] = p->jacobian->row[k];
        values[k] = isfinite(values[k]) ? values[k] : 0; /* as for the root of an absent species */
    }
    return 0;
}

/* Applies the events whose conditions have become true, updates `holds`, and returns their number. */
static int fire_events(const struct point *p, double t, double *y, char *holds)
{
    const int count = p->model->event_count;
    double margins[count + 1], before[p->model->size];
    char is_due[count + 1];
    memset(is_due, 0, sizeof is_due);
    for (int fired = 0;; fired++) {
        p->model->margins(t, y, p->parameter, margins);
        for (int e = 0; e < count; e++) {
            is_due[e] |= margins[e] >= 0 && !holds[e];
            holds[e] = margins[e] >= 0;
        }
        char *next = memchr(is_due, 1, count);
        if (next == NULL || fired == CASCADE_MAX)
            return fired;
        *next = 0;
        memcpy(before, y, sizeof before);
        p->model->reset[next - is_due](t, before, p->parameter, y);
    }
}

static void integrate(void *cvode, struct point *p, N_Vector state, int time_count, const double *times,
                      const double *jump, double *out)
{
    double t = p->earliest = 0, *y = NV_DATA_S(state);
    char holds[p->model->event_count + 1];
    memset(holds, 1, sizeof holds); /* no event fires at the start */
    p->model->start(t, NULL, p->parameter, y);
    fire_events(p, t, y, holds);
    for (int next = 0, restarts = 1; next < time_count;) {
        if (restarts) {
            CVodeReInit(cvode, t, state);
            CVodeSetStopTime(cvode, *jump);
            p->latest = *jump * (1 - 1e-14);
        }
        if (next > 0 && CVode(cvode, times[next], state, &t, CV_NORMAL) < 0)
            return;
        if (t >= times[next] * (1 - 1e-13))
            memcpy(out + next++ * p->model->size, y, p->model->size * sizeof *y);
        restarts = t >= *jump * (1 - 1e-13);
        if (restarts) {
            t = *jump++;
            p->earliest = t * (1 + 1e-14);
        }
        restarts |= p->model->event_count > 0 && fire_events(p, fmax(t, p->earliest), y, holds) > 0;
    }
}

void solve(const struct model *model, const struct jacobian *jacobian, int count, const double *parameters,
           int time_count, const double *times, const double *jumps, double rtol, double *atol, double *out)
{
    const int n = model->size;
    struct point point = {model, jacobian};
    SUNContext context;
    SUNContext_Create(SUN_COMM_NULL, &context);
    SUNContext_ClearErrHandlers(context); /* a failure leaves NaN */
    N_Vector state = N_VNew_Serial(n, context), floors = N_VMake_Serial(n, atol, context);
    SUNMatrix m = jacobian ? SUNSparseMatrix(n, n, jacobian->column_start[n], CSC_MAT, context) : SUNDenseMatrix(n, n, context);
    SUNLinearSolver linear = (jacobian ? SUNLinSol_KLU : SUNLinSol_Dense)(state, m, context);
    void *cvode = CVodeCreate(CV_BDF, context);
    CVodeInit(cvode, on_rates, 0, state);
    CVodeSetUserData(cvode, &point);
    CVodeSVtolerances(cvode, rtol, floors);
    CVodeSetLinearSolver(cvode, linear, m);
    if (jacobian) {
        SUNLinSol_KLUSetOrdering(linear, ORDERING_AMD);
        CVodeSetJacFn(cvode, on_jacobian);
    }
    CVodeRootInit(cvode, model->event_count, on_margins);
    CVodeSetMaxNumSteps(cvode, 50000);
    CVodeSetMaxErrTestFails(cvode, 50);
    CVodeSetMaxHnilWarns(cvode, -1);
    for (int k = 0; k < count; k++) {
        point.parameter = parameters[k];
        integrate(cvode, &point, state, time_count, times, jumps, out + k * time_count * n);
    }
    CVodeFree(&cvode);
    SUNLinSolFree(linear);
    SUNMatDestroy(m);
    N_VDestroy(floors);
    N_VDestroy(state);
    SUNContext_Free(&context);
}
"""


class JobCvode:
    """BDF with KLU and an analytic Jacobian if `is_sparse`, and otherwise with a dense one from differences."""

    def __init__(self, entry: Entry, is_sparse: bool) -> None:
        self.loop, _ = compile_library(LOOP, *FLAGS, *KLU_FLAGS)
        library, self.compile_seconds = compile_library(write_model(entry["job"], entry["parameter"]))
        self.model, self.jacobian = library.model, None
        if is_sparse:
            library, seconds = compile_library(write_jacobian(entry["job"], entry["parameter"]))
            self.jacobian = library.jacobian
            self.compile_seconds += seconds
        self.jumps = np.array([*entry["breaks"], 1e300])
        self.scales = 1e-3 * np.min(entry["scale"], axis=0)  # of the absolute tolerances

    def __call__(self, points: Array, times: Array, tolerance: float) -> Array:
        """Returns an array indexed by point, time and state."""
        points, atol = np.ascontiguousarray(points), tolerance * self.scales
        out = np.full((len(points), len(times), len(atol)), np.nan)
        self.loop.solve(self.model, self.jacobian, len(points), points.ctypes, len(times), times.ctypes,
                        self.jumps.ctypes, ctypes.c_double(tolerance), atol.ctypes, out.ctypes)
        return out
