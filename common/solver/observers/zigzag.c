/* See zigzag.h. */
#include "common/solver/observers/zigzag.h"

#include "common/base/extremes.h"
#include <math.h>

static unsigned advance(struct zigzag *z, struct uncertain x)
{
    const unsigned news = (z->is_rising ? ZIGZAG_TOP : 0) | (z->may_have_turned ? ZIGZAG_DOUBT : 0);
    if (z->has_retreated)
        z->rival = find_greater(z->extreme.value + z->extreme.error, z->rival);
    z->extreme = x;
    z->has_retreated = z->may_have_turned = false;
    return news;
}

static unsigned turn(struct zigzag *z, struct uncertain x)
{
    unsigned news = (z->is_rising ? ZIGZAG_PEAK : ZIGZAG_TOP) | (z->is_weak ? ZIGZAG_DOUBT : 0);
    if (z->is_rising && z->rival > z->extreme.value - z->extreme.error)
        news |= ZIGZAG_TIE;
    *z = (struct zigzag){.origin = z->extreme,
                         .extreme = x,
                         .rival = -INFINITY,
                         .has_started = true,
                         .is_rising = !z->is_rising,
                         .is_weak = true};
    return news;
}

unsigned zigzag_add(struct zigzag *z, struct uncertain x, struct uncertain drop, double noise)
{
    unsigned news = 0;
    if (!z->has_started)
        *z = (struct zigzag){.extreme = x, .has_started = !isnan(x.value)};
    const double retreat = z->is_rising ? z->extreme.value - x.value : x.value - z->extreme.value;
    if (retreat < 0) {
        news = advance(z, x);
    } else if (retreat > noise && retreat >= drop.value) {
        news = turn(z, x);
    } else if (retreat > 0) {
        z->may_have_turned |= retreat + z->extreme.error + x.error >= drop.value - drop.error;
        if (x.value > z->previous)
            z->rival = find_greater(x.value + x.error, z->rival);
        z->has_retreated = true;
    }
    z->previous = x.value;
    if (z->is_weak)
        z->is_weak = fabs(z->extreme.value - z->origin.value) - z->extreme.error - z->origin.error <
                     drop.value + drop.error;
    return news;
}
