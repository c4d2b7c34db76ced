/* Any bytes as the file of a function. What is accepted is a table that a curve can go through.
 * The last byte says which columns, step and unit of time are asked for. */
#include "tests/fuzz/fuzz.h"

#include "common/table/table.h"
#include <assert.h>
#include <math.h>

enum { ROWS_MAX = 100 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    unsigned way = size > 0 ? data[size - 1] % 8 : 0;
    struct table_request request = {.name = "w", .rows_max = ROWS_MAX};
    struct table table;
    struct err err = {0};
    if (way == 1) {
        request.columns[0].text = "2";
        request.columns[1].text = "t";
    }
    if (way == 2 || way == 3)
        request.time_unit = way == 2 ? TIME_S : TIME_MONTH;
    if (way == 7)
        request = (struct table_request){.name = "w",
                                         .columns = {{.text = "1"}, {.text = "2"}},
                                         .lists_time_columns = true,
                                         .parts = {{.text = "2"}, {.text = "3"}, {.text = "4"}},
                                         .part_count = 1 + size % 3,
                                         .time_unit = TIME_H,
                                         .rows_max = ROWS_MAX};
    if (way == 4 || way == 5)
        request.step = 0.5;
    if (way == 5 || way == 6)
        request.columns[1].text = "2";
    if (table_read(&(struct table_source){.data = data, .len = size}, &request, &table, &err)) {
        assert(err.code == ERR_JOB_REFUSED && err.text[0]);
        assert(!table.t && !table.w);
        return 0;
    }
    assert(table.count > 0 && table.count <= ROWS_MAX);
    for (size_t i = 0; i < table.count; i++) {
        assert(isfinite(table.t[i]) && isfinite(table.w[i]));
        assert(i == 0 || table.t[i] > table.t[i - 1]);
        assert(table.t[i] >= table.columns[0].least && table.t[i] <= table.columns[0].most);
    }
    struct buf text = {0};
    table_describe(&table, &text);
    assert(text.len > 0);
    buf_fini(&text);
    table_fini(&table);
    return 0;
}
