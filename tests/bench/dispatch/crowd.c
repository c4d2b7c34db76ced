/* A crowd of simulated workers: how many bytes a broker stores from them, and the same workers as
 * a load on a broker that a test has started. */
#include "tests/bench/dispatch/dispatch.h"

#include <poll.h>
#include <stdio.h>
#include <unistd.h>

enum { HOSTS = 1000, TILE_POINTS = 1000, TILES_EACH = 5, WAIT_S = 300, JOIN_S = 1800 };

static bool are_all_welcome(const struct farm_figures *now, void *workers)
{
    return now->welcome == *(unsigned *)workers;
}

static bool are_all_stored(const struct farm_figures *now, void *workers)
{
    return now->acked >= (uint64_t)TILES_EACH * *(unsigned *)workers;
}

/* Each row of the grid is a tile. */
static int write_job(const char *path, unsigned tiles, struct job **job)
{
    char text[512];
    const int length =
        snprintf(text, sizeof text,
                 "{\"equations\": \"x' = sin(a*x) + q\", \"start\": {\"x\": 1}, \"t\": 1,"
                 " \"grid\": {\"q\": {\"from\": 0, \"to\": 1, \"count\": %u},"
                 " \"a\": {\"from\": 1, \"to\": 2, \"count\": %d}},"
                 " \"output\": {\"F\": \"x(1)\"}, \"tiles\": [%u, 1]}\n",
                 tiles, TILE_POINTS, tiles);
    FILE *file = fopen(path, "w");
    if (file == NULL)
        return -1;
    fputs(text, file);
    return fclose(file) == 0 ? job_parse(text, (size_t)length, NULL, job, NULL) : -1;
}

static int measure_crowd(const struct house *h, struct farm *f, const char *path, unsigned workers)
{
    if (!farm_run(f, WAIT_S, are_all_welcome, &workers))
        return -1;
    const struct house_cpu before = house_cpu(h);
    if (house_submit_file(h, path, 1, 0) != 0 || !farm_run(f, WAIT_S, are_all_stored, &workers))
        return -1;
    const struct house_cpu cpu = house_cpu_since(house_cpu(h), before);
    const struct farm_figures figures = farm_figures(f);
    const double seconds = figures.last_s - figures.first_s;
    const double point_bytes = sizeof(double) + sizeof(float) + 1;
    printf("%u workers: %.0f tiles/s, %.1f MB/s, %.2f cores, %zu MiB\n", workers,
           (double)figures.acked / seconds,
           1e-6 * point_bytes * TILE_POINTS * (double)figures.acked / seconds,
           1e-9 * (double)(cpu.loop + cpu.io + cpu.storage) / seconds, house_memory_most(h) >> 20);
    house_say_cpu(&cpu);
    return 0;
}

int crowd_bench(const char *under, unsigned workers)
{
    struct house h;
    struct job *job = NULL;
    char path[300];
    if (house_open(&h, under, HOUSE_TCP) != 0)
        return -1;
    snprintf(path, sizeof path, "%s/job.json", h.folder);
    int rc = write_job(path, TILES_EACH * workers, &job);
    if (rc == 0) {
        struct farm *f = farm_create(&(struct farm_config){.endpoint = h.endpoint,
                                                           .workers = workers,
                                                           .solve_us = 500000,
                                                           .hosts = HOSTS,
                                                           .job = job,
                                                           .competes = true});
        rc = measure_crowd(&h, f, path, workers);
        farm_destroy(f);
    }
    job_destroy(job);
    house_close(&h);
    return rc;
}

static bool has_input_ended(const struct farm_figures *now, void *arg)
{
    (void)now, (void)arg;
    return poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLIN}, 1, 0) > 0;
}

void crowd_join(const char *endpoint, unsigned workers, double tiles_per_s)
{
    struct farm *f = farm_create(&(struct farm_config){.endpoint = endpoint,
                                                       .workers = workers,
                                                       .bundle = 256,
                                                       .together = 1,
                                                       .hosts = HOSTS,
                                                       .only_job = 1,
                                                       .competes = true});
    farm_pace(f, tiles_per_s);
    farm_run(f, JOIN_S, has_input_ended, NULL);
    farm_destroy(f);
}
