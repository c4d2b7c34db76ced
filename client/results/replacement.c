/* See replacement.h. */
#include "client/results/replacement.h"

#include "client/results/folder_path.h"
#include "common/base/disk.h"

#include <dirent.h>
#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* The names of the stash. */
#define STASHING   "stashing"
#define STASHED    "stashed"
#define DISCARDING "discarding"

/* The subfolders of the stash. */
#define OURS     "ours"
#define DOUBTFUL "doubtful"
#define STATE    "state"

/* Writes the path of the stash, or with `part` that of one of its subfolders. Returns it. */
static const char *stash_path(const char *folder, const char *stash, const char *part,
                              char path[PATH_MAX])
{
    char name[64];
    snprintf(name, sizeof name, DATA_NAME "/%s/%s", stash, part);
    return folder_path_join(folder, name, path);
}

static bool has_stash(const char *folder, const char *stash)
{
    char path[PATH_MAX];
    return access(stash_path(folder, stash, "", path), F_OK) == 0;
}

/* Changes the state of the transaction, after making the moves before it durable. */
static int rename_stash(const char *folder, const char *from, const char *to, struct err *err)
{
    char from_path[PATH_MAX];
    char to_path[PATH_MAX];
    if (disk_sync_folder(&disk_system, folder, err) != 0)
        return -1;
    if (rename(stash_path(folder, from, "", from_path), stash_path(folder, to, "", to_path)) != 0)
        return disk_fail(err, "rename", from_path);
    /* The rename has taken effect, so the caller must go on from the new state. */
    (void)disk_sync_folder(&disk_system, folder_path_join(folder, DATA_NAME, to_path), NULL);
    return 0;
}

static int remove_entry(const char *path, const struct stat *st, int kind, struct FTW *where)
{
    (void)st, (void)kind, (void)where;
    return remove(path);
}

static int remove_tree(const char *path, struct err *err)
{
    if (nftw(path, remove_entry, 16, FTW_DEPTH | FTW_PHYS | FTW_MOUNT) != 0)
        return disk_fail(err, "remove", path);
    return 0;
}

/* Moves a file between folders. A file that is in its way is kept as a backup. */
static int move_file(const char *from, const char *to, const char *name, struct err *err)
{
    char from_path[PATH_MAX];
    char to_path[PATH_MAX];
    char backup[PATH_MAX];
    folder_path_join(from, name, from_path);
    folder_path_join(to, name, to_path);
    if (folder_path_exists(to, name) && disk_back_up(to_path, to_path, backup) != 0)
        return disk_fail(err, "rename", to_path);
    return rename(from_path, to_path) == 0 ? 0 : disk_fail(err, "move", from_path);
}

typedef int entry_filter(const struct dirent *entry);

static int is_any_file(const struct dirent *entry)
{
    return strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0;
}

/* Whether an entry of DATA_NAME belongs to the job in the folder. The lock and the stash outlive
 * the job, and any other name is the user's. */
static int is_state(const struct dirent *entry)
{
    static const char *const NAMES[] = {MANIFEST_NAME, "manifest.tmp", "saving", "run.seconds",
                                        "lock",        "pending",      "copies"};
    static const char *const DATABASES[] = {"", ".new", ".damaged"};
    static const char *const ENDINGS[] = {"", "-wal", "-shm", "-journal"}; /* of SQLite */
    for (size_t i = 0; i < sizeof NAMES / sizeof *NAMES; i++)
        if (strcmp(entry->d_name, NAMES[i]) == 0)
            return 1;
    for (size_t i = 0; i < sizeof DATABASES / sizeof *DATABASES; i++) {
        for (size_t k = 0; k < sizeof ENDINGS / sizeof *ENDINGS; k++) {
            char name[64];
            snprintf(name, sizeof name, "hillsweep.db%s%s", DATABASES[i], ENDINGS[k]);
            if (strcmp(entry->d_name, name) == 0)
                return 1;
        }
    }
    return 0;
}

/* Lists a folder as names that each end in a NUL. A missing folder is empty. */
static int list_folder(const char *path, entry_filter *filter, struct buf *names, struct err *err)
{
    struct dirent **entries = NULL;
    int count = scandir(path, &entries, filter, alphasort);
    if (count < 0)
        return errno == ENOENT ? 0 : disk_fail(err, "read the folder", path);
    for (int i = 0; i < count; i++) {
        buf_add(names, entries[i]->d_name, strlen(entries[i]->d_name) + 1);
        free(entries[i]);
    }
    free((void *)entries);
    return 0;
}

/* Returns the name at *offset in such a list and advances *offset, or returns NULL at the end. */
static const char *next_name(const struct buf *names, size_t *offset)
{
    if (*offset == names->len)
        return NULL;
    const char *name = (const char *)names->data + *offset;
    *offset += strlen(name) + 1;
    return name;
}

static int move_all(const char *from, const char *to, entry_filter *filter, struct err *err)
{
    struct buf names AUTO_FINI = {0};
    size_t offset = 0;
    int rc = list_folder(from, filter, &names, err);
    for (const char *name; rc == 0 && (name = next_name(&names, &offset));)
        rc = move_file(from, to, name, err);
    return rc;
}

static int fill_stash(const struct inventory *old, struct err *err)
{
    static const char *const PARTS[] = {"", OURS, DOUBTFUL, STATE};
    char path[PATH_MAX];
    for (size_t i = 0; i < sizeof PARTS / sizeof *PARTS; i++)
        if (mkdir(stash_path(old->folder, STASHING, PARTS[i], path), 0700) != 0)
            return disk_fail(err, "make", path);
    for (size_t i = 0; i < old->count; i++) {
        const struct inventory_file *file = &old->files[i];
        stash_path(old->folder, STASHING, file->origin == FILE_OURS ? OURS : DOUBTFUL, path);
        if (move_file(old->folder, path, file->name, err))
            return -1;
    }
    return move_all(FOLDER_PATH(old->folder, DATA_NAME),
                    stash_path(old->folder, STASHING, STATE, path), is_state, err);
}

static int restore_stash(const char *folder, struct err *err)
{
    char path[PATH_MAX];
    char state[PATH_MAX];
    folder_path_join(folder, DATA_NAME, state);
    if (move_all(stash_path(folder, STASHING, OURS, path), folder, is_any_file, err) ||
        move_all(stash_path(folder, STASHING, DOUBTFUL, path), folder, is_any_file, err) ||
        move_all(stash_path(folder, STASHING, STATE, path), state, is_any_file, err))
        return -1;
    return remove_tree(stash_path(folder, STASHING, "", path), err);
}

static int discard_stash(const char *folder, struct buf *renamed, struct err *err)
{
    char stash[PATH_MAX];
    struct buf names AUTO_FINI = {0};
    size_t offset = 0;
    int rc = list_folder(stash_path(folder, DISCARDING, DOUBTFUL, stash), is_any_file, &names, err);
    for (const char *name; rc == 0 && (name = next_name(&names, &offset));) {
        char from[PATH_MAX];
        char backup[PATH_MAX];
        folder_path_join(stash, name, from);
        if (disk_back_up(from, FOLDER_PATH(folder, name), backup) != 0)
            rc = disk_fail(err, "move", from);
        else if (renamed)
            buf_printf(renamed, "%s%s", renamed->len ? ", " : "", backup + strlen(folder) + 1);
    }
    return rc ? rc : remove_tree(stash_path(folder, DISCARDING, "", stash), err);
}

int replacement_begin(const struct inventory *old, struct err *err)
{
    if (fill_stash(old, err) == 0 && rename_stash(old->folder, STASHING, STASHED, err) == 0)
        return 0;
    restore_stash(old->folder, NULL);
    return -1;
}

void replacement_commit(const char *folder, struct buf *renamed)
{
    if (rename_stash(folder, STASHED, DISCARDING, NULL) == 0)
        discard_stash(folder, renamed, NULL);
}

bool replacement_is_pending(const char *folder)
{
    return has_stash(folder, STASHING) || has_stash(folder, STASHED) ||
           has_stash(folder, DISCARDING);
}

int replacement_undo(const char *folder, struct err *err)
{
    /* The old manifest is in the stash, so this one shows that the new job was accepted. */
    if (has_stash(folder, STASHED) && folder_path_exists(folder, DATA_NAME "/" MANIFEST_NAME) &&
        rename_stash(folder, STASHED, DISCARDING, err))
        return -1;
    if (has_stash(folder, DISCARDING))
        return discard_stash(folder, NULL, err);
    if (has_stash(folder, STASHED) &&
        (replacement_remove_job(folder, err) || rename_stash(folder, STASHED, STASHING, err)))
        return -1;
    return has_stash(folder, STASHING) ? restore_stash(folder, err) : 0;
}

int replacement_remove_job(const char *folder, struct err *err)
{
    struct inventory inventory;
    int rc = 0;
    inventory_take(folder, NULL, INVENTORY_THOROUGH, &inventory);
    /* In reverse order job.json goes last: without a manifest it identifies the other files. */
    for (size_t i = inventory.count; rc == 0 && i-- > 0;) {
        char path[PATH_MAX];
        folder_path_join(folder, inventory.files[i].name, path);
        if (inventory.files[i].origin == FILE_OURS && unlink(path) != 0)
            rc = disk_fail(err, "remove", path);
    }
    inventory_fini(&inventory);
    return rc ? rc : replacement_clear_state(folder, err);
}

int replacement_clear_state(const char *folder, struct err *err)
{
    char state[PATH_MAX];
    struct buf names AUTO_FINI = {0};
    size_t offset = 0;
    int rc = list_folder(folder_path_join(folder, DATA_NAME, state), is_state, &names, err);
    for (const char *name; rc == 0 && (name = next_name(&names, &offset));)
        rc = remove_tree(FOLDER_PATH(state, name), err);
    return rc;
}
