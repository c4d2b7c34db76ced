#ifndef COMMON_CLI_COMPLETION_H
#define COMMON_CLI_COMPLETION_H

#include "common/cli/manual.h"

/* Completion for bash, zsh and fish, from the table that also makes the help. What a value or an
 * argument may be is read off its placeholder: "a|b|c" those words, DIR folders, FILE files,
 * JOB.json files of that ending, JOB what `PROGRAM list --names` prints, anything else nothing. */

/* shell: "bash", "zsh" or "fish"; ERR_USAGE for another one. */
[[nodiscard]] int completion_script(const struct manual *m, const char *shell, FILE *out,
                                    struct err *err);

#endif
