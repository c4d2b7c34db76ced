#ifndef COMMON_MODEL_REWRITE_NET_RATE_H
#define COMMON_MODEL_REWRITE_NET_RATE_H

#include "common/model/model.h"

/* A reaction consumes and produces its catalyst, whose rate is therefore often written with both
 * -r and +r. The rounding error of such a sum may exceed all other terms, and would give an error
 * to a species that is absent. */

/* Removes the pairs of opposite terms that depend on the states from each rate. The sum may have a
 * factor or a divisor, such as a volume. The other terms keep their order. */
void net_rate_rewrite(struct model *m);

#endif
