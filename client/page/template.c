/* See template.h. */
#include "client/page/template.h"

#ifdef PAGE_TEMPLATE

/* The linker takes the file as it is. */
__asm__(".pushsection .rodata\n"
        ".globl page_template, page_template_end\n"
        "page_template: .incbin \"" PAGE_TEMPLATE "\"\n"
        "page_template_end: .byte 0\n"
        ".popsection\n");
extern const char page_template[], page_template_end[];

int template_get(const char **text, size_t *len, struct err *err)
{
    (void)err;
    *text = page_template;
    *len = (size_t)(page_template_end - page_template);
    return 0;
}

#else

int template_get(const char **text, size_t *len, struct err *err)
{
    (void)text, (void)len;
    err_set(err, ERR_OTHER, "this copy of hillsweep was built without support for web pages");
    return err_hint(err, "install clang, lld, wasi-libc and libclang-rt-dev-wasm32 "
                         "(as deploy/install-deps does), and build it again");
}

#endif
