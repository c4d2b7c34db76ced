/* See quantities.h. */
#include "common/outputs/quantities.h"

#include "common/expr/scope.h"
#include "common/outputs/outputs.h"

#define VARIABLE(name, kind)            VARIABLE_FLOQUET + (kind),
#define NAME(name, ...)                 #name,
#define OF_TIME(name, vector, row, log) {vector, row, log},

static const char *const variables[] = {"a", "q", QUANTITIES_OF_PERIOD(NAME) NULL};
_Static_assert(sizeof variables / sizeof *variables - 1 == QUANTITIES_VARIABLES, "all of them");
static const char *const solutions[] = {QUANTITIES_OF_TIME(NAME) NULL};
static const char *const functions[FUNCTION_COUNT] = {"t", "z", "dz", "a", "q", "w"};

const struct quantity_of_time quantities_of_time[] = {QUANTITIES_OF_TIME(OF_TIME)};

struct expr_scope quantities_scope(int with_period, const double *times, size_t time_count,
                                   struct expr_names names)
{
    return (struct expr_scope){
        .variables = variables,
        .variable_count = with_period ? sizeof variables / sizeof *variables - 1 : QUANTITIES_GRID,
        .functions = functions,
        .function_count = FUNCTION_COUNT,
        .solutions = solutions,
        .solution_count = sizeof solutions / sizeof *solutions - 1,
        .times = times,
        .time_count = time_count,
        .names = names};
}

struct formula_context quantities_context(bool with_period, const double *times, size_t time_count,
                                          struct formula_bindings bindings)
{
    static const size_t input[] = {VARIABLE_A, VARIABLE_Q, QUANTITIES_OF_PERIOD(VARIABLE)};
    static const size_t function[FUNCTION_COUNT] = {VARIABLE_T, VARIABLE_Z, VARIABLE_DZ,
                                                    VARIABLE_A, VARIABLE_Q, VARIABLE_W};
    return (struct formula_context){.input = input,
                                    .input_count = with_period ? QUANTITIES_VARIABLES : QUANTITIES_GRID,
                                    .function = function,
                                    .function_count = FUNCTION_COUNT,
                                    .bindings = bindings,
                                    .times = times,
                                    .time_count = time_count};
}
