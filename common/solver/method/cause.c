/* See cause.h. client/docs/troubleshooting.md explains the common causes to users. */
#include "common/solver/method/cause.h"

#include "common/base/buf.h"

#define TRANSIENT_REMEDY                                                                           \
    "a transient, such as an area under a curve, needs \"error_control\" to be \"global\""

static const struct {
    cause_set cause;
    const char *meaning, *remedy;
} TEXTS[] = {
    {CAUSE_CHAOS, "chaotic or unstable motion has amplified the errors",
     "shorten the time span, unless you need only the shape of the attractor"},
    {CAUSE_CHAOTIC_AVERAGE, "chaotic or unstable motion has amplified the errors of a time average",
     "for the error bar of its long-time limit, set \"error_control\" to \"statistical\"; "
     "otherwise "
     "shorten the time span"},
    {CAUSE_UNSTEADY_MEAN,
     "the time window of an average shows a trend, or is not stationary in another way",
     "choose a later or longer window"},
    {CAUSE_UNSTEADY_TOTAL,
     "the time window of an integral, a duration or a count shows a trend, or is not stationary in "
     "another way",
     "choose a later or longer window; " TRANSIENT_REMEDY},
    {CAUSE_FEW_EVENTS,
     "the time window has fewer than 16 events or cycles, which is too few for a statistical error",
     "choose a later or longer window; " TRANSIENT_REMEDY},
    {CAUSE_STOPPED_WINDOW,
     "an event has stopped the run before the end of the window of an average",
     "remove the stop, or end the window before it; " TRANSIENT_REMEDY},
    {CAUSE_FAST_PASSAGE,
     "the motion is too abrupt at one moment, as in a spike or a close encounter",
     "reduce the tolerance"},
    {CAUSE_SINGULAR_EQUATIONS,
     "the equations are singular, or change sharply, within the error of a variable",
     "reduce the tolerance, or regularise the equations"},
    {CAUSE_GRAZED_EVENT, "the solution grazes the threshold of an event",
     "reduce the tolerance, or move the threshold"},
    {CAUSE_GRAZED_JUMP, "the solution grazes a discontinuity of the equations",
     "reduce the tolerance, or smooth the discontinuity"},
    {CAUSE_SLIDING, "the solution slides along a discontinuity, and the result depends on its side",
     "smooth the discontinuity, for example with tanh; for the time beyond a threshold on which "
     "the solution is held, move that threshold, as in duration(x > 1e-9); for a duty cycle, use "
     "mean"},
    {CAUSE_EVENT_ORDER,
     "two events or conditions occur so close together that their order is uncertain",
     "reduce the tolerance, or separate them"},
    {CAUSE_COINCIDENT_TIME,
     "an event or a jump nearly coincides with a time that the job specifies",
     "reduce the tolerance, or move that time"},
    {CAUSE_OVERFLOW,
     "a value or its error overflows, as log(x) also does if x decays to 0; errors are limited to "
     "3e38",
     "shorten the time span, rescale the variables, or use lnabs"},
    {CAUSE_UNDERFLOW,
     "a variable has decayed until it underflowed, or has been rounded onto an equilibrium, so it "
     "cannot leave that state correctly once it has become unstable",
     "give it a small kick: with \"carry\", add an event at the initial time, such as \"kick\": "
     "{\"at\": 0, \"set\": {\"x\": \"x + 1e-30\"}}; otherwise add 1e-30 to its rate; "
     "use 1e-9 if the variable is not near 0"},
    {CAUSE_GRAZED_CONDITION, "the solution grazes the threshold in an output's condition",
     "reduce the tolerance, or move the threshold; also move a window that begins at a crossing"},
    {CAUSE_REPEATED_CONDITION, "an output repeats the condition of an event",
     "use the event's name"},
    {CAUSE_FLAT_PEAK, "a peak is so flat or so small that the errors leave it undecided",
     "require a drop that exceeds the errors, as in peak(x, 1e-6), or reduce the tolerance"},
    {CAUSE_UNDECIDED_PERIOD, "the errors of a section are comparable to the distance in repeats",
     "use a larger distance, or reduce the tolerance"},
    {CAUSE_EQUAL_EXTREMA, "argmax or argmin has found equal extrema or a plateau",
     "select one extremum with a time window"},
    {CAUSE_SINGULAR_OUTPUT,
     "an output is singular within the error of the solution, as 1/x is near x = 0",
     "reduce the tolerance, or rewrite the output"},
    {CAUSE_FAST_SIGNAL, "an expression in an output oscillates too fast to be followed",
     "shorten the time span"},
    {CAUSE_NO_DERIVATIVE,
     "diff asks for a derivative at a point where none may exist, such as a jump or a kink",
     "change the parameter slightly"},
    {CAUSE_SHORT_WINDOW, "the time window is too short for lyapunov", "lengthen the window"},
    {CAUSE_REST_ON_KINK, "the solution rests on a kink, where lyapunov depends on the side",
     "smooth the kink"},
    {CAUSE_FEW_OSCILLATIONS, "the time window has too few clear oscillations for frequency",
     "lengthen the window; frequency(x) counts the rises of x through the middle of its range, so "
     "write frequency(x' < 0) for the rate of its peaks, as in a decaying oscillation, or "
     "where(count(v > 0) < 3, 0, frequency(v > 0)) for a firing rate that may be 0"},
    {CAUSE_INNER_RESULT,
     "the error of an inner result leaves a time, a window or a crossing undecided, as for t > "
     "argmax(x) if x has no peak before the end",
     "store the inner result too, and check it"},
    {CAUSE_SPECTRUM,
     "the multipliers or eigenvalues are lost in the errors of their matrix, as for an extremely "
     "stable orbit",
     "reduce the tolerance, or use lyapunov"},
    {CAUSE_NO_SOLUTION, "the search has found no solution", "try another start or range"},
    {CAUSE_EDGE_OF_DOMAIN,
     "an output exists on only one side of a value that had to be computed first, such as the "
     "solution of \"find\"",
     "choose an output that exists on both sides"},
    {CAUSE_CARRIED_ERROR, "\"carry\" has passed on a state that was already inaccurate",
     "reduce the tolerance, or begin the sweep after the first such point"},
    {CAUSE_FEW_PATHS, "too few paths determine a statistic or a divisor", "use more paths"},
    {CAUSE_SMALL_TARGET,
     "the steps cannot resolve a tiny target, or a threshold at the zero of a root in the noise",
     "enlarge the target, or move the threshold"},
    {CAUSE_BIAS, "the bias of a statistic does not fall with the step size",
     "shorten the time span, or choose a smoother quantity"},
    {CAUSE_ONE_STEP_SIZE,
     "on some path, a passage or a value is missing with at least one of the two step sizes",
     "extend the time span, or check the domain of the output"},
    {CAUSE_SINGLE_PATH,
     "a single noisy run cannot estimate the error of a passage time, an extremum or a stop",
     "set \"error_control\" to \"local\" to solve without errors"},
    {CAUSE_UNSTABLE_TWIN, "the second run, which takes double steps for the error, has diverged",
     "reduce or remove \"step\" in \"noise\""},
    {CAUSE_REFERENCE, "the solver \"gsl\" cannot decide an event, a condition or an extremum",
     "remove the key \"solver\""},
    {CAUSE_NOT_SOUGHT, "not determined, because it takes too long to solve a point again",
     "the manual lists the causes under \"Infinite errors\""},
    {CAUSE_UNKNOWN, "it is unknown", "compare the values at two tolerances"},
};

void cause_describe(cause_set causes, struct buf *out)
{
    if (causes == CAUSE_NONE)
        causes = CAUSE_UNKNOWN;
    if (causes != CAUSE_NO_SOLUTION) /* such points have a message of their own */
        causes &= ~CAUSE_NO_SOLUTION;
    if ((causes & CAUSE_CHAOTIC_AVERAGE) != 0) /* its text includes that of chaos */
        causes &= ~CAUSE_CHAOS;
    const char *before = (causes & (causes - 1)) != 0 ? "causes: " : "cause: ";
    for (size_t i = 0; i < sizeof TEXTS / sizeof *TEXTS; i++)
        if ((causes & TEXTS[i].cause) != 0) {
            buf_printf(out, "%s%s (%s)", before, TEXTS[i].meaning, TEXTS[i].remedy);
            before = "; ";
        }
}
