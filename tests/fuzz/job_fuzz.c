/* Any text as a user's job, and as a stored one. What is accepted has a canonical form that is a
 * fixed point, as text and as a document. Its names are listed and its parameters set, too. */
#include "tests/fuzz/fuzz.h"

#include "common/job/notation/name_list.h"
#include "common/job/notation/parameters.h"
#include "common/job/stored.h"
#include "common/migration/migration.h"
#include <assert.h>
#include <string.h>

static void edit_text(const char *text, size_t size)
{
    static const struct parameter_changes changes[] = {
        {.values = "{\"a\": {\"from\": 0, \"to\": 1}, \"seed\": 1}", .keeps_shapes = true},
        {.values = "{\"x_start\": [1], \"k\": \"dx/dt\"}", .is_incomplete = true},
        {.values = "{\"k\": [1, 2]}", .removed = "[\"c\", \"f\"]", .is_incomplete = true},
    };
    struct buf names = {0};
    struct err err;
    const bool is_object = name_list_format(text, size, &names, &err) == 0;
    buf_fini(&names);
    for (size_t i = 0; is_object && i < sizeof changes / sizeof *changes; i++) {
        struct edited_job edited = {0};
        const int rc = parameters_set(text, size, &changes[i], &edited, &err);
        assert(rc == 0 ? edited.text.len > 0 : err.text[0] != '\0');
        edited_job_fini(&edited);
    }
}

static struct job *read_again(const struct buf *written, bool is_stored)
{
    const struct migration_input input = {
        .bytes = written->data, .len = written->len, .is_stored = is_stored};
    struct job *job = NULL;
    (void)migration_read(input, &job, NULL);
    assert(job);
    return job;
}

static void read_text(const uint8_t *data, size_t size, bool is_stored)
{
    const struct migration_input input = {.bytes = data, .len = size, .is_stored = is_stored};
    struct job *job = NULL;
    struct err err = {0};
    if (migration_parse(input, &job, &err)) {
        assert(err.code == ERR_JOB_REFUSED && err.text[0]);
        return;
    }
    struct buf text = {0}, second = {0}, document = {0};
    /* A job whose translation is refused opens only where it is stored. */
    const bool must_be_stored = is_stored && job_get_stored(job)->untranslated != NULL;
    job_format(job, &text);
    struct job *again = read_again(&text, must_be_stored);
    job_format(again, &second);
    assert(second.len == text.len && memcmp(second.data, text.data, text.len) == 0);
    job_destroy(again);
    job_encode(job, &document);
    job_destroy(read_again(&document, must_be_stored));
    job_destroy(job);
    buf_fini(&text);
    buf_fini(&second);
    buf_fini(&document);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    edit_text((const char *)data, size);
    read_text(data, size, false);
    read_text(data, size, true);
    return 0;
}
