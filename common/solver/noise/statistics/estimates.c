/* See estimates.h. */
#include "common/solver/noise/statistics/estimates.h"

#include "common/base/arena.h"
#include "common/solver/noise/statistics/frequent.h"
#include "common/solver/noise/statistics/quantile.h"

#define BIAS_ALLOWED   2.0  /* standard errors */
#define MARGIN_ALLOWED 0.25 /* of the root mean square of a margin */
#define SIGNIFICANCE   3.0  /* standard errors of F - C that reject a step size, and more ... */
#define MULTIPLICITY   0.35 /* ... for each factor of e in the number of tests */
#define SHARE_SMOOTH   0.5  /* for weak orders from 0.8 */
#define SHARE_ROUGH    1.0  /* for weak orders from 0.5 */
#define FACTOR_MAX     8.0
#define VALUE_NS       6 /* to record and add one value of one path */

/* Outliers among the coarse paths inflate the error. They reject a step size at most so often. */
#define SCATTER_MAX        2.5 /* var(share (F - C)) / var(F), which is 2 if they are independent */
#define SCATTER_REJECTIONS 4

/* A quantity is abandoned only after so many fine steps per path, and after this refinement. */
#define ABANDON_STEPS      8192
#define ABANDON_REFINEMENT 64.0
#define ORDER_TRUSTED      0.8

/* The bias of a quantity at one step size. */
struct bias {
    double steps;
    double size, significant, allowed;
};

struct convergence {
    struct bias anchor; /* at an earlier rejected step size; its steps are 0 if there is none */
    enum { CONVERGENCE_OPEN, CONVERGENCE_SLOW, CONVERGENCE_UNKNOWN } state;
};

/* What is known of one element of a quantity. */
struct element {
    struct moments moments;
    bool is_absent;                  /* on some fine path */
    struct frequent_values frequent; /* of exact paths */
    struct quantile quantile;
};

struct estimates {
    const struct quantities *quantities;
    const struct path_group *group;
    const struct model *model;
    struct tally *tally;             /* [element_count] */
    struct element *element;         /* [element_count] */
    struct convergence *convergence; /* [quantity] */
    /* [quantity][level][element][path] the values of samples and quantiles; otherwise NULL */
    double **kept;
    struct batched_means *means; /* [observable_count] */
    double *value[LEVELS];       /* of the paths of a group; exact paths have one array for both */
    double *scratch;             /* for the quantiles */
    struct variable_values *input;
    size_t level_count;
    double paths, share;
    int scatter_rejections;
};

static const struct observable *find_statistic(const struct estimates *e, const struct quantity *q)
{
    return &e->model->observable[q->statistic];
}

static bool is_sample(const struct estimates *e, const struct quantity *q)
{
    return !q->is_margin && observable_is_sample(find_statistic(e, q));
}

static size_t count_kept_paths(const struct estimates *e, const struct quantity *q)
{
    if (q->probability != NULL)
        return q == &e->quantities->quantity[q->source] ? e->model->noise->paths : 0;
    return is_sample(e, q) ? find_statistic(e, q)->length / q->length : 0;
}

static double *find_kept(const struct estimates *e, size_t i, size_t level, size_t element)
{
    const struct quantity *q = &e->quantities->quantity[i];
    return e->kept[i] + (level % e->level_count * q->length + element) * count_kept_paths(e, q);
}

static size_t count_batches(const struct estimates *e, const struct quantity *q)
{
    return q->is_margin ? 0 : combinations_count_batches(e->quantities->combinations, q->statistic);
}

struct estimates *estimates_create(const struct quantities *all, const struct path_group *group)
{
    struct estimates *e = mem_alloc(1, sizeof *e);
    const struct model *m = group->mesh->scheme->sde.model;
    *e = (struct estimates){.quantities = all,
                            .group = group,
                            .model = m,
                            .tally = mem_alloc(all->element_count, sizeof *e->tally),
                            .element = mem_alloc(all->element_count, sizeof *e->element),
                            .convergence = mem_alloc(all->count, sizeof *e->convergence),
                            .kept = mem_alloc(all->count, sizeof *e->kept),
                            .means = mem_alloc(m->observable_count, sizeof *e->means),
                            .input = mem_alloc(m->observable_count, sizeof *e->input),
                            .level_count = group->survey != NULL ? LEVELS : 1};
    e->value[LEVEL_FINE] = mem_alloc(e->level_count * group->capacity, sizeof(double));
    e->value[LEVEL_COARSE] = e->value[LEVEL_FINE] + (e->level_count - 1) * group->capacity;
    e->scratch = mem_alloc(quantities_count_kept(all) > 0 ? m->noise->paths : 0, sizeof(double));
    for (size_t i = 0; i < all->count; i++) {
        const struct quantity *q = &all->quantity[i];
        if (count_kept_paths(e, q) > 0)
            e->kept[i] =
                mem_alloc(e->level_count * q->length * count_kept_paths(e, q), sizeof(double));
        if (count_batches(e, q) > 0)
            e->means[q->statistic] = (struct batched_means){
                e->tally + q->first_element,
                mem_alloc(LEVELS * q->length * count_batches(e, q), sizeof(double))};
    }
    return e;
}

void estimates_destroy(struct estimates *e)
{
    for (size_t i = 0; i < e->quantities->count; i++)
        mem_free(e->kept[i]);
    for (size_t i = 0; i < e->model->observable_count; i++)
        mem_free(e->means[i].sum);
    void *const arrays[] = {e->tally, e->element, e->convergence, (void *)e->kept,
                            e->means, e->scratch, e->input,       e->value[LEVEL_FINE],
                            e};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++)
        mem_free(arrays[i]);
}

void estimates_begin_point(struct estimates *e)
{
    const struct scheme *s = e->group->mesh->scheme;
    memset(e->convergence, 0, e->quantities->count * sizeof *e->convergence);
    e->scatter_rejections = 0;
    e->share = s->sde.is_rough || s->watches.is_rough ? SHARE_ROUGH : SHARE_SMOOTH;
}

/* ---- sums ---- */

/* Replaces a block of values by numbers whose mean is their unbiased variance. */
static void square_deviations(double *x)
{
    double sum = 0;
    for (size_t k = 0; k < PATH_LANES; k++)
        sum += x[k] - x[0];
    const double mean = x[0] + sum / PATH_LANES;
    for (size_t k = 0; k < PATH_LANES; k++)
        x[k] = (x[k] - mean) * (x[k] - mean) * (PATH_LANES / (PATH_LANES - 1.0));
}

/* Whether the quantity that was evaluated last is NaN on a path that lacks one of its inputs. */
static bool lacks_input(const struct estimates *e, const struct quantity *q, size_t paths)
{
    for (size_t k = 0; k < paths; k++)
        for (size_t j = 0; isnan(e->value[LEVEL_FINE][k]) && j < q->input_count; j++)
            if (isnan(e->input[q->input[j]].value[k]))
                return true;
    return false;
}

static void add_batches(struct estimates *e, const struct quantity *q, size_t element,
                        size_t first_path, size_t paths)
{
    const size_t batches = count_batches(e, q);
    const double shift = e->tally[q->first_element + element].shift;
    for (size_t level = 0; level < LEVELS && batches > 0; level++) {
        double *sum = e->means[q->statistic].sum + (LEVELS * element + level) * batches;
        if (first_path == 0)
            memset(sum, 0, batches * sizeof *sum);
        for (size_t block = 0; block < paths; block += PATH_LANES) {
            double *part = sum + (first_path + block) % batches;
            for (size_t k = 0; k < PATH_LANES; k++)
                part[k] += e->value[level][block + k] - shift;
        }
    }
}

static void add_element(struct estimates *e, size_t i, size_t element, size_t first_path,
                        size_t paths)
{
    const struct quantity *q = &e->quantities->quantity[i];
    const bool is_squared = find_statistic(e, q)->kind == OBSERVE_VARIANCE && !q->is_margin;
    const size_t kept = count_kept_paths(e, q);
    struct tally *t = &e->tally[q->first_element + element];
    for (size_t level = e->level_count; level-- > 0;) { /* the fine inputs remain */
        double *value = e->value[level];
        quantities_evaluate(q, element, e->group->level[level], paths, e->input, value);
        if (e->level_count == 1)
            frequent_add(&e->element[q->first_element + element].frequent, value, paths);
        for (size_t k = 0; is_squared && k < paths; k += PATH_LANES)
            square_deviations(value + k);
        if (first_path < kept)
            memcpy(find_kept(e, i, level, element) + first_path, value,
                   (paths < kept - first_path ? paths : kept - first_path) * sizeof *value);
        for (size_t k = 0; q->probability != NULL && k < paths; k++)
            t->is_incomplete |= isnan(value[k]) != 0;
    }
    if (q->probability == NULL)
        tally_add(t, e->value[LEVEL_FINE], e->value[LEVEL_COARSE], paths);
    add_batches(e, q, element, first_path, paths);
    if (t->is_incomplete && lacks_input(e, q, paths))
        e->element[q->first_element + element].is_absent = true;
}

/* For a quantile, a time that a path never reaches counts as the latest. */
static void postpone_passages(struct estimates *e, const struct quantity *q, size_t paths)
{
    for (const size_t *i = q->input; i < q->input + q->input_count; i++)
        for (size_t level = 0; level < LEVELS; level++) {
            double *time = e->group->level[level]->observed[*i];
            for (size_t k = 0; e->model->observable[*i].kind == OBSERVE_FIRST && k < paths; k++)
                time[k] = isnan(time[k]) ? INFINITY : time[k];
        }
}

static void add_quantity(struct estimates *e, size_t i, size_t first_path, size_t paths)
{
    for (size_t k = 0; k < e->quantities->quantity[i].length; k++)
        add_element(e, i, k, first_path, paths);
}

void estimates_add(struct estimates *e, size_t first_path, size_t paths)
{
    const struct quantities *all = e->quantities;
    if (first_path == 0) {
        memset(e->tally, 0, all->element_count * sizeof *e->tally);
        memset(e->element, 0, all->element_count * sizeof *e->element);
    }
    for (size_t i = 0; i < all->count; i++)
        if (all->quantity[i].probability == NULL)
            add_quantity(e, i, first_path, paths);
    for (size_t i = 0; i < all->count; i++) /* last, because they change the records */
        if (all->quantity[i].probability != NULL && all->quantity[i].source == i) {
            postpone_passages(e, &all->quantity[i], paths);
            add_quantity(e, i, first_path, paths);
        }
    e->paths = (double)(first_path + paths);
    e->share = e->group->level[LEVEL_FINE]->is_rough ? SHARE_ROUGH : e->share;
    e->group->mesh->scan.pace->work_ns += VALUE_NS * (double)paths * (double)all->element_count;
}

/* ---- moments ---- */

static void update_quantile(struct estimates *e, const struct quantity *q)
{
    const size_t source = e->quantities->quantity[q->source].first_element;
    const struct evaluator_inputs in = {.parameter = e->group->mesh->parameter};
    double p;
    evaluator_run(q->probability, &in, 1, (double *[]){&p}, NULL);
    for (size_t k = 0; k < q->length; k++) {
        struct element *x = &e->element[q->first_element + k];
        x->is_absent = e->element[source + k].is_absent;
        e->tally[q->first_element + k] = e->tally[source + k];
        if (!(p > 0 && p < 1))
            x->quantile = (struct quantile){.value = NAN, .error = NAN};
        else if (e->tally[source + k].is_incomplete)
            x->quantile = (struct quantile){.value = NAN, .error = x->is_absent ? 0 : INFINITY};
        else
            x->quantile = quantile_estimate(find_kept(e, q->source, LEVEL_FINE, k),
                                            find_kept(e, q->source, LEVEL_COARSE, k),
                                            (size_t)e->paths, p, e->share, e->scratch);
        x->moments = x->quantile.moments;
        cancel_poll();
    }
}

static void update_moments(struct estimates *e)
{
    const struct quantities *all = e->quantities;
    for (const struct quantity *q = all->quantity; q < all->quantity + all->count; q++) {
        if (q->probability != NULL)
            update_quantile(e, q);
        else
            for (size_t k = q->first_element; k < q->first_element + q->length; k++)
                e->element[k].moments = tally_find_moments(&e->tally[k]);
    }
}

/* The error that the tolerance allows, even without a sampling error. */
static double find_floor(const struct estimates *e, const struct quantity *q)
{
    double largest = 0;
    for (size_t k = 0; k < q->length; k++)
        largest = fmax(largest, fabs(e->element[q->first_element + k].moments.mean));
    return e->model->tolerance * largest;
}

/* ---- the bias ---- */

/* A time series is measured against its largest sampling error, but a margin at each time. */
static struct bias find_bias(const struct estimates *e, const struct quantity *q)
{
    const double all = (double)e->model->noise->paths, least = find_floor(e, q);
    const double significance =
        SIGNIFICANCE + MULTIPLICITY * log((double)e->quantities->element_count);
    struct bias b = {.steps = (double)e->group->mesh->steps, .allowed = q->is_margin ? 1 : least};
    for (size_t k = 0; k < q->length; k++) {
        const struct moments m = e->element[q->first_element + k].moments;
        const double variance = fmax(m.variance, e->share * e->share * m.difference_variance);
        const double doubt = significance * sqrt(m.difference_variance / e->paths);
        double weight = e->share;
        if (q->is_margin)
            weight /= MARGIN_ALLOWED * sqrt(variance + m.mean * m.mean) + least;
        else
            b.allowed = fmax(b.allowed, BIAS_ALLOWED * sqrt(variance / all) + m.reach / all);
        b.size = fmax(b.size, weight * fabs(m.difference));
        b.significant = fmax(b.significant, weight * (fabs(m.difference) - doubt));
    }
    return b;
}

/* Whether F - C says nothing about the bias of a statistic. */
static bool is_unresolved(const struct estimates *e, size_t i)
{
    const struct quantity *q = &e->quantities->quantity[i];
    const struct tally *t = &e->tally[q->first_element];
    bool has_absent = false, has_incomplete = false;
    for (size_t k = 0; k < q->length && !is_sample(e, q); k++) {
        has_absent |= e->element[q->first_element + k].is_absent;
        has_incomplete |= t[k].is_incomplete;
    }
    return !q->is_margin &&
           ((has_incomplete && !has_absent) ||
            survey_find_singularity(e->group->survey, q->statistic, e->paths) != CAUSE_NONE);
}

/* Abandons a quantity if as much refinement again would still leave too large a bias. */
static void project_convergence(struct convergence *c, struct bias b)
{
    const double refinement = b.steps / c->anchor.steps, excess = b.size / b.allowed;
    if (refinement < ABANDON_REFINEMENT)
        return;
    const double gain = c->anchor.size / c->anchor.allowed / excess;
    if (log(excess) * log(refinement) < log(gain) * log(ABANDON_REFINEMENT))
        c->anchor = b;
    else if (log(c->anchor.size / b.size) >= ORDER_TRUSTED * log(refinement))
        c->state = CONVERGENCE_SLOW;
    else
        c->state = CONVERGENCE_UNKNOWN;
}

static double judge_quantity(struct estimates *e, size_t i)
{
    const struct quantity *q = &e->quantities->quantity[i];
    struct convergence *c = &e->convergence[i];
    const struct bias b = find_bias(e, q);
    const bool lacks_estimate = is_unresolved(e, i);
    const double steps = survey_mean_steps(e->group->survey);
    if (c->state != CONVERGENCE_OPEN || (!lacks_estimate && !(b.significant > b.allowed)))
        return 1;
    if (c->anchor.steps == 0)
        c->anchor = b;
    if (lacks_estimate && (steps <= 1 || (steps >= ABANDON_STEPS && b.steps > 3 * c->anchor.steps)))
        return 1; /* its error will be infinite */
    if (lacks_estimate)
        return 2;
    if (steps >= ABANDON_STEPS)
        project_convergence(c, b);
    /* The factor assumes the second order. */
    const double factor = fmin(fmax(sqrt(b.size / b.allowed), M_SQRT2), FACTOR_MAX);
    return c->state == CONVERGENCE_OPEN ? factor : 1;
}

static bool has_coarse_outliers(const struct estimates *e, const struct quantity *q)
{
    const double least = find_floor(e, q);
    double variance = least * least, scatter = 0;
    for (size_t k = 0; k < q->length && !q->is_margin; k++) {
        const struct tally *t = &e->tally[q->first_element + k];
        const struct moments m = e->element[q->first_element + k].moments;
        variance = fmax(variance, m.variance);
        scatter = tally_is_nearly_constant(t) ? scatter : fmax(scatter, m.difference_variance);
    }
    return e->share * e->share * scatter > SCATTER_MAX * variance;
}

double estimates_judge(struct estimates *e)
{
    double factor = 1;
    update_moments(e);
    for (size_t i = 0; i < e->quantities->count; i++)
        factor = fmax(factor, judge_quantity(e, i));
    for (size_t i = 0; i < e->quantities->count && factor == 1; i++)
        if (e->scatter_rejections < SCATTER_REJECTIONS &&
            has_coarse_outliers(e, &e->quantities->quantity[i])) {
            e->scatter_rejections++;
            factor = M_SQRT2;
        }
    return factor;
}

/* ---- results ---- */

/* If most exact paths have ended in a few states, the others say little about the stragglers. A
 * reach that is known then counts too. */
static double find_unseen_reach(struct estimates *e, const struct quantity *q, size_t element)
{
    const bool is_constant = tally_is_nearly_constant(&e->tally[q->first_element + element]);
    const double limit =
        is_constant ? INFINITY
                    : frequent_limit_reach(&e->element[q->first_element + element].frequent);
    if (limit == 0)
        return 0;
    const double known = quantities_find_reach(q, element, e->group, e->input);
    const double reach = is_constant                    ? known
                         : isinf(known) && isinf(limit) ? 0
                                                        : fmin(known, limit);
    return find_statistic(e, q)->kind == OBSERVE_VARIANCE ? reach * reach : reach;
}

/* Two equally frequent values have equal squared deviations. So a variance always allows for paths
 * at two standard deviations from the mean. */
static double find_mean_error(struct estimates *e, const struct quantity *q, size_t element)
{
    struct tally *t = &e->tally[q->first_element + element];
    const bool is_variance = find_statistic(e, q)->kind == OBSERVE_VARIANCE;
    const double mean = e->element[q->first_element + element].moments.mean;
    t->unseen_reach = find_unseen_reach(e, q, element);
    return tally_find_error(t, e->share, fmax(t->unseen_reach, is_variance ? 3 * mean : 0));
}

static void store_means(struct estimates *e, const struct quantity *q, struct observed out)
{
    const double least = find_floor(e, q);
    for (size_t k = 0; k < q->length; k++) {
        const struct tally *t = &e->tally[q->first_element + k];
        out.value[k] = t->is_incomplete ? NAN : tally_find_moments(t).mean;
        out.error[k] = e->element[q->first_element + k].is_absent ? 0
                       : t->is_incomplete ? INFINITY
                                          : find_mean_error(e, q, k) + least;
    }
}

static void store_quantiles(const struct estimates *e, const struct quantity *q,
                            struct observed out)
{
    const double least = find_floor(e, q);
    for (size_t k = 0; k < q->length; k++) {
        const struct quantile x = e->element[q->first_element + k].quantile;
        out.value[k] = x.value;
        out.error[k] = isnan(x.value) ? x.error : x.error + least;
    }
}

static void store_samples(const struct estimates *e, size_t i, struct observed out)
{
    const struct quantity *q = &e->quantities->quantity[i];
    const double least = find_floor(e, q);
    for (size_t k = 0; k < find_statistic(e, q)->length; k++) {
        const double fine = find_kept(e, i, LEVEL_FINE, 0)[k];
        const double coarse = find_kept(e, i, LEVEL_COARSE, 0)[k];
        const struct tally *t = &e->tally[q->first_element + (q->length > 1 ? k : 0)];
        out.value[k] = fine;
        if (isfinite(fine - coarse))
            out.error[k] = t->difference_max + least;
        else
            out.error[k] = isnan(fine) && isnan(coarse) ? 0 : INFINITY;
    }
}

/* Returns the causes of the infinite errors that the three functions above have stored. */
static cause_set explain_elements(const struct estimates *e, const struct quantity *q,
                                  const double *error)
{
    const cause_set if_incomplete =
        e->level_count > 1 ? CAUSE_ONE_STEP_SIZE : CAUSE_SINGULAR_OUTPUT;
    if (is_sample(e, q))
        return if_incomplete;
    cause_set causes = CAUSE_NONE;
    for (size_t k = 0; k < q->length; k++)
        if (isinf(error[k]))
            causes |=
                e->tally[q->first_element + k].is_incomplete ? if_incomplete : CAUSE_FEW_PATHS;
    return causes;
}

/* Returns why no element of a quantity has a valid error, or CAUSE_NONE. */
static cause_set find_objection(const struct estimates *e, size_t i)
{
    const struct quantity *q = &e->quantities->quantity[i];
    const struct survey *survey = e->group->survey;
    const cause_set singularity =
        survey != NULL ? survey_find_singularity(survey, q->statistic, e->paths) : CAUSE_NONE;
    const bool is_biased = e->convergence[i].state == CONVERGENCE_UNKNOWN ||
                           (q->is_margin && e->convergence[i].state != CONVERGENCE_OPEN);
    return singularity == CAUSE_NONE && is_biased ? CAUSE_BIAS : singularity;
}

static void store_quantity(struct estimates *e, size_t i, struct point_table *points, size_t point)
{
    const struct quantity *q = &e->quantities->quantity[i];
    const size_t length = find_statistic(e, q)->length;
    const struct observed out = {points->observed[q->statistic].value + point * length,
                                 points->observed[q->statistic].error + point * length};
    if (is_sample(e, q))
        store_samples(e, i, out);
    else if (q->probability != NULL)
        store_quantiles(e, q, out);
    else if (!q->is_margin)
        store_means(e, q, out);
    const cause_set objection = find_objection(e, i);
    cause_set *causes = &point_table_causes(points, point)[q->statistic];
    if (objection != CAUSE_NONE)
        *causes = objection;
    else if (!q->is_margin)
        *causes = explain_elements(e, q, out.error);
    for (size_t k = 0; objection != CAUSE_NONE && k < length; k++)
        out.error[k] = INFINITY;
    points->is_limited[point] |= e->convergence[i].state != CONVERGENCE_OPEN;
}

void estimates_store(struct estimates *e, struct point_table *points, size_t point)
{
    update_moments(e);
    points->is_limited[point] = e->group->survey != NULL && survey_has_hazards(e->group->survey);
    for (size_t i = 0; i < e->quantities->count; i++)
        store_quantity(e, i, points, point);
    combinations_store(e->quantities->combinations, e->means, e->share, points, point,
                       e->group->mesh->times);
}
