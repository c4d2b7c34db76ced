/* See forward.h. */
#include "common/hill/methods/phase/forward.h"

#include <float.h>
#include <math.h>

#define MODERATE 0x1p+100 /* the ellipses hold squares */

enum { METHOD, ROUNDING, DRIVE };

/* Returns the power of two that a state should be divided by. */
static int find_shift(double z, double dz)
{
    double size = fmax(fabs(z), fabs(dz));
    int shift = 0;
    if (isfinite(size) && !(size < MODERATE && size > 1 / MODERATE))
        frexp(size, &shift);
    return shift;
}

void phase_forward_start(struct phase_solution *s, double z, double dz)
{
    int shift = find_shift(z, dz);
    *s = (struct phase_solution){.x = {ldexp(z, -shift), ldexp(dz, -shift)}, .exponent = shift};
    for (size_t i = 0; i < 2; i++) /* the initial conditions are rounded */
        s->ellipse[ROUNDING][2 * i] = 8 * (DBL_EPSILON * s->x[i]) * (DBL_EPSILON * s->x[i]);
}

static void map_ellipse(const double m[4], double q[3])
{
    double a = m[0] * q[0] + m[1] * q[1], b = m[0] * q[1] + m[1] * q[2];
    double c = m[2] * q[0] + m[3] * q[1], d = m[2] * q[1] + m[3] * q[2];
    q[0] = fabs(a * m[0] + b * m[1]);
    q[1] = a * m[2] + b * m[3];
    q[2] = fabs(c * m[2] + d * m[3]);
}

/* Adds a disc in the coordinates (z sqrt(frequency), z' / sqrt(frequency)). */
static void add_disc(double q[3], double radius, double frequency)
{
    double size = sqrt((q[0] * frequency + q[2] / frequency) / 2);
    double factor = size > 0 ? 1 + radius / size : 1, added = (size + radius) * radius;
    q[0] = q[0] * factor + added / frequency;
    q[1] = q[1] * factor;
    q[2] = q[2] * factor + added * frequency;
}

static void cross_stretch(struct phase_solution *s, const double (*entry)[LANES], size_t k)
{
    double m[] = {entry[PHASE_ZZ][k], entry[PHASE_ZP][k], entry[PHASE_PZ][k], entry[PHASE_PP][k]};
    double before = entry[PHASE_BEFORE][k], after = entry[PHASE_AFTER][k];
    double size = M_SQRT2 * (fabs(s->x[0]) * before + fabs(s->x[1]) / before);
    double z = m[0] * s->x[0] + m[1] * s->x[1], dz = m[2] * s->x[0] + m[3] * s->x[1];
    int shift = find_shift(z, dz);
    double scale = shift == 0 ? 1 : ldexp(1, -shift);
    for (int i = 0; i < 4; i++)
        m[i] *= scale;
    for (int i = 0; i < PHASE_ERRORS; i++) {
        map_ellipse(m, s->ellipse[i]);
        add_disc(s->ellipse[i], size * scale * entry[PHASE_METHOD + i][k], after * after);
    }
    s->x[0] = z * scale;
    s->x[1] = dz * scale;
    s->exponent += entry[PHASE_EXPONENT][k] + shift;
    s->stretches++;
}

void phase_forward_cross(struct phase_forward *f, const struct phase_pack *pack, size_t lanes)
{
    for (size_t k = 0; k < lanes; k++)
        for (size_t n = 0; n < pack->count[k]; n++)
            cross_stretch(&f->lane[k], (const double (*)[LANES])pack->entry[n], k);
}

void phase_forward_read(const struct phase_forward *f, size_t lanes, int row,
                        struct phase_arrival *out)
{
    const size_t diagonal = 2 * (size_t)row;
    for (size_t k = 0; k < lanes; k++) {
        const struct phase_solution *s = &f->lane[k];
        out->value[k] = s->x[row];
        out->other[k] = s->x[1 - row];
        out->exponent[k] = s->exponent;
        out->last[k] = s->stretches;
        out->method[k] = sqrt(s->ellipse[METHOD][diagonal]);
        out->rounding[k] = sqrt(s->ellipse[ROUNDING][diagonal]);
        out->drive[k] = sqrt(s->ellipse[DRIVE][diagonal]);
        out->kappa[k] = fabs(s->x[row]);
    }
}
