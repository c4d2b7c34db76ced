#ifndef CLIENT_RESULTS_NETCDF_H
#define CLIENT_RESULTS_NETCDF_H

#include "common/base/err.h"
#include "common/job/job.h"
#include "client/results/output_file.h"
#include "common/results/revisions.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Results as a NetCDF-4 file that describes itself: the axes as coordinates,
 * each field F(q, a) with its stored error "F.error"(q, a), status(q, a) with the meaning of
 * its flags, the drive w(t), and as attributes the whole job, its tolerance and the versions.
 * xarray opens it with open_dataset. The only place that knows NetCDF; the library is loaded when
 * the first file is made, since it costs every start of a program 10 ms. */

struct netcdf;

struct netcdf_about {
    const struct job *job; /* borrowed until close */
    const size_t *fields;  /* indices of the job's outputs */
    size_t field_count;
    bool final;          /* all points are there */
    const char *broker;  /* version of the broker that the results come from; "": unknown */
    struct revisions revisions;
    const double *drive; /* pairs t, w; may be NULL */
    size_t drive_count;
    const struct labels *labels; /* may be NULL */
};

/* ERR_USAGE for what is written directly: a NetCDF file is no stream. */
[[nodiscard]] int netcdf_check(const struct output_file *to, struct err *err);

/* Writes into the temporary file of `to`, which stays open until close. ERR_STORAGE, or ERR_OTHER
 * when the library is missing. */
[[nodiscard]] int netcdf_create(const struct output_file *to, const struct netcdf_about *about,
                                struct netcdf **out, struct err *err);

/* Points [first, first + count) of the grid (job.h): fields[k], errors[k] and status begin with the
 * first one, and a series has all of a point's values before the next point's. errors[k] is not
 * looked at for a job without errors. */
[[nodiscard]] int netcdf_points(struct netcdf *f, uint64_t first, size_t count,
                                const double *const *fields, const float *const *errors,
                                const uint8_t *status, struct err *err);

/* Writes what is left and frees f (NULL is fine), also when it fails. */
[[nodiscard]] int netcdf_close(struct netcdf *f, struct err *err);

/* One point over time: its variables with their errors, and the point as coordinates. */
struct netcdf_curve {
    const struct job *job;
    size_t parameter_count;
    const char *const *parameters; /* names */
    const double *at;              /* their values */
    size_t count;                  /* of times */
    const double *t;
    size_t variable_count;
    const char *const *variables; /* names */
    const double *values;         /* [variable_count][count] */
    const float *errors;          /* the same */
};

[[nodiscard]] int netcdf_save_curve(const char *path, const struct netcdf_curve *curve,
                                    struct err *err);

#endif
