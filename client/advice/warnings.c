/* See warnings.h. */
#include "client/advice/warnings.h"

#include "common/warnings/warning_list.h"

void warnings_say(const struct session *s, const struct job *job)
{
    struct warning_list list = warning_list_find(job);
    for (size_t i = 0; i < list.count; i++)
        session_say(s, "warning: %s", list.item[i].text);
    warning_list_fini(&list);
}
