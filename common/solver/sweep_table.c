/* See sweep.h: the drive as a table, for other machines. */
#include "common/solver/internal.h"

#include "common/base/buf.h"
#include <stdlib.h>
#include <string.h>

/* Of several lots the tables follow one another, each after its length. */
unsigned char *sweep_table_encode(const struct sweep *s, size_t *len)
{
    if (s->rest == NULL)
        return drive_encode(s->ivp.drive, len);
    struct buf all = {0};
    for (; s != NULL; s = s->rest) {
        size_t bytes;
        unsigned char *one = drive_encode(s->ivp.drive, &bytes);
        buf_add(&all, &(uint32_t){(uint32_t)bytes}, sizeof(uint32_t));
        buf_add(&all, one, bytes);
        mem_free(one);
    }
    *len = all.len;
    return all.data;
}

int sweep_adopt_lot(struct sweep *s, const unsigned char *table, size_t len, struct err *err)
{
    int changed = drive_adopt(s->ivp.drive, table, len, err);
    if (changed <= 0)
        return changed;
    cycle_measure(&s->cycle, s->ivp.drive);
    if (s->general != NULL) {
        general_refresh(s->general);
        general_tune(s->general, s);
        return 0;
    }
    if (s->reducer != NULL) {
        general_refresh(s->reducer);
        turns_destroy(s->turns);
        s->turns = turns_create(&s->ivp, &s->ivp.outputs);
        if (s->turns == NULL)
            general_tune(s->reducer, s);
    }
    if (s->legs != NULL && legs_adopt(s->legs, table, len, err) < 0)
        return -1;
    sweep_drop_levels(s);
    return sweep_build_levels(s, err);
}

int sweep_table_adopt(struct sweep *s, const unsigned char *table, size_t len, struct err *err)
{
    if (s->rest == NULL)
        return sweep_adopt_lot(s, table, len, err);
    for (; s != NULL; s = s->rest) {
        uint32_t bytes = 0;
        if (len >= sizeof bytes)
            memcpy(&bytes, table, sizeof bytes);
        if (len < sizeof bytes || bytes > len - sizeof bytes)
            return err_set(err, ERR_OTHER, "the table of w(t) is cut short");
        if (sweep_adopt_lot(s, table + sizeof bytes, bytes, err) < 0)
            return -1;
        table += sizeof bytes + bytes;
        len -= sizeof bytes + bytes;
    }
    return 0;
}
