/* See common/system/system.h: Windows. */
#include "common/system/system.h"

#include <io.h>
#include <stdlib.h>
#include <wchar.h>
#include <windows.h>

void system_locale_enter(struct system_locale *saved)
{
    saved->mode = _configthreadlocale(_ENABLE_PER_THREAD_LOCALE);
    const wchar_t *name = _wsetlocale(LC_ALL, NULL);
    bool is_c = !name || wcscmp(name, L"C") == 0;
    saved->name = is_c ? NULL : malloc((wcslen(name) + 1) * sizeof *name);
    if (saved->name) {
        wcscpy(saved->name, name);
        _wsetlocale(LC_ALL, L"C");
    }
}

void system_locale_leave(const struct system_locale *saved)
{
    if (saved->name)
        _wsetlocale(LC_ALL, saved->name);
    free(saved->name);
    if (saved->mode != -1)
        _configthreadlocale(saved->mode);
}

unsigned system_count_cores(void)
{
    DWORD_PTR allowed, all;
    if (GetProcessAffinityMask(GetCurrentProcess(), &allowed, &all) && allowed && allowed != all)
        return (unsigned)__builtin_popcountll(allowed);
    DWORD cores = GetActiveProcessorCount(ALL_PROCESSOR_GROUPS);
    return cores > 1 ? cores : 1;
}

unsigned system_terminal_columns(int fd)
{
    CONSOLE_SCREEN_BUFFER_INFO screen;
    return GetConsoleScreenBufferInfo((HANDLE)_get_osfhandle(fd), &screen) ? screen.dwSize.X : 0;
}

void system_hide_memory(void)
{
}

size_t system_decode_utf16(char *units, size_t *len, bool is_big_endian, char *out)
{
    const wchar_t *wide = (const void *)units;
    int count = (int)(*len / 2);
    if (is_big_endian)
        _swab(units, units, 2 * count);
    count -= count > 0 && IS_HIGH_SURROGATE(wide[count - 1]);
    *len = 2 * (size_t)count;
    return (size_t)WideCharToMultiByte(CP_UTF8, 0, wide, count, out, 4 * count, NULL, NULL);
}
