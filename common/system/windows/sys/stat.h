#ifndef COMMON_SYSTEM_WINDOWS_SYS_STAT_H
#define COMMON_SYSTEM_WINDOWS_SYS_STAT_H

#include_next <sys/stat.h>

/* Fills in the type and the size only. */
int windows_stat(const char *path, struct stat *status);
#define stat(path, status) windows_stat(path, status)

#endif
