/* See record.h. The file is read twice: for its decimal mark, and then for its values. */
#include "common/table/record.h"
#include "common/table/tokens.h"

#include <math.h>
#include <string.h>

/* Relative difference up to which two steps between printed times count as equal. */
#define STEP_TOLERANCE 0.05

/* Commas are decimal marks if every number that contains one can be read that way, and no number
 * has a point. */
static void find_decimal(const struct table_source *source, size_t skipped,
                         struct record_survey *out)
{
    struct lines lines;
    struct line line;
    bool separates = false;
    uint64_t commas = 0;
    uint64_t ambiguous = 0;
    lines_open(&lines, source);
    while (!separates && lines_next(&lines, &line)) {
        if (line.number <= skipped || !tokens_are_data(&line))
            continue;
        struct tokens tokens = tokens_open(&line, ',');
        struct token token;
        while (!separates && tokens_next(&tokens, &token)) {
            double value;
            bool has_comma = memchr(token.text.at, ',', token.text.len) != NULL;
            separates =
                memchr(token.text.at, '.', token.text.len) || (has_comma && !token.is_number);
            commas += has_comma;
            ambiguous += has_comma && numeral_read(&token.text, '.', &value);
        }
    }
    lines_close(&lines);
    out->decimal = separates || commas == 0 ? '.' : ',';
    out->ambiguous_commas = out->decimal == ',' && ambiguous == commas;
}

static void follow_column(struct record_column *column, uint64_t row, double value)
{
    double step = value - column->last;
    if (row == 0)
        column->first = value;
    if (row == 1)
        column->step = step;
    if (row >= 1) {
        column->irregular |= !(column->step > 0 ? step > 0 : step < 0);
        column->uneven |= !(fabs(step - column->step) <= STEP_TOLERANCE * fabs(column->step));
    }
    column->last = value;
}

/* The state of a survey between lines. */
struct progress {
    size_t empty_lines; /* since the latest values */
    size_t text_line;   /* a line of text after the values so far, which may be a footer; 0: none */
    char text[sizeof((struct record_survey *)0)->fault];
};

static void note_fault(struct record_survey *out, size_t line, const struct cell *text)
{
    if (out->fault_line > 0)
        return;
    out->fault_line = line;
    out->values_before_fault = out->values;
    snprintf(out->fault, sizeof out->fault, "%.*s", CELL_SHOW(text));
}

static void count_line(struct record_survey *out, size_t number, size_t width)
{
    if (out->lines++ == 0) {
        out->first_line = number;
        out->width = width;
    } else if (out->odd_line == 0 && (out->last_width < out->width || width > out->width)) {
        bool previous = out->last_width < out->width;
        out->odd_line = previous ? out->last_line : number;
        out->odd_width = previous ? out->last_width : width;
    }
    out->last_line = number;
    out->last_width = width;
    out->widest = width > out->widest ? width : out->widest;
}

static void survey_data(const struct line *line, struct progress *p, struct record_survey *out)
{
    struct tokens tokens = tokens_open(line, out->decimal);
    struct token token;
    size_t width = 0;
    if (p->text_line > 0)
        note_fault(out, p->text_line, &(struct cell){p->text, strlen(p->text)});
    if (line->len >= TABLE_LINE_MAX) /* it may have been cut within a number */
        note_fault(out, line->number, &(struct cell){"", 0});
    for (; tokens_next(&tokens, &token); width++) {
        if (!token.is_number) {
            note_fault(out, line->number, &token.text);
            continue;
        }
        if (width < 2)
            follow_column(&out->columns[width], out->lines, token.value);
        follow_column(&out->sequence, out->values++, token.value);
        out->fractional |= token.value != floor(token.value);
    }
    if (out->lines == 1)
        out->spacing = p->empty_lines;
    if (out->lines > 1 && out->gap_line == 0 && p->empty_lines != out->spacing)
        out->gap_line = p->empty_lines > out->spacing ? line->number - 1 : out->first_line + 1;
    p->empty_lines = 0;
    count_line(out, line->number, width);
}

static void survey_text(const struct line *line, struct progress *p, char decimal)
{
    struct tokens tokens = tokens_open(line, decimal);
    struct token token;
    const bool is_blank = cell_has_only(&(struct cell){line->at, line->len}, " \t");
    p->empty_lines += is_blank;
    if (p->text_line == 0 && line_is_empty(line) && !is_blank) {
        p->text_line = line->number;
        snprintf(p->text, sizeof p->text, "%.*s", (int)line->len, line->at);
    }
    while (p->text_line == 0 && tokens_next(&tokens, &token))
        if (!token.is_number) {
            p->text_line = line->number;
            snprintf(p->text, sizeof p->text, "%.*s", CELL_SHOW(&token.text));
        }
}

void record_survey_take(const struct table_source *source, size_t skipped,
                        struct record_survey *out)
{
    struct lines lines;
    struct line line;
    struct progress progress = {0};
    *out = (struct record_survey){0};
    find_decimal(source, skipped, out);
    lines_open(&lines, source);
    while (lines_next(&lines, &line)) {
        if (line.number <= skipped)
            continue;
        if (tokens_are_data(&line))
            survey_data(&line, &progress, out);
        else if (out->lines > 0)
            survey_text(&line, &progress, out->decimal);
    }
    lines_close(&lines);
}
