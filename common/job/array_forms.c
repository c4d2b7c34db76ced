/* See arrays.h. Conversions of an array of numbers into the form that the job stores. */
#include "common/job/arrays.h"

#include "common/model/builder/arrays/sparse.h"

/* ---- symmetry ---- */

static void append_entry(struct number_array *a, size_t row, size_t column, double value)
{
    a->subscript[0][a->entry_count] = (double)row;
    a->subscript[1][a->entry_count] = (double)column;
    a->value[a->entry_count++] = value;
}

static int refuse_asymmetry(struct job_reader *r, const struct json *v, const struct buf *labels,
                            const struct sparse_entry *entry, double mirrored)
{
    const char *from = array_labels_get(labels, entry->line);
    const char *to = array_labels_get(labels, entry->position);
    const size_t first = job_names_array_file(v); /* Matrix Market counts from 1 */
    if (from != NULL && to != NULL)
        job_refuse(r, v, "the edge from %.40s to %.40s has the weight %s, but its reverse has %s",
                   from, to, JOB_SHOW(entry->value), JOB_SHOW(mirrored));
    else
        job_refuse(r, v, "the entry in row %zu and column %zu is %s, but its mirror image is %s",
                   entry->line + first, entry->position + first, JOB_SHOW(entry->value),
                   JOB_SHOW(mirrored));
    if (from != NULL && to != NULL)
        return err_hint(r->err, "write \"repeated\": \"add\" if they are parallel edges, or "
                                "\"symmetric\": false if they are directed");
    return err_hint(r->err, "list only one of the two, or do not declare the matrix symmetric");
}

int array_forms_mirror(struct job_reader *r, const struct json *v, int sign,
                       const struct buf *labels, struct number_array *a)
{
    size_t *size = a->shape.size;
    if (!a->is_unbounded && size[0] != size[1]) {
        job_refuse(r, v, "a symmetric matrix must be square, not %zu x %zu", size[0], size[1]);
        return err_hint(r->err, "correct \"shape\", or remove \"symmetric\"");
    }
    size[0] = size[1] = size[0] > size[1] ? size[0] : size[1];
    struct sparse_matrix m;
    sparse_init(&m, a);
    for (unsigned d = 0; d < ARRAY_RANK_MAX; d++)
        a->subscript[d] = mem_resize(a->subscript[d], 2 * m.count + 1, sizeof(double));
    a->value = mem_resize(a->value, 2 * m.count + 1, sizeof *a->value);
    a->entry_count = 0;
    int status = 0;
    for (const struct sparse_entry *e = m.sorted[0]; status == 0 && e < m.sorted[0] + m.count;
         e++) {
        const struct sparse_entry *image = sparse_seek(&m, 0, e->position, e->line);
        append_entry(a, e->line, e->position, e->value);
        if (image->line != e->position || image->position != e->line)
            append_entry(a, e->position, e->line, sign * e->value);
        else if (image->value != sign * e->value)
            status = refuse_asymmetry(r, v, labels, e, image->value);
    }
    a->value_count = a->entry_count;
    sparse_fini(&m);
    return status;
}

/* ---- storage ---- */

void array_forms_share_value(struct number_array *a)
{
    for (size_t i = 1; i < a->value_count; i++)
        if (a->value[i] != a->value[0])
            return;
    a->value_count = a->value_count > 0 ? 1 : 0;
}

void array_forms_make_dense(struct number_array *a)
{
    struct sparse_matrix m;
    double *value = mem_alloc(array_count_elements(&a->shape), sizeof *value);
    sparse_init(&m, a);
    for (const struct sparse_entry *e = m.sorted[0]; e < m.sorted[0] + m.count; e++)
        value[e->line * a->shape.size[1] + e->position] = e->value;
    sparse_fini(&m);
    mem_free(a->value);
    mem_free(a->subscript[0]);
    mem_free(a->subscript[1]);
    *a = (struct number_array){
        .shape = a->shape, .value_count = array_count_elements(&a->shape), .value = value};
}
