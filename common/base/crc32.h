#ifndef COMMON_BASE_CRC32_H
#define COMMON_BASE_CRC32_H

#include <stddef.h>
#include <stdint.h>

/* The CRC-32 of zlib and PNG (polynomial 0x04C11DB7, reflected), for small files that other
 * programs check too. Continues from `crc`, which is 0 for the first bytes. Results use the faster
 * crc32c.h. */
uint32_t crc32_update(uint32_t crc, const void *data, size_t len);

#endif
