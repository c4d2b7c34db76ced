#ifndef CLIENT_COMMANDS_OVERRIDES_H
#define CLIENT_COMMANDS_OVERRIDES_H

#include "client/results/job_file.h"
#include "client/terminal/shell_word.h"
#include "common/cli/args.h"

/* Arguments after a job file that replace the values of its parameters: a range q=0:5:50, a list
 * q=1,2,4, or one value q=1. common/job/notation/parameters.h has the rules. The file itself is
 * not changed. */

/* Loads the job file that the first argument names, and applies the other arguments. */
[[nodiscard]] int overrides_load_job(const struct args *args, struct job_file *out,
                                     struct err *err);

/* Returns those arguments quoted for a shell, for a message that suggests a command. */
const char *overrides_format(const struct args *args, char out[SHELL_WORD_MAX]);
#define OVERRIDES_FORMAT(args) overrides_format(args, (char[SHELL_WORD_MAX]){0})

#endif
