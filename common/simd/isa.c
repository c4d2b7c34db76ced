#include "common/simd/isa.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#ifdef __x86_64__
#include <cpuid.h>
#endif

const char *isa_name(enum isa isa)
{
    static const char *const names[ISA_COUNT] = {
        [ISA_PORTABLE] = "portable", [ISA_AVX2] = "avx2", [ISA_AVX512] = "avx512"};
    return names[isa];
}

/* A bit beside 1 << isa. */
enum { HAS_CRC32C = 1 << ISA_COUNT };

/* Asks the processor itself: __builtin_cpu_supports needs a run-time library that not every
 * toolchain has. */
static unsigned detect_features(void)
{
    unsigned features = 1 << ISA_PORTABLE;
#ifdef __x86_64__
    enum { SAVES_YMM = 0x06, SAVES_ZMM = 0xe6 }; /* in XCR0: the system preserves these registers */
    unsigned a = 0, b = 0, c = 0, d = 0, saved;
    __get_cpuid(1, &a, &b, &c, &d);
    features |= c & bit_SSE4_2 ? HAS_CRC32C : 0;
    if (!(c & bit_OSXSAVE) || !(c & bit_AVX) || !__get_cpuid_count(7, 0, &a, &b, &c, &d))
        return features;
    __asm__ volatile("xgetbv" : "=a"(saved), "=d"(d) : "c"(0));
    if ((saved & SAVES_YMM) == SAVES_YMM && (b & bit_AVX2))
        features |= 1 << ISA_AVX2;
    if ((saved & SAVES_ZMM) == SAVES_ZMM && (b & bit_AVX512F) && (b & bit_AVX512DQ))
        features |= 1 << ISA_AVX512;
#endif
#ifdef ISA_OMITS_VARIANTS
    features &= ~(1U << ISA_AVX2 | 1U << ISA_AVX512);
#endif
#ifdef ISA_OMITS_AVX512
    features &= ~(1U << ISA_AVX512);
#endif
    return features;
}

static unsigned get_features(void)
{
    static atomic_uint known; /* threads that race here all store the same value */
    unsigned features = atomic_load_explicit(&known, memory_order_relaxed);
    if (features == 0) {
        features = detect_features();
        atomic_store_explicit(&known, features, memory_order_relaxed);
    }
    return features;
}

bool isa_is_supported(enum isa isa)
{
    return get_features() >> isa & 1;
}

bool isa_has_crc32c(void)
{
    return get_features() & HAS_CRC32C;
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
