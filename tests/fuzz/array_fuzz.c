/* Any bytes as the file of an array or of points, for each kind of request. What is accepted has
 * finite numbers within its shape. */
#include "tests/fuzz/fuzz.h"

#include "common/table/array_file.h"
#include "common/table/named_columns.h"
#include <assert.h>
#include <math.h>
#include <string.h>

enum { NUMBERS_MAX = 100, DIMENSION_MAX = 1000 };

static void check_entries(const struct array_file *m)
{
    const size_t size[] = {m->row_count, m->column_count};
    for (size_t d = 0; d < 2; d++) {
        const double *subscript = (const void *)m->subscript[d].data;
        assert(size[d] <= DIMENSION_MAX && m->subscript[d].len == m->values.len);
        for (size_t i = 0; i < m->values.len / sizeof *subscript; i++)
            assert(subscript[i] >= 0 && subscript[i] < (double)size[d]);
    }
}

static void check_array(const struct array_file *m)
{
    const double *value = (const void *)m->values.data;
    const size_t count = m->values.len / sizeof *value;
    assert(m->row_count > 0 && m->column_count > 0 && count <= NUMBERS_MAX);
    for (size_t i = 0; i < count; i++)
        assert(isfinite(value[i]));
    for (size_t d = 0; d < 2; d++)
        assert(m->labels[d].len == 0 || m->labels[d].data[m->labels[d].len - 1] == '\0');
    if (m->is_sparse)
        check_entries(m);
    else
        assert(m->row_count * m->column_count <= count);
}

static bool is_wanted(void *context, const char *name)
{
    (void)context;
    return strcmp(name, "w") == 0 || strcmp(name, "a") == 0;
}

static void read_points(const struct table_source *source, size_t name_count)
{
    const struct named_columns_request request = {.file_name = "p",
                                                  .is_wanted = is_wanted,
                                                  .accept = is_wanted,
                                                  .names = (const char *const[]){"id", "w"},
                                                  .name_count = name_count,
                                                  .rows_max = NUMBERS_MAX,
                                                  .numbers_max = NUMBERS_MAX};
    struct named_columns found = {0};
    struct err err = {0};
    if (named_columns_read(source, &request, &found, &err) == 0) {
        size_t texts = 0;
        for (size_t i = 0; i < found.texts.len; i++)
            texts += found.texts.data[i] == '\0';
        assert(texts % (found.row_count + 1) == 0);
        assert(found.values.len == found.row_count * found.column_count * sizeof(double));
    } else {
        assert(err.code == ERR_JOB_REFUSED && err.text[0] != '\0');
    }
    buf_fini(&found.values);
    buf_fini(&found.texts);
    buf_fini(&found.ignored);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct array_request kinds[] = {
        {.subscripts = 1},
        {.subscripts = 2},
        {.columns = {{.text = "w"}}},
        {.columns = {{.text = "2"}}},
        {.is_edge_list = true},
        {.is_edge_list = true, .has_symmetry = true, .has_first = true, .first = 1},
        {.is_edge_list = true,
         .has_symmetry = true,
         .columns = {{.text = "2"}, {.text = "w"}, {.text = "1"}}}};
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        struct array_request request = kinds[i];
        struct array_file m = {0};
        struct err err = {0};
        request.name = "A";
        request.numbers_max = NUMBERS_MAX;
        request.size_max = DIMENSION_MAX;
        if (array_file_read(&(struct table_source){.data = data, .len = size}, &request, &m, &err))
            assert(err.code == ERR_JOB_REFUSED && err.text[0] != '\0');
        else
            check_array(&m);
        array_file_fini(&m);
    }
    for (size_t name_count = 0; name_count <= 2; name_count += 2)
        read_points(&(struct table_source){.data = data, .len = size}, name_count);
    return 0;
}
