#ifndef COMMON_SYSTEM_WINDOWS_SYS_RANDOM_H
#define COMMON_SYSTEM_WINDOWS_SYS_RANDOM_H

#include <sys/types.h>

ssize_t getrandom(void *out, size_t size, unsigned flags);

#endif
