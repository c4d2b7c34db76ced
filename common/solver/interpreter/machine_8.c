/* The interpreter for rows of 8 lanes. */
#define MACHINE_LANES 8
#include "common/solver/interpreter/machine.h"

ISA_DEFINE(machine_8) = {run_code};
