/* See progress.h. */
#include "client/connection/progress.h"

#include "client/terminal/text.h"

#include <string.h>

enum {
    MARGIN = 3, /* for the ^C of the terminal */
    REDRAW_MS = 100,
    PLAIN_FIRST_MS = 2000, /* a short run off a terminal says nothing but its end */
    PLAIN_MS = 5000,
    STILL_MS = 60000, /* while nothing changes */
    AWAY_MS = 5000,   /* a broker that is started again is back sooner */
};

void progress_init(struct progress *p, FILE *out, struct terminal terminal)
{
    *p = (struct progress){.out = out, .terminal = terminal, .shown_done = UINT64_MAX};
}

/* ETA, and the band around it where it is known and worth a word. */
static void add_eta(const struct job_status *view, const struct pace *pace, bool unicode,
                    struct buf *out)
{
    char text[TEXT_MAX];
    buf_printf(out, "  ETA %s", duration_format(view->eta_s, text));
    double band = pace ? pace_band_s(pace, view->eta_s) : -1;
    if (band >= 0.5 && band >= 0.01 * view->eta_s)
        buf_printf(out, " %s %s", unicode ? "\u00b1" : "+-", duration_format(band, text));
}

/* Where the last whole clause ends of a reason that was cut; `len` without any. */
static size_t end_clause(const unsigned char *text, size_t len)
{
    const unsigned char *reason = memrchr(text, ']', len);
    for (size_t at = len; reason && text + at > reason; at--)
        if (text[at - 1] == ',' || text[at - 1] == ';')
            return at - 1;
    return len;
}

void progress_line(const struct job_status *view, const struct progress *p, bool unicode, int width,
                   struct buf *out)
{
    const char *noun = p && p->counts_machines ? "machine" : "worker";
    char done[TEXT_MAX], total[TEXT_MAX], rate[TEXT_MAX];
    size_t start = out->len;
    buf_printf(out, "[%s/%s  %d%%", count_format(view->points_done, done),
               count_format(view->points_total, total), (int)status_percent(view));
    if (view->state == JOB_RUNNING) {
        if (view->rate > 0) /* nothing is known in the first moments */
            buf_printf(out, "  %s", rate_format(view->rate, rate));
        if (view->eta_s >= 0)
            add_eta(view, p ? &p->pace : NULL, unicode, out);
        else if (view->points_done < view->points_total)
            buf_str(out, "  ETA unknown");
    } else {
        buf_printf(out, "  %s", job_state_name(view->state));
    }
    if (!status_ended(view))
        buf_printf(out, "  %u %s%s", view->workers, noun, view->workers == 1 ? "" : "s");
    if (view->points_failed > 0)
        buf_printf(out, "  %s failed", count_format(view->points_failed, done));
    buf_str(out, "]");
    if (*view->reason && !status_ended(view))
        buf_printf(out, " %s", view->reason);
    if (*view->reason && !status_ended(view) && width > 0 && out->len - start > (size_t)width) {
        out->len = start; /* why it is slow matters more than how slow */
        buf_printf(out, "[%d%%", (int)status_percent(view));
        if (view->state == JOB_RUNNING && view->eta_s >= 0)
            buf_printf(out, "  ETA %s", duration_format(view->eta_s, rate));
        if (view->state != JOB_RUNNING)
            buf_printf(out, "  %s", job_state_name(view->state));
        buf_printf(out, "] %s", view->reason);
    }
    size_t len = out->len - start,
           fits = width > 0 ? text_cut(buf_text(out) + start, (size_t)width) : len;
    if (fits < len)
        out->len = start + end_clause(out->data + start, fits);
}

void progress_add_long_reason(struct progress *p, const struct job_status *view, int width,
                              struct buf *out)
{
    struct buf line AUTO_FINI = {0}, topic AUTO_FINI = {0};
    progress_line(view, p, p->terminal.unicode, width, &line);
    for (const char *c = view->reason; !strchr(",;", *c); c++)
        if (*c < '0' || *c > '9')
            buf_add(&topic, c, 1);
    if (!status_ended(view) && !strstr(buf_text(&line), view->reason) &&
        strcmp(buf_text(&topic), p->shown_reason) != 0) {
        buf_printf(out, "\x1b[J%s\n", view->reason);
        snprintf(p->shown_reason, sizeof p->shown_reason, "%s", buf_text(&topic));
    }
}

static void show_plain(struct progress *p, const struct job_status *view, int64_t now_ms)
{
    bool news = view->state != p->shown_state || strcmp(view->reason, p->shown_reason) != 0;
    bool trouble = view->state == JOB_PAUSED;
    bool still = !news && view->points_done == p->shown_done &&
                 (int)status_percent(view) == p->shown_percent;
    if (p->next_ms == 0)
        p->next_ms = now_ms + PLAIN_FIRST_MS;
    if (now_ms < p->next_ms + (still ? STILL_MS - PLAIN_MS : 0) && !(news && trouble))
        return;
    struct buf line AUTO_FINI = {0};
    progress_line(view, p, p->terminal.unicode, 0, &line);
    fprintf(p->out, "%s\n", buf_text(&line));
    fflush(p->out);
    p->next_ms = now_ms + PLAIN_MS;
    p->shown_state = view->state;
    p->shown_done = view->points_done;
    p->shown_percent = (int)status_percent(view);
    snprintf(p->shown_reason, sizeof p->shown_reason, "%s", view->reason);
}

static void show_redrawn(struct progress *p, const struct job_status *view, int64_t now_ms)
{
    if (now_ms < p->next_ms)
        return;
    struct buf line AUTO_FINI = {0};
    progress_add_long_reason(p, view, p->terminal.width - MARGIN, &line);
    progress_line(view, p, p->terminal.unicode, p->terminal.width - MARGIN, &line);
    fprintf(p->out, "\r%s\x1b[K", buf_text(&line));
    fflush(p->out);
    p->next_ms = now_ms + REDRAW_MS;
    p->drawn = true;
}

void progress_show(struct progress *p, const struct job_status *view, int64_t now_ms)
{
    if (!p->out || status_ended(view))
        return;
    pace_tell(&p->pace, now_ms, view->points_done + view->points_failed);
    if (p->terminal.redraw)
        show_redrawn(p, view, now_ms);
    else
        show_plain(p, view, now_ms);
}

void progress_silence(void *progress, int64_t ms)
{
    struct progress *p = progress;
    char took[TEXT_MAX];
    bool was_away = p->silent_ms >= AWAY_MS, is_away = ms >= AWAY_MS;
    if (p->out && is_away != was_away) {
        progress_clear(p);
        if (is_away)
            fputs("the broker does not answer; waiting until it is back\n", p->out);
        else
            fprintf(p->out, "the broker is reachable again after %s\n",
                    duration_format((double)p->silent_ms / 1000, took));
        fflush(p->out);
    }
    p->silent_ms = ms;
}

void progress_clear(struct progress *p)
{
    if (!p->drawn)
        return;
    fputs("\r\x1b[K", p->out);
    fflush(p->out);
    p->drawn = false;
}
