/* See screen.h. Automatic wrapping is off, so a line that the terminal measures differently is cut
 * and cannot shift the lines below it. */
#include "client/terminal/screen.h"

#include "client/terminal/direction.h"
#include "client/terminal/text.h"
#include "common/base/buf.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ENTER "\033[?1049h\033[?25l\033[?7l" /* alternate screen, no cursor, no wrapping */
#define LEAVE "\033[?7h\033[?25h\033[?1049l"

void screen_open(struct screen *screen)
{
    screen->terminal = terminal_of(STDOUT_FILENO);
    screen->has_keys =
        tcgetpgrp(STDIN_FILENO) == getpgrp() && tcgetattr(STDIN_FILENO, &screen->saved) == 0;
    if (screen->has_keys) {
        struct termios keys = screen->saved;
        keys.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
        keys.c_cc[VMIN] = keys.c_cc[VTIME] = 0; /* read never waits */
        tcsetattr(STDIN_FILENO, TCSANOW, &keys);
    }
    fputs(ENTER, stdout);
}

void screen_close(const struct screen *screen)
{
    fputs(LEAVE, stdout);
    fflush(stdout);
    if (screen->has_keys)
        tcsetattr(STDIN_FILENO, TCSANOW, &screen->saved);
}

/* Outside a UTF-8 locale any byte above 127 may be a control character. */
static void add_line(const struct terminal *terminal, int row, const char *text, size_t len,
                     struct buf *frame)
{
    char *line AUTO_FREE = mem_strndup(text, len);
    text_replace_controls(line);
    line[text_cut(line, (size_t)terminal->width)] = '\0';
    buf_printf(frame, "\033[%d;1H\033[K", row);
    for (const char *at = line; *at;) {
        const struct text_character c = text_next(at);
        if (c.bytes > 1 && !terminal->unicode)
            buf_add(frame, "??", c.columns);
        else if (!direction_is_mark(at))
            buf_add(frame, at, c.bytes);
        at += c.bytes;
    }
}

void screen_draw(const struct screen *screen, const char *text, const char *footer)
{
    struct buf frame AUTO_FINI = {0};
    for (int row = 1; row < screen->terminal.height; row++) {
        size_t len = strcspn(text, "\n");
        add_line(&screen->terminal, row, text, len, &frame);
        text += len + (text[len] == '\n');
    }
    add_line(&screen->terminal, screen->terminal.height, footer, strlen(footer), &frame);
    buf_str(&frame, "\r");
    fwrite(frame.data, 1, frame.len, stdout);
    fflush(stdout);
}
