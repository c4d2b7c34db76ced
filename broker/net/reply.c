/* See reply.h. */
#include "broker/net/reply.h"

#include "broker/net/send.h"

void reply_json(struct server *s, const struct route *to, uint64_t tag, cJSON *json)
{
    struct buf text AUTO_FINI = {0};
    message_print(json, &text);
    struct wire_msg m = {.type = WIRE_REPLY, .tag = tag};
    m.reply.json = (struct wire_span){text.data, text.len};
    if (text.len > WIRE_PART_MAX) {
        struct err err;
        err_set(&err, ERR_OTHER,
                "the broker's answer has %zu bytes, which is too large for one network message",
                text.len);
        reply_error(s, to, tag, &err);
    } else {
        send_message(s, to, &m);
    }
}

void reply_error(struct server *s, const struct route *to, uint64_t tag, const struct err *err)
{
    struct buf text AUTO_FINI = {0};
    message_print(message_error(err), &text);
    struct wire_msg m = {.type = WIRE_REPLY, .tag = tag};
    m.reply.code = (uint16_t)err->code;
    m.reply.json = (struct wire_span){text.data, text.len};
    send_message(s, to, &m);
}

void reply_refused(struct server *s, const struct route *to, uint64_t tag, const struct err *why,
                   uint32_t retry_ms)
{
    char text[sizeof why->text + sizeof why->hint];
    err_format(why, text, sizeof text);
    struct wire_msg m = {.type = WIRE_REFUSED, .tag = tag};
    m.refused.code = (uint16_t)why->code;
    /* The private broker of a run gets no other worker, so the run must not wait for this one. */
    m.refused.retry_ms = s->config->results ? 0 : retry_ms;
    m.refused.text = wire_str(text);
    send_message(s, to, &m);
}

void reply_revoked(struct server *s, const struct route *to, uint64_t tag)
{
    struct err err;
    auth_explain_revoked(s->auth, to->user, &err);
    reply_refused(s, to, tag, &err, 0);
}
