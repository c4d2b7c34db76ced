/* See bracket.h. Chandrupatla's method refines the bracket: inverse quadratic interpolation where
 * three values look smooth, and bisection otherwise. From an undecided value, the search walks
 * outward in growing steps until it has decided values on both sides. */
#include "common/solver/search/bracket.h"

#include <float.h>
#include <math.h>

#define EQUATION_ACCURACY 1e-10  /* at least, to tell a root from a small jump */
#define SCALE_MIN         1e-3   /* of the first width: the scale of a solution near 0 */
#define GOAL_MAX          1e-4   /* of the first width */
#define UNDECIDED_MAX     1e-2   /* of the first width: a wider result is not isolated */
#define NARROWING         256    /* between the two brackets that the test for a jump compares */
#define PROBE_DISTANCE    0x1p-6 /* of the spacing of the scan */

enum { REFINEMENTS_MAX = 200 };
enum { EDGE_HALVINGS_MAX = 20 }; /* each may be a slow integration that ends at a singularity */

static const char NO_CHANGE[] = "the condition does not change between the scanned values; widen "
                                "the range, or increase its \"count\"";

static const char NO_ISOLATED_ROOT[] = "the equation holds within its error over a part of the "
                                       "range; to locate the end of that part, write an inequality";

static const char NO_ERRORS[] = "the condition has an infinite error at all scanned values, as in "
                                "chaos; to decide it by its value alone, set \"error_control\" to "
                                "\"local\"";

/* The index of a probe is fractional. */
static double find_scan_value(const struct bracket *b, double index)
{
    const double share = index / (double)(b->find->scan_count - 1);
    if (share == 1)
        return b->to;
    return b->find->is_logarithmic ? b->from * pow(b->to / b->from, share)
                                   : b->from + share * (b->to - b->from);
}

static bool overlaps_range(const struct bracket *b, double x, double y)
{
    return fmax(x, y) >= fmin(b->from, b->to) && fmin(x, y) <= fmax(b->from, b->to);
}

/* A probe beyond an end keeps the sign of that end, since many parameters must be positive. */
static void plan_probe(struct bracket *b, int direction)
{
    const double x = find_scan_value(b, (double)b->index);
    b->probe = direction;
    b->next = find_scan_value(b, (double)b->index + direction * PROBE_DISTANCE);
    if (x != 0 && b->next / x <= 0 && !overlaps_range(b, b->next, b->next))
        b->next = x / 2;
}

/* Continues the bisection toward the next edge, or gives up if none is left. */
static void plan_edge(struct bracket *b)
{
    if (b->finished_edges == b->edge_count) {
        b->status = BRACKET_NONE;
        return;
    }
    const struct bracket_edge *e = &b->edge[b->finished_edges];
    b->status = BRACKET_AT_EDGE;
    b->index = e->index;
    b->next = e->inside + (e->outside - e->inside) / 2;
}

static void end_scan(struct bracket *b)
{
    b->scanned = b->find->scan_count;
    b->probe = 0;
    b->is_zero_deferred = false;
    plan_edge(b);
}

static void plan_scan(struct bracket *b)
{
    b->status = BRACKET_SCANNING;
    if (b->probe < 0) {
        plan_probe(b, 1);
    } else if (b->scanned < b->find->scan_count) {
        b->probe = 0;
        b->index = b->scanned++;
        b->next = find_scan_value(b, (double)b->index);
    } else if (b->is_zero_deferred) {
        b->is_zero_deferred = false;
        b->index = 0;
        b->last_scanned.side = 0;
        b->last_undefined = NAN;
        plan_probe(b, -1);
    } else {
        end_scan(b);
    }
}

void bracket_start(struct bracket *b, const struct find_search *find, double from, double to,
                   double accuracy)
{
    *b = (struct bracket){
        .find = find, .from = from, .to = to, .accuracy = accuracy, .last_undefined = NAN};
    if (find->relation == FIND_ZERO)
        b->accuracy = fmin(accuracy, EQUATION_ACCURACY);
    plan_scan(b);
}

double bracket_find_scale(const struct bracket *b)
{
    const double least = b->find->is_logarithmic ? 0 : SCALE_MIN * b->interval;
    return fmax(fmin(fabs(b->a.x), fabs(b->b.x)), least);
}

/* Half of the width at which the refinement ends. */
static double find_goal(const struct bracket *b)
{
    const double scale = bracket_find_scale(b);
    return fmax(fmin(b->accuracy * scale / 2, GOAL_MAX * b->interval), 2 * DBL_EPSILON * scale);
}

static struct bracket_size measure_size(const struct bracket *b)
{
    return (struct bracket_size){fabs(b->a.x - b->b.x), fabs(b->a.margin - b->b.margin)};
}

static int decide_side(enum find_relation relation, struct ball margin)
{
    const double low = margin.value - margin.error, high = margin.value + margin.error;
    if (isnan(margin.value))
        return margin.error == 0 && relation != FIND_ZERO ? -1 : 0;
    if (low > 0 || (low == 0 && relation == FIND_NONNEGATIVE))
        return 1;
    return high < 0 || (high == 0 && relation == FIND_POSITIVE) ? -1 : 0;
}

/* At a root, the rise shrinks with the width. The fourth root allows for an infinite slope. */
static void finish_refinement(struct bracket *b)
{
    const struct bracket_size now = measure_size(b), before = b->earlier[0];
    if (!overlaps_range(b, b->a.x, b->b.x)) {
        plan_scan(b);
    } else if (now.width > UNDECIDED_MAX * b->interval) {
        b->failure = "the condition is undecided or undefined over a wide interval; store both of "
                     "its sides on a grid to see why";
        end_scan(b);
    } else if (b->find->relation == FIND_ZERO &&
               !(now.rise <= before.rise * sqrt(sqrt(now.width / before.width)))) {
        b->failure = "the equation changes its sign only at a pole or a jump; to locate a jump, "
                     "write an inequality";
        plan_scan(b);
    } else {
        b->status = BRACKET_FOUND;
    }
}

static void plan_walk(struct bracket *b)
{
    const double low = b->undecided[0], high = b->undecided[1];
    const double reach = fmax(find_goal(b) / 2, 2 * (high - low));
    if (low - fmin(b->a.x, b->b.x) > 2 * reach)
        b->next = low - reach;
    else if (fmax(b->a.x, b->b.x) - high > 2 * reach)
        b->next = high + reach;
    else
        finish_refinement(b);
}

/* c is the end that a has replaced. */
static void plan_interpolation(struct bracket *bracket, struct bracket_end c)
{
    const struct bracket_end a = bracket->a, b = bracket->b;
    const double fa = a.margin, fb = b.margin, fc = c.margin;
    const double xi = (a.x - b.x) / (c.x - b.x), phi = (fa - fb) / (fc - fb);
    const double least = find_goal(bracket) / fabs(b.x - a.x);
    double share = 0.5;
    if (phi * phi < xi && (1 - phi) * (1 - phi) < 1 - xi && fa != 0 && fb != 0)
        share = fa / (fb - fa) * fc / (fb - fc) +
                (c.x - a.x) / (b.x - a.x) * fa / (fc - fa) * fb / (fc - fb);
    bracket->next = a.x + fmin(fmax(share, least), 1 - least) * (b.x - a.x);
    if (least >= 0.5)
        finish_refinement(bracket);
}

/* Returns the end that has been replaced. */
static struct bracket_end replace_end(struct bracket *b, struct bracket_end end)
{
    const struct bracket_end replaced = end.side == b->a.side ? b->a : b->b;
    b->b = end.side == b->a.side ? b->b : b->a;
    b->a = end;
    if ((b->undecided[0] < b->a.x) == (b->undecided[0] < b->b.x))
        b->undecided[0] = b->undecided[1] = NAN;
    if (NARROWING * measure_size(b).width <= b->earlier[1].width) {
        b->earlier[0] = b->earlier[1];
        b->earlier[1] = measure_size(b);
    }
    return replaced;
}

static void refine(struct bracket *b, struct bracket_end end)
{
    if (end.side != 0) {
        end = replace_end(b, end);
    } else {
        b->undecided[0] = fmin(b->undecided[0], end.x);
        b->undecided[1] = fmax(b->undecided[1], end.x);
    }
    if (++b->refinements == REFINEMENTS_MAX)
        finish_refinement(b);
    else if (isnan(b->undecided[0]))
        plan_interpolation(b, end);
    else
        plan_walk(b);
}

/* Between the current scanned value and the one before it, if there is one. */
static double measure_spacing(const struct bracket *b)
{
    const double index = fmax((double)b->index, 1);
    return fabs(find_scan_value(b, index) - find_scan_value(b, index - 1));
}

static void start_refinement(struct bracket *b)
{
    b->status = BRACKET_REFINING;
    b->refinements = 0;
    b->earlier[0] = b->earlier[1] = measure_size(b);
    b->interval = fmax(b->earlier[0].width, measure_spacing(b));
    b->undecided[0] = b->undecided[1] = NAN;
    b->next = b->a.x + (b->b.x - b->a.x) / 2;
}

static void add_edge(struct bracket *b, struct bracket_end decided, double outside)
{
    if (decided.side != 0 && !isnan(outside) && b->edge_count < BRACKET_EDGES_MAX &&
        overlaps_range(b, decided.x, decided.x))
        b->edge[b->edge_count++] = (struct bracket_edge){decided, decided.x, outside, b->index, 0};
}

static void note_edges(struct bracket *b, struct bracket_end end, bool has_value)
{
    if (end.side != 0) {
        add_edge(b, end, b->last_undefined);
        b->last_undefined = NAN;
    } else if (!has_value) {
        if (isnan(b->last_undefined))
            add_edge(b, b->last_scanned, end.x);
        b->last_undefined = end.x;
    }
}

static void scan(struct bracket *b, struct bracket_end end, bool has_value)
{
    note_edges(b, end, has_value);
    b->a = end;
    b->b = b->last_scanned;
    if (end.side != 0)
        b->last_scanned = end;
    if ((b->failure == NULL || b->failure == NO_ERRORS) && (end.side != 0 || !isnan(end.margin)))
        b->failure = end.side != 0 || has_value ? NO_CHANGE : NO_ERRORS;
    if (b->failure == NO_CHANGE && b->find->relation == FIND_ZERO && b->probe != 0 &&
        end.side == 0 && has_value)
        b->failure = NO_ISOLATED_ROOT;
    if (b->a.side * b->b.side < 0)
        start_refinement(b);
    else
        plan_scan(b);
}

static void approach_edge(struct bracket *b, struct bracket_end end, bool has_value)
{
    struct bracket_edge *e = &b->edge[b->finished_edges];
    const bool has_changed = end.side * e->decided.side < 0;
    if (has_changed || ++e->halvings == EDGE_HALVINGS_MAX)
        b->finished_edges++;
    if (has_changed) {
        b->a = end;
        b->b = e->decided;
        start_refinement(b);
        return;
    }
    if (end.side != 0)
        e->decided = end;
    *(end.side != 0 || has_value ? &e->inside : &e->outside) = end.x;
    if (b->failure == NO_CHANGE)
        b->failure =
            "the condition does not change between the scanned values, and has no value in "
            "a part of the range, as beyond a fold; store both of its sides on a grid";
    plan_edge(b);
}

/* Whether an undecided scanned value needs probes. One without a margin may be a bifurcation point,
 * which the scan brackets unless it is an end. At 0, it is more likely a division by zero. */
static bool needs_probes(const struct bracket *b, struct ball margin)
{
    const bool is_end = b->next == b->from || b->next == b->to;
    return isfinite(margin.value + margin.error) || (is_end && b->next != 0);
}

void bracket_update(struct bracket *b, struct ball margin)
{
    struct bracket_end end = {b->next, margin.value, decide_side(b->find->relation, margin)};
    const bool has_value = isfinite(margin.value + margin.error);
    if (isnan(margin.value) && !overlaps_range(b, end.x, end.x))
        end.side = 0; /* the job need not be defined there */
    if (b->status == BRACKET_REFINING) {
        refine(b, end);
    } else if (b->status == BRACKET_AT_EDGE) {
        approach_edge(b, end, has_value);
    } else if (end.side != 0 || b->probe != 0 || !needs_probes(b, margin)) {
        scan(b, end, has_value);
    } else if (b->index == 0 && b->from == 0) {
        b->is_zero_deferred = true;
        plan_probe(b, 1);
    } else {
        plan_probe(b, -1);
    }
}
