/* See process.h. */
#include "worker/host/process.h"

#include <malloc.h>
#include <signal.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <unistd.h>

#ifdef HILLSWEEP_STATIC_WORKER
#include <nss.h>
#endif

int process_init(int argc, char ***argv)
{
    /* malloc_trim does not reach the top of a thread's heap. By default, glibc raises its threshold
     * for that part up to 64 MB for each thread. The results of a tile stay below these limits. */
    mallopt(M_MMAP_THRESHOLD, 6 << 20);
    mallopt(M_TRIM_THRESHOLD, 8 << 20);
    (void)argv;
#ifdef HILLSWEEP_STATIC_WORKER
    /* A static program cannot use the modules that /etc/nsswitch.conf names. */
    _Static_assert(__GLIBC_PREREQ(2, 34), "older versions load even these services as modules");
    __nss_configure_lookup("hosts", "files dns");
#endif
    return argc;
}

void process_release_memory(void)
{
    malloc_trim(0);
}

void process_end_within(unsigned seconds)
{
    signal(SIGALRM, SIG_DFL);
    alarm(seconds);
}

static void on_parent_death(int signal)
{
    (void)signal;
    alarm(1);
}

bool process_follow_parent(void)
{
    pid_t parent = getppid();
    struct sigaction action = {.sa_handler = on_parent_death, .sa_flags = SA_RESTART};
    sigaction(SIGUSR2, &action, NULL);
    prctl(PR_SET_PDEATHSIG, SIGUSR2);
    return getppid() == parent;
}
