#ifndef TESTS_UNIT_SKIP_H
#define TESTS_UNIT_SKIP_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* Skips the calling test. tests/summary reports the reason. */
#define skip_because(reason)                                                                       \
    do {                                                                                           \
        print_message("SKIPPED %s: %s\n", __func__, reason);                                       \
        skip();                                                                                    \
    } while (0)

#endif
