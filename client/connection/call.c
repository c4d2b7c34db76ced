/* See call.h. */
#include "client/connection/call.h"

#include "common/protocol/wire.h"

#include <stdio.h>
#include <string.h>

/* One message; a value takes at least two bytes. */
static const struct json_limits LIMITS = {WIRE_PART_MAX, WIRE_PART_MAX / 2, WIRE_PART_MAX / 2};

cJSON *call_args_for_job(uint32_t job)
{
    cJSON *args = cJSON_CreateObject();
    message_put_integer(args, "job", job);
    return args;
}

cJSON *call_args_for_word(const char *word)
{
    size_t digits = strspn(word, "0123456789");
    if (digits > 0 && digits < 10 && word[digits] == '\0')
        return call_args_for_job((uint32_t)strtoul(word, NULL, 10));
    cJSON *args = cJSON_CreateObject();
    message_put_string(args, "job", word);
    return args;
}

int call_send(struct connection *connection, const char *op, cJSON *args, struct buf *answer,
              struct err *err)
{
    struct buf text AUTO_FINI = {0};
    message_print(args ? args : cJSON_CreateObject(), &text);
    return connection_call(connection, op, buf_text(&text), answer, err);
}

int call_broker(struct connection *connection, const char *op, cJSON *args, cJSON **reply,
                struct err *err)
{
    struct buf text AUTO_FINI = {0};
    *reply = NULL;
    int rc = call_send(connection, op, args, &text, err);
    if (rc == 0)
        rc = call_parse_reply(&text, reply, err);
    return rc;
}

int call_ask_user(struct connection *connection, char *name, size_t size, struct err *err)
{
    cJSON *reply;
    if (call_broker(connection, "whoami", NULL, &reply, err))
        return -1;
    snprintf(name, size, "%s", message_get_string(reply, "user", ""));
    cJSON_Delete(reply);
    return 0;
}

int call_parse_reply(const struct buf *text, cJSON **reply, struct err *err)
{
    if (message_parse(text->data, text->len, &LIMITS, reply, err) == 0)
        return 0;
    return err_prefix(err, "the broker's answer cannot be read");
}
