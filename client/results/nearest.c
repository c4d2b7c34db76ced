/* See nearest.h. */
#include "client/results/nearest.h"

#include "common/base/buf.h"
#include "common/expr/expr.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>

/* In the order of their names, so that of two that are as near the same is always taken. */
static int list_folder(const char *folder, struct dirent ***entries)
{
    int count = scandir(*folder ? folder : ".", entries, NULL, alphasort);
    return count > 0 ? count : 0;
}

char *nearest_path(const char *path, bool (*suits)(const char *path))
{
    const char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;
    char *folder AUTO_FREE = mem_strndup(path, (size_t)(name - path));
    struct dirent **entries AUTO_FREE = NULL;
    int count = list_folder(folder, &entries);
    const char **names AUTO_FREE = mem_alloc((size_t)count + 1, sizeof *names);
    size_t suiting = 0;
    struct buf whole AUTO_FINI = {0};
    for (int i = 0; i < count; i++) {
        buf_clear(&whole);
        buf_printf(&whole, "%s%s", folder, entries[i]->d_name);
        if (suits(buf_text(&whole)))
            names[suiting++] = entries[i]->d_name;
    }
    const char *near = expr_nearest(name, names);
    buf_clear(&whole);
    buf_printf(&whole, "%s%s", folder, near ? near : "");
    char *out = near ? mem_strdup(buf_text(&whole)) : NULL;
    for (int i = 0; i < count; i++)
        free(entries[i]);
    return out;
}
