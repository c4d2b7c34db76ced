#ifndef COMMON_TABLE_FUNCTION_H
#define COMMON_TABLE_FUNCTION_H

#include "common/table/moment.h"
#include "common/table/sheet.h"

/* The parts of table_read. Functions that return an int return 0, or the -1 of table_refuse. */

struct function_reader {
    struct table_reader file;
    const struct table_request *request;
    struct table *out;
};

#define STEP_HINT    "add \"step\" with the time between samples, or add a column of times"
#define EVEN_HINT    "for evenly spaced rows, write \"columns\": [VALUES] and \"step\""
#define COLUMNS_HINT "select them, as in \"columns\": [TIMES, VALUES]; " EVEN_HINT

/* ---- series.c: samples become a table whose times increase ---- */

struct series {
    struct function_reader *reader;
    size_t capacity;
    int direction; /* 1: t rises, -1: it falls, 0: not known yet */
    bool has_dates;
    size_t repeated, skipped; /* rows */
    size_t gap_line;          /* the first gap below the latest sample, or 0 */
    struct markers markers;
    size_t last_line, before_line; /* of the last two samples */
};

/* Notes a blank value. Unless the job lists it, it is refused if it lies between two samples. */
void series_note_gap(struct series *s, const struct cell *blank, size_t line);
/* Skips the row if w is NaN, or if the job lists it as missing. */
int series_add(struct series *s, double t, double w, size_t line);
int series_finish(struct series *s);

/* ---- steps.c: times that a header states as a first one and a step ---- */

struct steps {
    bool known;
    double start, step;
    const char *start_unit, *step_unit; /* of time, such as "ms"; NULL: none is stated */
    double other_step;                  /* a different one that is also stated, or 0 */
};

/* Reads the first lines of the sample, whatever separates their cells. `step` is that of the
 * request, or 0. */
struct steps steps_find(const struct sample *s, size_t lines, double step);
/* Refuses steps that contradict each other or that of the request. */
int steps_check(struct function_reader *r, const struct steps *stated);
/* Returns start + count step, correctly rounded. */
double steps_get_time(const struct steps *steps, double count);

/* ---- dates.c: dates or times of day, in one or more columns ---- */

struct dates {
    struct function_reader *reader;
    struct sheet *sheet;
    size_t column[TABLE_TIME_COLUMNS]; /* the dates or years, and the columns that complete them */
    size_t count;
    size_t values;  /* the column of w, for messages */
    bool is_used;   /* the columns hold dates, and not plain numbers */
    bool has_years; /* the first column has only the year of each date */
    bool has_checked_names;
    enum date_order order;
    int64_t added_s; /* for the midnights that have passed, where there is no date */
    struct instant last;
    bool has_last;
};

/* Returns the first column that has only dates, or only times of day; or COLUMN_NONE. */
size_t dates_find_column(struct sheet *s, bool has_clock);
/* Decides whether the column holds dates. If so, finds their times of day and their order, and
 * extends the origin. */
int dates_prepare(struct dates *d);
/* Refuses a time that is neither a number nor a known form of date. */
int dates_refuse_form(struct sheet *s, size_t column);
/* These read the time of the current row. */
bool dates_lack_time(const struct dates *d);
int dates_read(struct dates *d, double *t);

/* ---- the formats ---- */

/* Reads columns of text, below the first `top` lines. */
int function_read(struct function_reader *r, size_t top);
/* The header of a LabVIEW file has a number for each channel in lines such as "Samples", which
 * would pass for rows. Returns the index of the line of names below it, or 0 for other files. */
size_t function_find_labview_names(const struct sample *s);
/* Reads a record, or else calls function_read. */
int record_read(struct function_reader *r);
int function_array_read(struct function_reader *r);

#endif
