/* Restores the solver from the streams that `split` wrote. That script describes the format. */
#include "client/page/unpack/unpack.h"

#include <string.h>

enum { STREAMS_MAX = 256, TYPES_MAX = 8, LOCALS_MAX = 1 << 14 };

enum coding { CODING_FIXED, CODING_INTEGER, CODING_LOCAL, CODING_FUNCTION, CODING_BYTES };

struct token {
    uint8_t coding, stream, parameter, opcode_bytes;
    uint8_t opcode[4];
};

/* The variables of a function, in the order of their ranks. */
struct locals {
    uint16_t recent[TYPES_MAX][LOCALS_MAX], unused[LOCALS_MAX];
    uint32_t recent_count[TYPES_MAX], unused_count;
    uint32_t count; /* variables from this index on are unused too */
};

struct merger {
    const struct token *tokens;
    const uint8_t *cursors[STREAMS_MAX];
    struct locals locals;
};

/* Removes the unused variable at a position, and returns its index. */
static uint16_t take_unused(struct locals *l, uint32_t position)
{
    while (l->unused_count <= position)
        l->unused[l->unused_count++] = (uint16_t)l->count++;
    uint16_t index = l->unused[position];
    for (l->unused_count--; position < l->unused_count; position++)
        l->unused[position] = l->unused[position + 1];
    return index;
}

/* Returns the index of the variable with a rank, and moves it to the front. */
static uint32_t use_local(struct locals *l, uint32_t type, uint32_t rank)
{
    uint16_t *recent = l->recent[type];
    uint32_t count = l->recent_count[type];
    uint16_t index = rank < count ? recent[rank] : take_unused(l, rank - count);
    if (rank >= count)
        rank = l->recent_count[type]++;
    for (; rank > 0; rank--)
        recent[rank] = recent[rank - 1];
    recent[0] = index;
    return index;
}

/* Reads an unsigned integer in LEB128: bit 7 means that more bytes follow. */
static uint32_t read_integer(const uint8_t **cursor)
{
    for (uint32_t value = 0, shift = 0;; shift += 7) {
        uint32_t byte = *(*cursor)++;
        value |= (byte & 0x7f) << shift;
        if (byte < 0x80)
            return value;
    }
}

/* Writes the operand of a token, and returns the position after it. */
static uint8_t *write_operand(struct merger *m, const struct token *token, uint8_t *out)
{
    const uint8_t **cursor = &m->cursors[token->stream];
    if (token->coding == CODING_LOCAL) {
        uint32_t index = use_local(&m->locals, token->parameter, read_integer(cursor));
        for (; index >= 0x80; index >>= 7)
            *out++ = (uint8_t)(index | 0x80);
        *out++ = (uint8_t)index;
    } else if (token->coding == CODING_FIXED || token->coding == CODING_BYTES) {
        uint32_t count = token->coding == CODING_FIXED ? token->parameter : read_integer(cursor);
        while (count--)
            *out++ = *(*cursor)++;
    } else {
        do
            *out = *(*cursor)++;
        while (*out++ >= 0x80);
    }
    return out;
}

/* Writes the module up to the body of the next function, and returns the position of that body. */
UNPACK_HOT static uint8_t *merge_function(struct merger *m, uint8_t *out, const uint8_t *end)
{
    const struct token *token;
    memset(m->locals.recent_count, 0, sizeof m->locals.recent_count);
    m->locals.unused_count = m->locals.count = 0;
    do {
        token = &m->tokens[*m->cursors[0]++];
        memcpy(out, token->opcode, sizeof token->opcode); /* the padding is overwritten next */
        out = write_operand(m, token, out + token->opcode_bytes);
    } while (token->coding != CODING_FUNCTION && out < end);
    return out;
}

void streams_merge(const uint8_t *input, uint8_t *out, size_t size)
{
    static struct merger m; /* too large for the stack */
    uint32_t count, offset;
    memcpy(&count, input, sizeof count);
    for (size_t i = 0; i < count; i++) {
        memcpy(&offset, input + 4 + 4 * i, sizeof offset);
        m.cursors[i] = input + offset;
    }
    m.tokens = (const struct token *)(input + 4 + 4 * (size_t)count);
    for (const uint8_t *end = out + size; out < end;)
        out = merge_function(&m, out, end);
}
