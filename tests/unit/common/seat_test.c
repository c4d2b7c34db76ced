/* The seat as systemd's own library sees it, in a /run of the test's own. */
#include "common/system/seat.h"

#include "worker/host/sandbox.h"

#include <dlfcn.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "tests/unit/skip.h"
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum { EMPTY, IN_USE, NOT_ALLOWED, DIFFERENT };

static bool put_seat(const char *text)
{
    if (unshare(CLONE_NEWNS) || mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) ||
        mount("none", "/run", "tmpfs", 0, NULL) || mkdir("/run/systemd", 0755) ||
        mkdir("/run/systemd/seats", 0755))
        return false;
    FILE *f = fopen("/run/systemd/seats/seat0", "we");
    return f && fputs(text, f) >= 0 && fclose(f) == 0;
}

static bool ask_libsystemd(void)
{
    void *library = dlopen("libsystemd.so.0", RTLD_NOW | RTLD_LOCAL);
    int (*get_active)(const char *, char **, uid_t *) = dlsym(library, "sd_seat_get_active");
    int (*can_graphical)(const char *) = dlsym(library, "sd_seat_can_graphical");
    uid_t user;
    return get_active("seat0", NULL, &user) >= 0 && can_graphical("seat0") > 0;
}

/* In a child, whose exit code says what it saw. */
static int look(const char *text, bool in_sandbox)
{
    pid_t pid = fork();
    if (pid == 0) {
        struct err why;
        if (!put_seat(text))
            _exit(NOT_ALLOWED);
        bool used = seat_is_in_use();
        if (used != ask_libsystemd())
            _exit(DIFFERENT);
        if (in_sandbox && sandbox_enter(&why) == SANDBOX_ON)
            used = seat_is_in_use();
        _exit(used ? IN_USE : EMPTY);
    }
    int status;
    waitpid(pid, &status, 0);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

static void a_session_with_a_display_uses_it(void **state)
{
    static const char SESSION[] = "IS_SEAT0=1\nCAN_GRAPHICAL=1\nACTIVE=2\nACTIVE_UID=1000\n";
    (void)state;
    if (!dlopen("libsystemd.so.0", RTLD_NOW | RTLD_LOCAL) || look("", false) == NOT_ALLOWED)
        skip_because("needs root and libsystemd");
    assert_int_equal(look(SESSION, false), IN_USE);
    assert_int_equal(look(SESSION, true), IN_USE);
    assert_int_equal(look("IS_SEAT0=1\nCAN_GRAPHICAL=1\n", false), EMPTY);
    assert_int_equal(look("IS_SEAT0=1\nCAN_GRAPHICAL=0\nACTIVE=2\nACTIVE_UID=1000\n", false),
                     EMPTY);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_session_with_a_display_uses_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
