/* A piece is cut when its halves together cost less, and so are these. */
#include "common/hill/methods/tile/plan.h"

#include <string.h>

#define DEPTH         5    /* halvings at most */
#define FEWEST_POINTS 1024 /* of a piece that is worth another look */

struct cutter {
    const struct cost_model *model;
    const double *q, *a;
    struct buf *leaves; /* struct leaf */
};

/* The pieces that cutting in a, in q or in both gives; returns their number, 0 when it cannot. */
static size_t cut_halves(const struct cutter *c, const struct leaf *l, int in_q, int in_a,
                         struct leaf out[4])
{
    size_t n = 0, nq = l->q1 - l->q0, na = l->a1 - l->a0;
    size_t q_cut[3] = {l->q0, l->q0 + nq / 2, l->q1}, a_cut[3] = {l->a0, l->a0 + na / 2, l->a1};
    if ((in_q && nq < 2) || (in_a && na < 2))
        return 0;
    for (int i = 0; i <= in_q; i++) {
        for (int j = 0; j <= in_a; j++) {
            struct leaf *half = &out[n++];
            *half = (struct leaf){.q0 = in_q ? q_cut[i] : l->q0,
                                  .q1 = in_q ? q_cut[i + 1] : l->q1,
                                  .a0 = in_a ? a_cut[j] : l->a0,
                                  .a1 = in_a ? a_cut[j + 1] : l->a1};
            axis_range(c->q, half->q0, half->q1, &half->q_low, &half->q_high);
            axis_range(c->a, half->a0, half->a1, &half->a_low, &half->a_high);
        }
    }
    return n;
}

/* The best of the three ways to halve, if it beats the piece as it is; else 0. */
static size_t best_halves(struct cutter *c, const struct leaf *l, struct leaf best[4])
{
    static const int way[3][2] = {{0, 1}, {1, 0}, {1, 1}};
    struct leaf halves[4];
    double least = l->cost;
    size_t count = 0;
    for (int i = 0; i < 3; i++) {
        size_t n = cut_halves(c, l, way[i][0], way[i][1], halves);
        double sum = 0;
        for (size_t k = 0; k < n; k++) {
            cost_model_choose(c->model, &halves[k]);
            sum += halves[k].cost;
        }
        if (n > 0 && sum < least) {
            least = sum;
            count = n;
            memcpy(best, halves, n * sizeof *best);
        }
    }
    return count;
}

/* A piece for which nothing but points is possible, nor for its halves: smaller ones may do better.
 */
static size_t cut_quarters(struct cutter *c, const struct leaf *l, struct leaf out[4])
{
    int in_q = l->q1 - l->q0 > 1, in_a = l->a1 - l->a0 > 1;
    if (l->form != LEAF_POINTS || (l->q1 - l->q0) * (l->a1 - l->a0) < FEWEST_POINTS)
        return 0;
    size_t n = cut_halves(c, l, in_q, in_a, out);
    for (size_t k = 0; k < n; k++)
        cost_model_choose(c->model, &out[k]);
    return n;
}

static void divide_piece(struct cutter *c, const struct leaf *l, int depth)
{
    struct leaf pieces[4];
    size_t n = 0, before = c->leaves->len, whole = 0;
    if (depth < DEPTH) {
        n = best_halves(c, l, pieces);
        n = n > 0 ? n : cut_quarters(c, l, pieces);
    }
    for (size_t k = 0; k < n; k++)
        divide_piece(c, &pieces[k], depth + 1);
    const struct leaf *leaf = (const void *)c->leaves->data;
    for (size_t k = before / sizeof *leaf; k < c->leaves->len / sizeof *leaf; k++)
        whole += leaf[k].form != LEAF_POINTS;
    if (n == 0 || whole == 0) {
        c->leaves->len = before;
        buf_add(c->leaves, l, sizeof *l);
    }
}

size_t plan_root(const struct cost_model *model, const struct leaf *root, const double *q,
                 const double *a, struct buf *leaves)
{
    struct cutter c = {.model = model, .q = q, .a = a, .leaves = leaves};
    struct leaf piece = *root;
    cost_model_choose(model, &piece);
    buf_clear(leaves);
    divide_piece(&c, &piece, 0);
    return leaves->len / sizeof piece;
}
