#ifndef TESTS_SYSTEM_HOLD_H
#define TESTS_SYSTEM_HOLD_H

#include "common/job/job.h"

/* Lets a test decide how long a piece of work takes in faulty_worker and faulty_broker, so that the
 * test does not depend on the speed of the solver. held.py starts these programs. */

/* Logs "is held", and waits until the process has received SIGUSR1, or until must_stop(arg) returns
 * true. After that signal, nothing is held any more. */
void hold_until_released(bool (*must_stop)(void *arg), void *arg);

/* Follows the building of a model. A job named "held" waits as above, and one named "costly" uses
 * enough processor time to count as a costly setup. */
void hold_setup(const struct job *job);

#endif
