/* See control_run.h. */
#include "common/solver/noise/single_runs/control_run.h"

#include <math.h>

/* A record is reproduced if the difference of the two runs has less than this share of its
 * fluctuation. Two random switches would have to lie within a few per cent of the window. */
#define RANDOM_SHARE 0.25

struct unsteady_mean {
    size_t observable;
    struct time_average record;
};

void control_run_add_mean(struct control_run *c, size_t observable,
                          const struct time_average *record)
{
    const struct unsteady_mean mean = {observable, *record};
    buf_add(&c->means, &mean, sizeof mean);
}

void control_run_add_sample(struct control_run *c, struct control_sample sample)
{
    buf_add(&c->samples, &sample, sizeof sample);
    buf_add(&c->errors, sample.error, sample.length * sizeof *sample.error);
}

static bool is_reproduced(const struct time_average *first, const struct time_average *second)
{
    struct time_average difference = *first;
    time_average_add_record(&difference, -1, second);
    return time_average_find_fluctuation(&difference) <
           RANDOM_SHARE * time_average_find_fluctuation(first);
}

void control_run_judge(const struct control_run *c, const struct time_average *const *record,
                       size_t count)
{
    const struct unsteady_mean *mean = (const void *)c->means.data;
    const struct control_sample *sample = (const void *)c->samples.data;
    const double *of_path = (const void *)c->errors.data;
    bool *is_random AUTO_FREE = mem_alloc(count, sizeof *is_random);
    for (size_t k = 0; k < c->means.len / sizeof *mean; k++)
        is_random[mean[k].observable] = !is_reproduced(&mean[k].record, record[mean[k].observable]);
    for (size_t k = 0; k < c->samples.len / sizeof *sample; k++) {
        bool is_transient = true;
        for (size_t j = 0; j < sample[k].input_count; j++)
            is_transient &= !is_random[sample[k].input[j]];
        for (size_t j = 0; is_transient && j < sample[k].length; j++)
            sample[k].error[j] = fmin(of_path[j], sample[k].error[j]);
        of_path += sample[k].length;
    }
}

void control_run_fini(struct control_run *c)
{
    buf_fini(&c->means);
    buf_fini(&c->samples);
    buf_fini(&c->errors);
    *c = (struct control_run){0};
}
