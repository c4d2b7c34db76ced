/* See layout.h. */
#include "client/top/layout.h"

#include "client/terminal/table.h"
#include "client/terminal/text.h"

#include "common/base/extremes.h"
#include <math.h>
#include <string.h>

enum {
    TOTALS_LINES = 2,
    TABLE_LINES = 2, /* a blank line and a header */
    FIXED_LINES = TOTALS_LINES + 2 * TABLE_LINES,
    TABLE_ROWS_LEAST = 2, /* one item, and the count of the others */
};

/* In the order in which they are shown. Unknown states come last. */
static const char *const WORKER_STATES[] = {"working", "idle",      "resting", "paused", "stopping",
                                            "silent",  "set aside", "refused", "lost"};
enum { WORKER_STATE_COUNT = sizeof WORKER_STATES / sizeof *WORKER_STATES };

/* One row of the table of workers: one worker, or the sum of several. */
struct group {
    const struct overview_worker *first;
    size_t count;
    unsigned threads;
    double rate;
};

/* --- totals ---------------------------------------------------------------------------------- */

static size_t rank_state(const struct overview_worker *w)
{
    size_t rank = 0;
    while (rank < WORKER_STATE_COUNT && strcmp(w->state, WORKER_STATES[rank]) != 0)
        rank++;
    return rank;
}

static void print_counts(const char *title, const char *const *names, const size_t *counts,
                         size_t kinds, FILE *out)
{
    char text[TEXT_MAX];
    size_t shown = 0;
    fputs(title, out);
    for (size_t i = 0; i < kinds; i++)
        if (counts[i] > 0)
            fprintf(out, "%s %s %s", shown++ ? "," : "", count_format(counts[i], text), names[i]);
    fputs(shown ? "\n" : " none\n", out);
}

static void print_totals(const struct overview *o, FILE *out)
{
    size_t jobs[JOB_UNKNOWN + 1] = {0}, workers[WORKER_STATE_COUNT + 1] = {0};
    for (size_t i = 0; i < o->job_count; i++)
        jobs[o->jobs[i].state]++;
    for (size_t i = 0; i < o->worker_count; i++)
        workers[rank_state(&o->workers[i])]++;
    print_counts("jobs:", job_state_names, jobs, JOB_UNKNOWN, out);
    print_counts("workers:", WORKER_STATES, workers, WORKER_STATE_COUNT, out);
}

/* --- jobs ------------------------------------------------------------------------------------ */

static void add_job(struct table *table, const struct job_status *job)
{
    char id[16], done[16], rate[TEXT_MAX] = "", eta[TEXT_MAX] = "", workers[16] = "";
    char priority[16] = "", failed[TEXT_MAX] = "";
    snprintf(id, sizeof id, "%u", job->id);
    snprintf(done, sizeof done, "%.0f%%", floor(status_percent(job)));
    if (job->state == JOB_RUNNING && job->rate > 0)
        rate_format(job->rate, rate);
    if (job->state == JOB_RUNNING && job->eta_s >= 0)
        duration_format(job->eta_s, eta);
    if (job->workers > 0)
        snprintf(workers, sizeof workers, "%u", job->workers);
    if (job->priority != 0)
        snprintf(priority, sizeof priority, "%d", job->priority);
    if (job->points_failed > 0)
        count_format(job->points_failed, failed);
    table_add(table,
              (const char *const[]){id, job->owner, job->name, job_state_name(job->state), done,
                                    rate, eta, workers, priority, failed, job->reason});
}

/* Returns how many of `count` items fit in `lines`, of which one may have to count the others. */
static size_t count_shown(size_t count, size_t lines)
{
    return count <= lines ? count : lines - 1;
}

static void print_table(struct table *table, size_t width, size_t omitted, const char *noun,
                        FILE *out)
{
    char text[TEXT_MAX];
    fputc('\n', out);
    table_print_within(table, width, out);
    table_destroy(table);
    if (omitted > 0)
        fprintf(out, "... and %s more %s\n", count_format(omitted, text), noun);
}

static void print_jobs(const struct overview *o, size_t width, size_t lines, FILE *out)
{
    static const struct table_column COLUMNS[] = {
        {"JOB", 0, TABLE_RIGHT},    {"OWNER", 0, TABLE_NAME},    {"NAME", 0, TABLE_NAME},
        {"STATE", 0, TABLE_LEFT},   {"DONE", 0, TABLE_RIGHT},    {"RATE", 2, TABLE_RIGHT},
        {"ETA", 1, TABLE_RIGHT},    {"WORKERS", 3, TABLE_RIGHT}, {"PRIORITY", 4, TABLE_RIGHT},
        {"FAILED", 5, TABLE_RIGHT}, {"WHY", 6, TABLE_NAME}};
    struct table *table = table_create(COLUMNS, sizeof COLUMNS / sizeof *COLUMNS);
    size_t shown = count_shown(o->job_count, lines);
    for (size_t i = 0; i < shown; i++)
        add_job(table, &o->jobs[i]);
    print_table(table, width, o->job_count - shown, "jobs: hillsweep list", out);
}

/* --- workers --------------------------------------------------------------------------------- */

/* Zero for workers that may share a row. */
static int compare_activity(const struct overview_worker *a, const struct overview_worker *b)
{
    if (strcmp(a->state, b->state) != 0)
        return rank_state(a) < rank_state(b) ? -1 : rank_state(a) > rank_state(b);
    if (a->job != b->job)
        return a->job < b->job ? -1 : 1;
    return strcmp(a->reason, b->reason);
}

static int compare_groups(const void *x, const void *y)
{
    const struct overview_worker *a = ((const struct group *)x)->first;
    const struct overview_worker *b = ((const struct group *)y)->first;
    int order = compare_activity(a, b);
    return order ? order : (a->number > b->number) - (a->number < b->number);
}

/* Fills one group for each worker, or merges equal ones if there are more workers than lines.
 * Returns the number of groups. */
static size_t group_workers(const struct overview *o, size_t lines, struct group *groups)
{
    for (size_t i = 0; i < o->worker_count; i++)
        groups[i] = (struct group){&o->workers[i], 1, o->workers[i].threads, o->workers[i].rate};
    if (o->worker_count <= lines)
        return o->worker_count;
    qsort(groups, o->worker_count, sizeof *groups, compare_groups);
    size_t count = 1;
    for (size_t i = 1; i < o->worker_count; i++) {
        struct group *last = &groups[count - 1];
        if (compare_activity(last->first, groups[i].first) != 0) {
            groups[count++] = groups[i];
            continue;
        }
        last->count++;
        last->threads += groups[i].threads;
        last->rate += groups[i].rate;
    }
    return count;
}

static void add_group(struct table *table, const struct group *g)
{
    const struct overview_worker *w = g->first;
    char number[16] = "", several[2 * TEXT_MAX], count[TEXT_MAX], threads[TEXT_MAX];
    char job[16] = "", rate[TEXT_MAX] = "";
    if (g->count == 1 && w->number > 0)
        snprintf(number, sizeof number, "%u", w->number);
    snprintf(several, sizeof several, "%s workers", count_format(g->count, count));
    if (w->job > 0)
        snprintf(job, sizeof job, "%u", w->job);
    if (g->rate > 0)
        rate_format(g->rate, rate);
    table_add(table, (const char *const[]){number, g->count == 1 ? w->host : several, w->state, job,
                                           count_format(g->threads, threads), rate, w->reason});
}

static void print_workers(const struct overview *o, const struct group *groups, size_t count,
                          size_t width, size_t lines, FILE *out)
{
    static const struct table_column COLUMNS[] = {
        {"WORKER", 2, TABLE_RIGHT}, {"HOST", 0, TABLE_NAME},     {"STATE", 0, TABLE_LEFT},
        {"JOB", 0, TABLE_RIGHT},    {"THREADS", 4, TABLE_RIGHT}, {"RATE", 3, TABLE_RIGHT},
        {"WHY", 1, TABLE_NAME}};
    struct table *table = table_create(COLUMNS, sizeof COLUMNS / sizeof *COLUMNS);
    size_t omitted = o->worker_count;
    for (size_t i = 0; i < count_shown(count, lines); i++) {
        add_group(table, &groups[i]);
        omitted -= groups[i].count;
    }
    print_table(table, width, omitted, "workers: hillsweep workers", out);
}

/* --- the screen ------------------------------------------------------------------------------ */

/* Without room for both tables, the workers appear in the totals only. */
static void print_jobs_only(const struct overview *overview, size_t width, size_t height, FILE *out)
{
    size_t rows = height > TOTALS_LINES + TABLE_LINES ? height - TOTALS_LINES - TABLE_LINES : 0;
    print_totals(overview, out);
    if (overview->job_count > 0 && rows >= find_min(overview->job_count, TABLE_ROWS_LEAST))
        print_jobs(overview, width, rows, out);
}

/* Unfinished jobs may take half of the rows. Workers take what they need of the others, and the
 * remainder goes to more jobs. */
void layout_print(const struct overview *overview, size_t width, size_t height, FILE *out)
{
    if (height < FIXED_LINES + 2 * TABLE_ROWS_LEAST) {
        print_jobs_only(overview, width, height, out);
        return;
    }
    size_t rows = height - FIXED_LINES, unfinished = 0;
    while (unfinished < overview->job_count && !status_ended(&overview->jobs[unfinished]))
        unfinished++;
    size_t job_rows = find_min(find_min(unfinished + 2, overview->job_count), rows / 2);
    struct group *groups AUTO_FREE = mem_alloc(overview->worker_count, sizeof *groups);
    size_t group_count = group_workers(overview, rows - job_rows, groups);
    size_t worker_rows = find_min(group_count, rows - job_rows);
    print_totals(overview, out);
    if (overview->job_count > 0)
        print_jobs(overview, width, rows - worker_rows, out);
    if (group_count > 0)
        print_workers(overview, groups, group_count, width, worker_rows, out);
}
