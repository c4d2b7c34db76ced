#ifndef DEPLOY_PACKAGES_CROSS_PYCONFIG_H
#define DEPLOY_PACKAGES_CROSS_PYCONFIG_H

/* What the headers of Python's stable ABI must know about a 64-bit system (python.cmake). */

#include <limits.h>
#include <stdint.h>
#include <sys/types.h>

#define SIZEOF_INT       4
#define SIZEOF_LONG      __SIZEOF_LONG__
#define SIZEOF_LONG_LONG 8
#define SIZEOF_SIZE_T    8
#define SIZEOF_VOID_P    8
#define SIZEOF_WCHAR_T   __SIZEOF_WCHAR_T__

#define HAVE_ERRNO_H  1
#define HAVE_SSIZE_T  1
#define HAVE_STDDEF_H 1
#define HAVE_WCHAR_H  1

#ifdef _WIN32
#define MS_WINDOWS        1
#define NT_THREADS        1
#define HAVE_DECLSPEC_DLL 1
#define Py_ENABLE_SHARED  1
#else
#define HAVE_PTHREAD_H 1
#endif

#endif
