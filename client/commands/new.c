/* new: writes a starter job, and never overwrites a file. */
#include "client/commands/command.h"
#include "client/terminal/shell_word.h"

#include <errno.h>
#include <string.h>

static const char starter_job[] =
    "{\n"
    "  \"name\":      \"damped Mathieu equation\",\n"
    "\n"
    "  \"// 1\":      \"One equation or a list of them. Primes are derivatives with respect to "
    "t.\",\n"
    "  \"equations\": \"x'' + c*x' + (a - 2*q*cos(2*t))*x = 0\",\n"
    "  \"start\":     {\"x\": 1, \"x'\": 0},\n"
    "  \"t\":         10,\n"
    "\n"
    "  \"// 2\":      \"Constants are defined in let, and the parameters to sweep in grid.\",\n"
    "  \"let\":       {\"c\": 0.1},\n"
    "  \"grid\":      {\"q\": {\"from\": 0, \"to\": 5, \"count\": 400},\n"
    "                \"a\": {\"from\": -2, \"to\": 10, \"count\": 400}},\n"
    "\n"
    "  \"// 3\":      \"mu needs a linear periodic equation. Also try max(abs(x)) or lyapunov.\",\n"
    "  \"output\":    {\"mu\": \"mu\", \"final\": \"x(10)\"}\n"
    "}\n";

static int create_file(const char *path, struct err *err)
{
    FILE *file = fopen(path, "wx");
    if (file == NULL && errno == EEXIST) {
        err_set(err, ERR_USAGE, "%s already exists", path);
        return err_hint(err, "choose another name for the new job");
    }
    if (file == NULL)
        return err_errno(err, ERR_STORAGE, "cannot create %s", path);
    bool is_written = fputs(starter_job, file) != EOF;
    if (fclose(file) == 0 && is_written)
        return 0;
    err_errno(err, ERR_STORAGE, "cannot write %s", path);
    remove(path);
    return -1;
}

int command_new(struct session *s, struct err *err)
{
    const char *path = s->args->words[0];
    if (strcmp(path, "-") == 0) {
        fputs(starter_job, stdout);
        return 0;
    }
    if (create_file(path, err) != 0)
        return -1;
    session_say(s, "wrote %s; edit it, and then solve it with: hillsweep run %s", path,
                SHELL_WORD(path));
    if (s->json) {
        cJSON *answer = cJSON_CreateObject();
        message_put_string(answer, "file", path);
        session_answer(s, answer);
    }
    return 0;
}
