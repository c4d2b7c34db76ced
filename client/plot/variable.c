/* See variable.h. */
#include "client/plot/variable.h"

#include <string.h>

size_t variable_choose(const struct hillsweep_plan *plan, const char *expression)
{
    static const char separators[] = " \t\n+-*/^()[],<>=!";
    while (*expression != '\0') {
        size_t length = strcspn(expression, separators);
        const char *name;
        for (size_t i = 0; (name = hillsweep_variable_name(plan, i)) != NULL; i++)
            if (strcspn(name, "[") == length && strncmp(name, expression, length) == 0)
                return i;
        expression += length > 0 ? length : 1;
    }
    return 0;
}
