/* See libcairo.h. */
#include "client/plot/libcairo.h"

#include <dlfcn.h>
#include <stdbool.h>
#include <stddef.h>

struct libcairo libcairo;

static bool find_functions(void *library)
{
    bool is_complete = true;
#define FIND(name)                                                                                 \
    libcairo.name = (__typeof__(libcairo.name))dlsym(library, "cairo_" #name);                     \
    is_complete &= libcairo.name != NULL;
    LIBCAIRO_FUNCTIONS(FIND)
    return is_complete;
}

int libcairo_load(struct err *err)
{
    void *library = dlopen("libcairo.so.2", RTLD_NOW | RTLD_LOCAL);
    if (library && find_functions(library))
        return 0;
    err_set(err, ERR_OTHER, "drawing a figure requires the cairo library, which is %s",
            library ? "too old on this machine" : "not installed");
    return err_hint(err, "install cairo 1.16 or later (on Debian: apt install libcairo2), or draw "
                         "the figure in Python with hillsweep.load(FOLDER).plot()");
}
