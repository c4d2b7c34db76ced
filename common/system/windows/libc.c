/* See libc.h and the other headers of this folder. */
#include "common/system/windows/libc.h"

#include <assert.h>
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>
#include <windows.h>

#include <bcrypt.h>

/* ---- memory ---- */

void *windows_calloc(size_t count, size_t size)
{
    size_t bytes;
    void *block = __builtin_mul_overflow(count, size, &bytes) ? NULL : malloc(bytes);
    return block ? memset(block, 0, bytes) : NULL;
}

void *windows_aligned_alloc(size_t alignment, size_t size)
{
    assert(alignment <= WINDOWS_ALIGNMENT);
    return malloc(size);
}

void *memmem(const void *text, size_t length, const void *word, size_t word_length)
{
    for (size_t at = 0; at + word_length <= length; at++)
        if (memcmp((const char *)text + at, word, word_length) == 0)
            return (char *)text + at;
    return NULL;
}

void explicit_bzero(void *memory, size_t size)
{
    SecureZeroMemory(memory, size);
}

ssize_t getrandom(void *out, size_t size, unsigned flags)
{
    (void)flags;
    if (BCryptGenRandom(NULL, out, (ULONG)size, BCRYPT_USE_SYSTEM_PREFERRED_RNG) == 0)
        return (ssize_t)size;
    errno = EIO;
    return -1;
}

/* ---- files ---- */

/* Returns the text as owned UTF-16, or NULL with errno set. */
static wchar_t *widen_text(const char *text)
{
    int count = MultiByteToWideChar(CP_UTF8, MB_ERR_INVALID_CHARS, text, -1, NULL, 0);
    wchar_t *wide = count > 0 ? malloc((size_t)count * sizeof *wide) : NULL;
    if (wide)
        MultiByteToWideChar(CP_UTF8, 0, text, -1, wide, count);
    else
        errno = count > 0 ? ENOMEM : EILSEQ;
    return wide;
}

static bool is_folder(const wchar_t *path)
{
    DWORD attributes = GetFileAttributesW(path);
    return attributes != INVALID_FILE_ATTRIBUTES && (attributes & FILE_ATTRIBUTE_DIRECTORY);
}

int windows_open(const char *path, int flags)
{
    wchar_t *wide = widen_text(path);
    if (!wide)
        return -1;
    int fd = _wopen(wide, flags | _O_BINARY);
    int reason = fd < 0 && is_folder(wide) ? EISDIR : errno;
    free(wide);
    errno = reason;
    return fd;
}

FILE *windows_fopen(const char *path, const char *mode)
{
    assert(mode[0] == 'r' && !strchr(mode, '+')); /* the library writes no files */
    int fd = windows_open(path, O_RDONLY | O_CLOEXEC);
    FILE *file = fd >= 0 ? fdopen(fd, "rb") : NULL;
    if (fd >= 0 && !file)
        close(fd);
    return file;
}

int windows_stat(const char *path, struct stat *status)
{
    WIN32_FILE_ATTRIBUTE_DATA data;
    wchar_t *wide = widen_text(path);
    bool exists = wide && GetFileAttributesExW(wide, GetFileExInfoStandard, &data);
    free(wide);
    if (!exists) {
        errno = ENOENT;
        return -1;
    }
    *status = (struct stat){.st_mode = data.dwFileAttributes & FILE_ATTRIBUTE_DIRECTORY ? S_IFDIR
                                                                                        : S_IFREG,
                            .st_size = (off_t)data.nFileSizeHigh << 32 | data.nFileSizeLow};
    return 0;
}

int windows_access(const char *path, int mode)
{
    wchar_t *wide = widen_text(path);
    int rc = wide ? _waccess(wide, mode & ~X_OK) : -1;
    free(wide);
    return rc;
}

/* ---- folders ---- */

struct windows_folder {
    HANDLE search;
    WIN32_FIND_DATAW next;
    bool has_next;
    struct dirent entry;
};

DIR *windows_opendir(const char *path)
{
    size_t size = strlen(path) + sizeof "/*";
    char *pattern = malloc(size);
    if (pattern)
        snprintf(pattern, size, "%s/*", path);
    wchar_t *wide = pattern ? widen_text(pattern) : NULL;
    DIR *folder = wide ? calloc(1, sizeof *folder) : NULL;
    if (folder) {
        folder->search = FindFirstFileW(wide, &folder->next);
        folder->has_next = folder->search != INVALID_HANDLE_VALUE;
    }
    if (folder && !folder->has_next) {
        errno = GetLastError() == ERROR_ACCESS_DENIED ? EACCES : ENOENT;
        free(folder);
        folder = NULL;
    }
    free(wide);
    free(pattern);
    return folder;
}

struct dirent *windows_readdir(DIR *folder)
{
    if (!folder->has_next)
        return NULL;
    WideCharToMultiByte(CP_UTF8, 0, folder->next.cFileName, -1, folder->entry.d_name,
                        sizeof folder->entry.d_name, NULL, NULL);
    folder->has_next = FindNextFileW(folder->search, &folder->next);
    return &folder->entry;
}

int windows_closedir(DIR *folder)
{
    FindClose(folder->search);
    free(folder);
    return 0;
}

/* ---- the environment ---- */

struct kept_text {
    struct kept_text *next;
    char text[];
};

/* Takes the entry. Returns an equal text that lives as long as the process, as getenv's must. */
static char *keep_text(struct kept_text *entry)
{
    static SRWLOCK lock = SRWLOCK_INIT;
    static struct kept_text *list;
    AcquireSRWLockExclusive(&lock);
    struct kept_text *found = list;
    while (found && strcmp(found->text, entry->text) != 0)
        found = found->next;
    if (found) {
        free(entry);
    } else {
        entry->next = list;
        found = list = entry;
    }
    ReleaseSRWLockExclusive(&lock);
    return found->text;
}

char *windows_getenv(const char *name)
{
    wchar_t *wide = widen_text(name);
    const wchar_t *value = wide ? _wgetenv(wide) : NULL;
    free(wide);
    if (!value && strcmp(name, "HOME") == 0)
        value = _wgetenv(L"USERPROFILE");
    int size = value ? WideCharToMultiByte(CP_UTF8, 0, value, -1, NULL, 0, NULL, NULL) : 0;
    struct kept_text *entry = size > 0 ? malloc(sizeof *entry + (size_t)size) : NULL;
    if (!entry)
        return NULL;
    WideCharToMultiByte(CP_UTF8, 0, value, -1, entry->text, size, NULL, NULL);
    return keep_text(entry);
}

/* ---- libraries ---- */

void *dlopen(const char *path, int flags)
{
    (void)flags;
    DWORD search =
        strpbrk(path, "/\\") ? LOAD_WITH_ALTERED_SEARCH_PATH : LOAD_LIBRARY_SEARCH_DEFAULT_DIRS;
    wchar_t *wide = widen_text(path);
    HMODULE library = wide ? LoadLibraryExW(wide, NULL, search) : NULL;
    free(wide);
    return library;
}

void *dlsym(void *library, const char *name)
{
    return (void *)GetProcAddress(library, name);
}

const char *dlerror(void)
{
    return "the DLL, or another DLL that it needs, was not found";
}
