/* See internal.h: the key "time_unit", and dates in place of the times of a table. */
#include "common/job/internal.h"

#include "common/table/moment.h"

int job_dates_read_unit(struct job_reader *r, const struct json *v)
{
    const struct json *function = json_parent(v);
    const int picked = job_pick(r, v, calendar_unit_names);
    if (picked < 0)
        return -1;
    r->time_unit = (enum time_unit)(TIME_S + picked);
    if (json_get(function, "file") != NULL ||
        job_dates_are_listed(json_get(json_get(function, "table"), "t")))
        return 0;
    job_refuse_key(r, v,
                   "\"time_unit\" is for dates, but the times of this table are plain numbers");
    return err_hint(r->err, "remove \"time_unit\"");
}

static bool read_date(const struct json *v, struct instant *out)
{
    struct moment m;
    if (json_string(v) == NULL || !moment_read(json_string(v), json_length(v), &m) ||
        m.orders != 1U << ORDER_YEAR_FIRST || m.has_short_year)
        return false;
    *out = moment_get_instant(&m, ORDER_YEAR_FIRST);
    return true;
}

/* Shorter texts, such as "2024/12", are expressions. */
bool job_dates_are_listed(const struct json *list)
{
    const struct json *first =
        list != NULL && json_type(list) == JSON_ARRAY ? json_first(list) : NULL;
    struct instant at;
    return first != NULL && read_date(first, &at) &&
           json_length(first) >= sizeof "2024-01-31" - 1 &&
           json_string(first)[sizeof "2024" - 1] == '-';
}

int job_dates_read_list(struct job_reader *r, const struct json *v, double **values, size_t *count)
{
    struct instant at;
    if (r->time_unit == TIME_NONE) {
        job_refuse(r, v, "the times are dates, but the unit of the job's time is not known");
        return err_hint(r->err, "add \"time_unit\": " CALENDAR_UNITS ", beside \"table\"");
    }
    for (const struct json *m = json_first(v); m != NULL; m = json_next(m)) {
        if (!read_date(m, &at)) {
            job_refuse(r, m, "this time is not a date, but the first one is");
            return err_hint(r->err, "write it as in \"2024-01-31\" or \"2024-01-31T12:00:00\"");
        }
        if (!calendar_include(&r->origin, at, true)) {
            job_refuse(r, m, "some tables of the job have dates, and others only times of day");
            return err_hint(r->err, "add the dates to the times of day");
        }
    }
    *values = mem_alloc(json_length(v), sizeof **values);
    *count = 0;
    for (const struct json *m = json_first(v); m != NULL && read_date(m, &at); m = json_next(m))
        (*values)[(*count)++] = calendar_measure(&r->origin, at, r->time_unit);
    return job_count_listed(r, v, *count);
}
