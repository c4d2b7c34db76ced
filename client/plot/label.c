/* See label.h. */
#include "client/plot/label.h"

#include "common/base/buf.h"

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

struct style {
    enum label_level level;
    bool is_upright;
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

/* \mathrm and its relatives produce nothing: read_style has chosen the font. */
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

static const struct symbol ACCENTS[] = { /* Unicode's combining characters */
    {"hat", "\u0302"}, {"tilde", "\u0303"}, {"bar", "\u0304"}, {"dot", "\u0307"},
    {"ddot", "\u0308"}, {NULL, NULL},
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

/* Extends the last run if it has the same style. A null label discards the text. */
static void append_text(struct label *l, struct style style, const char *text, size_t len)
{
    if (!l || len == 0)
        return;
    const struct label_run *last = l->count > 0 ? &l->runs[l->count - 1] : NULL;
    if (!last || last->level != style.level || last->is_upright != style.is_upright) {
        l->runs = mem_resize(l->runs, l->count + 1, sizeof *l->runs);
        l->runs[l->count++] = (struct label_run){mem_strdup(""), style.level, style.is_upright};
    }
    char **run = &l->runs[l->count - 1].text;
    size_t old = strlen(*run);
    *run = mem_resize(*run, old + len + 1, 1);
    memcpy(*run + old, text, len);
    (*run)[old + len] = '\0';
}

/* Appends the character or command at `at`. Returns its end, or NULL for an unknown command. */
static const char *append_atom(struct label *l, struct style style, const char *at)
{
    if (*at != '\\') {
        size_t len = measure_character(at);
        const char *sign = *at == '-' ? "−" : *at == '\'' ? "′" : NULL;
        append_text(l, style, sign ? sign : at, sign ? strlen(sign) : len);
        return at + len;
    }
    size_t letters = strspn(++at, LETTERS), len = letters > 0 ? letters : 1;
    const char *text = find_symbol(GREEK, at, len);
    text = text ? text : find_symbol(COMMANDS, at, len);
    if (!text)
        return NULL;
    style.is_upright |= strspn(text, LETTERS) > 0; /* the name of a function */
    append_text(l, style, text, strlen(text));
    return at + len + (*text ? 0 : strspn(at + len, " "));
}

/* As append_atom, but the atom may have an accent, as in \bar{A} or \dot x. */
static const char *append_accented(struct label *l, struct style style, const char *at)
{
    size_t len = *at == '\\' ? strspn(at + 1, LETTERS) : 0;
    const char *accent = find_symbol(ACCENTS, at + 1, len);
    if (!accent)
        return append_atom(l, style, at);
    at += 1 + len + strspn(at + 1 + len, " ");
    bool has_braces = *at == '{';
    at = append_atom(l, style, at + has_braces);
    if (!at || (has_braces && *at != '}'))
        return NULL;
    append_text(l, style, accent, strlen(accent));
    return at + has_braces;
}

static bool starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Skips the _ or ^ and the \mathrm that may precede an atom or group, and sets the style
 * accordingly. Returns NULL for a nested script. */
static const char *read_style(const char *at, struct style *style)
{
    if (*at == '_' || *at == '^') {
        if (style->level != LABEL_BASELINE)
            return NULL;
        style->level = *at++ == '_' ? LABEL_SUBSCRIPT : LABEL_SUPERSCRIPT;
    }
    bool has_font = starts_with(at, "\\mathrm") || starts_with(at, "\\text{");
    style->is_upright |= has_font || starts_with(at, "{\\rm");
    at += has_font ? 1 + strspn(at + 1, LETTERS) : 0;
    return has_font ? at + strspn(at, " ") : at;
}

/* Appends the formula [at, end). Returns false if it is outside the supported subset. */
static bool append_formula(struct label *l, const char *at, const char *end)
{
    struct style groups[DEPTH_MAX] = {{LABEL_BASELINE, false}};
    int depth = 0;
    while (at && at < end) {
        struct style style = groups[depth];
        at = read_style(at, &style);
        if (!at || at == end)
            return false;
        depth += (*at == '{') - (*at == '}');
        if (depth < 0 || depth == DEPTH_MAX)
            return false;
        if (*at == '{')
            groups[depth] = style;
        at = *at == '{' || *at == '}' ? at + 1 : append_accented(l, style, at);
    }
    return at == end && depth == 0;
}

/* Returns the closing dollar sign of a formula that opens at `open`, or NULL. As in Pandoc,
 * "$5 and $6" is no formula. */
static const char *find_closing(const char *open)
{
    const char *close = *open == '$' ? strchr(open + 1, '$') : NULL;
    if (!close || close == open + 1 || open[1] == ' ' || close[-1] == ' ' ||
        strspn(close + 1, DIGITS) > 0)
        return NULL;
    return close;
}

void label_parse(const char *text, struct label *out)
{
    const struct style plain = {LABEL_BASELINE, .is_upright = strpbrk(text, " $") != NULL};
    *out = (struct label){0};
    while (*text) {
        if (starts_with(text, "\\$")) {
            append_text(out, plain, "$", 1);
            text += 2;
            continue;
        }
        const char *close = find_closing(text);
        bool is_formula = close && append_formula(NULL, text + 1, close);
        const char *stops = close ? "$" : "$\\"; /* an invalid formula keeps its backslashes */
        size_t len = is_formula ? (size_t)(close + 1 - text) : 1 + strcspn(text + 1, stops);
        if (is_formula)
            append_formula(out, text + 1, close);
        else
            append_text(out, plain, text, len);
        out->has_unsupported_formula |= close && !is_formula;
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
    snprintf(out, LABEL_NAME_MAX, "$%.*s_{%s}$", (int)(greek ? strlen(greek) : base),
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
