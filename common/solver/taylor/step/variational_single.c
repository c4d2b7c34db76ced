/* variational_kernel.c in single precision. Compiled once per instruction set. */
#define SINGLE_PRECISION
#include "common/solver/taylor/step/variational_kernel.c" // NOLINT(bugprone-suspicious-include)
