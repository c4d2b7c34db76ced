/* See live.h. */
#include "client/plot/live.h"

#include "client/results/output_choice.h"
#include "common/base/clock.h"
#include "client/connection/call.h"
#include "client/plot/live_sweep.h"
#include "client/terminal/text.h"

#include <string.h>

enum {
    REDRAW_MS = 200,
    CELLS_MAX = 52377, /* of one snapshot (PROTOCOL, section 5) */
    AROUND_LINES = 5,  /* title, axis, bar, progress, and the prompt's line before */
    LINES_MIN = 4,
    COLUMNS_MIN = 16, /* below that a picture shows nothing */
    SWEEP_WIDTH_MIN = 32, /* a sweep of one parameter also needs room for its labels */
    LINES_MAX = 48,
    LABEL = 16,
};

int live_open(struct live_picture *w, struct session *s, struct connection *connection,
              const struct job *job, const char *field, struct progress *progress, struct err *err)
{
    const char *names[JOB_OUTPUTS_MAX + 1];
    *w = (struct live_picture){
        .session = s, .connection = connection, .job = job, .progress = progress};
    w->out = stderr;
    w->terminal = s->terminal;
    if (w->terminal.redraw && !s->quiet && !s->json)
        progress->out = NULL; /* its line is drawn here */
    size_t n = job->output_count;
    for (size_t i = 0; i < n; i++)
        names[i] = job->outputs[i].name;
    names[n] = NULL;
    const int output = field ? output_choice_find(job, field, strlen(field)) : 0;
    w->field = output >= 0 ? (size_t)output : 0;
    if (output >= 0)
        return 0;
    err_set(err, ERR_USAGE, "the job has no output \"%.40s\"", field);
    const char *near = expr_nearest(field, names);
    return err_hint(err, near ? "did you mean %s?" : "choose one of the job's outputs, such as %s",
                    near ? near : names[0]);
}

/* --- the frame ------------------------------------------------------------------------------- */

static void spaces(int n, struct buf *out)
{
    for (; n > 0; n--)
        buf_str(out, " ");
}

static int label(double value, char out[LABEL])
{
    return snprintf(out, LABEL, "%.4g", value);
}

static double first_of(const struct job_values *v)
{
    return v->values[0];
}

static double last_of(const struct job_values *v)
{
    return v->values[v->count - 1];
}

/* What stands beside the picture: the last axis upwards, and to the right all others, of which the
 * first one varies slowest. */
struct labels {
    char low[LABEL], high[LABEL], name[2 * JOB_FIELD_MAX];
};

static struct labels label_up(const struct job *job)
{
    struct labels l = {0};
    const struct job_axis *axis = &job->axis[job->axis_count - 1];
    if (job->axis_count == 0)
        return l;
    label(first_of(&axis->values), l.low);
    label(last_of(&axis->values), l.high);
    snprintf(l.name, sizeof l.name, "%s", axis->name);
    return l;
}

static struct labels label_right(const struct job *job)
{
    struct labels l = {0};
    if (job->axis_count < 2)
        return l;
    label(first_of(&job->axis[0].values), l.low);
    label(last_of(&job->axis[0].values), l.high);
    for (size_t i = 0, n = 0; i + 1 < job->axis_count && n < sizeof l.name; i++)
        n += (size_t)snprintf(l.name + n, sizeof l.name - n, "%s%s", i ? ", " : "",
                              job->axis[i].name);
    return l;
}

static int margin(const struct live_picture *w)
{
    const struct labels up = label_up(w->job);
    size_t low = strlen(up.low), high = strlen(up.high), name = strlen(up.name);
    size_t most = low > high ? low : high;
    return (int)(name > most ? name : most);
}

static void add_title(const struct live_picture *w, int width, struct buf *out)
{
    struct buf text AUTO_FINI = {0};
    const struct job_output *o = &w->job->outputs[w->field];
    if (*w->job->name)
        buf_printf(&text, "%s:  ", w->job->name);
    buf_printf(&text, "%s%s = %s", o->indices.rank ? "last element of " : "", o->name, o->text);
    buf_add(out, buf_text(&text), text_cut(buf_text(&text), (size_t)width));
    buf_str(out, "\n");
}

static void add_picture(const struct live_picture *w, const struct shade *shade, int columns,
                        int lines, struct buf *out)
{
    const struct labels up = label_up(w->job), right = label_right(w->job);
    int left = margin(w);
    for (int i = 0; i < lines; i++) {
        const char *at = i == 0 ? up.high : i == lines - 1 ? up.low : i == lines / 2 ? up.name : "";
        spaces(left - (int)text_columns(at), out);
        buf_printf(out, "%s ", at);
        heatmap_line(&w->map, shade, &w->terminal, columns, lines, i, out);
        buf_str(out, "\n");
    }
    spaces(left + 1, out);
    int used = (int)strlen(right.low), end = (int)strlen(right.high);
    int name = (int)strlen(right.name), middle = columns / 2 - name / 2;
    buf_str(out, right.low);
    if (columns > used + end + name + 1) {
        spaces(middle - used, out);
        buf_str(out, right.name);
        used = (used > middle ? used : middle) + name;
    }
    spaces(columns - used - end, out);
    buf_printf(out, "%s\n", right.high);
}

static const char *scale_name(const struct shade *shade)
{
    return shade->scale.kind == SCALE_LOG      ? "  (log)"
           : shade->scale.kind == SCALE_SYMLOG ? "  (symlog)"
                                               : "";
}

static void add_bar(const struct live_picture *w, const struct shade *shade, int columns,
                    struct buf *out)
{
    char low[LABEL], high[LABEL];
    const char *name = w->job->outputs[w->field].name;
    int used = label(shade->low, low) + label(shade->high, high) + (int)strlen(name) + 14;
    int bar = columns - used;
    spaces(margin(w) + 1, out);
    buf_printf(out, "%s  %s ", name, low);
    heatmap_bar(shade, &w->terminal, bar > 32 ? 32 : bar > 4 ? bar : 4, out);
    buf_printf(out, " %s%s\n", high, scale_name(shade));
}

/* Characters for the picture itself; false: no room for any. */
static bool room(const struct live_picture *w, int *columns, int *lines)
{
    *columns = w->terminal.width - 1 - margin(w) - 1;
    *lines = w->terminal.height - AROUND_LINES;
    if (*lines > LINES_MAX)
        *lines = LINES_MAX;
    return *columns >= COLUMNS_MIN && *lines >= LINES_MIN;
}

void live_frame(const struct live_picture *w, const struct job_status *view, struct buf *out,
                int *lines)
{
    struct shade shade;
    int columns, rows;
    room(w, &columns, &rows);
    heatmap_shade(&w->map, &shade);
    heatmap_fit(&w->map, &w->terminal, columns, rows, &columns, &rows);
    add_title(w, w->terminal.width - 1, out);
    add_picture(w, &shade, columns, rows, out);
    *lines = rows + 2;
    if (view->points_done > 0) {
        add_bar(w, &shade, columns, out);
        ++*lines;
    }
}

/* --- the screen ------------------------------------------------------------------------------ */

static void add_progress(struct live_picture *w, const struct job_status *view, struct buf *out)
{
    if (status_ended(view))
        return;
    progress_line(view, w->progress, w->terminal.unicode, w->terminal.width - 1, out);
}

/* Lines of `frame` over those that stand there. */
static void show(struct live_picture *w, struct buf *frame, int lines,
                 const struct job_status *view)
{
    struct buf out AUTO_FINI = {0};
    buf_str(&out, "\r");
    if (w->drawn_lines > 0)
        buf_printf(&out, "\x1b[%dA", w->drawn_lines);
    progress_add_long_reason(w->progress, view, w->terminal.width - 1, &out);
    for (size_t i = 0; i < frame->len; i++) {
        if (frame->data[i] == '\n')
            buf_str(&out, "\x1b[K");
        buf_add(&out, &frame->data[i], 1);
    }
    add_progress(w, view, &out);
    buf_str(&out, "\x1b[J");
    fwrite(out.data, 1, out.len, w->out);
    fflush(w->out);
    w->drawn_lines = lines;
    w->line_drawn = true;
}

/* 1: there is a picture; 0: not just now; -1: no broker, or the watcher's word. */
static int fetch(struct live_picture *w, uint32_t job, int columns, int lines, struct err *err)
{
    size_t q = job_rows(w->job), a = job_columns(w->job);
    size_t high = (size_t)lines * (w->terminal.unicode && w->terminal.colours ? 2 : 1);
    q = q < (size_t)columns ? q : (size_t)columns;
    a = a < high ? a : high;
    if (a > CELLS_MAX / q)
        a = CELLS_MAX / q;
    struct buf answer AUTO_FINI = {0};
    cJSON *args = call_args_for_job(job);
    message_put_string(args, "field", w->job->outputs[w->field].name);
    message_put_integer(args, "q", (int64_t)q);
    message_put_integer(args, "a", (int64_t)a);
    int rc = call_send(w->connection, "snapshot", args, &answer, err);
    if (rc && connection_answered(w->connection))
        rc = 0; /* its own reasons: the files are being renamed, say */
    else if (rc == 0)
        rc = heatmap_read(&w->map, q, a, answer.data, answer.len, NULL) ? 0 : 1;
    return rc;
}

static int draw(struct live_picture *w, const struct job_status *view, struct err *err)
{
    int columns, lines;
    struct buf frame AUTO_FINI = {0};
    terminal_measure(&w->terminal, 2);
    int rc = 0;
    lines = 0;
    bool has_room = room(w, &columns, &lines), is_sweep = live_sweep_axis(w->job) != NULL;
    if (has_room && is_sweep && w->terminal.width >= SWEEP_WIDTH_MIN) {
        if (live_sweep_draw(w, view->id, lines, &frame, err) == 0)
            rc = 1;
        else if (!connection_answered(w->connection))
            rc = -1;
        lines += LIVE_SWEEP_EXTRA_LINES;
    } else if (has_room && !is_sweep) {
        rc = fetch(w, view->id, columns, lines, err);
        lines = 0;
        if (rc > 0)
            live_frame(w, view, &frame, &lines);
    }
    w->shown |= rc > 0;
    if (rc > 0 || (rc == 0 && w->drawn_lines == 0))
        show(w, &frame, rc > 0 ? lines : 0, view);
    return rc < 0 ? -1 : 0;
}

/* For programs: each status that says something new, a line of JSON each. */
static int print_line(struct live_picture *w, const struct job_status *view, const struct buf *json)
{
    uint64_t points = view->points_done + view->points_failed;
    if (w->shown && points == w->shown_points && !status_ended(view))
        return 0;
    w->shown = true;
    w->shown_points = points;
    session_print_json(json);
    fflush(stdout);
    return 0;
}

int live_seen(void *arg, const struct job_status *view, const struct buf *json, struct err *err)
{
    struct live_picture *w = arg;
    if (w->session->json)
        return status_ended(view) ? 0 : print_line(w, view, json); /* the end is for the caller */
    if (!w->terminal.redraw || w->session->quiet)
        return 0;
    int64_t now = clock_now_ms();
    uint64_t points = view->points_done + view->points_failed;
    pace_tell(&w->progress->pace, now, points);
    bool first_cells = w->shown_points == 0 && points > 0; /* somebody is waiting for them */
    if (now < w->next_ms && !first_cells && !status_ended(view))
        return 0;
    w->next_ms = now + REDRAW_MS;
    w->shown_points = points;
    return draw(w, view, err);
}

void live_silent(void *arg, const struct job_status *view)
{
    struct live_picture *w = arg;
    struct buf line AUTO_FINI = {0};
    if (!w->line_drawn)
        return;
    add_progress(w, view, &line);
    fprintf(w->out, "\r%s\x1b[K", buf_text(&line));
    fflush(w->out);
}

void live_break(struct live_picture *w)
{
    if (!w->line_drawn)
        return;
    fputs("\r", w->out);
    if (w->drawn_lines > 0)
        fprintf(w->out, "\x1b[%dA", w->drawn_lines);
    fputs("\x1b[J", w->out);
    fflush(w->out);
    w->line_drawn = false;
    w->drawn_lines = 0;
}

void live_close(struct live_picture *w)
{
    w->drawn_lines = 0; /* it stays */
    live_break(w);
    heatmap_fini(&w->map);
}
