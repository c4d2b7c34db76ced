#ifndef WORKER_HOST_YIELD_POLICY_H
#define WORKER_HOST_YIELD_POLICY_H

#include "common/base/err.h"
#include "worker/host/activity.h"

/* `--yield`: when a guest rests. A list of rules, each with a threshold that may be left out:
 *
 *   owner[=60s]    the owner used keyboard, pointer or a terminal within this time
 *   load[=50%]     programs of others used more than this share of all cores' time
 *   cpu[=50%]      somebody waited for a core during more than this share of the time (PSI)
 *   memory[=10%]   somebody waited for memory during more than this share of the time (PSI)
 *   battery        the machine runs on its battery
 *   core[=1%]      no rest of the whole worker: each solver thread leaves its core to others that
 *                  want it, but for this share (core_yield.h)
 *
 * "none" and "all" stand for themselves; YIELD_POLICY_DEFAULT is a worker's without --yield.
 *
 * It rests as soon as one rule holds, and goes on when none has held for CALM_MS. Pure: activity
 * and time come in. */

#define YIELD_POLICY_DEFAULT "core,memory,battery"

enum rule { RULE_OWNER, RULE_LOAD, RULE_CPU, RULE_MEMORY, RULE_BATTERY, RULE_CORE, RULE_COUNT };

struct yield_policy {
    bool used[RULE_COUNT];
    double threshold[RULE_COUNT]; /* seconds; shares */
    bool resting;
    int64_t held_ms; /* when a rule last held */
    char reason[128];
};

/* ERR_USAGE with the rules that there are. */
[[nodiscard]] int yield_policy_parse(const char *text, struct yield_policy *rules, struct err *err);
/* The share of its core that a solver thread is to have at least while others want it. */
double yield_policy_core_share(const struct yield_policy *rules);

/* Writes a sentence on who else has the processor when solver threads get `share` of the time that
 * they want, beside so many threads of other programs; returns it, or NULL when they get nearly all
 * of it. The share is told roughly, so that the sentence stays the same for a while. */
const char *yield_policy_explain_share(double share, double others, char *out, size_t size);

/* Whether a rule of the whole worker is used. */
bool yield_policy_needs_activity(const struct yield_policy *rules);

/* Why to rest now, borrowed until the next call, or NULL. */
const char *yield_policy_judge(struct yield_policy *rules, const struct activity *activity,
                               int64_t now_ms);

#endif
