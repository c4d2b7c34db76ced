/* See futex.h. */
#include "worker/host/futex.h"

#include "common/base/clock.h"
#include <windows.h>

void futex_wait(atomic_uint *word, int64_t timeout_ns)
{
    unsigned zero = 0;
    WaitOnAddress(word, &zero, sizeof zero, (DWORD)((timeout_ns + CLOCK_MS_NS - 1) / CLOCK_MS_NS));
}

void futex_wake(atomic_uint *word)
{
    WakeByAddressSingle(word);
}
