/* See piecewise.h. The list has a head, the rows, and an index. The index divides the range of the
 * ends into equal *buckets*, and gives the place of the first row that reaches into each. */
#include "common/expr/piecewise.h"

#include "common/base/extremes.h"
#include "common/expr/supplied.h"
#include <math.h>
#include <string.h>

enum { HEAD_MARK, HEAD_PIECES, HEAD_TERMS, HEAD_SCALE, HEAD };
enum { BUCKETS_PER_PIECE = 4 };

/* The result never decreases with x, and is 0 for NaN. */
static inline int find_bucket(double x, double start, double scale, double last)
{
    return (int)find_lesser(find_greater((x - start) * scale, 0), last);
}

node_id piecewise_add(struct expr_graph *g, const double *rows, size_t pieces, size_t terms)
{
    const size_t width = PIECE_COEFFICIENTS + terms, last = BUCKETS_PER_PIECE * pieces;
    const size_t count = HEAD + pieces * width + last + 1;
    const double start = rows[PIECE_END],
                 scale = (double)last / (rows[(pieces - 2) * width] - start);
    double *list AUTO_FREE = mem_alloc(count, sizeof *list), *first = list + HEAD + pieces * width;
    memcpy(list, (double[]){-1, (double)pieces, (double)terms, scale}, HEAD * sizeof *list);
    memcpy(list + HEAD, rows, pieces * width * sizeof *rows);
    list[HEAD + (pieces - 1) * width + PIECE_END] = NAN; /* no argument reaches it */
    for (size_t b = 0, k = 0; b <= last; b++) {
        while (k + 1 < pieces && find_bucket(rows[k * width], start, scale, (double)last) < (int)b)
            k++;
        first[b] = (double)(k * width);
    }
    return supplied_add_term(g, &(struct supplied_term){SUPPLIED_LIST, count, 1, list});
}

node_id piecewise_differentiate(struct expr_graph *g, const double *list)
{
    const size_t pieces = (size_t)list[HEAD_PIECES], terms = (size_t)list[HEAD_TERMS];
    if (terms == 1)
        return NODE_NONE;
    double *rows AUTO_FREE = mem_alloc(pieces * (PIECE_COEFFICIENTS + terms - 1), sizeof *rows);
    for (size_t i = 0; i < pieces; i++) {
        const double *from = list + HEAD + i * (PIECE_COEFFICIENTS + terms);
        double *to = memcpy(rows + i * (PIECE_COEFFICIENTS + terms - 1), from, 2 * sizeof *rows);
        for (size_t k = 1; k < terms; k++)
            to[PIECE_COEFFICIENTS + k - 1] = (double)k * from[PIECE_COEFFICIENTS + k];
    }
    return piecewise_add(g, rows, pieces, terms - 1);
}

static inline __attribute__((always_inline)) void
evaluate_terms(const double *list, size_t n, const double *x, double *to, size_t terms)
{
    const size_t width = PIECE_COEFFICIENTS + terms;
    const double *rows = list + HEAD, *first = rows + (size_t)list[HEAD_PIECES] * width;
    const double start = rows[PIECE_END], scale = list[HEAD_SCALE];
    const double last = BUCKETS_PER_PIECE * list[HEAD_PIECES];
    for (size_t i = 0; i < n; i++) {
        const double *row = rows + (int)first[find_bucket(x[i], start, scale, last)];
        row += (x[i] >= row[PIECE_END]) * width;
        while (__builtin_expect(x[i] >= row[PIECE_END], 0)) { /* uneven pieces: gallop */
            size_t stride = width;
            for (; row + stride < first && x[i] >= row[stride + PIECE_END]; stride *= 2)
                row += stride;
            row += width;
        }
        double sum = row[width - 1];
        for (size_t k = width - 1; k-- > PIECE_COEFFICIENTS;)
            sum = sum * (x[i] - row[PIECE_ORIGIN]) + row[k];
        to[i] = sum;
    }
}

/* The usual numbers of terms are passed as constants, so that their loops are unrolled. */
void piecewise_evaluate(const double *list, size_t n, const double *x, double *to)
{
    if (list[HEAD_TERMS] == 2)
        evaluate_terms(list, n, x, to, 2);
    else if (list[HEAD_TERMS] == 4)
        evaluate_terms(list, n, x, to, 4);
    else
        evaluate_terms(list, n, x, to, (size_t)list[HEAD_TERMS]);
}

/* An end without a value is ignored, as it is for a table. */
double piecewise_estimate_error(const double *list, double x, double x_error, double value)
{
    double end[] = {x - x_error, x + x_error};
    piecewise_evaluate(list, 2, end, end);
    const double change = find_greater(fabs(end[0] - value), find_greater(fabs(end[1] - value), 0));
    return isfinite(x_error) ? change + 0x1p-51 * fabs(value) : x_error;
}
