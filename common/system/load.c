/* See load.h. */
#include "common/system/load.h"

#include "common/system/quota.h"
#include <fcntl.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

int load_open(int *cores)
{
    *cores = (int)sysconf(_SC_NPROCESSORS_ONLN);
    return quota_cores() >= *cores ? open("/proc/loadavg", O_RDONLY | O_CLOEXEC) : -1;
}

int load_runnable(int fd)
{
    char text[128];
    ssize_t n = pread(fd, text, sizeof text - 1, 0);
    text[n > 0 ? n : 0] = '\0';
    int runnable;
    return sscanf(text, "%*s %*s %*s %d/", &runnable) == 1 && runnable > 0 ? runnable : -1;
}

double load_others(void)
{
    enum { LOOKS = 20, BETWEEN_NS = 5000000 };
    int fd = open("/proc/loadavg", O_RDONLY | O_CLOEXEC);
    double sum = 0;
    for (int i = 0; i < LOOKS && fd >= 0; i++) {
        int runnable = load_runnable(fd);
        sum += runnable > 1 ? runnable - 1 : 0; /* the one that looks is no other */
        nanosleep(&(struct timespec){.tv_nsec = BETWEEN_NS}, NULL);
    }
    if (fd >= 0)
        close(fd);
    return sum / LOOKS;
}
