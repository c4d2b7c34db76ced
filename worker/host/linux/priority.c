/* See priority.h. */
#include "worker/host/priority.h"

#include <fcntl.h>
#include <math.h>
#include <sched.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { IOPRIO_WHO_PROCESS = 1, IOPRIO_CLASS_IDLE = 3, IOPRIO_CLASS_SHIFT = 13, NICE_MAX = 19 };

#define SLICE_NS 100000000 /* the longest there is */

static const char oom_file[] = "/proc/self/oom_score_adj";
static const char autogroup_file[] = "/proc/self/autogroup";

static void write_file(const char *path, const char *text)
{
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd < 0)
        return;
    ssize_t written = write(fd, text, strlen(text));
    (void)written;
    close(fd);
}

/* Returns the highest nice value that leaves `share` of a core beside a program of nice 0. A step
 * is a factor of 1.25 in weight (sched_prio_to_weight of the kernel). */
static int find_nice(double share)
{
    if (share >= 0.5)
        return 0;
    return (int)fmin(log(1 / share - 1) / log(1.25), NICE_MAX);
}

/* The threads of a session share its weight. */
void priority_lower_process(double share, unsigned threads)
{
    char nice[8];
    syscall(SYS_ioprio_set, IOPRIO_WHO_PROCESS, 0, IOPRIO_CLASS_IDLE << IOPRIO_CLASS_SHIFT);
    write_file(oom_file, "800");
    snprintf(nice, sizeof nice, "%d", find_nice(share * threads));
    if (getsid(0) == getpid())
        write_file(autogroup_file, nice);
}

/* As linux/sched/types.h has it, which clashes with glibc's headers. */
struct attributes {
    uint32_t size, policy;
    uint64_t flags;
    int32_t nice;
    uint32_t priority;
    uint64_t runtime_ns, deadline_ns, period_ns;
};

/* False: the kernel knows no slices of a thread's own (older than 6.12). */
static bool ask_for_long_slices(int nice)
{
    struct attributes wanted = {
        .size = sizeof wanted, .policy = SCHED_BATCH, .nice = nice, .runtime_ns = SLICE_NS};
    struct attributes got = {0};
    return syscall(SYS_sched_setattr, 0, &wanted, 0) == 0 &&
           syscall(SYS_sched_getattr, 0, &got, sizeof got, 0) == 0 && got.runtime_ns == SLICE_NS;
}

void priority_lower_thread(double share)
{
    struct sched_param none = {0};
    int now = getpriority(PRIO_PROCESS, 0), nice = find_nice(share);
    nice = nice > now ? nice : now; /* a worker that was started nice stays so */
    setpriority(PRIO_PROCESS, (id_t)syscall(SYS_gettid), nice);
    if (!ask_for_long_slices(nice) && nice == NICE_MAX)
        sched_setscheduler(0, SCHED_IDLE, &none); /* 0: the calling thread */
}
