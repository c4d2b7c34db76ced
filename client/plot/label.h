#ifndef CLIENT_PLOT_LABEL_H
#define CLIENT_PLOT_LABEL_H

#include <stdbool.h>
#include <stddef.h>

/* Typesetting of labels: Greek letters, subscripts and superscripts. A label is split into runs of
 * UTF-8 text, which each front end draws with its own fonts. Pure. */

enum label_level { LABEL_SUBSCRIPT = -1, LABEL_BASELINE = 0, LABEL_SUPERSCRIPT = 1 };

struct label_run {
    char *text;
    enum label_level level;
    bool is_upright; /* words and units, also in a label whose symbols are italic */
};

struct label {
    struct label_run *runs; /* owned */
    size_t count;
    bool has_unsupported_formula;
};

/* Parses a text in which $...$ encloses a subset of TeX: Greek letters, common symbols, function
 * names, accents, \mathrm{...}, _ and ^. A formula with anything else, and a dollar sign that
 * encloses no formula, are kept as written; elsewhere, \$ is a dollar sign. Text outside formulas
 * is upright, unless the label is a single word, such as the name of a parameter. */
void label_parse(const char *text, struct label *out);

#define LABEL_NAME_MAX 96

/* Returns the text for label_parse that typesets the name of a parameter or an output: "mu" is a
 * Greek letter, "phi0" and "k_x" have subscripts. Any other name is returned unchanged. */
const char *label_of_name(const char *name, char out[LABEL_NAME_MAX]);

void label_fini(struct label *label);

#endif
