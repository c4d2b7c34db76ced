#include "client/commands/verify_copy.h"

#include "client/results/folder_path.h"
#include "client/results/inventory.h"
#include "client/results/source.h"
#include "client/terminal/text.h"
#include "common/results/tile_checksums.h"
#include <string.h>

enum { LISTED_MAX = 1000 }; /* damaged tiles, as in the report of a broker */

bool verify_copy_applies(const char *word)
{
    return word[strspn(word, "0123456789")] != '\0' && source_is_folder(word) &&
           folder_path_exists(word, FILE_NAME_RECORDS) && !folder_path_exists(word, DATA_NAME);
}

/* The job has the number 1, as in the folder of a run. */
static cJSON *format_report(uint32_t tiles, const uint32_t *damaged, size_t count)
{
    cJSON *report = cJSON_CreateObject();
    message_put_integer(report, "job", 1);
    message_put_string(report, "state", "done");
    message_put_integer(report, "tiles_total", tiles);
    message_put_integer(report, "tiles_checked", tiles);
    message_put_integer(report, "tiles_damaged", (int64_t)count);
    message_put_integer(report, "tiles_repaired", 0);
    message_put_integer(report, "tiles_differ", 0);
    cJSON *list = message_put_array(report, "damaged");
    for (size_t i = 0; i < count && i < LISTED_MAX; i++)
        message_add_integer(list, damaged[i]);
    message_put_array(report, "mended");
    message_put_string(report, "reason", "");
    message_put_integer(report, "id", 1);
    message_put_string(report, "owner", "");
    return report;
}

static int check_tiles(struct session *session, const struct source *source, struct err *err)
{
    char text[TEXT_MAX];
    const uint32_t tiles = job_tile_count(source->job);
    uint32_t *damaged AUTO_FREE = mem_alloc(tiles, sizeof *damaged);
    const size_t count = tile_checksums_find_damage(source->folder, source->job, 0, tiles, damaged);
    if (session->json)
        session_answer(session, format_report(tiles, damaged, count));
    else if (count == 0)
        printf("%s: %s tile%s checked, and all are intact\n", source->label,
               count_format(tiles, text), tiles == 1 ? "" : "s");
    if (count == 0)
        return 0;
    return err_set(err, ERR_STORAGE,
                   "the folder %s has damaged results in %zu of %u tiles (blocks of the grid)",
                   source->label, count, tiles);
}

static int check_files(struct session *session, struct source *source, struct err *err)
{
    char name[FILE_NAME_ROOM];
    if (inventory_find_damage(source->folder, source->job, name))
        return err_set(err, ERR_STORAGE, "the file %s of %s is missing or damaged", name,
                       source->label);
    return source_load_table(source, err) != 0 ? -1 : check_tiles(session, source, err);
}

int verify_copy_run(struct session *session, const char *folder, struct err *err)
{
    struct source source;
    if (source_open_folder(folder, &source, err) != 0)
        return -1;
    const int rc = check_files(session, &source, err);
    source_close(&source);
    if (rc == 0)
        return 0;
    return err_hint(err, "a copy cannot be repaired; download the results again, or solve the job "
                         "again");
}
