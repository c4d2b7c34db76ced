/* Linked into a broker in front of its reader of jobs (the linker's --wrap); see hold.h. */
#include "tests/system/hold.h"

__typeof__(job_decode_lean) real_decode __asm__("__real_job_decode_lean");
__typeof__(job_decode_lean) faulty_decode __asm__("__wrap_job_decode_lean");

int faulty_decode(const void *document, size_t len, struct job **out, struct err *err)
{
    if (real_decode(document, len, out, err) != 0)
        return -1;
    hold_setup(*out);
    return 0;
}
