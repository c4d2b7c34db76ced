/* The interpreter for rows of 64 lanes. */
#define MACHINE_LANES 64
#include "common/solver/interpreter/machine.h"

ISA_DEFINE(machine_64) = {run_code};
