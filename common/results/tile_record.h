#ifndef COMMON_RESULTS_TILE_RECORD_H
#define COMMON_RESULTS_TILE_RECORD_H

#include <stdbool.h>
#include <stdint.h>

/* A tile's record in tiles.crc, at tile * TILE_RECORD_BYTES: u32 magic, tile, crc of the planes,
 * points failed, overflow, limited, commit sequence (low bits), CRC-32C of the first 28 bytes.
 * Here and in the database, `limited` includes the interpolated points. */
#define TILE_RECORD_BYTES 32
struct tile_record {
    uint32_t tile, crc, failed, overflow, limited, seq;
};
void tile_record_encode(const struct tile_record *r, unsigned char out[TILE_RECORD_BYTES]);
bool tile_record_decode(const unsigned char in[TILE_RECORD_BYTES], struct tile_record *r);

#endif
