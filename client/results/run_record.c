/* See run_record.h. The lock belongs to the open file description. Unlike flock, it can be tested
 * without being taken, and only a writer can hold it. */
#include "client/results/run_record.h"

#include "client/results/folder_path.h"
#include "common/base/disk.h"
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#define RECORD_NAME DATA_NAME "-run" /* beside that folder, which other users cannot enter */

enum { BYTES_MAX = 16 << 20 }; /* with the formulas of the outputs */

static const struct json_limits LIMITS = {BYTES_MAX, 1 << 16, 1 << 16};

/* ---- writing ---- */

int run_record_create(const char *folder, cJSON *facts)
{
    char draft[PATH_MAX], path[PATH_MAX];
    struct utsname machine;
    uname(&machine);
    message_put_string(facts, "host", machine.nodename);
    message_put_integer(facts, "pid", getpid());
    unlink(folder_path_join(folder, RECORD_NAME ".tmp", draft));
    const int fd = open(draft, O_WRONLY | O_APPEND | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        cJSON_Delete(facts);
        run_record_remove(folder);
        return -1;
    }
    /* Nobody else may read the file before this, because a reader's lock would prevent ours. */
    fcntl(fd, F_OFD_SETLK, &(struct flock){.l_type = F_WRLCK});
    const mode_t mask = umask(0077);
    umask(mask);
    fchmod(fd, 0644 & ~mask);
    run_record_append(fd, facts);
    if (rename(draft, folder_path_join(folder, RECORD_NAME, path)) != 0)
        unlink(draft);
    return fd;
}

void run_record_append(int fd, cJSON *facts)
{
    struct buf line AUTO_FINI = {0};
    struct stat st;
    message_print(facts, &line);
    buf_str(&line, "\n");
    if (fd >= 0 && fstat(fd, &st) == 0)
        disk_put(&disk_system, fd, line.data, line.len, (uint64_t)st.st_size);
}

bool run_record_has_room(int fd)
{
    struct stat st;
    return fd >= 0 && fstat(fd, &st) == 0 && st.st_size < BYTES_MAX / 2;
}

void run_record_remove(const char *folder)
{
    unlink(FOLDER_PATH(folder, RECORD_NAME));
}

/* ---- reading ---- */

bool run_record_exists(const char *folder)
{
    struct stat st;
    return folder_path_is_file(folder, RECORD_NAME, &st);
}

static void merge_line(cJSON *facts, const void *line, size_t length)
{
    cJSON *news;
    if (message_parse(line, length, &LIMITS, &news, NULL) != 0)
        return;
    for (const cJSON *item = cJSON_IsObject(news) ? news->child : NULL; item; item = item->next) {
        cJSON_DeleteItemFromObjectCaseSensitive(facts, item->string);
        message_put(facts, item->string, cJSON_Duplicate(item, true));
    }
    cJSON_Delete(news);
}

/* A line that is still being written is left for the next call. */
static void read_new_lines(struct run_record *r)
{
    struct stat st;
    if (r->fd < 0 || fstat(r->fd, &st) != 0 || st.st_size <= r->bytes_read ||
        st.st_size > BYTES_MAX)
        return;
    const size_t size = (size_t)(st.st_size - r->bytes_read);
    char *text AUTO_FREE = mem_alloc(size + 1, 1);
    disk_get(&disk_system, r->fd, text, size, (uint64_t)r->bytes_read);
    for (const char *line = text, *end; (end = strchr(line, '\n')); line = end + 1) {
        merge_line(r->facts, line, (size_t)(end - line));
        r->bytes_read += end + 1 - line;
    }
}

/* On a file system without locks, the process number has to do. */
static bool is_writer_alive(const struct run_record *r)
{
    struct flock lock = {.l_type = F_RDLCK};
    if (fcntl(r->fd, F_OFD_GETLK, &lock) == 0)
        return lock.l_type != F_UNLCK;
    const int64_t pid = message_get_integer(r->facts, "pid", 0);
    return pid > 0 && pid <= INT_MAX && (kill((pid_t)pid, 0) == 0 || errno == EPERM);
}

static enum run_state find_state(struct run_record *r)
{
    struct utsname machine;
    uname(&machine);
    read_new_lines(r);
    const char *host = message_get_string(r->facts, "host", NULL);
    if (!host)
        return RUN_UNRECORDED;
    const bool is_alive = is_writer_alive(r);
    read_new_lines(r); /* the run may just have recorded its end, and exited */
    if (message_get(r->facts, "exit_code"))
        return RUN_ENDED;
    if (strcmp(message_get_string(r->facts, "host", ""), machine.nodename) != 0)
        return RUN_ELSEWHERE;
    return is_alive ? RUN_ALIVE : RUN_KILLED;
}

void run_record_open(struct run_record *record, const char *folder)
{
    struct stat st;
    const int fd =
        open(FOLDER_PATH(folder, RECORD_NAME), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    *record = (struct run_record){.folder = folder, .fd = fd, .facts = cJSON_CreateObject()};
    record->is_own = fd >= 0 && fstat(fd, &st) == 0 && st.st_uid == geteuid();
    record->state = find_state(record);
}

void run_record_close(struct run_record *record)
{
    disk_close(&record->fd);
    cJSON_Delete(record->facts);
}

void run_record_refresh(struct run_record *record)
{
    record->state = find_state(record);
    if (record->state == RUN_ALIVE || record->state == RUN_ENDED)
        return;
    run_record_close(record);
    run_record_open(record, record->folder);
}
