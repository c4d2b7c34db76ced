#ifndef COMMON_EXPR_SCOPE_H
#define COMMON_EXPR_SCOPE_H

#include "common/expr/formula.h"

/* Parses text into a formula, which is returned owned. Variable i of the formula is variable i of
 * the scope, or within a reduction its function i. Any variable may appear in a time, and t[k] is
 * left open, so the values of the scope and of its times are not used. Fails as expr_compile does.
 */
int scope_parse(const char *text, const struct expr_scope *scope, struct formula **out,
                  struct err *err);

#endif
