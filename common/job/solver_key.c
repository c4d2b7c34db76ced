/* See solver_key.h. */
#include "common/job/solver_key.h"

#include "common/job/internal.h"

enum first_integrator solver_key_get_integrator(const struct job *job)
{
    switch (job->solver) {
    case JOB_TAYLOR:
        return FIRST_TAYLOR;
    case JOB_RUNGE_KUTTA:
        return FIRST_RUNGE_KUTTA;
    case JOB_ROSENBROCK:
        return FIRST_ROSENBROCK;
    case JOB_CHEBYSHEV:
        return FIRST_CHEBYSHEV;
    case JOB_BDF:
        return FIRST_BDF;
    default:
        return FIRST_AUTO;
    }
}

const char *solver_key_get_name(enum job_method solver)
{
    return job_method_names[solver];
}
