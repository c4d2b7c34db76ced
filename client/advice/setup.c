/* See setup.h. */
#include "client/advice/setup.h"

#include "client/terminal/text.h"
#include "common/job/parameter_table.h"

#define QUIET_STATES_MAX 8192 /* these take about a second */

void setup_announce(const struct session *s, const struct job *job)
{
    const struct model *m = parameter_table_base(job)->model;
    char count[TEXT_MAX];
    if (m != NULL && m->state_count > QUIET_STATES_MAX)
        session_say(s, "preparing a system of %s variables, which takes some seconds",
                    count_format(m->state_count, count));
}
