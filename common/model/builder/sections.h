#ifndef COMMON_MODEL_BUILDER_SECTIONS_H
#define COMMON_MODEL_BUILDER_SECTIONS_H

#include "common/model/builder/builder.h"

/* The numbers that a formula takes from a section: an entry, as in s[-1], and its period, as in
 * repeats(s, 1e-3). Each becomes a section of its own that stores only this number (`depth` in
 * model.h). Here s may be any formula of sections. Errors are as in builder.h. */

/* Whether x is such a formula, with `length` entries. */
bool sections_is_formula(const struct builder *b, struct node_pair x, size_t length);

/* Whether *x, which has just been parsed, is a section and is followed by a subscript. */
bool sections_has_subscript(struct builder *b, const struct expr_value *x);

/* Parses that subscript. *x becomes the entry. */
[[nodiscard]] int sections_parse_entry(struct builder *b, struct expr_word w, struct expr_value *x);

/* Whether the name w begins a call of `repeats`. */
bool sections_is_repeats(struct builder *b, struct expr_word w);

[[nodiscard]] int sections_parse_repeats(struct builder *b, struct expr_word w,
                                         struct expr_value *out);

#endif
