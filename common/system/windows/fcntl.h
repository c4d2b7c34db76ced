#ifndef COMMON_SYSTEM_WINDOWS_FCNTL_H
#define COMMON_SYSTEM_WINDOWS_FCNTL_H

#include_next <fcntl.h>

#define O_CLOEXEC  _O_NOINHERIT
#define O_NONBLOCK 0
#define O_PATH     O_RDONLY

int windows_open(const char *path, int flags);
#define open(path, flags) windows_open(path, flags)

#endif
