/* top: all jobs and workers on one screen, redrawn every second. */
#include "client/commands/command.h"
#include "client/commands/status.h"
#include "client/local/signals.h"
#include "client/results/run_start.h"
#include "client/terminal/screen.h"
#include "client/top/layout.h"
#include "common/base/clock.h"
#include "common/cli/wrap.h"

#include <inttypes.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

enum {
    PERIOD_MS = 1000,
    PERIOD_MAX_MS = 5000,
    PAUSE_PER_FETCH = 10, /* so that a large queue costs the broker a tenth of its time at most */
};

struct top {
    struct connection *connection;
    struct overview overview;
    struct screen screen;
    struct signals signals;
    int events_fd;    /* signals and keys */
    int64_t silent_s; /* how long the broker has not answered; 0: it does */
    bool quit;
};

static void draw_screen(struct top *top)
{
    char *text = NULL, footer[96] = "";
    size_t len;
    FILE *out = open_memstream(&text, &len);
    if (!out)
        return;
    struct terminal *terminal = &top->screen.terminal;
    terminal_measure(terminal, STDOUT_FILENO);
    layout_print(&top->overview, (size_t)terminal->width, (size_t)terminal->height - 1, out);
    if (top->silent_s > 0)
        snprintf(footer, sizeof footer,
                 "the broker has not answered for %" PRId64
                 " s; the screen shows its last known state",
                 top->silent_s);
    if (fclose(out) == 0)
        screen_draw(&top->screen, text,
                    *footer                ? footer
                    : top->screen.has_keys ? "q quits"
                                           : "Ctrl-C quits");
    free(text);
}

static void on_silence(void *arg, int64_t ms)
{
    struct top *top = arg;
    if (ms / 1000 == top->silent_s)
        return;
    top->silent_s = ms / 1000;
    draw_screen(top);
}

static void watch_input(const struct top *top, int operation, int fd)
{
    struct epoll_event event = {.events = EPOLLIN};
    epoll_ctl(top->events_fd, operation, fd, &event);
}

static void open_screen(struct top *top)
{
    screen_open(&top->screen);
    if (top->screen.has_keys)
        watch_input(top, EPOLL_CTL_ADD, STDIN_FILENO);
}

static void close_screen(const struct top *top)
{
    watch_input(top, EPOLL_CTL_DEL, STDIN_FILENO);
    screen_close(&top->screen);
}

/* Ctrl-Z: the shell gets its terminal back until the process is continued. */
static void suspend(struct top *top)
{
    close_screen(top);
    raise(SIGSTOP);
    open_screen(top);
}

static bool is_quit_key_pressed(const struct top *top)
{
    char keys[64];
    if (!top->screen.has_keys)
        return false;
    ssize_t n = read(STDIN_FILENO, keys, sizeof keys);
    return !isatty(STDIN_FILENO) || (n > 0 && memchr(keys, 'q', (size_t)n)); /* or hung up */
}

static int on_event(void *arg, struct err *err)
{
    struct top *top = arg;
    int signal = signals_take(&top->signals);
    top->quit = is_quit_key_pressed(top);
    if (top->quit || (signal != 0 && signal != SIGTSTP && signal != SIGWINCH))
        return err_set(err, ERR_INTERRUPTED, "interrupted");
    if (signal == SIGTSTP)
        suspend(top);
    if (signal != 0)
        draw_screen(top);
    return 0;
}

/* Ends only with an error, which may be the user's interruption. */
static void refresh_screen(struct top *top, struct err *err)
{
    struct buf notice AUTO_FINI = {0};
    for (int64_t pause_ms = PERIOD_MS;;) {
        draw_screen(top);
        if (connection_pause(top->connection, pause_ms, &notice, err) < 0)
            break;
        int64_t start_ms = clock_now_ms();
        if (overview_fetch(top->connection, &top->overview, err))
            break;
        pause_ms = PAUSE_PER_FETCH * (clock_now_ms() - start_ms);
        pause_ms = pause_ms < PERIOD_MS ? PERIOD_MS : pause_ms;
        pause_ms = pause_ms > PERIOD_MAX_MS ? PERIOD_MAX_MS : pause_ms;
    }
}

static int show_live(struct top *top, struct err *err)
{
    static const int SIGNALS[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP, SIGWINCH, 0};
    top->events_fd = epoll_create1(EPOLL_CLOEXEC);
    if (top->events_fd < 0)
        return err_errno(err, ERR_OTHER, "cannot read from the keyboard");
    if (signals_open(&top->signals, SIGNALS, err) == 0) {
        watch_input(top, EPOLL_CTL_ADD, top->signals.fd);
        connection_watch(top->connection, top->events_fd, on_event, top);
        connection_on_silence(top->connection, on_silence, top);
        connection_set_end(top->connection, CONNECTION_FOREVER);
        open_screen(top);
        refresh_screen(top, err);
        close_screen(top);
        signals_close(&top->signals);
    }
    close(top->events_fd);
    return top->quit ? 0 : -1;
}

static void print_once(const struct session *s, const struct overview *overview)
{
    if (s->json)
        session_answer(s, overview_to_json(overview));
    else
        layout_print(overview, wrap_open(stdout, SIZE_MAX, SIZE_MAX).width, SIZE_MAX, stdout);
}

static int show_broker(const struct session *s, struct connection *connection, struct err *err)
{
    struct top top = {.connection = connection};
    bool is_live = !s->json && terminal_of(STDOUT_FILENO).redraw;
    int rc = overview_fetch(top.connection, &top.overview, err);
    if (rc == 0 && is_live)
        rc = show_live(&top, err);
    else if (rc == 0)
        print_once(s, &top.overview);
    overview_fini(&top.overview);
    return rc;
}

static cJSON *wrap_status(cJSON *status)
{
    cJSON *answer = cJSON_CreateObject();
    message_add(message_put_array(answer, "jobs"), status);
    message_put_array(answer, "workers");
    message_put_array(answer, "lost");
    message_put_null(answer, "idle_reason");
    return answer;
}

/* When the run ends, its last status takes the place of the screen. */
static int show_run(struct session *s, const char *folder, struct err *err)
{
    struct run_view run;
    run_start_await_briefly(folder);
    if (!run_view_is_folder(folder)) {
        err_set(err, ERR_USAGE, "%.200s is not the folder of a run", folder);
        return err_hint(err, "to see the jobs of a broker, give no argument");
    }
    if (run_view_open(&run, s, folder, err))
        return -1;
    struct connection *connection = run_view_connect(&run);
    int rc = connection ? show_broker(s, connection, err) : -1;
    if (!connection || (rc && err->code == ERR_UNREACHABLE))
        rc = status_print_stored(&run, wrap_status, err);
    run_view_close(&run);
    return rc;
}

int command_top(struct session *s, struct err *err)
{
    struct connection *connection;
    if (s->args->word_count > 0)
        return show_run(s, s->args->words[0], err);
    if (session_link(s, &connection, err))
        return -1;
    const int rc = show_broker(s, connection, err);
    connection_close(connection);
    return rc;
}
