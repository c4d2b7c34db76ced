# Refuses a compiler that lacks the parts of C23 that the source uses. Apple's clang has its own version numbers, so
# the test is a small program. CMake keeps only a success, and tries again after a failure.
block()
    if(NOT COMPILER_HAS_C23)
        try_compile(COMPILER_HAS_C23 SOURCE_FROM_CONTENT c23.c [[
#include <stdckdint.h>
static const unsigned char source[] = {
#embed __FILE__ limit(1)
};
constexpr bool is_c23 = true;
int main(void) { return source[0] && is_c23; }
]] C_STANDARD 23)
    endif()
    if(NOT COMPILER_HAS_C23)
        message(FATAL_ERROR
            "hillsweep needs a compiler for C23: GCC 16 or clang 22. ${CMAKE_C_COMPILER} is "
            "${CMAKE_C_COMPILER_ID} ${CMAKE_C_COMPILER_VERSION}. Set CC to a newer one, and remove the build folder "
            "if you have one. On Debian, `deploy/install-deps --build && . deploy/tools.sh` puts GCC 16 on the path.")
    endif()
endblock()
