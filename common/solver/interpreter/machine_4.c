/* The interpreter for rows of 4 lanes. */
#if defined(VECTOR_BYTES) && VECTOR_BYTES > 32
#undef VECTOR_BYTES
#define VECTOR_BYTES 32
#endif

#define MACHINE_LANES 4
#include "common/solver/interpreter/machine.h"

ISA_DEFINE(machine_4) = {run_code};
