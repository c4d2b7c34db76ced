/* See crc32.h. The table is built in every call, which costs as much as a kilobyte of data. */
#include "common/base/crc32.h"

#define POLYNOMIAL_REFLECTED 0xedb88320U

uint32_t crc32_update(uint32_t crc, const void *data, size_t len)
{
    uint32_t table[256];
    for (uint32_t byte = 0; byte < 256; byte++) {
        uint32_t remainder = byte;
        for (int bit = 0; bit < 8; bit++)
            remainder = remainder >> 1 ^ (remainder & 1 ? POLYNOMIAL_REFLECTED : 0);
        table[byte] = remainder;
    }
    const unsigned char *bytes = data;
    crc = ~crc;
    for (size_t i = 0; i < len; i++)
        crc = crc >> 8 ^ table[(crc ^ bytes[i]) & 0xff];
    return ~crc;
}
