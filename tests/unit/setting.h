#ifndef TESTS_UNIT_SETTING_H
#define TESTS_UNIT_SETTING_H

#include <stdlib.h>

/* A number that the environment may give a test, such as more seeds (tests/README.md); else the
 * usual one. */
static inline long setting(const char *name, long usual)
{
    const char *text = getenv(name);
    return text != NULL ? strtol(text, NULL, 10) : usual;
}

/* The size of a sweep whose results the release build judges, and its size with sanitizers. */
#ifdef SANITIZED
#define FEWER(usual, sanitized) (sanitized)
#else
#define FEWER(usual, sanitized) (usual)
#endif

#endif
