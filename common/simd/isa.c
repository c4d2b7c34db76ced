#include "common/simd/isa.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

const char *isa_name(enum isa isa)
{
    static const char *const names[ISA_COUNT] = {
        [ISA_PORTABLE] = "portable", [ISA_AVX2] = "avx2", [ISA_AVX512] = "avx512"};
    return names[isa];
}

bool isa_is_supported(enum isa isa)
{
#ifdef __x86_64__
    __builtin_cpu_init();
    if (isa == ISA_AVX512)
        return __builtin_cpu_supports("avx512f") && __builtin_cpu_supports("avx512dq");
    if (isa == ISA_AVX2)
        return __builtin_cpu_supports("avx2");
#endif
    return isa == ISA_PORTABLE;
}

static enum isa choose_isa(const char *requested)
{
    enum isa widest = ISA_PORTABLE;
    for (enum isa isa = ISA_PORTABLE; isa < ISA_COUNT; isa++) {
        if (!isa_is_supported(isa))
            continue;
        if (requested != NULL && strcmp(requested, isa_name(isa)) == 0)
            return isa;
        widest = isa;
    }
    return widest;
}

enum isa isa_default(void)
{
    /* Threads that race here all store the same value. */
    static _Atomic(enum isa) chosen = ISA_COUNT;
    enum isa isa = atomic_load_explicit(&chosen, memory_order_relaxed);
    if (isa == ISA_COUNT) {
        isa = choose_isa(getenv("HILLSWEEP_ISA"));
        atomic_store_explicit(&chosen, isa, memory_order_relaxed);
    }
    return isa;
}
