#ifndef COMMON_MODEL_BUILDER_SEARCH_STAGES_H
#define COMMON_MODEL_BUILDER_SEARCH_STAGES_H

#include "common/model/builder/builder.h"
#include "common/model/builder/search_text.h"

/* Builds the stages of a search (model/search.h). Errors are as in builder.h.
 *
 *   stages.c         hidden parameters, the setup, the results, and the model that owns them
 *   find.c           the unknowns and conditions of "find"
 *   steady.c         the key "steady", its refusals and its outputs
 *   steady_stages.c  the shooting and the transient */

/* The state of one pass. Its nodes are those of the builder's model. */
struct search_builder {
    struct model_search *search;
    struct buf first_values; /* of node_id, for each hidden parameter */
    struct buf requirements; /* of struct requirement (stages.c) */
    node_id section;         /* a period, or a function that becomes positive on the section */
    node_id cycle;
    node_id law[STEADY_STATES_MAX];
};

/* ---- stages.c ---- */

/* Reads what the times may use. The equations must have been read. */
int stages_begin(struct builder *b);
/* Reads the rest after the outputs. *out is returned owned if it succeeds. */
int stages_finish(struct builder *b, struct model **out);
void stages_destroy(struct search_builder *s);

/* Adds a hidden parameter whose first value is a constant, and returns its index. */
size_t stages_add_parameter(struct builder *b, const char *name, double first_value);
void stages_set_first_value(struct builder *b, size_t parameter, node_id value);

/* Reads an expression of the parameters. */
int stages_read_constant(struct builder *b, const struct model_text *text, const char *what,
                         node_id *out);
/* Requires a point node to be positive: now if it is a constant, and otherwise at each point. The
 * reason is a static text of the form "fault; remedy". */
int stages_require(struct builder *b, const struct model_text *text, node_id node,
                   const char *reason);
/* Fails with such a reason. */
int stages_refuse(struct builder *b, const struct model_text *text, const char *reason);
/* Rewords a refusal of variational_differentiate for the named feature. Returns -1. */
int stages_refuse_derivative(struct builder *b, const struct model_text *text,
                             const struct variational *v, const char *feature);

/* Whether the roots depend on one of the parameters [first, end). */
bool stages_use_parameters(const struct model *m, const node_id *roots, size_t count, size_t first,
                           size_t end);

/* Creates a stage as a copy of the builder's model without outputs, and returns it, borrowed. */
struct model *stages_add(struct builder *b, enum search_stage stage);

/* ---- find.c ---- */

/* Whether the text has a comparison outside all brackets. */
bool find_has_relation(const char *text);
/* Reads one comparison, which holds where *margin has the *relation to zero. */
int find_read_comparison(struct builder *b, const struct model_text *text, node_id *margin,
                         enum find_relation *relation);

int find_read_unknowns(struct builder *b);
int find_read_conditions(struct builder *b);

/* ---- steady.c and steady_stages.c ---- */

/* Settles `period` as that of the right-hand sides, if they have one. */
int steady_resolve_period(struct builder *b);
int steady_read_keys(struct builder *b);
/* As observables_parse, for the names whose meaning a search changes. */
int steady_parse(struct builder *b, struct expr_word w, bool *is_found, struct expr_value *out);
/* Checks the complete system, and finds its angles. */
int steady_check_system(struct builder *b);
int steady_stages_add(struct builder *b);

#endif
