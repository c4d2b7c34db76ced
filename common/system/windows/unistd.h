#ifndef COMMON_SYSTEM_WINDOWS_UNISTD_H
#define COMMON_SYSTEM_WINDOWS_UNISTD_H

#include_next <unistd.h>

int windows_access(const char *path, int mode);
#define access(path, mode) windows_access(path, mode)
#define geteuid()          0

#endif
