/* See problem.h. */
#include "common/job/problem.h"

#include "common/job/internal.h"
#include <string.h>

/* A document begins with two lengths, the first below 2^24; a text has no zero byte. */
static bool is_document(const void *text, size_t len)
{
    return len >= 8 && memchr(text, 0, 4) != NULL;
}

int problem_read(const void *text, size_t len, const char *folder, struct job **out,
                 struct err *err)
{
    return is_document(text, len) ? job_decode(text, len, out, err)
                                  : job_parse(text, len, folder, out, err);
}

int problem_read_plan(const void *text, size_t len, const char *folder, struct job **out,
                      struct err *err)
{
    return is_document(text, len) ? job_decode_plan(text, len, out, err)
                                  : job_parse_plan(text, len, folder, out, err);
}
