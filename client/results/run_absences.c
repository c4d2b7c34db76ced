/* See run_absences.h. Each machine has its own key, so that a change appends only a short line. */
#include "client/results/run_absences.h"

#include <string.h>

#define KEY_PREFIX "absent "

static void describe_fault(const struct err *fault, bool is_final, cJSON *absence)
{
    struct buf reason AUTO_FINI = {0};
    buf_printf(&reason, "%s%s%s", fault->text, *fault->hint ? "; " : "", fault->hint);
    message_put_string(absence, "state", is_final ? "dropped" : "unreachable");
    message_put_string(absence, "reason", buf_text(&reason));
}

void run_absences_record(int record_fd, const char *host, const struct err *fault, bool is_final)
{
    if (!run_record_has_room(record_fd))
        return;
    struct buf key AUTO_FINI = {0};
    cJSON *facts = cJSON_CreateObject();
    buf_printf(&key, KEY_PREFIX "%s", host);
    if (fault->code == ERR_NONE)
        message_put_null(facts, buf_text(&key));
    else
        describe_fault(fault, is_final, message_put_object(facts, buf_text(&key)));
    run_record_append(record_fd, facts);
}

static void add_entry(const char *host, const cJSON *absence, cJSON *list)
{
    static const char *const ZEROS[] = {"worker", "pid",        "threads", "job",
                                        "leases", "tiles_done", "rate",    "heard_s"};
    cJSON *entry = message_add_object(list);
    message_put_string(entry, "host", host);
    message_put_string(entry, "state", message_get_string(absence, "state", ""));
    message_put_string(entry, "reason", message_get_string(absence, "reason", ""));
    message_put_string(entry, "isa", "");
    message_put_string(entry, "version", "");
    for (size_t i = 0; i < sizeof ZEROS / sizeof *ZEROS; i++)
        message_put_integer(entry, ZEROS[i], 0);
}

void run_absences_list(const struct run_record *record, cJSON *list)
{
    const size_t length = strlen(KEY_PREFIX);
    for (const cJSON *fact = record->facts->child; fact; fact = fact->next)
        if (strncmp(fact->string, KEY_PREFIX, length) == 0 && cJSON_IsObject(fact))
            add_entry(fact->string + length, fact, list);
}
