/* Linked into a broker in front of its reader of jobs (the linker's --wrap); see hold.h. */
#include "common/migration/migration.h"
#include "tests/system/hold.h"

__typeof__(migration_decode) real_decode __asm__("__real_migration_decode");
__typeof__(migration_decode) faulty_decode __asm__("__wrap_migration_decode");

int faulty_decode(struct migration_input document, struct job **out, struct err *err)
{
    if (real_decode(document, out, err) != 0)
        return -1;
    hold_setup(*out);
    return 0;
}
