/* See work_tally.h. */
#include "common/solver/method/work_tally.h"

#include <assert.h>
#include <string.h>

static _Thread_local struct work_tally *request;

static struct method_work *find_method(struct work_tally *tally, const char *method)
{
    for (size_t i = 0; i < tally->count; i++)
        if (strcmp(tally->method[i].method, method) == 0)
            return &tally->method[i];
    assert(tally->count < WORK_METHODS_MAX);
    tally->method[tally->count] = (struct method_work){.method = method};
    return &tally->method[tally->count++];
}

struct work_tally *work_tally_request(struct work_tally *tally)
{
    struct work_tally *previous = request;
    request = tally;
    return previous;
}

void work_tally_add(const char *method, struct work_counts counts)
{
    if (request == NULL)
        return;
    struct work_counts *sum = &find_method(request, method)->counts;
    sum->finished += counts.finished;
    sum->attempts += counts.attempts;
    sum->steps += counts.steps;
}

void work_tally_add_deferral(const char *method, const char *reason)
{
    if (request == NULL)
        return;
    struct method_work *work = find_method(request, method);
    size_t i = 0;
    while (i < work->reason_count && strcmp(work->deferral[i].reason, reason) != 0)
        i++;
    assert(i < WORK_REASONS_MAX);
    work->reason_count += i == work->reason_count;
    work->deferral[i].reason = reason;
    work->deferral[i].count++;
}

void work_tally_note_position(struct work_position position)
{
    if (request != NULL && position.share > 0 &&
        position.steps * request->slowest.share >= request->slowest.steps * position.share)
        request->slowest = position;
}
