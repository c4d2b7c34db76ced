#ifndef COMMON_JSON_INTERNAL_H
#define COMMON_JSON_INTERNAL_H

#include "common/json/json.h"

/* Private to this folder: the scanner that judges the text byte by byte (lex.c reads characters,
 * read.c values), and the nodes that it makes. */

struct json_document;

/* A value. Nodes lie in document order in one array, so that links are differences of indices. */
struct json {
    struct json_document *document;
    const char *key, *string; /* in document->strings; NULL: it has none */
    double number;
    size_t count;          /* elements or members */
    size_t numbers;        /* index of the first element in document->numbers */
    uint32_t at, key_at;   /* offsets in the text */
    uint32_t parent, next; /* this - parent, next - this; 0: none */
    uint8_t type;
    bool truth;
    bool listed;   /* an array of numbers only */
    bool separate; /* listed, and without nodes for its elements */
};

struct json_document {
    struct json *nodes;
    size_t node_count, node_cap;
    double *numbers;
    size_t number_count, number_cap;
    struct buf text; /* the document, with a NUL */
    char *strings;   /* decoded, each with a NUL: never longer than the text, quotes included */
    size_t string_bytes;
};

struct json_frame {
    bool array;
    size_t index;           /* of the element */
    size_t key_at, key_len; /* the raw key; length 0 before the first one */
};

struct json_reader {
    struct json_document *d;
    const struct json_limits *limits;
    struct err *err;
    const char *text;
    size_t len, at;
    struct json_frame frames[JSON_DEPTH_MAX];
    size_t depth;
};

/* lex.c. All move s->at behind what they have read. */
void json_scan_blanks(struct json_reader *s);
int json_scan_peek(const struct json_reader *s); /* the next character, or -1 */
bool json_scan_starts(const struct json_reader *s, const char *word);
int json_scan_string(struct json_reader *s);
/* What the string between `at` and s->at, which was scanned, stands for. */
const char *json_scan_decode(struct json_reader *s, size_t at);
int json_scan_number(struct json_reader *s, double *value);
/* Fill the error with the place `at` and the path; the hint may be NULL. Return -1. */
int json_scan_fail(struct json_reader *s, size_t at, const char *hint, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
int json_scan_unexpected(struct json_reader *s, const char *wanted, const char *hint);

/* Fills nodes, numbers and strings of a document whose text is set. */
[[nodiscard]] int json_scan(struct json_document *document, const struct json_limits *limits,
                            struct err *err);

/* Line and column, in characters, of an offset. */
void json_locate(const struct json_document *document, size_t at, int *line, int *column);

#endif
