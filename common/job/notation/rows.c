/* A list of rows in "points" becomes a list for each column. A column replaces the constant of its
 * name, whose value fills the gaps. */
#include "common/job/notation/internal.h"

#include <stdlib.h>
#include <string.h>

static bool is_given(const struct draft *v)
{
    return v != NULL && v->type != JSON_NULL;
}

static struct draft *copy_constant(const struct draft *constant)
{
    if (draft_string(constant) != NULL)
        return draft_create_string(draft_string(constant), constant->origin);
    struct draft *v = draft_create(JSON_NUMBER, constant->origin);
    v->number = constant->number;
    return v;
}

static int refuse_gap(struct notation *n, const struct draft *row, const char *name)
{
    notation_refuse(n, row, NULL, "this row has no value of \"%.64s\"", name);
    if (draft_get(draft_get(n->root, "start"), name) != NULL)
        return err_hint(n->err,
                        "to vary an initial value, write \"start\": {\"%.64s\": \"s0\"}, give s0 a "
                        "default in \"let\", and set s0 in the rows",
                        name);
    return err_hint(n->err, "add it, or give it a default in \"let\"");
}

/* Returns an owned copy of the entry of "let" with this name, or of the element of a list for a
 * name such as A[0,1]. Returns NULL unless that is a number or a formula. */
static struct draft *copy_default(const struct notation *n, const char *name)
{
    char array[JOB_FIELD_MAX + 1], *next = strchr(name, '[');
    const struct draft *let = draft_get(n->root, "let"), *v = draft_get(let, name);
    snprintf(array, sizeof array, "%.*s", (int)strcspn(name, "["), name);
    next = v == NULL ? next : NULL;
    for (v = v != NULL ? v : draft_get(let, array); v != NULL && next != NULL && *next != ']';) {
        size_t index = strtoul(next + 1, &next, 10);
        if (v->type != JSON_ARRAY || (*next != ',' && *next != ']'))
            return NULL;
        if (v->numbers != NULL && index < json_length(v->origin))
            return copy_constant(&(struct draft){.number = v->numbers[index], .origin = v->origin});
        for (v = v->first; v != NULL && index > 0; index--)
            v = v->next;
    }
    return v != NULL && syntax_is_scalar(v) ? copy_constant(v) : NULL;
}

/* Moves the values of a column out of the rows. A missing label is empty. */
static int fill_column(struct notation *n, const struct draft *rows, struct draft *column)
{
    struct draft *constant = copy_default(n, column->key);
    const bool is_used = name_table_has(&n->names, expr_word_at(column->key), NAME_MENTIONED);
    for (const struct draft *row = rows->first; row != NULL; row = row->next) {
        struct draft *v = draft_get(row, column->key);
        if (!is_given(v) && is_used && constant == NULL)
            return refuse_gap(n, row, column->key);
        if (!is_given(v))
            v = constant != NULL ? copy_constant(constant) : draft_create_string("", row->origin);
        draft_move(v, column, NULL, NULL);
    }
    if (constant != NULL) {
        draft_destroy(constant);
        draft_destroy(draft_get(draft_get(n->root, "let"), column->key));
    }
    return 0;
}

int rows_rewrite(struct notation *n)
{
    struct draft *rows = draft_get(n->root, "points");
    if (rows == NULL || rows->type != JSON_ARRAY || rows->first == NULL)
        return 0;
    struct draft *columns = draft_create(JSON_OBJECT, rows->origin);
    draft_move(columns, n->root, "points", rows);
    for (const struct draft *row = rows->first; row != NULL; row = row->next) {
        if (row->type != JSON_OBJECT) {
            notation_refuse(n, row, NULL, "a row of \"points\" must be an object");
            return err_hint(n->err, "name its values, as in {\"case\": \"mutant\", \"k\": 2}");
        }
        for (const struct draft *v = row->first; v != NULL; v = v->next)
            if (!syntax_is_comment(v) && draft_get(columns, v->key) == NULL)
                draft_move(draft_create(JSON_ARRAY, v->origin), columns, v->key, NULL);
    }
    for (struct draft *column = columns->first; column != NULL; column = column->next)
        if (fill_column(n, rows, column) != 0)
            return -1;
    draft_destroy(rows);
    n->is_changed = true;
    return 0;
}
