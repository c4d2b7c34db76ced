#ifndef COMMON_PROTOCOL_MESSAGE_MESSAGE_H
#define COMMON_PROTOCOL_MESSAGE_MESSAGE_H

#include "common/base/buf.h"
#include "common/base/err.h"
#include "common/json/json.h"

#include <cJSON.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The JSON messages of the broker and the commands, as cJSON trees: requests, replies and the
 * output of --json. The library and the page do not link this module.
 *
 * Parse, print and create numbers only through this module. cJSON alone accepts text that is not
 * JSON, has no size limit, and rounds numbers when it prints them. For all else use cJSON directly
 * (cJSON_CreateObject, cJSON_Duplicate, cJSON_Delete). No cJSON function fails
 * for lack of memory here: it allocates through buf.h. */

/* Parses text within the limits. It accepts and refuses exactly what json_parse does, with the same
 * errors. *out is returned owned, and is NULL after an error. */
[[nodiscard]] int message_parse(const void *text, size_t len, const struct json_limits *limits,
                                cJSON **out, struct err *err);

/* Takes the message and appends it as one line, with a space after each colon and comma and without
 * a line end. Every number reads back with the same bits. Invalid UTF-8 becomes U+FFFD. */
void message_print(cJSON *message, struct buf *text);

/* --- reading; an object or value may be NULL ------------------------------------------------- */

cJSON *message_get(const cJSON *object, const char *key); /* borrowed; NULL: there is none */
cJSON *message_first(const cJSON *array); /* borrowed; NULL: empty, or not an array */

/* Returns 0 if the value is a whole number within +-2^53 (1e3 is one), else -1. */
int message_integer(const cJSON *value, int64_t *out);

/* Return the member, or the fallback if it is missing, null or of another type. */
const char *message_get_string(const cJSON *object, const char *key, const char *fallback);
double message_get_number(const cJSON *object, const char *key, double fallback);
int64_t message_get_integer(const cJSON *object, const char *key, int64_t fallback);
bool message_get_bool(const cJSON *object, const char *key, bool fallback);

/* --- writing: "put" adds a member with a new key to an object, "add" appends to an array ------ */

void message_put(cJSON *object, const char *key, cJSON *value);             /* takes value */
void message_put_string(cJSON *object, const char *key, const char *value); /* NULL: null */
void message_put_number(cJSON *object, const char *key, double value);      /* not finite: null */
void message_put_bool(cJSON *object, const char *key, bool value);
void message_put_null(cJSON *object, const char *key);
cJSON *message_put_object(cJSON *object, const char *key); /* returns it borrowed */
cJSON *message_put_array(cJSON *object, const char *key);  /* returns it borrowed */

/* Integers of more than 15 digits, and these arrays, are kept as text. They print exactly, but
 * cannot be read from the tree. */
void message_put_integer(cJSON *object, const char *key, int64_t value);
void message_put_numbers(cJSON *object, const char *key, const double *values, size_t count);

void message_add(cJSON *array, cJSON *value); /* takes value */
void message_add_string(cJSON *array, const char *value);
void message_add_number(cJSON *array, double value);
void message_add_integer(cJSON *array, int64_t value);
cJSON *message_add_object(cJSON *array); /* returns it borrowed */

/* Returns the error object of PROTOCOL.md, section 5, owned. */
cJSON *message_error(const struct err *err);

#endif
