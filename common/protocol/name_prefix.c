/* See name_prefix.h. */
#include "common/protocol/name_prefix.h"

#include <ctype.h>
#include <string.h>

#define DIGITS "0123456789"

/* Returns the length of the number at the start of the text: 10, 0.25, 1.2.3 or 1e-9. */
static size_t number_length(const char *text)
{
    size_t n = strspn(text, DIGITS);
    while (n > 0 && text[n] == '.' && isdigit((unsigned char)text[n + 1]))
        n += 1 + strspn(text + n + 1, DIGITS);
    if (n == 0 || (text[n] != 'e' && text[n] != 'E'))
        return n;
    size_t sign = text[n + 1] == '-' || text[n + 1] == '+';
    size_t exponent = strspn(text + n + 1 + sign, DIGITS);
    return exponent > 0 ? n + 1 + sign + exponent : n;
}

bool name_prefix_matches(const char *word, const char *name)
{
    size_t length = strlen(word), at = 0;
    if (strncmp(name, word, length) != 0)
        return false;
    while (at < length) {
        size_t number = number_length(name + at);
        at += number > 0 ? number : 1;
    }
    return at == length;
}
