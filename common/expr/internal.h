#ifndef COMMON_EXPR_INTERNAL_H
#define COMMON_EXPR_INTERNAL_H

#include "common/expr/expr.h"
#include <stdbool.h>
#include <stdint.h>

/* What the files of the expression compiler share.
 *
 *   parse.c   text to operands: grammar and messages
 *   name.c    the names in it
 *   reduction.c  max(abs(z)) and its like
 *   hint.c    "did you mean"
 *   expr.c    operands to code: folding, registers; the compiled expression
 *   op.c      the operations: values, slopes, rounding
 *   eval.c    runs the code
 *   switch.c  where it has kinks, jumps and narrow features
 */

#define EXPR_TEXT_MAX  4096
#define EXPR_DEPTH_MAX 64  /* brackets, calls, signs and right sides of ^ within each other */
#define EXPR_NODES_MAX 512 /* numbers, names, operators and calls */
#define EXPR_REGISTERS EXPR_PARTS

/* The operators, then the functions a text may call; order of the table in op.c. */
enum {
    EXPR_NEG,
    EXPR_ADD,
    EXPR_SUB,
    EXPR_MUL,
    EXPR_DIV,
    EXPR_POWI, /* b is an integer constant, -64 .. 64 */
    EXPR_FUNCTIONS,
    EXPR_SQRT = EXPR_FUNCTIONS,
    EXPR_POW,
};

/* An operation works on n values a, b (b is ignored where there is one argument). `slope` gives the
 * partial derivatives at a, b, where the value is f. Outputs do not overlap inputs. */
struct expr_op {
    const char *name;
    int arguments;
    double units; /* rounding errors of 2^-53 that one evaluation makes; 0: exact */
    void (*value)(size_t n, const double *a, const double *b, double *restrict f);
    void (*slope)(size_t n, const double *a, const double *b, const double *f, double *restrict fa,
                  double *restrict fb);
};

const struct expr_op *expr_op(int number);
const struct expr_op *expr_op_find(const char *name, size_t len); /* a function's, or NULL */
bool expr_op_calls_libm(const struct expr_op *op);

/* Chain rule: out = fa da + fb db, where a zero derivative beats an infinite slope. A da, db, ra or
 * rb that is NULL stands for zeros. */
void expr_op_chain(size_t n, const double *fa, const double *da, const double *fb, const double *db,
                   double *restrict out);
/* Rounding of the value f: what it inherits, |fa| ra + |fb| rb, and its own. */
void expr_op_rounding(const struct expr_op *op, size_t n, const double *b, const double *f,
                      const double *fa, const double *ra, const double *fb, const double *rb,
                      double *restrict out);

struct expr_ref {
    enum expr_kind { EXPR_CONSTANT, EXPR_INPUT, EXPR_REGISTER } kind;
    uint32_t index;
};

struct expr_instruction {
    const struct expr_op *op;
    struct expr_ref a, b; /* b is a where there is one argument */
    uint32_t to;          /* a register other than a and b */
};

struct expr_constant {
    double value, rounding; /* rounding: that of the operations folded into it */
};

struct expr_use { /* of a solution */
    size_t solution;
    double time;
    struct expr_reduction *reduction; /* owned; NULL: solution(time) */
};

/* Constants are kept as whole blocks, so that an operation never asks what its operands are. */
struct expr_block {
    double value[EXPR_BLOCK], rounding[EXPR_BLOCK];
};

struct expr {
    size_t variable_count, use_count, code_count, constant_count;
    struct expr_use *uses;
    struct expr_instruction *code;
    struct expr_block *constants;
    unsigned char *used; /* per input */
    struct expr_ref result;
    bool calls_libm;
    uint64_t fixed; /* bits: variables whose values are in constants */
};

/* An operand on the compiler's side. A constant still has its value here, so that it can be folded;
 * only what an instruction really uses gets a place among the constants. */
struct expr_operand {
    struct expr_ref ref;
    struct expr_constant constant;
};

struct expr_builder {
    struct expr_instruction code[EXPR_NODES_MAX];
    struct expr_constant constants[EXPR_NODES_MAX + 1];
    struct expr_use uses[EXPR_NODES_MAX];
    size_t code_count, constant_count, use_count;
    bool busy[EXPR_REGISTERS];
    bool calls_libm;
    uint64_t fixed;
};

enum expr_build {
    EXPR_BUILT,
    EXPR_NOT_FINITE, /* out's constant says what it is */
    EXPR_OUT_OF_REGISTERS,
};

struct expr_operand expr_build_constant(double value);
struct expr_operand expr_build_input(size_t input);
/* The input of solution(time), new or already there. */
struct expr_operand expr_build_use(struct expr_builder *b, size_t variable_count, size_t solution,
                                   double time);
/* The input of a reduction, which it takes. */
struct expr_operand expr_build_reduction(struct expr_builder *b, size_t variable_count,
                                         struct expr_reduction *reduction);
enum expr_build expr_build_op(struct expr_builder *b, int op, const struct expr_operand *x,
                              const struct expr_operand *y, struct expr_operand *out);
enum expr_build expr_build_call(struct expr_builder *b, const struct expr_op *op,
                                const struct expr_operand *x, const struct expr_operand *y,
                                struct expr_operand *out);
/* x^y, by multiplications or sqrt where y allows it. */
enum expr_build expr_build_power(struct expr_builder *b, const struct expr_operand *x,
                                 const struct expr_operand *y, struct expr_operand *out);

/* The compiled expression whose result that is. Takes the builder's reductions. */
struct expr *expr_build_finish(struct expr_builder *b, const struct expr_operand *result,
                               size_t variable_count);

/* --- the parser: parse.c (grammar) and name.c (names). Functions that return an int return 0, or
 * -1 after filling the parser's err --- */

struct expr_parser {
    const char *text, *at;
    const struct expr_scope *scope;
    struct expr_builder *b;
    struct err *err;
    size_t depth, nodes;
    const char *constant;  /* what must be constant here, "a time", or NULL */
    const char *reduction; /* the name of the one whose argument this is, or NULL */
    bool in_drive;         /* in what w stands for */
};

struct expr_word {
    const char *at;
    size_t len;
};

/* For %.*s: names may be as long as the text. */
#define EXPR_SHOW(w) (int)((w).len < 40 ? (w).len : 40), (w).at

/* Fills err with the sentence and the column of `at`; returns -1. */
int parse_fail(struct expr_parser *p, const char *at, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
int parse_count_node(struct expr_parser *p, const char *at);
/* Turns the builder's answer into a message about the operation at `at`. */
int parse_built(struct expr_parser *p, const char *at, enum expr_build how,
                const struct expr_operand *out);

char parse_peek(struct expr_parser *p); /* the next character that is not space */
/* An expression one level deeper, whose opening is at `at`. */
int parse_nested(struct expr_parser *p, const char *at, int bind, struct expr_operand *out);
int parse_close_bracket(struct expr_parser *p, const char *open, char bracket);

/* Says that w stands where something constant has to; returns -1. */
int parse_not_constant(struct expr_parser *p, struct expr_word w);

/* The word w, just read, and what belongs to it. */
int parse_name(struct expr_parser *p, struct expr_word w, struct expr_operand *out);

/* Whether the call of w, whose bracket comes next, is one; max(x, y) of two numbers is not. */
bool parse_is_reduction(struct expr_parser *p, struct expr_word w);
int parse_reduction(struct expr_parser *p, struct expr_word w, struct expr_operand *out);

/* Parses the whole text into b; *result is what it amounts to. */
int expr_parse(const char *text, const struct expr_scope *scope, struct expr_builder *b,
               struct expr_operand *result, struct err *err);

/* Adds the hint for a name that is not in scope; `bracket` is the character after it, '(', '[' or
 * anything else. */
void expr_hint_name(struct err *err, const struct expr_scope *scope, const char *name, size_t len,
                    char bracket);
/* Adds the hint for a character that means nothing here (such as a typographic minus). */
void expr_hint_character(struct err *err, const char *at);

#endif
