/* See yield_policy.h. */
#include "worker/host/yield_policy.h"

#include "common/base/number.h"
#include <math.h>
#include <stdio.h>
#include <string.h>

enum { CALM_MS = 5000 };

static const struct {
    const char *name, *unit; /* unit NULL: it has no threshold */
    double otherwise, least, most;
} RULES[RULE_COUNT] = {
    [RULE_OWNER] = {"owner", "s", 60, 1, 86400}, [RULE_LOAD] = {"load", "%", 50, 1, 100},
    [RULE_CPU] = {"cpu", "%", 50, 1, 100},       [RULE_MEMORY] = {"memory", "%", 10, 1, 100},
    [RULE_BATTERY] = {"battery", NULL, 0, 0, 0}, [RULE_CORE] = {"core", "%", 1, 0, 50},
};

static bool is_word(const char *text, size_t len, const char *word)
{
    return strlen(word) == len && memcmp(text, word, len) == 0;
}

static int refuse(const char *text, size_t len, const char *why, struct err *err)
{
    err_set(err, ERR_USAGE, "--yield has %s \"%.*s\"", why, (int)(len < 40 ? len : 40), text);
    return err_hint(err, "write all, none, or a comma-separated list of rules such as owner=60s, "
                         "load=50%%, cpu=50%%, memory=10%%, battery and core=1%%");
}

static int parse_threshold(enum rule rule, const char *text, size_t len, double *out)
{
    double value = 0;
    size_t n = number_parse(text, len, 1, &value);
    const char *unit = RULES[rule].unit;
    if (!unit || n == 0 || !(value >= RULES[rule].least && value <= RULES[rule].most))
        return -1;
    if (n != len && !is_word(text + n, len - n, unit))
        return -1;
    *out = *unit == '%' ? value / 100 : value;
    return 0;
}

static void use(struct yield_policy *rules, enum rule rule)
{
    const char *unit = RULES[rule].unit;
    rules->used[rule] = true;
    rules->threshold[rule] = RULES[rule].otherwise / (unit && *unit == '%' ? 100 : 1);
}

static int parse_one(struct yield_policy *rules, const char *text, size_t len, struct err *err)
{
    const char *equals = memchr(text, '=', len);
    size_t name = equals ? (size_t)(equals - text) : len;
    for (int r = 0; r < RULE_COUNT; r++) {
        if (!is_word(text, name, RULES[r].name))
            continue;
        use(rules, (enum rule)r);
        if (equals &&
            parse_threshold((enum rule)r, equals + 1, len - name - 1, &rules->threshold[r]))
            return refuse(text, len, "an invalid threshold in the rule", err);
        return 0;
    }
    return refuse(text, len, "the unknown rule", err);
}

int yield_policy_parse(const char *text, struct yield_policy *rules, struct err *err)
{
    *rules = (struct yield_policy){0};
    if (strcmp(text, "none") == 0)
        return 0;
    if (strcmp(text, "all") == 0) {
        for (int r = 0; r < RULE_COUNT; r++)
            use(rules, (enum rule)r);
        return 0;
    }
    for (;;) {
        size_t len = strcspn(text, ",");
        if (parse_one(rules, text, len, err))
            return -1;
        if (text[len] == '\0')
            return 0;
        text += len + 1;
    }
}

double yield_policy_core_share(const struct yield_policy *rules)
{
    return rules->threshold[RULE_CORE]; /* 0 without the rule */
}

const char *yield_policy_explain_share(double share, double others, char *out, size_t size)
{
    double percent = 100 * share, step = percent < 9.5 ? 1 : 10;
    long count = lround(others), rough = lround(percent / step) * (long)step;
    if (share > 0.9)
        return NULL;
    if (count > 0)
        snprintf(out, size,
                 "the job gets only %ld%% CPU, as %ld other program%s running; use --full for "
                 "normal priority",
                 rough, count, count == 1 ? " is" : "s are");
    else
        snprintf(out, size,
                 "the job gets only %ld%% CPU, as other programs are running; use --full for "
                 "normal priority",
                 rough);
    return out;
}

bool yield_policy_needs_activity(const struct yield_policy *rules)
{
    for (int r = 0; r < RULE_COUNT; r++)
        if (rules->used[r] && r != RULE_CORE)
            return true;
    return false;
}

static bool holds(const struct yield_policy *rules, enum rule rule, const struct activity *s)
{
    double threshold = rules->threshold[rule];
    switch (rule) {
    case RULE_OWNER:
        return s->owner_idle_s < threshold;
    case RULE_LOAD:
        return s->others > threshold;
    case RULE_CPU:
        return s->cpu_wait > threshold;
    case RULE_MEMORY:
        return s->memory_wait > threshold;
    case RULE_BATTERY:
        return s->on_battery;
    case RULE_CORE: /* each solver thread's own business */
    case RULE_COUNT:
        break;
    }
    return false;
}

static void say_why(struct yield_policy *rules, enum rule rule, const struct activity *s)
{
    char *out = rules->reason;
    size_t size = sizeof rules->reason;
    switch (rule) {
    case RULE_OWNER:
        snprintf(out, size, "someone is working at the machine");
        break;
    case RULE_LOAD:
        snprintf(out, size, "other programs use %.0f%% of the machine's processor time",
                 100 * s->others);
        break;
    case RULE_CPU:
        snprintf(out, size, "the processor is overloaded: programs have to wait %.0f%% of the time",
                 100 * s->cpu_wait);
        break;
    case RULE_MEMORY:
        snprintf(out, size,
                 "the machine is short of memory: programs have to wait %.0f%% of the time",
                 100 * s->memory_wait);
        break;
    case RULE_BATTERY:
        snprintf(out, size, "the machine is running on battery power");
        break;
    case RULE_CORE:
    case RULE_COUNT:
        break;
    }
}

const char *yield_policy_judge(struct yield_policy *rules, const struct activity *activity,
                               int64_t now_ms)
{
    for (int r = 0; r < RULE_COUNT; r++) {
        if (!rules->used[r] || !holds(rules, (enum rule)r, activity))
            continue;
        if (!rules->resting)
            say_why(rules, (enum rule)r, activity);
        rules->resting = true;
        rules->held_ms = now_ms;
        return rules->reason;
    }
    if (rules->resting && now_ms - rules->held_ms >= CALM_MS)
        rules->resting = false;
    return rules->resting ? rules->reason : NULL;
}
