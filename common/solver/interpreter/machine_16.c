/* The interpreter for rows of 16 lanes. */
#define MACHINE_LANES 16
#include "common/solver/interpreter/machine.h"

ISA_DEFINE(machine_16) = {run_code};
