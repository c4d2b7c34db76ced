/* See process.h. */
#include "worker/host/process.h"

#include "common/base/buf.h"
#include "common/base/err.h"
#include <stdlib.h>
#include <windows.h>

#include <shellapi.h>

static DWORD console_mode;

static void restore_console(void)
{
    SetConsoleMode(GetStdHandle(STD_INPUT_HANDLE), console_mode);
}

/* In QuickEdit mode, a click in the console blocks the next log line, and so the event loop. */
static void disable_quick_edit(void)
{
    HANDLE input = GetStdHandle(STD_INPUT_HANDLE);
    if (!GetConsoleMode(input, &console_mode))
        return;
    console_mode |= ENABLE_EXTENDED_FLAGS;
    if (SetConsoleMode(input, console_mode & ~(DWORD)ENABLE_QUICK_EDIT_MODE))
        atexit(restore_console);
}

/* The C library's arguments are in the ANSI code page, which cannot hold every file name. */
int process_init(int argc, char ***argv)
{
    disable_quick_edit();
    wchar_t **wide = CommandLineToArgvW(GetCommandLineW(), &argc);
    if (!wide)
        abort(); /* out of memory */
    char **words = mem_alloc((size_t)argc + 1, sizeof *words);
    for (int i = 0; i < argc; i++) {
        int size = WideCharToMultiByte(CP_UTF8, 0, wide[i], -1, NULL, 0, NULL, NULL);
        words[i] = mem_alloc((size_t)size, 1);
        WideCharToMultiByte(CP_UTF8, 0, wide[i], -1, words[i], size, NULL, NULL);
    }
    LocalFree(wide);
    *argv = words;
    return argc;
}

void process_release_memory(void)
{
    HeapCompact(GetProcessHeap(), 0);
}

static void CALLBACK on_deadline(void *arg, BOOLEAN has_expired)
{
    (void)arg, (void)has_expired;
    TerminateProcess(GetCurrentProcess(), ERR_INTERRUPTED);
}

void process_end_within(unsigned seconds)
{
    HANDLE timer;
    CreateTimerQueueTimer(&timer, NULL, on_deadline, NULL, 1000 * seconds, 0, WT_EXECUTEONLYONCE);
}
