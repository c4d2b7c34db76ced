/* What somebody meant who wrote a name that is not there: a slip of the finger, or the habit of
 * another system that builtin.c does not accept. */
#include "common/expr/internal.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define WORD_MAX 48

static const struct {
    const char *foreign, *ours;
} aliases[] = {
    {"lg", "log10"},
    {"signum", "sign"},
    {"heaviside", "step"},
    {"theta", "step"},
    {"heavisidetheta", "step"},
    {"fmod", "mod"},
    {"remainder", "mod"},
    {"tg", "tan"},
    {"sh", "sinh"},
    {"ch", "cosh"},
    {"th", "tanh"},
};

/* Functions that are not there, and what stands for them; the nearest name would mislead (cos for
 * cot). NULL: nothing does. */
static const struct {
    const char *foreign, *write;
} missing[] = {
    {"ctg", "1/tan(x)"},
    {"cotan", "1/tan(x)"},
    {"cosec", "1/sin(x)"},
    {"cosech", "1/sinh(x)"},
    {"acot", "atan(1/x)"},
    {"arccot", "atan(1/x)"},
    {"asec", "acos(1/x)"},
    {"arcsec", "acos(1/x)"},
    {"acsc", "asin(1/x)"},
    {"arccsc", "asin(1/x)"},
    {"acoth", "atanh(1/x)"},
    {"asech", "acosh(1/x)"},
    {"acsch", "asinh(1/x)"},
    {"sind", "sin(x*pi/180)"},
    {"cosd", "cos(x*pi/180)"},
    {"tand", "tan(x*pi/180)"},
    {"sinc", "sin(x)/x"},
    {"sinpi", "sin(pi*x)"},
    {"cospi", "cos(pi*x)"},
    {"exp10", "10^x"},
    {"sqr", "x^2 for a square, or sqrt(x) for a square root"},
    {"square", "x^2 for a square, or sign(sin(x)) for a square wave"},
    {"sawtooth", "2*mod(x/(2*pi), 1) - 1"},
    {"int", "floor(x)"},
    {"trunc", "sign(x)*floor(abs(x))"},
    {"fix", "sign(x)*floor(abs(x))"},
    {"frac", "x - floor(x)"},
    {"radians", "x*pi/180"},
    {"deg2rad", "x*pi/180"},
    {"degrees", "x*180/pi"},
    {"rad2deg", "x*180/pi"},
    {"sigmoid", "1/(1 + exp(-x))"},
    {"piecewise", "where(condition, a, b)"},
    {"erfi", NULL},
    {"erfinv", NULL},
    {"gamma", NULL},
    {"lgamma", NULL},
    {"zeta", NULL},
    {"sn", NULL},
    {"cn", NULL},
    {"dn", NULL},
    {"j0", NULL},
    {"j1", NULL},
    {"jn", NULL},
    {"y0", NULL},
    {"y1", NULL},
    {"yn", NULL},
};

static const struct {
    const char *character, *write;
} lookalikes[] = {
    {"\xe2\x80\x93", "an ordinary minus sign (-)"},
    {"\xc3\xb7", "/ for division"},
    {"\xe2\x88\x9a", "sqrt(...)"},
    {"=", "only the right-hand side of the equation"},
    {"|", "abs(...)"},
    {"[", "parentheses ( )"},
    {"{", "parentheses ( )"},
};

static int least(int a, int b, int c)
{
    int ab = a < b ? a : b;
    return ab < c ? ab : c;
}

/* Damerau-Levenshtein distance with adjacent swaps only (optimal string alignment); upper and lower
 * case are the same. Both words are shorter than WORD_MAX. */
static int distance(const char *a, const char *b)
{
    int rows[3][WORD_MAX + 1];
    int *before = rows[0], *last = rows[1], *now = rows[2];
    int n = (int)strlen(b);
    for (int j = 0; j <= n; j++)
        last[j] = j;
    for (int i = 1; a[i - 1]; i++) {
        now[0] = i;
        for (int j = 1; j <= n; j++) {
            int x = tolower((unsigned char)a[i - 1]), y = tolower((unsigned char)b[j - 1]);
            now[j] = least(last[j] + 1, now[j - 1] + 1, last[j - 1] + (x != y));
            if (i > 1 && j > 1 && x == tolower((unsigned char)b[j - 2]) &&
                tolower((unsigned char)a[i - 2]) == y && before[j - 2] + 1 < now[j])
                now[j] = before[j - 2] + 1;
        }
        int *spare = before;
        before = last;
        last = now;
        now = spare;
    }
    return last[n];
}

const char *expr_nearest(const char *word, const char *const *list)
{
    size_t len = strlen(word);
    if (len >= WORD_MAX)
        return NULL;
    int allowed = len <= 1 ? 0 : len <= 4 ? 1 : 2;
    const char *best = NULL;
    for (; *list; list++) {
        size_t n = strlen(*list), apart = n < len ? len - n : n - len;
        if (n >= WORD_MAX || (int)apart > allowed)
            continue;
        int d = distance(word, *list);
        if (d <= allowed) {
            allowed = d - 1;
            best = *list;
        }
    }
    return best;
}

/* How many names there are before the constants. */
static size_t count_own(const struct expr_scope *scope)
{
    return scope->names.count + scope->variable_count;
}

/* All names of the scope, NULL-terminated; returns owned (the array, not the names). */
static const char **all_names(const struct expr_scope *scope)
{
    const char *const *functions = expr_function_names();
    size_t function_count = 0, n = 0;
    while (functions[function_count])
        function_count++;
    const char **names = mem_alloc(count_own(scope) + function_count + 3, sizeof *names);
    for (size_t i = 0; i < scope->names.count; i++)
        names[n++] = scope->names.list[i].name;
    for (size_t i = 0; i < scope->variable_count; i++)
        names[n++] = scope->variables[i];
    names[n++] = "pi";
    names[n++] = "e";
    for (size_t i = 0; i < function_count; i++)
        names[n++] = functions[i];
    return names;
}

/* A function's name in another system's spelling, or NULL. */
static const char *translate(const char *word)
{
    for (size_t i = 0; i < sizeof aliases / sizeof aliases[0]; i++)
        if (strcasecmp(word, aliases[i].foreign) == 0)
            return aliases[i].ours;
    return NULL;
}

static void list_names(struct err *err, const struct expr_scope *scope, const char *word,
                       bool functions)
{
    struct buf text AUTO_FINI = {0};
    const char **names AUTO_FREE = all_names(scope);
    size_t own = count_own(scope);
    buf_str(&text, functions ? "the functions are: where" : "the known names are:");
    for (size_t i = functions ? own : 0; names[i]; i++) {
        if (!functions && i == own + 2)
            break;
        if (!functions || i < own || i >= own + 2)
            buf_printf(&text, " %s", names[i]);
    }
    if (!functions && strcmp(word, "t") != 0)
        buf_printf(&text, "; to define a new constant, add \"let\": {\"%s\": 1}", word);
    err_hint_as(err, functions ? ERR_HINT_FUNCTIONS : ERR_HINT_NAMES, "%s", buf_text(&text));
}

void expr_hint_name(struct err *err, const struct expr_scope *scope, const char *name, size_t len,
                    char bracket)
{
    char word[WORD_MAX];
    snprintf(word, sizeof word, "%.*s", EXPR_SHOW(((struct expr_word){name, len})));
    if (bracket == '=') {
        err_hint(err, "write only the right-hand side of the equation");
        return;
    }
    const char *dot = strrchr(word, '.');
    const char *bare = dot ? dot + 1 : word;

    for (size_t i = 0; i < sizeof missing / sizeof missing[0]; i++)
        if (strcasecmp(bare, missing[i].foreign) == 0 && (bracket == '(' || bracket == '[')) {
            if (missing[i].write)
                err_hint(err, "instead, write %s", missing[i].write);
            else
                list_names(err, scope, word, true);
            return;
        }

    const char **names = all_names(scope);
    const char *meant = translate(bare);
    if (!meant)
        meant = expr_nearest(bare, names);
    mem_free(names);

    if (!meant)
        list_names(err, scope, word, bracket == '(' || bracket == '[');
    else if (bracket == '[')
        err_hint_as(err, ERR_HINT_SPELLING, "did you mean %s(...), with parentheses?", meant);
    else if (dot)
        err_hint_as(err, ERR_HINT_SPELLING, "did you mean %s? Omit the module prefix", meant);
    else
        err_hint_as(err, ERR_HINT_SPELLING, "did you mean %s?", meant);
}

void expr_hint_character(struct err *err, const char *at)
{
    for (size_t i = 0; i < sizeof lookalikes / sizeof lookalikes[0]; i++) {
        const char *character = lookalikes[i].character;
        if (strncmp(at, character, strlen(character)) == 0) {
            err_hint(err, "instead, write %s", lookalikes[i].write);
            return;
        }
    }
}
