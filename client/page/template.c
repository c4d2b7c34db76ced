/* See template.h. */
#include "client/page/template.h"

#ifdef PAGE_TEMPLATE

static const unsigned char page_template[] = {
#embed PAGE_TEMPLATE
    , 0};

int template_get(const char **text, size_t *len, struct err *)
{
    *text = (const char *)page_template;
    *len = sizeof page_template - 1;
    return 0;
}

#else

int template_get(const char **text, size_t *len, struct err *err)
{
    (void)text, (void)len;
    err_set(err, ERR_OTHER, "this copy of hillsweep was built without support for web pages");
    return err_hint(err, "install clang-22, lld-22, wasi-libc and libclang-rt-22-dev-wasm32 "
                         "(as deploy/install-deps does), and build it again");
}

#endif
