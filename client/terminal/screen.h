#ifndef CLIENT_TERMINAL_SCREEN_H
#define CLIENT_TERMINAL_SCREEN_H

#include "client/terminal/terminal.h"
#include <termios.h>

/* The terminal of standard output as a full screen (the alternate screen of xterm), with keys read
 * one at a time and without echo. Closing it restores what the terminal showed before. */

struct screen {
    struct terminal terminal;
    bool has_keys; /* standard input is the terminal, and this process is in the foreground */
    struct termios saved;
};

void screen_open(struct screen *screen);
void screen_close(const struct screen *screen);

/* Replaces the contents by the lines of `text`, and shows `footer` on the last line. Both are
 * clipped to the screen, and characters that the terminal could take for commands are replaced. */
void screen_draw(const struct screen *screen, const char *text, const char *footer);

#endif
