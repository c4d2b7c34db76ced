#ifndef CLIENT_PAGE_MODULE_PAGE_H
#define CLIENT_PAGE_MODULE_PAGE_H

#include "client/library/hillsweep.h"
#include "client/plot/shade.h"
#include "common/base/buf.h"
#include "common/json/json.h"
#include "common/results/arrays.h"

/* What `hillsweep explore` runs in a browser: libhillsweep, and the colours, ticks and numbers of
 * `hillsweep plot`, compiled to WebAssembly. client/page/script/solver.js calls the functions that
 * are marked EXPORT. Each thread of the page has an instance with one struct page.
 *
 * Arrays and texts that functions return are borrowed until the next call. Those that can fail
 * return NULL, and page_error then says why. */

#ifdef __wasm__
#define EXPORT __attribute__((visibility("default")))
#else
#define EXPORT
#endif

/* In place of the kind of a criterion, for an output whose colours are centred on zero. */
#define PAGE_CENTRED (-1)
/* The same for an output whose values may be labels. */
#define PAGE_LABELS (-2)

/* What a point has instead of an ordinary value. script/marks.js has the same numbers. */
enum page_mark {
    PAGE_VALUE,
    PAGE_UNRELIABLE, /* its error is infinite */
    PAGE_FAILED,
    PAGE_NO_VALUE,  /* NaN, although the point has not failed */
    PAGE_UNDECIDED, /* a growth rate that is not positive, but does not prove stability */
};

struct page {
    struct hillsweep_plan *job;  /* for points and curves */
    struct hillsweep_plan *view; /* what is drawn: the job with another grid, and that output first */
    struct arrays points;        /* of the job, which were solved last */
    struct shade shade;          /* that was chosen last */
    struct buf answer;           /* an array that a function returns */
    struct buf text;
    struct hillsweep_error error;
};

/* Returns p->answer, with room for so many bytes. */
void *page_reserve(struct page *p, size_t bytes);

/* Prints and destroys o. */
const char *page_print(struct page *p, struct json_out *o);

#endif
