#ifndef TESTS_UNIT_COMMON_JOB_RIG_H
#define TESTS_UNIT_COMMON_JOB_RIG_H

/* What the tests of jobs share: a job as text, with a part of it replaced. */

#include "common/job/job.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

/* The job of the README: what the tests below change. */
static const char base[] =
    "{\n"
    "  \"name\": \"driven mode\",\n"
    "  \"equations\": [\"y'' + (1 + 0.3*cos(1.7*t))*y = 0\", \"z'' + (a + q*y)*z = 0\"],\n"
    "  \"start\": {\"y\": 1, \"y'\": 0, \"z\": 1, \"z'\": 0},\n"
    "  \"t\": {\"from\": 0, \"to\": 10, \"count\": 201},\n"
    "  \"grid\": {\"q\": {\"from\": 0, \"to\": 4, \"count\": 100},\n"
    "           \"a\": {\"from\": -2, \"to\": 7, \"count\": 100}},\n"
    "  \"output\": {\"F\": \"1 + z(t[157])\"},\n"
    "  \"tolerance\": 1e-9\n"
    "}\n";

/* Replaces y in the equation of z by a function W with these keys. */
#define DRIVE           "q*y)*z = 0\"]"
#define TABULATED(json) "q*W(t))*z = 0\"], \"data\": {\"W\": " json "}"
#define ZT "{\"from\": 0, \"to\": 10, \"count\": 201}"
#define GQ "{\"from\": 0, \"to\": 4, \"count\": 100}"
#define GA "{\"from\": -2, \"to\": 7, \"count\": 100}"

/* base with the first `find` replaced; returns owned. A ~ marks a place: it is taken out, and *line
 * and *column tell where it was. */
static inline char *change(const char *text, const char *find, const char *replace, int *line,
                           int *column)
{
    const char *at = strstr(text, find);
    if (!at)
        fail_msg("not in the base job: %s", find);
    struct buf b = {0};
    buf_add(&b, text, (size_t)(at - text));
    buf_str(&b, replace);
    buf_str(&b, at + strlen(find));
    char *out = mem_strdup(buf_text(&b)), *mark = strchr(out, '~');
    buf_fini(&b);
    if (!mark)
        return out;
    memmove(mark, mark + 1, strlen(mark));
    *line = *column = 1;
    for (const char *p = out; p < mark; p++) {
        *column = *p == '\n' ? 1 : *column + ((*p & 0xC0) != 0x80);
        *line += *p == '\n';
    }
    return out;
}

static inline struct job *parse(const char *text)
{
    struct job *job;
    struct err err = {0};
    if (job_parse(text, strlen(text), NULL, &job, &err))
        fail_msg("%s\n%d:%d %s: %s; %s", text, err.line, err.column, err.path, err.text, err.hint);
    return job;
}

static inline struct job *parse_changed(const char *find, const char *replace)
{
    char *text = change(base, find, replace, NULL, NULL);
    struct job *job = parse(text);
    free(text);
    return job;
}

static inline char *text_of(const struct job *job)
{
    struct buf b = {0};
    job_format(job, &b);
    char *text = mem_strdup(buf_text(&b));
    buf_fini(&b);
    return text;
}

/* FNV-1a of the bits. */
static inline uint64_t hash(const double *x, size_t n)
{
    uint64_t h = 0xcbf29ce484222325u;
    for (size_t i = 0; i < n; i++) {
        uint64_t bits;
        memcpy(&bits, &x[i], 8);
        h = (h ^ bits) * 0x100000001b3u;
    }
    return h;
}

#endif
