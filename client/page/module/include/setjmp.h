/* wasi-libc has no setjmp.h. A module is never cancelled, and running out of memory ends it. */
#ifndef SETJMP_H
#define SETJMP_H

typedef int jmp_buf[1];
#define _setjmp(target)         ((void)(target), 0)
#define _longjmp(target, value) ((void)(target), __builtin_trap())

#endif
