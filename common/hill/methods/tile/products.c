#include "common/hill/methods/tile/products.h"

#include "common/base/buf.h"
#include <math.h>
#include <stdlib.h>
#include <string.h>

#define DROP  4e-3 /* of the tolerance and of the propagator: what a fit may drop */
#define ALLOW 0.3  /* of the same: what it may be off by, at all but ... */
#define FEW   0.1  /* ... this share of the nodes */

#define BALANCE_LEAST 0x1p-20

/* Fits of the entries of a stretch, and what each is off by: the four of its propagator and, with a
 * force, z and p of what that adds. */
enum { MATRIX = 4, FORCED = 6 };
struct fitted {
    struct fit fit[FORCED];
    double off[FORCED], noise[FORCED], least, least_force;
};

struct products {
    const struct parts *fine;
    const struct kernel *kernel;
    size_t record_count;
    double tolerance;
    struct node_values *node_values;
    struct parts parts;
    struct force_parts force; /* of them */
    size_t entries, norms;    /* of a stretch: MATRIX and 1, or FORCED and 2 */
    /* [stretch][entry][row][NODE_STRIDE]; then the norms of the matrix and of the force */
    double *value;
    size_t value_cap;
    double *product;
    double *no_constant;   /* by probe */
    struct fitted *fitted; /* [stretch] */
};

#define ENTRY (NODE_ROWS * NODE_STRIDE)

static void make_force(struct products *p)
{
    struct force_parts *f = p->parts.force = &p->force;
    p->entries = FORCED;
    p->norms = 2;
    f->pairs.part = mem_alloc(LEAF_STRETCHES_MAX / 2 + 1, sizeof *f->pairs.part);
    f->own = mem_alloc(LEAF_STRETCHES_MAX + 1, sizeof(double));
    f->drive = mem_alloc(LEAF_STRETCHES_MAX + 1, sizeof(double));
    f->size = mem_alloc(LEAF_STRETCHES_MAX + 1, sizeof(double));
}

struct products *products_create(const struct ivp *ivp, const struct kernel *kernel,
                                 struct node_values *node_values)
{
    struct products *p = mem_alloc(1, sizeof *p);
    p->fine = node_values->fine;
    p->kernel = kernel;
    p->node_values = node_values;
    p->record_count = ivp->outputs.record_count;
    p->tolerance = ivp->tolerance;
    p->product = lanes_array(FORCED * LANES);
    p->no_constant = mem_alloc(ivp->outputs.probe_count + 1, sizeof(double));
    p->parts.chebyshev = 1;
    p->parts.part = mem_alloc(LEAF_STRETCHES_MAX, sizeof *p->parts.part);
    p->fitted = mem_alloc(LEAF_STRETCHES_MAX, sizeof *p->fitted);
    /* Errors of the nodes are those of the node values. */
    p->parts.cross = mem_alloc(LEAF_STRETCHES_MAX + 1, sizeof(double));
    p->parts.node = mem_alloc(LEAF_STRETCHES_MAX + 1, sizeof(double));
    p->parts.node_q = mem_alloc(LEAF_STRETCHES_MAX + 1, sizeof(double));
    p->parts.record = mem_alloc(p->record_count + 1, sizeof *p->parts.record);
    p->entries = MATRIX;
    p->norms = 1;
    if (p->fine->force != NULL)
        make_force(p);
    return p;
}

void products_destroy(struct products *p)
{
    if (p == NULL)
        return;
    mem_free(p->parts.part);
    mem_free(p->parts.cross);
    mem_free(p->parts.node);
    mem_free(p->parts.node_q);
    mem_free(p->parts.record);
    mem_free(p->parts.coef_block);
    mem_free(p->force.pairs.part);
    mem_free(p->force.pairs.coef_block);
    mem_free(p->force.own);
    mem_free(p->force.drive);
    mem_free(p->force.size);
    mem_free(p->value);
    mem_free(p->product);
    mem_free(p->no_constant);
    mem_free(p->fitted);
    mem_free(p);
}

const struct parts *products_parts(const struct products *p)
{
    return &p->parts;
}

void products_row(struct products *p, double q)
{
    margin_row(&p->node_values->margin, q, p->no_constant);
}

/* An entry of stretch s at the nodes; the norms come after all others. */
static double *entry_of(const struct products *p, size_t s, size_t e)
{
    return p->value + (s * (p->entries + p->norms) + e) * ENTRY;
}

/* What the force adds in the parts [n0, n1), after the matrix. */
static void add_columns(struct products *p, const struct tile_nodes *nodes, size_t n0, size_t n1)
{
    double *z = p->product + MATRIX * LANES, *slope = z + LANES;
    memset(z, 0, 2 * LANES * sizeof *z);
    for (size_t n = n0; n < n1; n++) {
        const double *m = nodes->matrix + n * 4 * LANES, *f = nodes->column + n * 2 * LANES;
        for (size_t k = 0; k < LANES; k++) {
            double before = z[k];
            z[k] = m[k] * before + m[LANES + k] * slope[k] + f[k];
            slope[k] = m[2 * LANES + k] * before + m[3 * LANES + k] * slope[k] + f[LANES + k];
        }
    }
}

/* Stretch s at the nodes of the block at hand. */
static int read_nodes(struct products *p, const struct tile_nodes *nodes, size_t s, size_t b)
{
    const struct leaf *leaf = nodes->leaf;
    size_t at = nodes->r * NODE_STRIDE + b * LANES;
    p->kernel->multiply(nodes->matrix, leaf->cut[s], leaf->cut[s + 1], p->product);
    if (p->entries == FORCED)
        add_columns(p, nodes, leaf->cut[s], leaf->cut[s + 1]);
    for (size_t k = 0; k < nodes->lanes; k++) {
        double norm[2] = {0};
        for (size_t e = 0; e < p->entries; e++) {
            entry_of(p, s, e)[at + k] = p->product[e * LANES + k];
            norm[e / MATRIX] = fmax(norm[e / MATRIX], fabs(p->product[e * LANES + k]));
        }
        for (size_t i = 0; i < p->norms; i++)
            entry_of(p, s, p->entries + i)[at + k] = norm[i];
        if (!isfinite(norm[0]) || !isfinite(norm[1]))
            return -1;
    }
    return 0;
}

static int solve_nodes(struct products *p, struct tile_nodes *nodes)
{
    for (size_t r = 0; r < nodes->rows + TILE_NODES_SPOT_ROWS; r++) {
        tile_nodes_row(nodes, r);
        for (size_t b = 0; b < (r < nodes->rows ? nodes->blocks : 1); b++) {
            tile_nodes_block(nodes, b);
            if (node_values_read(p->node_values, nodes, b) != 0)
                return -1;
            for (size_t s = 0; s < nodes->leaf->stretches; s++)
                if (read_nodes(p, nodes, s, b) != 0)
                    return -1;
        }
    }
    return 0;
}

/* The values at the nodes are no longer needed then: their room takes the coefficients. */
static void fit_stretch(struct products *p, const struct tile_nodes *nodes, size_t s, double *work)
{
    struct fitted *f = &p->fitted[s];
    f->least = p->tolerance * tile_nodes_quantile(nodes, entry_of(p, s, p->entries), FEW);
    if (p->entries == FORCED)
        f->least_force =
            p->tolerance * tile_nodes_quantile(nodes, entry_of(p, s, p->entries + 1), FEW);
    for (size_t e = 0; e < p->entries; e++) {
        double *value = entry_of(p, s, e);
        struct fit *fit = &f->fit[e];
        tile_nodes_fit(nodes, value, DROP * (e < MATRIX ? f->least : f->least_force), work, fit);
        f->off[e] = tile_nodes_off(nodes, fit, value);
        f->noise[e] = fit_noise(fit);
        memcpy(value, fit->coef, (size_t)(fit->na + 1) * (size_t)(fit->nq + 1) * sizeof *fit->coef);
        fit->coef = value;
    }
}

/* A power of two by which p = z' / omega is to be divided, so that an error of a leaf's propagators
 * counts alike whether it is of z by p or of p by z: what the whole grid's omega is may be far from
 * how fast solutions turn over on the leaf. */
static double balance(const struct products *p)
{
    double z_by_p = 0, p_by_z = 0, ratio = 1;
    for (size_t s = 0; s < p->parts.count; s++) {
        z_by_p += p->fitted[s].off[1];
        p_by_z += p->fitted[s].off[2];
    }
    while (z_by_p * ratio > 2 * p_by_z / ratio && ratio > BALANCE_LEAST)
        ratio *= 0.5;
    while (p_by_z / ratio > 2 * z_by_p * ratio && ratio < 1 / BALANCE_LEAST)
        ratio *= 2;
    return ratio;
}

/* Four fits, whose degrees differ, become one part of `to`. */
static void pack(struct parts *to, struct part *part, const struct fit *const fits[4],
                 const double scale[4])
{
    part->na = part->nq = 0;
    for (int e = 0; e < 4 && fits[e] != NULL; e++) {
        part->na = fits[e]->na > part->na ? fits[e]->na : part->na;
        part->nq = fits[e]->nq > part->nq ? fits[e]->nq : part->nq;
    }
    part->degree = part->na + part->nq;
    double *out = parts_room(to, part);
    size_t offset[CHEBYSHEV_MAX];
    part_find_offsets(part, offset);
    for (int e = 0; e < 4 && fits[e] != NULL; e++) {
        const struct fit *fit = fits[e];
        for (int j = 0; j <= fit->nq; j++)
            for (int i = 0; i <= fit->na; i++)
                out[offset[i] + (size_t)j * PART_BLOCK + (size_t)e] =
                    fit->coef[j * (fit->na + 1) + i] * scale[e];
    }
}

/* -1: it is off by too much. */
static int take_stretch(struct products *p, const struct leaf *leaf, size_t s, double ratio)
{
    const struct fitted *f = &p->fitted[s];
    const double scale[4] = {1, ratio, 1 / ratio, 1};
    struct part *part = &p->parts.part[s];
    double off = 0, noise = 0;
    for (int e = 0; e < 4; e++) {
        off = fmax(off, f->off[e] * scale[e]);
        noise = fmax(noise, f->noise[e] * scale[e]);
    }
    part->t0 = p->fine->part[leaf->cut[s]].t0;
    part->t1 = p->fine->part[leaf->cut[s + 1] - 1].t1;
    pack(&p->parts, part, (const struct fit *const[]){f->fit, f->fit + 1, f->fit + 2, f->fit + 3},
         scale);
    /* Roundings of different stretches cancel for a part. */
    double share = fmax(0.35, fmin(1, 1.2 / sqrt((double)leaf->stretches)));
    p->parts.cross[s] = off > noise ? off : share * off;
    return off <= ALLOW * f->least ? 0 : -1;
}

/* The force of stretch s, which is packed with the one before it, or alone as the last. */
static int take_force(struct products *p, const struct leaf *leaf, size_t s, double ratio)
{
    const struct fitted *f = &p->fitted[s], *last = s % 2 == 1 ? f - 1 : f;
    const double scale[4] = {1, 1 / ratio, 1, 1 / ratio};
    double off = fmax(f->off[MATRIX], f->off[MATRIX + 1] / ratio);
    p->force.own[s] = off;
    p->force.size[s + 1] = p->fine->force->size[leaf->cut[s + 1]];
    if (s % 2 == 1 || s + 1 == leaf->stretches)
        pack(&p->force.pairs, &p->force.pairs.part[s / 2],
             (const struct fit *const[]){last->fit + MATRIX, last->fit + MATRIX + 1,
                                         last != f ? f->fit + MATRIX : NULL,
                                         last != f ? f->fit + MATRIX + 1 : NULL},
             scale);
    return off <= ALLOW * f->least_force ? 0 : -1;
}

/* The nodes of the stretches at the output times, and how often states are rescaled. */
static void lay_stretches(struct products *p, const struct leaf *leaf)
{
    size_t s = 0, longest = 1;
    for (size_t k = 0; k < leaf->stretches; k++)
        longest =
            leaf->cut[k + 1] - leaf->cut[k] > longest ? leaf->cut[k + 1] - leaf->cut[k] : longest;
    p->parts.every = p->fine->every / longest > 1 ? p->fine->every / longest : 1;
    for (size_t r = 0; r < p->record_count; r++) {
        while (leaf->cut[s] < p->fine->record[r])
            s++;
        p->parts.record[r] = s;
    }
}

int products_fit(struct products *p, struct tile_nodes *nodes, double *work)
{
    const struct leaf *leaf = nodes->leaf;
    struct parts *parts = &p->parts;
    size_t room = leaf->stretches * (p->entries + p->norms) * ENTRY;
    if (room > p->value_cap) {
        p->value_cap = room;
        mem_free(p->value);
        p->value = lanes_array(p->value_cap);
    }
    parts->count = leaf->stretches;
    parts->coef_count = parts->row_count = 0;
    p->force.pairs.count = (parts->count + 1) / 2;
    p->force.pairs.coef_count = p->force.pairs.row_count = 0;
    parts->a0 = nodes->zeros.a_middle;
    parts->q0 = nodes->zeros.q_middle;
    parts->a_inverse = nodes->zeros.a_half > 0 ? 1 / nodes->zeros.a_half : 0;
    parts->q_inverse = nodes->zeros.q_half > 0 ? 1 / nodes->zeros.q_half : 0;
    lay_stretches(p, leaf);
    node_values_begin(p->node_values);
    if (solve_nodes(p, nodes) != 0)
        return -1;
    for (size_t s = 0; s < leaf->stretches; s++)
        fit_stretch(p, nodes, s, work);
    double ratio = balance(p);
    parts->omega = p->fine->omega * ratio;
    parts->rate = p->fine->rate;
    for (size_t s = 0; s < leaf->stretches; s++)
        if (take_stretch(p, leaf, s, ratio) != 0 ||
            (p->entries == FORCED && take_force(p, leaf, s, ratio) != 0))
            return -1;
    node_values_end(p->node_values, nodes);
    return 0;
}
