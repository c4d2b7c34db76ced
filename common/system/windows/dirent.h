#ifndef COMMON_SYSTEM_WINDOWS_DIRENT_H
#define COMMON_SYSTEM_WINDOWS_DIRENT_H

/* Lists folders with names in UTF-8. */

typedef struct windows_folder DIR;

struct dirent {
    char d_name[3 * 260]; /* MAX_PATH units of UTF-16 */
};

DIR *windows_opendir(const char *path);
struct dirent *windows_readdir(DIR *folder);
int windows_closedir(DIR *folder);

#define opendir  windows_opendir
#define readdir  windows_readdir
#define closedir windows_closedir

#endif
