/* crosscheck: solves a sample of stored results again, and reports whether they agree. */
#include "client/commands/command.h"

#include "client/crosscheck/comparison.h"
#include "common/base/number.h"
#include <limits.h>

enum { POINTS_DEFAULT = 50, POINTS_MAX = 10000 };

enum verdict { VERDICT_AGREES, VERDICT_DISAGREES, VERDICT_COMPARED, VERDICT_UNCHECKED };

static const struct {
    const char *name;
    int exit_code;
} verdicts[] = {[VERDICT_AGREES] = {"agrees", 0},
                [VERDICT_DISAGREES] = {"disagrees", 12},
                [VERDICT_COMPARED] = {"compared", 0},
                [VERDICT_UNCHECKED] = {"unchecked", 13}};

static const struct {
    const char *key, *text;
} reasons[UNCHECKED_REASONS] = {
    [UNCHECKED_UNSOLVED] = {"unsolved", "those grid points are unsolved or have failed"},
    [UNCHECKED_NO_ERRORS] = {"no_errors", "the results have no error estimates"},
    [UNCHECKED_INFINITE] = {"infinite", "hillsweep's error estimate is infinite"},
    [UNCHECKED_GSL_FAILED] = {"gsl_failed",
                              "the reference solver (GSL) failed at those grid points"},
    [UNCHECKED_GSL_INACCURATE] = {"gsl_inaccurate",
                                  "the reference solver (GSL) has fewer than six certain digits "
                                  "there, as in chaos"},
    [UNCHECKED_CARRIED] = {"carried", "each point of a job with \"carry\" depends on earlier ones"},
    [UNCHECKED_SAMPLED] = {"sampled", "a single path cannot be repeated with other random numbers"},
    [UNCHECKED_REPLICA] = {"replica_failed", "the replica has no value with a finite error there"},
};

static const char undecided_reason[] =
    "the reference solver (GSL) cannot decide a condition there: a threshold is met within its "
    "error, or two events coincide";

static const struct {
    const char *name, *error_title, *description;
} references[] = {
    [REFERENCE_GSL] = {"GSL", "GSL'S ERROR", "the GNU Scientific Library (GSL)"},
    [REFERENCE_NOISE_REPLICA] = {"the replica", "OTHER ERROR",
                                 "a replica with other random numbers and half the step size"},
    [REFERENCE_STEP_REPLICA] = {"the replica", "OTHER ERROR",
                                "a replica by the same method with other steps"},
};

struct report {
    const struct job *job;
    const struct selection *sample;
    struct comparison comparison;
};

static enum verdict judge_output(const struct output_comparison *o)
{
    if (o->disagreeing > 0)
        return VERDICT_DISAGREES;
    if (o->compared > 0)
        return VERDICT_COMPARED;
    return o->agreeing > 0 ? VERDICT_AGREES : VERDICT_UNCHECKED;
}

static enum verdict judge_all(const struct report *r)
{
    enum verdict all = VERDICT_UNCHECKED;
    for (size_t k = 0; k < r->job->output_count && all != VERDICT_DISAGREES; k++)
        if (judge_output(&r->comparison.output[k]) != VERDICT_UNCHECKED)
            all = judge_output(&r->comparison.output[k]);
    return all;
}

static double find_coordinate(const struct job *job, uint64_t point, size_t axis)
{
    size_t place[JOB_AXES_MAX];
    job_row_place(job, (size_t)(point / job_columns(job)), place);
    place[job->axis_count - 1] = (size_t)(point % job_columns(job));
    return job->axis[axis].values.values[place[axis]];
}

static void print_worst_case(const struct report *r, size_t k)
{
    const struct job *job = r->job;
    const struct compared_number *n = &r->comparison.output[k].largest;
    char text[NUMBER_TEXT];
    printf(" In the worst case, hillsweep gives %.17g, but %s gives %.17g", n->stored,
           references[r->comparison.reference].name, n->reference);
    for (size_t i = 0; i < job->axis_count; i++) {
        number_format(find_coordinate(job, n->point, i), text);
        printf("%s %s = %s", i == 0 ? " at" : ",", job->axis[i].name, text);
    }
    const struct array_shape *indices = &job->outputs[k].indices;
    const size_t length = job_output_length(job, k);
    for (unsigned d = 0; d < indices->rank; d++)
        printf("%s %s = %zu", job->axis_count + d == 0 ? " at" : ",", indices->index[d],
               array_find_subscript(indices, n->time / length, d));
    if (length > 1)
        printf("%s t[%zu]", job->axis_count + indices->rank == 0 ? " at" : ",", n->time % length);
    printf(".\n");
}

static void print_differences(const struct report *r, size_t k)
{
    const struct output_comparison *o = &r->comparison.output[k];
    const char *name = r->job->outputs[k].name, *other = references[r->comparison.reference].name;
    if (o->disagreeing > 0)
        printf("The output %s disagrees with %s in %zu of %zu numbers.", name, other,
               o->disagreeing, o->disagreeing + o->agreeing);
    else if (o->compared > 0)
        printf("The output %s has no error estimates. Its differences from %s have the median "
               "%.1e, and 90 %% of them are at most %.1e.",
               name, other, o->median, o->ninth_decile);
    if (o->disagreeing > 0 || (o->compared > 0 && o->largest.difference > 0))
        print_worst_case(r, k);
    else if (o->compared > 0)
        printf("\n");
}

static void print_table(const struct report *r)
{
    printf("%-16s %8s %11s %13s %12s  %s\n", "OUTPUT", "CHECKED", "DIFFERENCE", "STATED ERROR",
           references[r->comparison.reference].error_title, "VERDICT");
    for (size_t k = 0; k < r->job->output_count; k++) {
        const struct output_comparison *o = &r->comparison.output[k];
        const size_t checked = o->agreeing + o->disagreeing + o->compared;
        printf("%-16s %8zu ", r->job->outputs[k].name, checked);
        if (judge_output(o) == VERDICT_UNCHECKED)
            printf("%11s %13s %12s", "-", "-", "-");
        else if (o->compared > 0 && r->comparison.reference != REFERENCE_GSL)
            printf("%11.1e %13s %12s", o->largest.difference, "-", "-");
        else if (o->compared > 0)
            printf("%11.1e %13s %12.1e", o->largest.difference, "-", o->largest.uncertainty);
        else
            printf("%11.1e %13.1e %12.1e", o->largest.difference, o->largest.stated,
                   o->largest.uncertainty);
        const size_t all = r->sample->count * job_output_values(r->job, k);
        printf("  %s", verdicts[judge_output(o)].name);
        if (o->disagreeing == 0 && checked > 0 && checked < all)
            printf(" in part: %zu of %zu values not checked", all - checked, all);
        printf("\n");
    }
}

static void print_unchecked(const char *output, size_t count, const char *reason)
{
    if (count > 0)
        printf("Not checked: %zu value%s of the output %s, because %s.\n", count,
               count == 1 ? "" : "s", output, reason);
}

static void print_plain(const struct session *s, const struct report *r)
{
    if (judge_all(r) != VERDICT_UNCHECKED || r->comparison.reference != REFERENCE_NOISE_REPLICA)
        session_say(
            s, "compared with %s: %zu random points, and the %zu points with the largest errors",
            references[r->comparison.reference].description, r->sample->count - r->sample->by_error,
            r->sample->by_error);
    print_table(r);
    if (r->comparison.unchecked_points > 0)
        printf("The check is incomplete at %zu of %zu points.\n", r->comparison.unchecked_points,
               r->sample->count);
    for (size_t k = 0; k < r->job->output_count; k++) {
        const struct output_comparison *o = &r->comparison.output[k];
        for (size_t i = 0; i < UNCHECKED_REASONS; i++)
            print_unchecked(r->job->outputs[k].name,
                            o->unchecked[i] - (i == UNCHECKED_GSL_INACCURATE ? o->undecided : 0),
                            reasons[i].text);
        print_unchecked(r->job->outputs[k].name, o->undecided, undecided_reason);
        print_differences(r, k);
    }
    if (r->comparison.gsl_failure[0] != '\0')
        printf("The first point that %s could not solve: %s\n",
               references[r->comparison.reference].name, r->comparison.gsl_failure);
}

static void put_largest(cJSON *out, const struct job *job, size_t k,
                        const struct compared_number *n)
{
    cJSON *point = message_put_object(out, "point");
    for (size_t i = 0; i < job->axis_count; i++)
        message_put_number(point, job->axis[i].name, find_coordinate(job, n->point, i));
    const struct array_shape *indices = &job->outputs[k].indices;
    const size_t length = job_output_length(job, k);
    for (unsigned d = 0; d < indices->rank; d++)
        message_put_integer(point, indices->index[d],
                            (int64_t)array_find_subscript(indices, n->time / length, d));
    if (length > 1)
        message_put_integer(out, "time_index", (int64_t)(n->time % length));
    message_put_number(out, "stored", n->stored);
    message_put_number(out, "reference", n->reference);
    message_put_number(out, "difference", n->difference);
    message_put_number(out, "stated_error", n->stated);
    message_put_number(out, "reference_error", n->uncertainty);
}

static void print_json(const struct session *s, const struct report *r)
{
    cJSON *answer = cJSON_CreateObject();
    message_put_string(answer, "verdict", verdicts[judge_all(r)].name);
    message_put_integer(answer, "points", (int64_t)r->sample->count);
    message_put_integer(answer, "unchecked_points", (int64_t)r->comparison.unchecked_points);
    message_put_string(answer, "gsl_failure", r->comparison.gsl_failure);
    cJSON *outputs = message_put_array(answer, "outputs");
    for (size_t k = 0; k < r->job->output_count; k++) {
        const struct output_comparison *o = &r->comparison.output[k];
        cJSON *out = message_add_object(outputs);
        message_put_string(out, "name", r->job->outputs[k].name);
        message_put_string(out, "verdict", verdicts[judge_output(o)].name);
        message_put_integer(out, "agreeing", (int64_t)o->agreeing);
        message_put_integer(out, "disagreeing", (int64_t)o->disagreeing);
        if (o->compared > 0) {
            cJSON *differences = message_put_object(out, "differences");
            message_put_integer(differences, "count", (int64_t)o->compared);
            message_put_number(differences, "median", o->median);
            message_put_number(differences, "ninth_decile", o->ninth_decile);
        }
        message_put_integer(out, "gsl_undecided", (int64_t)o->undecided);
        cJSON *unchecked = message_put_object(out, "unchecked");
        for (size_t i = 0; i < UNCHECKED_REASONS; i++)
            message_put_integer(unchecked, reasons[i].key, (int64_t)o->unchecked[i]);
        if (judge_output(o) != VERDICT_UNCHECKED)
            put_largest(message_put_object(out, "largest"), r->job, k, &o->largest);
    }
    session_answer(s, answer);
}

static int check_source(const struct session *s, struct source *source, long count, long seed,
                        struct err *err)
{
    struct points all;
    struct selection sample = {0};
    struct report r = {.job = source->job, .sample = &sample};
    int rc = -1;
    if (points_choose(&all, source, s->args, SIZE_MAX, err) == 0 &&
        source_load_table(source, err) == 0 && points_open(&all, NULL, err) == 0 &&
        selection_read(&sample, &all, (size_t)count, (uint64_t)seed, err) == 0 &&
        comparison_run(&r.comparison, source->job, &sample, err) == 0) {
        (s->json ? print_json : print_plain)(s, &r);
        rc = verdicts[judge_all(&r)].exit_code;
    } else if (err->code == ERR_NO_MEMORY) {
        err->code = ERR_OTHER; /* here its number means disagreement */
    }
    selection_fini(&sample);
    return rc;
}

int command_crosscheck(struct session *s, struct err *err)
{
    struct source source;
    struct connection *connection;
    long count = POINTS_DEFAULT, seed = 0;
    if (args_integer(s->args, "points", 1, POINTS_MAX, &count, err) != 0 ||
        args_integer(s->args, "seed", 0, LONG_MAX, &seed, err) != 0 ||
        source_open(s, s->args->words[0], &source, &connection, err) != 0)
        return -1;
    int rc = check_source(s, &source, count, seed, err);
    source_close(&source);
    connection_close(connection);
    return rc;
}
