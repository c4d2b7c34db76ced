#ifndef COMMON_SIMD_ISA_H
#define COMMON_SIMD_ISA_H

#include <stdbool.h>

/* Instruction-set dispatch. A kernel is a source file that is compiled once for each instruction
 * set (isa_variants in variants.cmake) and exports a table of functions. All variants use
 * elementwise IEEE operations in a fixed order, without fused multiply-add, so they give the same
 * bits.
 *
 *     kernel.h    ISA_DECLARE(output_kernel)                 declares output_kernel_for(isa)
 *     kernel.c    ISA_DEFINE(output_kernel) = {evaluate};    defines this variant's table */

enum isa { ISA_PORTABLE, ISA_AVX2, ISA_AVX512, ISA_COUNT };

/* Returns "portable", "avx2" or "avx512". */
const char *isa_name(enum isa isa);

/* Returns whether both this build and this processor support the instruction set. */
bool isa_is_supported(enum isa isa);

/* Returns whether the processor has the CRC instruction of SSE4.2. */
bool isa_has_crc32c(void);

/* Returns the instruction set that HILLSWEEP_ISA names if it is supported, else the widest
 * supported one. The variable is read once. */
enum isa isa_default(void);

/* The variant that is being compiled: the build defines these three for all but the portable one.
 */
#ifndef ISA_SUFFIX
#define ISA_SUFFIX   portable
#define ISA_COMPILED ISA_PORTABLE
#define VECTOR_BYTES 16
#endif

#define ISA_PASTE(table, suffix)  table##_##suffix
#define ISA_EXPAND(table, suffix) ISA_PASTE(table, suffix)

/* The name of this variant's table. */
#define ISA_TABLE(table) ISA_EXPAND(table, ISA_SUFFIX)

/* Begins the definition of a table of this type. In a build without variants, the portable table
 * also has their names, to which the callers refer. */
#ifdef ISA_OMITS_VARIANTS
#define ISA_QUOTE(name)    #name
#define ISA_ALIAS_OF(name) [[gnu::alias(ISA_QUOTE(name))]]
#define ISA_DEFINE_AS(type, table)                                                                 \
    ISA_ALIAS_OF(ISA_TABLE(table))                                                                 \
    extern const struct type ISA_EXPAND(table, avx2), ISA_EXPAND(table, avx512);                   \
    const struct type ISA_TABLE(table)
#else
#define ISA_DEFINE_AS(type, table) const struct type ISA_TABLE(table)
#endif
#define ISA_DEFINE(table) ISA_DEFINE_AS(table, table)

#if defined(ISA_OMITS_AVX512)
#define ISA_SELECT(table, isa) ((isa) == ISA_PORTABLE ? &table##_portable : &table##_avx2)
#elif defined(__x86_64__)
#define ISA_SELECT(table, isa)                                                                     \
    ((isa) == ISA_AVX512 ? &table##_avx512 : (isa) == ISA_AVX2 ? &table##_avx2 : &table##_portable)
#else
#define ISA_SELECT(table, isa) ((void)(isa), &table##_portable)
#endif

#define ISA_DECLARE(table)                                                                         \
    extern const struct table table##_portable, table##_avx2, table##_avx512;                      \
    static inline const struct table *table##_for(enum isa isa)                                    \
    {                                                                                              \
        return ISA_SELECT(table, isa);                                                             \
    }

#endif
