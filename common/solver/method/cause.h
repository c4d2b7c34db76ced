#ifndef COMMON_SOLVER_METHOD_CAUSE_H
#define COMMON_SOLVER_METHOD_CAUSE_H

#include <stdint.h>

/* Why an error is infinite. The code that gives up an error names the cause, and the point table
 * keeps it for each observable. Causes never influence a result, and are not stored in files.
 * cause.c has the meaning and the remedy of each. */

typedef uint64_t cause_set; /* one of the causes below, or a union of them */

#define CAUSE_BIT(n) ((cause_set)1 << (n))

#define CAUSE_NONE ((cause_set)0)

/* the trajectory */
#define CAUSE_CHAOS              CAUSE_BIT(0)
#define CAUSE_FAST_PASSAGE       CAUSE_BIT(1)
#define CAUSE_SINGULAR_EQUATIONS CAUSE_BIT(2)
#define CAUSE_GRAZED_EVENT       CAUSE_BIT(3)
#define CAUSE_GRAZED_JUMP        CAUSE_BIT(4)
#define CAUSE_SLIDING            CAUSE_BIT(5)
#define CAUSE_EVENT_ORDER        CAUSE_BIT(6)
#define CAUSE_COINCIDENT_TIME    CAUSE_BIT(7)
#define CAUSE_OVERFLOW           CAUSE_BIT(8)
#define CAUSE_UNDERFLOW          CAUSE_BIT(30)

/* observables and outputs */
#define CAUSE_GRAZED_CONDITION   CAUSE_BIT(9)
#define CAUSE_REPEATED_CONDITION CAUSE_BIT(10)
#define CAUSE_EQUAL_EXTREMA      CAUSE_BIT(11)
#define CAUSE_SINGULAR_OUTPUT    CAUSE_BIT(12)
#define CAUSE_FAST_SIGNAL        CAUSE_BIT(13)
#define CAUSE_NO_DERIVATIVE      CAUSE_BIT(14)
#define CAUSE_SHORT_WINDOW       CAUSE_BIT(15)
#define CAUSE_REST_ON_KINK       CAUSE_BIT(16)
#define CAUSE_FEW_OSCILLATIONS   CAUSE_BIT(17)
#define CAUSE_INNER_RESULT       CAUSE_BIT(18)
#define CAUSE_FLAT_PEAK          CAUSE_BIT(50)
#define CAUSE_UNDECIDED_PERIOD   CAUSE_BIT(51)

/* spectra and searches */
#define CAUSE_SPECTRUM       CAUSE_BIT(19)
#define CAUSE_NO_SOLUTION    CAUSE_BIT(20)
#define CAUSE_EDGE_OF_DOMAIN CAUSE_BIT(21)
#define CAUSE_CARRIED_ERROR  CAUSE_BIT(22)

/* noise */
#define CAUSE_FEW_PATHS     CAUSE_BIT(23)
#define CAUSE_SMALL_TARGET  CAUSE_BIT(24)
#define CAUSE_BIAS          CAUSE_BIT(25)
#define CAUSE_ONE_STEP_SIZE CAUSE_BIT(26)
#define CAUSE_SINGLE_PATH   CAUSE_BIT(38)
#define CAUSE_UNSTABLE_TWIN CAUSE_BIT(39)

/* others */
#define CAUSE_REFERENCE  CAUSE_BIT(27)
#define CAUSE_NOT_SOUGHT CAUSE_BIT(28)
#define CAUSE_UNKNOWN    CAUSE_BIT(29)

/* time averages */
#define CAUSE_CHAOTIC_AVERAGE CAUSE_BIT(40)
#define CAUSE_UNSTEADY_MEAN   CAUSE_BIT(41)
#define CAUSE_UNSTEADY_TOTAL  CAUSE_BIT(42)
#define CAUSE_FEW_EVENTS      CAUSE_BIT(43)
#define CAUSE_STOPPED_WINDOW  CAUSE_BIT(44)

struct buf;

/* Appends "cause: A (remedy)", or "causes: A (remedy); B (remedy)". An empty set is unknown. */
void cause_describe(cause_set causes, struct buf *out);

#endif
