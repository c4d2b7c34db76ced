/* See label.h. */
#include "client/plot/label.h"

#include "common/base/buf.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define DIGITS  "0123456789"

enum { DEPTH_MAX = 8 };     /* of nested braces */
enum { SUBSCRIPT_MAX = 4 }; /* characters: in "a_very_long_name" the underscore joins words */

struct symbol {
    const char *name, *text;
};

/* clang-format off */
static const struct symbol GREEK[] = {
    {"alpha", "α"}, {"beta", "β"}, {"gamma", "γ"}, {"delta", "δ"}, {"epsilon", "ε"}, {"zeta", "ζ"},
    {"eta", "η"}, {"theta", "θ"}, {"iota", "ι"}, {"kappa", "κ"}, {"lambda", "λ"}, {"mu", "μ"},
    {"nu", "ν"}, {"xi", "ξ"}, {"pi", "π"}, {"rho", "ρ"}, {"sigma", "σ"}, {"tau", "τ"},
    {"upsilon", "υ"}, {"phi", "φ"}, {"chi", "χ"}, {"psi", "ψ"}, {"omega", "ω"}, {"Gamma", "Γ"},
    {"Delta", "Δ"}, {"Theta", "Θ"}, {"Lambda", "Λ"}, {"Xi", "Ξ"}, {"Pi", "Π"}, {"Sigma", "Σ"},
    {"Phi", "Φ"}, {"Psi", "Ψ"}, {"Omega", "Ω"}, {"varepsilon", "ε"}, {"vartheta", "ϑ"},
    {"varphi", "φ"}, {"eps", "ε"}, {"om", "ω"}, {"Om", "Ω"}, {NULL, NULL},
};

/* \mathrm and its relatives produce nothing: the group that follows is set in the label's font. */
static const struct symbol COMMANDS[] = {
    {"cdot", "·"}, {"times", "×"}, {"pm", "±"}, {"infty", "∞"}, {"partial", "∂"}, {"hbar", "ħ"},
    {"ell", "ℓ"}, {"le", "≤"}, {"leq", "≤"}, {"ge", "≥"}, {"geq", "≥"}, {"approx", "≈"},
    {"sim", "∼"}, {"to", "→"}, {"langle", "⟨"}, {"rangle", "⟩"}, {"prime", "′"}, {"circ", "∘"},
    {"perp", "⊥"}, {"parallel", "∥"}, {"sin", "sin"}, {"cos", "cos"}, {"tan", "tan"},
    {"exp", "exp"}, {"ln", "ln"}, {"log", "log"}, {"max", "max"}, {"min", "min"}, {"Re", "Re"},
    {"Im", "Im"}, {"mathrm", ""}, {"mathit", ""}, {"text", ""}, {"rm", ""}, {"left", ""},
    {"right", ""}, {",", " "}, {";", " "}, {" ", " "}, {"%", "%"}, {"_", "_"}, {"{", "{"},
    {"}", "}"}, {NULL, NULL},
};
/* clang-format on */

static const char *find_symbol(const struct symbol *table, const char *name, size_t len)
{
    for (; table->name; table++)
        if (strlen(table->name) == len && strncmp(table->name, name, len) == 0)
            return table->text;
    return NULL;
}

/* Returns the number of bytes of the UTF-8 character at `text`. */
static size_t measure_character(const char *text)
{
    size_t len = 1;
    while (((unsigned char)text[len] & 0xc0) == 0x80)
        len++;
    return len;
}

/* Extends the last run if it has the same level. A null label discards the text. */
static void append_text(struct label *l, enum label_level level, const char *text, size_t len)
{
    if (!l || len == 0)
        return;
    if (l->count == 0 || l->runs[l->count - 1].level != level) {
        l->runs = mem_resize(l->runs, l->count + 1, sizeof *l->runs);
        l->runs[l->count++] = (struct label_run){mem_strdup(""), level};
    }
    char **run = &l->runs[l->count - 1].text;
    size_t old = strlen(*run);
    *run = mem_resize(*run, old + len + 1, 1);
    memcpy(*run + old, text, len);
    (*run)[old + len] = '\0';
}

/* Appends the character or command at `at`. Returns its end, or NULL for an unknown command. */
static const char *append_atom(struct label *l, enum label_level level, const char *at)
{
    if (*at != '\\') {
        size_t len = measure_character(at);
        const char *sign = *at == '-' ? "−" : *at == '\'' ? "′" : NULL;
        append_text(l, level, sign ? sign : at, sign ? strlen(sign) : len);
        return at + len;
    }
    size_t letters = strspn(++at, LETTERS), len = letters > 0 ? letters : 1;
    const char *text = find_symbol(GREEK, at, len);
    text = text ? text : find_symbol(COMMANDS, at, len);
    if (!text)
        return NULL;
    append_text(l, level, text, strlen(text));
    return at + len + (*text ? 0 : strspn(at + len, " "));
}

/* Skips the _ or ^ that may precede an atom or group, and sets the level accordingly. Returns NULL
 * for a nested script. */
static const char *read_script(const char *at, enum label_level *level)
{
    static const char FONT[] = "\\mathrm"; /* x_\mathrm{max}: the group is the subscript */
    if (*at != '_' && *at != '^')
        return at;
    if (*level != LABEL_BASELINE)
        return NULL;
    *level = *at++ == '_' ? LABEL_SUBSCRIPT : LABEL_SUPERSCRIPT;
    return strncmp(at, FONT, strlen(FONT)) == 0 ? at + strlen(FONT) : at;
}

/* Appends the formula [at, end). Returns false if it is outside the supported subset. */
static bool append_formula(struct label *l, const char *at, const char *end)
{
    enum label_level groups[DEPTH_MAX] = {LABEL_BASELINE};
    int depth = 0;
    while (at && at < end) {
        enum label_level level = groups[depth];
        at = read_script(at, &level);
        if (!at || at == end)
            return false;
        depth += (*at == '{') - (*at == '}');
        if (depth < 0 || depth == DEPTH_MAX)
            return false;
        if (*at == '{')
            groups[depth] = level;
        at = *at == '{' || *at == '}' ? at + 1 : append_atom(l, level, at);
    }
    return at == end && depth == 0;
}

/* Returns the closing dollar sign of a valid formula that opens at `open`, or NULL. As in Pandoc,
 * "$5 and $6" is no formula. */
static const char *find_closing(const char *open)
{
    const char *close = *open == '$' ? strchr(open + 1, '$') : NULL;
    if (!close || close == open + 1 || open[1] == ' ' || close[-1] == ' ' ||
        strspn(close + 1, DIGITS) > 0)
        return NULL;
    return append_formula(NULL, open + 1, close) ? close : NULL;
}

void label_parse(const char *text, struct label *out)
{
    *out = (struct label){0};
    while (*text) {
        const char *close = find_closing(text);
        size_t len = close ? (size_t)(close + 1 - text) : 1 + strcspn(text + 1, "$");
        if (close)
            append_formula(out, text + 1, close);
        else
            append_text(out, LABEL_BASELINE, text, len);
        text += len;
    }
}

const char *label_of_name(const char *name, char out[LABEL_NAME_MAX])
{
    size_t letters = strspn(name, LETTERS);
    const char *greek = find_symbol(GREEK, name, letters);
    if (!*name || (!greek && letters > 1))
        return name;
    size_t base = greek ? letters : measure_character(name);
    bool underscore = name[base] == '_';
    const char *index = name + base + underscore;
    size_t len = strspn(index, underscore ? LETTERS DIGITS : DIGITS);
    if (index[len] || len > SUBSCRIPT_MAX || (underscore && len == 0))
        return name;
    if (len == 0)
        return greek ? greek : name;
    snprintf(out, LABEL_NAME_MAX, "%.*s$_{%s}$", (int)(greek ? strlen(greek) : base),
             greek ? greek : name, index);
    return out;
}

void label_fini(struct label *label)
{
    for (size_t i = 0; i < label->count; i++)
        free(label->runs[i].text);
    free(label->runs);
    *label = (struct label){0};
}
