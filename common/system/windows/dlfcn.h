#ifndef COMMON_SYSTEM_WINDOWS_DLFCN_H
#define COMMON_SYSTEM_WINDOWS_DLFCN_H

enum { RTLD_NOW, RTLD_LOCAL };

/* A bare name is looked up in the folders of the program and of the system only. */
void *dlopen(const char *path, int flags);
void *dlsym(void *library, const char *name);
const char *dlerror(void);

#endif
