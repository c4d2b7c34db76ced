#ifndef COMMON_JOB_NOTATION_INTERNAL_H
#define COMMON_JOB_NOTATION_INTERNAL_H

#include "common/job/notation/name_table.h"
#include "common/job/notation/syntax.h"

/* The passes that rewrite a job. notation.c gives their order. Each pass edits the draft and
 * returns 0, or returns -1 if a spelling is probably a mistake. Whatever a pass does not recognise
 * stays as it is, so that the reader of the plain notation explains the fault. */

struct notation {
    struct draft *root;
    struct name_table names; /* as they were before the current pass */
    struct err *err;
    char independent[JOB_FIELD_MAX + 1]; /* the r of dm/dr; usually t */
    bool is_changed;                     /* the current pass has edited the draft */
    bool has_unknown_key;                /* the job will be refused, so no further pass runs */
    bool has_default_output;
    struct buf warning; /* for the job, once it has been read */
};

/* ---- notation.c ---- */

/* Whether the job is an object, and so are its "let" and "grid". The passes require this. */
bool notation_has_sections(const struct json *root);
/* Runs the passes. Returns 0 if they have rewritten the job. Returns -1 if they had nothing to do,
 * or with an error. */
int notation_rewrite(struct notation *n);
void notation_fini(struct notation *n);
/* Sets the error at the key of a value, or at the character `at` of its string. Returns -1. */
int notation_refuse(struct notation *n, const struct draft *v, const char *at, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
/* Refuses a name that the value v and another part of the job both define. */
int notation_refuse_repeated(struct notation *n, const struct draft *v, struct expr_word name,
                             const struct draft *other);
/* Adds a warning about a spelling that is valid, but probably a mistake. */
void notation_warn(struct notation *n, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Returns the object with this key at the top of the job, which is added if it is missing. */
struct draft *notation_section(struct notation *n, const char *key);

/* ---- questions about a job that has not been rewritten; they need n->names ---- */

/* Sets n->independent by the first derivative in Leibniz's notation, if there is one. */
void leibniz_find_independent(struct notation *n);
/* Returns r if the word begins a quotient such as dr(x)/dt, and otherwise an empty word. */
struct expr_word leibniz_find_called(struct expr_word w);
/* Adds the undefined names in quotients such as dx/dt, if all equations have primes. */
void leibniz_list_quotients(const struct notation *n, struct name_index *out);
/* Adds the text of each line that defines an unused quantity, and cannot lack a prime. */
void definitions_list_unused(const struct notation *n, struct name_index *out);
/* Adds the names that lines among the equations define, after leibniz_rewrite. */
void definitions_list_lines(const struct notation *n, struct name_index *out);
/* Adds the name of the axis for each list in "start", unless the job has another use for it. */
void axes_list_starts(const struct notation *n, struct name_index *out);
/* Writes x_start for the member x of "start", and dx_start for x'. Returns out. */
enum { START_AXIS_BYTES = 64 };
const char *axes_name_start(const struct draft *v, char out[START_AXIS_BYTES]);

/* ---- chain_rule.c ---- */

/* Appends the factor, such as "*(x')", that a time derivative of this order of a table gets from
 * its argument, which is a part of the string v. Appends nothing if the factor is 1, or if the
 * argument is a fixed time. Returns -1, without an error, if the argument is too complicated. */
int chain_rule_find_factor(const struct notation *n, const struct draft *v,
                           struct expr_word argument, unsigned order, struct draft_text *out);

/* ---- primes.c ---- */

/* Gives the derivatives of functions in a message the spelling of the job: V' for V_prime1. */
void primes_restore(char *message);

/* ---- the passes ---- */

int primes_rewrite(struct notation *n);        /* V'(x), for a function V */
int leibniz_rewrite(struct notation *n);       /* dx/dt becomes x' */
int synonyms_rewrite(struct notation *n);      /* the r of dm/dr becomes t, and ifelse where */
int constants_rewrite(struct notation *n);     /* "k": 2, "constants" and "parameters" */
int definitions_move(struct notation *n);      /* "k = 2*c" moves from "equations" to "let" */
int definitions_check(struct notation *n);     /* refuses those that may lack a prime */
int rows_rewrite(struct notation *n);          /* a list of rows in "points" */
int axes_rewrite_start(struct notation *n);    /* a list in "start" becomes an axis */
int output_names_rewrite(struct notation *n);  /* the default output, and a list of formulas */
int functions_expand(struct notation *n);      /* "f(u)": "u^2" */
int leibniz_rewrite_calls(struct notation *n); /* dr(x)/dt, for a table r */
int axes_rewrite_values(struct notation *n);   /* a range with a step; an axis of one number */

#endif
