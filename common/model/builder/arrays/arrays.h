#ifndef COMMON_MODEL_BUILDER_ARRAYS_ARRAYS_H
#define COMMON_MODEL_BUILDER_ARRAYS_ARRAYS_H

#include "common/model/builder/arrays/sparse.h"
#include "common/model/builder/builder.h"

/* Indices and arrays. Before anything is parsed, the description is *expanded*: a text is listed
 * once for each value of its indices, and such an *instance* is named after its element, "x[3]".
 * To the rest of the builder, elements are then ordinary variables, definitions, parameters, events
 * and outputs. The texts themselves are not rewritten, so messages keep their columns.
 *
 *   pattern.c       names with subscripts, such as x[j, N - 1]', before parsing
 *   declarations.c  the indices, and the arrays with their shapes
 *   expansion.c     the expanded description
 *   subscripts.c    indices and elements in an expression
 *   swept_element.c an element that parameters select
 *   sum.c           sum(term, k), max(term, k) and min(term, k)
 *
 * Functions that return an int fail as those of builder.h do. */

#define INDICES_MAX        16
#define INDEX_NONE         (-1)
#define ARRAY_NAME_MAX     64
#define ELEMENT_NAME_BYTES (ARRAY_NAME_MAX + 56)
#define EXPANDED_TEXT_MAX  (1 << 27) /* bytes to parse in one pass; this bounds its time */

typedef unsigned index_set; /* a bit for each index */

struct index_values {
    int32_t of[INDICES_MAX]; /* INDEX_NONE: the index has no value */
};

enum array_kind { ARRAY_VARIABLE, ARRAY_VALUES, ARRAY_EVENT, ARRAY_NOISE, ARRAY_OUTPUT };

struct array {
    char name[ARRAY_NAME_MAX + 1];
    enum array_kind kind;
    struct array_shape shape;
    const struct model_text *declaration; /* may be NULL */
    unsigned order;                       /* of a variable's highest derivative */
    size_t first, count;                  /* its elements in the expanded "let" or outputs */
    size_t position; /* 1 + that of its first entry in the list that is being expanded */

    const struct number_array *numbers; /* the elements that are no symbols; may be NULL */
    struct sparse_matrix sparse;
    struct buf replaced; /* the rows and columns of its elements that are symbols, as size_t */
    bool has_symbols;
    bool is_full;     /* it has numbers, and none of them is zero */
    bool has_formula; /* an entry with an index defines elements */
    /* The subscripts that have been parsed, for each dimension. */
    struct reach {
        size_t index; /* the size of the largest index; SIZE_MAX after an expression of indices */
        size_t constant; /* 1 + the largest subscript without an index */
    } reach[ARRAY_RANK_MAX];
};

struct instance {
    const struct model_text *source;
    struct index_values values;
    /* If an entry stands for a whole array, as "x": "2*x0" does, then so do the arrays without
     * subscripts in its text. Otherwise NULL. */
    const struct array *whole;
    size_t element;
    char name[];
};

struct arrays_builder {
    const struct model_description *original;
    struct model_description expanded;
    struct expr_scope scope; /* the indices and the scalar definitions */
    const char *index_name[INDICES_MAX];
    size_t index_size[INDICES_MAX], index_count;
    struct array **array;
    size_t array_count;
    struct buf blocks; /* pointers to the memory that arrays_allocate has returned */
    size_t text_bytes; /* of all instances */

    /* While a text is parsed: */
    const struct model_text *text;
    struct index_values values;
    size_t sum_depth, sum_bytes;
    index_set exhaustive; /* the parser comes to this place with all values of these indices */
    struct buf sums;      /* the latest value of each sum in the text */
    char element_name[ELEMENT_NAME_BYTES];
};

/* ---- pattern.c ---- */

struct pattern {
    struct expr_word name;
    unsigned rank, primes;
    const char *end;
    struct subscript {
        struct expr_word text;
        int index; /* if the text is only that; otherwise INDEX_NONE */
        index_set indices;
    } subscript[ARRAY_RANK_MAX];
    index_set indices;
};

/* Reads the subscripts and the primes after a name. The rank may exceed ARRAY_RANK_MAX. */
struct pattern pattern_read(const struct arrays_builder *a, struct expr_word name);
/* Finds the next array with subscripts and primes, or any other name with primes, and moves *at. */
bool pattern_next_derivative(const struct arrays_builder *a, const char **at, struct pattern *out);
/* Whether a subscript has subscripts itself, so that only the parser can evaluate it. */
bool pattern_is_nested(const struct pattern *p);
/* Evaluates the subscripts of a pattern in the name or the expression of this text. */
int pattern_evaluate(struct builder *b, const struct model_text *text, const struct pattern *p,
                     const struct index_values *values, double subscript[ARRAY_RANK_MAX]);

int indices_find(const struct arrays_builder *a, struct expr_word w); /* or INDEX_NONE */
/* Returns the indices in a part of a text, except where a sum runs over them. */
index_set indices_find_free(const struct arrays_builder *a, struct expr_word text);
/* The same, but also without those that only max(term, k) or min(term, k) runs over. */
index_set indices_find_unreduced(const struct arrays_builder *a, struct expr_word text);
/* Returns the number of combinations of their values. */
double indices_count(const struct arrays_builder *a, index_set indices);
struct index_values indices_without_values(void);
/* Gives the indices their first or next combination of values. Returns false after the last. */
bool indices_advance(const struct arrays_builder *a, index_set indices, bool is_first,
                     struct index_values *values);
/* Puts "for j = 3, " before the text of the parser's error. Returns -1. */
int indices_explain(struct builder *b, const struct index_values *values);

/* ---- declarations.c ---- */

/* Creates b->arrays with the indices and the arrays of b->d. */
int arrays_declare(struct builder *b);
void arrays_destroy(struct arrays_builder *a);
/* Returns zeroed memory that lasts until arrays_destroy. */
void *arrays_allocate(struct arrays_builder *a, size_t count, size_t size);
/* Outputs have names of their own. Both return NULL if there is none, or if a is NULL. */
struct array *arrays_find(const struct arrays_builder *a, struct expr_word w);
struct array *arrays_find_output(const struct arrays_builder *a, struct expr_word w);
/* Refuses indices and arrays that are named like scalars. */
int arrays_check_names(struct builder *b);
/* Refuses a listed array that is larger than its indices, after all texts have been parsed. */
int arrays_check_sizes(struct builder *b);

/* ---- expansion.c ---- */

/* Replaces b->d by its expansion. For a job without indices and arrays, b->arrays stays NULL. */
int expansion_begin(struct builder *b);
/* Returns the caller's text from which a text of the expanded description was made. */
const struct model_text *expansion_find_source(const struct arrays_builder *a,
                                               const struct model_text *text);
/* Gives all elements of each output of b->m the same length. */
int expansion_match_outputs(struct builder *b);

/* ---- subscripts.c ---- */

/* Gives the indices the values of the text, which is about to be parsed. */
void subscripts_bind(struct builder *b, const struct model_text *text);
/* Checks the subscripts of the array, which are written as `written`. A failure has no column. */
int subscripts_check(struct builder *b, const struct array *array, struct expr_word written,
                     unsigned rank, const double *subscript);
/* Returns "x[3]", borrowed until the next name of an element is made. */
struct expr_word subscripts_name(struct arrays_builder *a, const struct array *array,
                                 size_t element);
/* Parses the subscripts of an output, extends *w over them, and sets the number of the element. */
int subscripts_parse_element(struct builder *b, struct array *array, struct expr_word *w,
                             size_t *element);
/* If *w is an array, parses its subscripts and extends *w over them. Sets *name to the name of the
 * element, or else to *w. If the element is a number or is swept, *name is empty and *out is set.
 */
int subscripts_parse(struct builder *b, struct expr_word *w, struct expr_word *name,
                     struct expr_value *out);
/* The same for an element whose subscripts are known and valid. */
int subscripts_read_element(struct builder *b, const struct array *array, struct expr_word written,
                            const double subscript[ARRAY_RANK_MAX], struct expr_word *name,
                            struct expr_value *out);
/* Before the argument of a function of time: refuses y[j], where y is probably meant as an array.
 */
int subscripts_check_time(struct builder *b, struct expr_word w);
/* Sets *out to the current value of an index. */
int subscripts_parse_index(struct builder *b, struct expr_word w, struct expr_value *out);

/* ---- sum.c ---- */

/* Returns the index of the sum whose parenthesis is at `open`, or INDEX_NONE. Sets *end to the end
 * of the last argument. */
int sum_find_index(const struct arrays_builder *a, const char *open, const char **end);
/* Skips a number, a name or a parenthesis, with any subscripts, primes and arguments. */
const char *sum_skip_operand(const char *at, const char *end);
/* The same if w begins max(term, k) or min(term, k), and the term uses k. */
int sum_find_extremum_index(const struct arrays_builder *a, struct expr_word w, const char **end);
/* Whether w begins a sum, or an extremum over an index that has no value here. `a` may be NULL. */
bool sum_is_next(const struct arrays_builder *a, struct expr_word w);
/* Parses such a call after its name w. */
int sum_parse(struct builder *b, struct expr_word w, struct expr_value *out);

#endif
