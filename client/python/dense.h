#ifndef CLIENT_PYTHON_DENSE_H
#define CLIENT_PYTHON_DENSE_H

#include "client/python/core.h"

/* The inner loops of the dense output of solve_ivp (hillsweep/_ivp/dense.py). Their arrays are so
 * small that calls of NumPy would take longer than the integration. _core.pyi describes them. */
extern PyMethodDef dense_methods[];

/* Returns the track in a result of create_track, borrowed; or NULL with an exception. */
struct track *dense_get_track(PyObject *capsule);

/* Returns the events in a track of this model as a list of (name, time, its error), or None if
 * steps are missing; or NULL with an exception. */
struct model;
PyObject *dense_list_events(const struct model *m, PyObject *capsule);

#endif
