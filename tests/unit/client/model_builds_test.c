/* A command builds each model once, because that takes seconds for a large network. */
#include "client/commands/overrides.h"
#include "client/results/run_folder.h"
#include "client/results/source.h"
#include "common/model/builder/build.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static const char JOB[] =
    "{\"equations\": \"x' = -k*c*x\", \"let\": {\"c\": 1}, \"start\": {\"x\": 1}, \"t\": 1,"
    " \"grid\": {\"k\": [1, 2]}, \"output\": {\"F\": \"x(end)\"}}";

static int builds;

/* The linker redirects the calls of model_build. */
__typeof__(model_build) real_build __asm__("__real_model_build");
__typeof__(model_build) counted_build __asm__("__wrap_model_build");

int counted_build(const struct model_description *d, struct model **out,
                  const struct model_text **faulty, struct err *err)
{
    builds++;
    return real_build(d, out, faulty, err);
}

static void write_file(const char *path, const void *data, size_t len)
{
    FILE *out = fopen(path, "w");
    assert_non_null(out);
    assert_int_equal(fwrite(data, 1, len, out), len);
    fclose(out);
}

static void write_status(void)
{
    char file[4096 + 2];
    memset(file, ' ', sizeof file);
    static const char head[] =
        "\x93NUMPY\1\0\xf6\x0f{'descr': '|u1', 'fortran_order': False, 'shape': (2,), }";
    memcpy(file, head, sizeof head - 1);
    file[4095] = '\n';
    file[4096] = file[4097] = 0;
    write_file("decay/status.npy", file, sizeof file);
}

/* Enters a new folder with decay.json, and the unfinished results of that job beside it. */
static int enter_folder(void **state)
{
    char *folder = *state = strdup("/tmp/hillsweep-test-XXXXXX");
    struct job_file file;
    assert_non_null(mkdtemp(folder));
    assert_int_equal(chdir(folder), 0);
    write_file("decay.json", JOB, strlen(JOB));
    assert_int_equal(job_file_load("decay.json", &file, NULL), 0);
    assert_int_equal(mkdir("decay", 0700), 0);
    write_file("decay/job.json", file.canonical.data, file.canonical.len);
    write_status();
    job_file_fini(&file);
    builds = 0;
    return 0;
}

static int leave_folder(void **state)
{
    char command[128];
    snprintf(command, sizeof command, "rm -rf %s", (char *)*state);
    free(*state);
    return chdir("/") || system(command);
}

static void a_repeated_run_builds_once(void **state)
{
    (void)state;
    const struct args args = {.words = {"decay.json"}, .word_count = 1};
    struct job_file file;
    struct run_folder folder;
    struct err err;
    assert_int_equal(overrides_load_job(&args, &file, &err), 0);
    assert_int_equal(run_folder_open("decay", &file, &folder, &err), 0);
    assert_int_equal(folder.state, RUN_FOLDER_BEGUN);
    assert_int_equal(builds, 1);
    run_folder_close(&folder);
    job_file_fini(&file);
}

static void the_results_of_a_file_build_once(void **state)
{
    (void)state;
    struct source source;
    struct connection *connection;
    struct err err;
    assert_int_equal(source_open(NULL, "decay.json", &source, &connection, &err), 0);
    assert_int_equal(job_points(source.job), 2);
    assert_int_equal(builds, 1);
    source_close(&source);
}

static void new_values_build_the_new_and_the_old_job_once(void **state)
{
    (void)state;
    const struct args args = {.words = {"decay.json", "k=1:2:5", "c=1,2"}, .word_count = 3};
    struct job_file file;
    struct run_folder folder;
    struct err err;
    assert_int_equal(overrides_load_job(&args, &file, &err), 0);
    assert_int_equal(job_points(file.job), 10);
    assert_int_equal(builds, 1);
    assert_int_equal(unlink("decay/status.npy"), 0);
    assert_int_equal(run_folder_open("decay", &file, &folder, &err), -1);
    assert_int_equal(folder.state, RUN_FOLDER_OTHER);
    assert_int_equal(run_folder_replace(&folder, file.job, &err), 0);
    assert_int_equal(builds, 2);
    run_folder_close(&folder);
    job_file_fini(&file);
}

#define IN_FOLDER(test) cmocka_unit_test_setup_teardown(test, enter_folder, leave_folder)

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_FOLDER(a_repeated_run_builds_once),
        IN_FOLDER(the_results_of_a_file_build_once),
        IN_FOLDER(new_values_build_the_new_and_the_old_job_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
