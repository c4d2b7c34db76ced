/* See quota.h. A group's folder is where mountinfo says that its hierarchy is mounted. A container
 * may see but its own part of it, while /proc/self/cgroup has the path from the host's root. */
#include "common/system/quota.h"

#include "common/system/seat.h"
#include <math.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define NONE ((double)INFINITY)

enum { PATH_BYTES = 1024 };

struct controller {
    const char *name;                            /* between commas */
    double (*read)(const char *folder, bool v2); /* the quota of one group */
};

/* A list such as "rw,cpu,cpuacct". */
static bool has_controller(const char *list, const struct controller *c)
{
    char all[PATH_BYTES + 3];
    snprintf(all, sizeof all, ",%s,", list);
    return strstr(all, c->name) != NULL;
}

/* Numbers that are not there stay as they are. */
static void read_numbers(const char *folder, const char *name, double *first, double *second)
{
    char path[4 * PATH_BYTES];
    snprintf(path, sizeof path, "%s/%s", folder, name);
    FILE *f = fopen(path, "re");
    if (!f)
        return;
    if (fscanf(f, "%lf", first) == 1 && second && fscanf(f, "%lf", second) != 1)
        *second = 0;
    fclose(f);
}

static double read_cpu(const char *folder, bool v2)
{
    double quota = 0, period = 0; /* none is "max 100000" in v2, -1 in v1 */
    read_numbers(folder, v2 ? "cpu.max" : "cpu.cfs_quota_us", &quota, v2 ? &period : NULL);
    if (!v2)
        read_numbers(folder, "cpu.cfs_period_us", &period, NULL);
    return quota > 0 && period > 0 ? quota / period : NONE;
}

static double read_memory(const char *folder, bool v2)
{
    double bytes = NONE; /* none is "max" in v2, a huge number in v1 */
    read_numbers(folder, v2 ? "memory.max" : "memory.limit_in_bytes", &bytes, NULL);
    return bytes;
}

static double read_soft_memory(const char *folder, bool v2)
{
    double bytes = NONE;
    if (v2)
        read_numbers(folder, "memory.high", &bytes, NULL);
    return bytes;
}

/* The path of this process's group, "" when it is not known. */
static void find_group(const char *root, const struct controller *c, bool v2, char *group)
{
    char path[PATH_BYTES], line[2 * PATH_BYTES], controllers[PATH_BYTES];
    snprintf(path, sizeof path, "%s/proc/self/cgroup", root);
    FILE *f = fopen(path, "re");
    bool found = false;
    while (f && !found && fgets(line, sizeof line, f))
        found = v2 ? sscanf(line, "0::%1023[^\n]", group) == 1
                   : sscanf(line, "%*d:%1023[^:]:%1023[^\n]", controllers, group) == 2 &&
                         has_controller(controllers, c);
    if (!found)
        *group = '\0';
    if (f)
        fclose(f);
}

/* The least quota on the way from this process's group up to the folder where a line of mountinfo
 * has its hierarchy: "36 32 0:33 TOP FOLDER rw - cgroup cgroup rw,cpu". */
static double quota_below(const char *root, const struct controller *c, const char *line)
{
    char top[PATH_BYTES], mount[PATH_BYTES], type[16], options[PATH_BYTES], group[PATH_BYTES];
    char folder[3 * PATH_BYTES];
    const char *rest = strstr(line, " - ");
    if (!rest || sscanf(line, "%*s %*s %*s %1023s %1023s", top, mount) != 2 ||
        sscanf(rest, " - %15s %*s %1023s", type, options) != 2)
        return NONE;
    bool v2 = strcmp(type, "cgroup2") == 0;
    if (!v2 && (strcmp(type, "cgroup") != 0 || !has_controller(options, c)))
        return NONE;
    find_group(root, c, v2, group);
    size_t above = strcmp(top, "/") == 0 ? 0 : strlen(top);
    bool inside = strncmp(group, top, above) == 0 && (group[above] == '/' || !group[above]);
    snprintf(folder, sizeof folder, "%s%s%s", root, mount, inside ? group + above : "");
    double least = c->read(folder, v2);
    while (strlen(folder) > strlen(root) + strlen(mount)) {
        *strrchr(folder, '/') = '\0';
        least = fmin(least, c->read(folder, v2));
    }
    return least;
}

static double find_least(const char *root, const struct controller *c)
{
    char path[PATH_BYTES], line[8 * PATH_BYTES]; /* what is longer names no such hierarchy */
    double least = NONE;
    snprintf(path, sizeof path, "%s/proc/self/mountinfo", root);
    FILE *f = fopen(path, "re");
    while (f && fgets(line, sizeof line, f))
        least = fmin(least, quota_below(root, c, line));
    if (f)
        fclose(f);
    return least;
}

double quota_read(const char *root)
{
    return find_least(root, &(struct controller){",cpu,", read_cpu});
}

double quota_read_memory(const char *root)
{
    return find_least(root, &(struct controller){",memory,", read_memory});
}

double quota_read_soft_memory(const char *root)
{
    return find_least(root, &(struct controller){",memory,", read_soft_memory});
}

double quota_memory_bytes(void)
{
    double bytes = (double)sysconf(_SC_PHYS_PAGES) * (double)sysconf(_SC_PAGESIZE);
    struct rlimit limit;
    if (getrlimit(RLIMIT_AS, &limit) == 0)
        bytes = fmin(bytes, (double)limit.rlim_cur);
    if (getrlimit(RLIMIT_DATA, &limit) == 0)
        bytes = fmin(bytes, (double)limit.rlim_cur);
    return fmin(bytes, quota_read_memory(""));
}

size_t quota_resident_bytes(void)
{
    double total_pages = 0, resident_pages = 0;
    read_numbers("/proc/self", "statm", &total_pages, &resident_pages);
    return (size_t)resident_pages * (size_t)sysconf(_SC_PAGESIZE);
}

static bool is_desktop(void)
{
    return getenv("XDG_CURRENT_DESKTOP") || getenv("WAYLAND_DISPLAY") || seat_is_in_use();
}

double quota_cores(void)
{
    cpu_set_t set;
    bool known = sched_getaffinity(0, sizeof set, &set) == 0; /* not beyond 1024 cores */
    double cores = known ? CPU_COUNT(&set) : (double)sysconf(_SC_NPROCESSORS_ONLN);
    return fmin(cores, quota_read(""));
}

unsigned quota_threads(bool full)
{
    unsigned cores = (unsigned)ceil(quota_cores());
    return cores > 1 && !full && is_desktop() ? cores - 1 : cores;
}
