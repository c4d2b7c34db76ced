/* See activity.h. Windows does not report how long programs wait. Nearly full memory therefore
 * counts as constant waiting, and waiting for a core is never seen. */
#include "worker/host/activity.h"

#include "common/base/buf.h"
#include <math.h>
#include <windows.h>

enum { MEMORY_FULL_PERCENT = 95 };

struct activity_reader {
    bool has_desktop;
    double all_ticks, other_ticks; /* processor time of all cores, at the last reading */
};

static double count_ticks(FILETIME time)
{
    return ldexp(time.dwHighDateTime, 32) + time.dwLowDateTime;
}

/* Returns the share of all cores that other processes have used since the last call. */
static double measure_others(struct activity_reader *r)
{
    FILETIME idle, kernel, user, created, exited, own_kernel, own_user;
    if (!GetSystemTimes(&idle, &kernel, &user) ||
        !GetProcessTimes(GetCurrentProcess(), &created, &exited, &own_kernel, &own_user))
        return 0;
    const double all = count_ticks(kernel) + count_ticks(user); /* kernel time includes idle time */
    const double others = all - count_ticks(idle) - count_ticks(own_kernel) - count_ticks(own_user);
    const bool has_interval = r->all_ticks > 0 && all > r->all_ticks;
    const double share = has_interval ? (others - r->other_ticks) / (all - r->all_ticks) : 0;
    r->all_ticks = all;
    r->other_ticks = others;
    return fmin(fmax(share, 0), 1);
}

struct activity_reader *activity_open(const char *root, bool (*seat_is_in_use)(void))
{
    (void)root;
    struct activity_reader *r = mem_alloc(1, sizeof *r);
    r->has_desktop = seat_is_in_use();
    return r;
}

void activity_close(struct activity_reader *r)
{
    mem_free(r);
}

struct activity activity_read(struct activity_reader *r, int64_t now_ms)
{
    (void)now_ms;
    LASTINPUTINFO input = {.cbSize = sizeof input};
    MEMORYSTATUSEX memory = {.dwLength = sizeof memory};
    SYSTEM_POWER_STATUS power;
    const bool has_input = r->has_desktop && GetLastInputInfo(&input);
    return (struct activity){
        .owner_idle_s = has_input ? (GetTickCount() - input.dwTime) / 1000.0 : INFINITY,
        .others = measure_others(r),
        .memory_wait = GlobalMemoryStatusEx(&memory) && memory.dwMemoryLoad >= MEMORY_FULL_PERCENT,
        .on_battery = GetSystemPowerStatus(&power) && power.ACLineStatus == 0,
    };
}
