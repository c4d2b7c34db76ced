/* A failed assertion traps, as with wasi-libc, but without a message: a page has no standard error
 * on which to print the condition and its location. */
#ifndef ASSERT_H
#define ASSERT_H

#define assert(condition) ((condition) ? (void)0 : __builtin_trap())
#define static_assert     _Static_assert

#endif
