#ifndef CLIENT_RESULTS_REPLACEMENT_H
#define CLIENT_RESULTS_REPLACEMENT_H

#include "client/results/inventory.h"
#include "common/base/buf.h"
#include "common/base/err.h"

/* Replaces the results in a folder as a transaction. The old files are moved to a stash within
 * FOLDER/.hillsweep, which takes no time or space. The name of the stash is the state of the
 * transaction, so that the next run can settle it after a crash:
 *
 *     (none) --begin--> stashing --> stashed --commit--> discarding --> (none)
 *        ^                |  ^          |
 *        +------undo------+  +---undo---+
 *
 * The caller must hold the lock of the folder. Errors are ERR_STORAGE. */

/* Moves the inventory's files and the private broker's state to the stash. On failure they are
 * moved back. */
[[nodiscard]] int replacement_begin(const struct inventory *old, struct err *err);

/* Deletes the stash. Doubtful files return to the folder as NAME.bak, and these names are appended
 * to `renamed`. What cannot be deleted now is left to replacement_undo. */
void replacement_commit(const char *folder, struct buf *renamed);

/* Whether the folder has a stash. Needs no lock. */
bool replacement_is_pending(const char *folder);

/* Removes the new job and restores the old files; a commit that was tried is completed instead. */
[[nodiscard]] int replacement_undo(const char *folder, struct err *err);

/* Removes the files of the job in the folder that are FILE_OURS, and the broker's state. */
[[nodiscard]] int replacement_remove_job(const char *folder, struct err *err);

/* Removes the job's state from .hillsweep. The lock, the stash and the user's files stay. */
[[nodiscard]] int replacement_clear_state(const char *folder, struct err *err);

#endif
