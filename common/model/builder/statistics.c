/* See statistics.h. */
#include "common/model/builder/statistics.h"

#include "common/model/builder/diffusion.h"
#include "common/model/noise.h"
#include "common/model/sample.h"
#include <math.h>

static const struct {
    const char *keyword;
    enum observable_kind kind;
} statistics[] = {
    {"expect", OBSERVE_EXPECT}, {"variance", OBSERVE_VARIANCE}, {"sample", OBSERVE_SAMPLE}};

static const char *const unavailable[] = {"argmax", "argmin",      "diff",       "section",
                                          "mu",     "nu",          "stable",     "lyapunov",
                                          "trace",  "quasienergy", "multiplier", "eigenvalue"};

static bool uses_observables(const struct model *m, node_id node, bool are_statistics)
{
    bool *is_used = sample_find_observables(m, &node, 1), uses = false;
    for (size_t i = 0; i < m->observable_count; i++)
        uses |= is_used[i] && observable_is_statistic(&m->observable[i]) == are_statistics;
    mem_free(is_used);
    return uses;
}

/* Parses n in sample(F, n). */
static int parse_sample_count(struct builder *b, const char *open, struct observable *o)
{
    struct expr_parser *p = &b->parser;
    struct expr_value count;
    parse_peek(p);
    const char *at = p->at;
    if (parse_nested(p, open, BIND_ALL, &count))
        return -1;
    if (o->length > 1) {
        parse_fail(p, at, "a time series can be sampled on only one path");
        return err_hint(p->err, "for several paths, add an axis k and set \"seed\": \"k\"");
    }
    const struct expr_node n = p->graph->node[count.node.re];
    if (count.node.im != NODE_NONE || n.op != NODE_CONSTANT || n.value != floor(n.value) ||
        n.value < 1 || n.value > (double)b->m->noise->paths) {
        parse_fail(p, at, "the number of samples must be an integer from 1 to %zu",
                   b->m->noise->paths);
        return err_hint(p->err, "for more samples, increase \"paths\" in \"noise\"");
    }
    o->kind = OBSERVE_SAMPLES;
    b->length = o->length = (size_t)n.value;
    return 0;
}

static int parse_statistic(struct builder *b, struct expr_word w, struct observable o,
                           struct expr_value *out)
{
    struct expr_parser *p = &b->parser;
    struct expr_value x;
    const char *open = p->at++;
    if (parse_nested(p, open, BIND_ALL, &x) || observables_sample(b, w.at, &x.node))
        return -1;
    o.length = b->length == LENGTH_SERIES ? b->m->times.count : 1;
    if ((o.kind == OBSERVE_SAMPLE && parse_accept(p, ',') && parse_sample_count(b, open, &o)) ||
        parse_close(p, open) ||
        (o.kind == OBSERVE_VARIANCE && parse_require_real(p, w.at, &x, "the argument of variance")))
        return -1;
    if (diffusion_forbid(b, x.node.re, x.node.im))
        return build_place(b, w.at);
    node_id part[] = {x.node.re, x.node.im};
    for (int i = 0; i < 2 && part[i] != NODE_NONE; i++) {
        if (uses_observables(b->m, part[i], true)) {
            parse_fail(p, w.at, "the argument of \"%.*s\" cannot contain another statistic",
                       EXPR_SHOW(w));
            return err_hint(p->err, "combine the statistics afterwards, as in "
                                    "expect(x*y) - expect(x)*expect(y)");
        }
        o.node = part[i];
        part[i] = model_add_observable(b->m, &o);
    }
    *out = value_of(pair_with(p->graph, x.node, part[0], part[1]));
    return 0;
}

/* Checks an observable that the word w has added. */
static int check_observable(struct builder *b, struct expr_word w, const struct observable *o)
{
    struct expr_parser *p = &b->parser;
    if (diffusion_forbid(b, o->node, o->trigger.node) || diffusion_forbid(b, o->from, o->to))
        return build_place(b, w.at);
    if ((o->kind == OBSERVE_COUNT || o->kind == OBSERVE_LAST) && o->trigger.kind != TRIGGER_EVENT) {
        parse_fail(p, w.at,
                   "with noise, the argument of \"%.*s\" must be an event, because a noisy "
                   "variable crosses a level infinitely often",
                   EXPR_SHOW(w));
        return err_hint(p->err, "define an event that resets a variable, and use its name");
    }
    if (o->trigger.kind == TRIGGER_ZERO) {
        parse_fail(p, w.at, "with noise, the argument of \"first\" cannot be an equality");
        return err_hint(p->err, "write an inequality, as in first(x > 1)");
    }
    if (o->kind == OBSERVE_PERIOD) {
        parse_fail(p, w.at, "with noise, the period cannot be found numerically");
        return err_hint(p->err, "state it with the key \"period\"");
    }
    return 0;
}

static int parse_output(struct builder *b, struct expr_word w, bool *is_found,
                        struct expr_value *out)
{
    struct expr_parser *p = &b->parser;
    *is_found = true;
    for (size_t i = 0; i < sizeof statistics / sizeof *statistics; i++)
        if (expr_word_is(w, statistics[i].keyword) && parse_peek(p) == '(')
            return parse_statistic(b, w, observable_of(statistics[i].kind), out);
    for (size_t i = 0; i < sizeof unavailable / sizeof *unavailable; i++)
        if (expr_word_is(w, unavailable[i])) {
            parse_fail(p, w.at, "the output \"%s\" is not available with noise", unavailable[i]);
            return err_hint(p->err, "use values, time series, mean, max, min, first, end, and "
                                    "count or last of an event");
        }
    return observables_parse(b, w, is_found, out);
}

int statistics_parse(struct builder *b, struct expr_word w, bool *is_found, struct expr_value *out)
{
    const size_t first = b->m->observable_count;
    if (b->stage == STAGE_OUTPUTS ? parse_output(b, w, is_found, out)
                                  : observables_parse(b, w, is_found, out))
        return -1;
    for (size_t i = first; i < b->m->observable_count; i++)
        if (check_observable(b, w, &b->m->observable[i]))
            return -1;
    return 0;
}

int statistics_check_output(struct builder *b, node_id output)
{
    if (b->m->noise == NULL || !uses_observables(b->m, output, false))
        return 0;
    build_fail(b, b->faulty, "with noise, this output differs from path to path");
    return err_hint(b->parser.err, "write expect(...) or variance(...) for a statistic, or "
                                   "sample(...) for one path");
}
