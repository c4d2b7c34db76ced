/* See tile_record.h. */
#include "common/results/tile_record.h"

#include "common/simd/crc32c.h"

#include <stddef.h>

#define RECORD_MAGIC 0x31525448u /* "HTR1" */

static void write_u32(unsigned char *out, uint32_t v)
{
    for (int i = 0; i < 4; i++)
        out[i] = (unsigned char)(v >> 8 * i);
}

static uint32_t read_u32(const unsigned char *in)
{
    return (uint32_t)in[0] | (uint32_t)in[1] << 8 | (uint32_t)in[2] << 16 | (uint32_t)in[3] << 24;
}

void tile_record_encode(const struct tile_record *r, unsigned char out[TILE_RECORD_BYTES])
{
    const uint32_t words[7] = {RECORD_MAGIC, r->tile,    r->crc, r->failed,
                               r->overflow,  r->limited, r->seq};
    for (size_t i = 0; i < 7; i++)
        write_u32(out + 4 * i, words[i]);
    write_u32(out + 28, crc32c(0, out, 28));
}

bool tile_record_decode(const unsigned char in[TILE_RECORD_BYTES], struct tile_record *r)
{
    if (read_u32(in) != RECORD_MAGIC || read_u32(in + 28) != crc32c(0, in, 28))
        return false;
    *r = (struct tile_record){read_u32(in + 4),  read_u32(in + 8),  read_u32(in + 12),
                              read_u32(in + 16), read_u32(in + 20), read_u32(in + 24)};
    return true;
}
