/* See edges.h. */
#include "client/results/edges.h"

#include "common/base/number.h"

#include <stdio.h>

/* `count` values from x number `first` on. */
static void write_piece(const struct boundaries *e, const struct boundary_curve *c, size_t first,
                        size_t count, const char *head, char between, struct buf *out)
{
    for (size_t i = first; i < first + count; i++) {
        double values[] = {e->x[i], c->a[i], c->error[i]};
        buf_str(out, head);
        for (size_t k = 0; k < 3; k++) {
            char number[NUMBER_TEXT];
            buf_add(out, &between, 1);
            buf_add(out, number, number_format(values[k], number));
        }
        buf_str(out, "\n");
    }
}

void edges_rows(const struct boundaries *e, struct buf *out)
{
    for (const struct boundary_curve *c = e->curve; c < e->curve + e->count; c++) {
        char name[BOUNDARY_NAME];
        boundary_name(c, name);
        for (size_t i = 0, n; (n = boundaries_piece(e, c, &i)) > 0; i += n) {
            write_piece(e, c, i, n, name, ' ', out);
            buf_str(out, "\n");
        }
    }
}

void edges_csv(const struct boundaries *e, struct buf *out)
{
    buf_printf(out, "curve,piece,%s,%s,error\n", *e->axis[0] ? e->axis[0] : "q", e->axis[1]);
    for (const struct boundary_curve *c = e->curve; c < e->curve + e->count; c++) {
        char name[BOUNDARY_NAME], head[BOUNDARY_NAME + 24];
        size_t piece = 0;
        boundary_name(c, name);
        for (size_t i = 0, n; (n = boundaries_piece(e, c, &i)) > 0; i += n) {
            snprintf(head, sizeof head, "%s,%zu", name, piece++);
            write_piece(e, c, i, n, head, ',', out);
        }
    }
}

static void put_curve(cJSON *curves, const struct boundaries *e, const struct boundary_curve *c)
{
    char name[BOUNDARY_NAME];
    cJSON *o = message_add_object(curves);
    message_put_string(o, "name", boundary_name(c, name));
    message_put_string(o, "kind", boundaries_kind(c));
    message_put_integer(o, "m", c->m);
    message_put_integer(o, "multiplier", c->m % 2 == 0 ? 1 : -1);
    cJSON *pieces = message_put_array(o, "pieces");
    for (size_t i = 0, n; (n = boundaries_piece(e, c, &i)) > 0; i += n) {
        cJSON *piece = message_add_object(pieces);
        message_put_numbers(piece, "q", e->x + i, n);
        message_put_numbers(piece, "a", c->a + i, n);
        message_put_numbers(piece, "error", c->error + i, n);
    }
}

cJSON *edges_json(const struct boundaries *e, const char *name)
{
    cJSON *o = cJSON_CreateObject();
    message_put_string(o, "name", name);
    cJSON *axes = message_put_array(o, "axes");
    for (size_t i = 0; i < 2; i++)
        message_add_string(axes, e->axis[i]);
    message_put_number(o, "period", e->period);
    message_put_number(o, "damping", e->damping);
    message_put_number(o, "even_about", e->even_about);
    cJSON *curves = message_put_array(o, "curves");
    for (size_t k = 0; k < e->count; k++)
        put_curve(curves, e, &e->curve[k]);
    return o;
}
