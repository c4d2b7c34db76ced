#ifndef CLIENT_LIBRARY_PLAN_H
#define CLIENT_LIBRARY_PLAN_H

#include "client/library/hillsweep.h"

/* Like hillsweep_plan_create, but a point of a job with "equations" fails after steps_max steps of
 * the integrator; 0 keeps the integrator's own limit. This serves the option mxstep of Python's
 * odeint, and is not part of the public interface. */
int plan_create_limited(const char *job, size_t length, const char *folder, size_t steps_max,
                        struct hillsweep_plan **plan, struct hillsweep_error *error);

#endif
