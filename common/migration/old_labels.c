/* See old_labels.h. */
#include "common/migration/old_labels.h"

#include "common/base/buf.h"
#include "common/json/json.h"
#include <stdint.h>
#include <string.h>

/* Returns the ASCII look-alike of a character, 0 if it is invisible, or else the character. */
static uint32_t find_look_alike(uint32_t c)
{
    static const struct {
        uint32_t first, last;
        char ascii;
    } looks[] = {
        {0xA0, 0xA0, ' '},     {0xAD, 0xAD, 0},       {0xD7, 0xD7, 'x'},      {0x2000, 0x200A, ' '},
        {0x200B, 0x200F, 0},   {0x2010, 0x2015, '-'}, {0x2018, 0x201B, '\''}, {0x201C, 0x201F, '"'},
        {0x2028, 0x2029, ' '}, {0x202A, 0x202E, 0},   {0x202F, 0x202F, ' '},  {0x205F, 0x205F, ' '},
        {0x2060, 0x206F, 0},   {0x2212, 0x2212, '-'}, {0x3000, 0x3000, ' '},  {0xFE63, 0xFE63, '-'},
        {0xFEFF, 0xFEFF, 0},
    };
    if (c >= 0xFF01 && c <= 0xFF5E)
        return c - 0xFEE0; /* full width */
    for (size_t i = 0; i < sizeof looks / sizeof *looks; i++)
        if (c >= looks[i].first && c <= looks[i].last)
            return (unsigned char)looks[i].ascii;
    return c;
}

/* `rare` replaces a character above U+FFFF. Between straight quotation marks, a typographic one
 * becomes an apostrophe. */
static void simplify_label(const char *label, const char *rare, struct buf *out)
{
    const unsigned char *at = (const unsigned char *)label, *end = at + strlen(label);
    bool is_quoted = false;
    for (size_t n; (n = json_utf8(at, (size_t)(end - at))) > 0; at += n) {
        uint32_t c = n == 1 ? *at : *at & (0x7FU >> n);
        for (size_t i = 1; i < n; i++)
            c = c << 6 | (at[i] & 0x3F);
        is_quoted ^= c == '"';
        const uint32_t look = find_look_alike(c);
        if (c > 0xFFFF)
            buf_str(out, rare);
        else if (look == c)
            buf_add(out, at, n);
        else if (look != 0)
            buf_printf(out, "%c", is_quoted && look == '"' ? '\'' : (char)look);
    }
}

/* Compares the spelling without an opening bracket, or only its part in quotation marks. */
static bool matches_unwrapped(const char *spelling, const char *text)
{
    const char *at = spelling + strspn(spelling, " [{");
    const char *quote = *at == '"' ? strchr(at + 1, '"') : NULL;
    if (quote == NULL)
        return strcmp(at, text) == 0;
    return strlen(text) == (size_t)(quote - at) - 1 && memcmp(at + 1, text, strlen(text)) == 0;
}

bool old_labels_match(const char *label, const char *text)
{
    static const char *const rare[] = {"?", "??"};
    bool matches = false;
    for (size_t i = 0; i < sizeof rare / sizeof *rare; i++) {
        struct buf spelling AUTO_FINI = {0};
        simplify_label(label, rare[i], &spelling);
        matches |=
            strcmp(buf_text(&spelling), text) == 0 || matches_unwrapped(buf_text(&spelling), text);
    }
    return matches;
}
