#ifndef COMMON_BASE_ERR_H
#define COMMON_BASE_ERR_H

/* An error on its way from where it happened to main(). Functions return 0 or -1 and take a
 * nullable struct err * as their last argument; `return err_set(err, ...)` is the one-line failure.
 * The codes are the programs' exit codes, so that a cause has one number everywhere. */

enum err_code {
    ERR_NONE = 0,
    ERR_OTHER = 1,
    ERR_USAGE = 2,
    ERR_POINTS_FAILED = 3, /* the job is finished but some points failed */
    ERR_NOT_AUTHORISED = 4,
    ERR_NO_SUCH_JOB = 5,
    ERR_TIMED_OUT = 6,
    ERR_UNREACHABLE = 7,
    ERR_JOB_REFUSED = 8,
    ERR_VERSION = 9,
    ERR_CANCELLED = 10,
    ERR_STORAGE = 11,
    ERR_NO_MEMORY = 12, /* of the library; a program aborts */
    ERR_INTERRUPTED = 130,
};

/* The faults that some caller treats specially. Code tests an error's kind and its subject, never
 * its text, so that any message may be reworded. */
enum err_kind {
    ERR_KIND_OTHER,
    ERR_KIND_UNKNOWN_NAME,    /* the subject, which has no arguments, is not defined */
    ERR_KIND_COLUMN_DEFINED,  /* the subject is both a column of "points" and an entry of "let" */
    ERR_KIND_MISSING,         /* the subject is a required key, or a variable without a start */
    ERR_KIND_NO_TIMES,        /* an output is a time series, but the job has no times for it */
    ERR_KIND_NOT_FINITE,      /* a constant has the value "nan", "inf" or "-inf": the subject */
    ERR_KIND_COMPLEX_OUTPUT,  /* an output is not real */
    ERR_KIND_NOT_A_PARAMETER, /* the subject is used as a parameter or a constant, but is none */
};

/* The hints that a caller with more context keeps or replaces. */
enum err_hint_kind {
    ERR_HINT_OTHER,
    ERR_HINT_SPELLING,  /* it suggests a similar name */
    ERR_HINT_NAMES,     /* it lists the known names */
    ERR_HINT_FUNCTIONS, /* it lists the known functions */
};

struct err {
    enum err_code code;
    int line, column; /* place in the offending text, from 1; 0 when there is no text */
    char path[128];   /* path of the offending key ("grid.a.count"), or "" */
    char text[512];   /* what is wrong and why, one sentence without a full stop */
    char hint[256];   /* what to do about it, or "" */
    enum err_kind kind;
    enum err_hint_kind hint_kind;
    char subject[48]; /* the name that the fault is about, or "" */
};

/* Fills *err (when not NULL) and returns -1. Place, path, hint, kinds and subject are cleared. */
int err_set(struct err *err, enum err_code code, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Adds the hint to an error already set; returns -1. */
int err_hint(struct err *err, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* The same for a hint of a kind other than ERR_HINT_OTHER. */
int err_hint_as(struct err *err, enum err_hint_kind kind, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Gives an error already set its kind; returns -1. */
int err_classify(struct err *err, enum err_kind kind);

/* The same with a subject, which is shortened if it does not fit. */
int err_classify_subject(struct err *err, enum err_kind kind, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Replaces a name by another in the subject, and where the text first has it in double quotes. */
void err_rename(struct err *err, const char *name, const char *replacement);

/* As err_set, with ": strerror(errno)" at the end of the text. */
int err_errno(struct err *err, enum err_code code, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Why a thread or program could not be started, by its errno: EAGAIN is a limit. */
const char *err_start_words(int errnum);

/* Puts "prefix: " before the text of an error already set; returns -1. */
int err_prefix(struct err *err, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* Writes "line:column: path: text; hint" (the parts that are there) to out; returns out. */
char *err_format(const struct err *err, char *out, unsigned long size);

/* As snprintf, but replaces the middle of a message that does not fit by "...". */
void err_abridge(char *out, unsigned long size, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* The name of a code in JSON output ("job_refused"). */
const char *err_code_name(enum err_code code);

/* The name of a kind in Python and in the page ("unknown_name"); "" for ERR_KIND_OTHER. */
const char *err_kind_name(enum err_kind kind);

#endif
