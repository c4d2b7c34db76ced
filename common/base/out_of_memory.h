#ifndef COMMON_BASE_OUT_OF_MEMORY_H
#define COMMON_BASE_OUT_OF_MEMORY_H

/* Replaces the abort that follows a failed allocation outside a guard (arena.h). The handler must
 * end the program without allocating. Call this before any thread starts. */
void out_of_memory_set_handler(void (*handler)(void));

#endif
