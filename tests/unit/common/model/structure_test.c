/* common/model/analysis/structure and symmetry: what is found does not depend on the spelling. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "common/model/analysis/structure.h"
#include "common/model/analysis/symmetry.h"
#include "tests/unit/common/model/rig.h"

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

/* Writes a letter for each state (b: background, l: linear), and then: F if it is forced, C if it
 * is complex, R or U for its symmetry, and the degree of its minimal polynomial. */
static void describe(const char *equations, char *text, size_t size)
{
    struct model *m;
    struct err err;
    struct structure s;
    size_t degree = 0;
    snprintf(text, size, "%s; out: a", equations);
    if (rig_build(text, &m, &err) != 0)
        fail_msg("%s: %s", equations, err.text);
    structure_init(&s, m);
    for (size_t i = 0; i < m->state_count; i++)
        text[i] = s.is_background[i] ? 'b' : 'l';
    const enum symmetry symmetry =
        s.count > 0 ? symmetry_classify(&m->graph, s.matrix, s.count, s.is_complex, 0, &degree)
                    : SYMMETRY_NONE;
    snprintf(text + m->state_count, size - m->state_count, " %s%s%s%zu", s.is_forced ? "F" : "",
             s.is_complex ? "C" : "", (const char *[]){"", "R", "U"}[symmetry], degree);
    structure_fini(&s);
    model_destroy(m);
}

static void structures_are_recognised(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"x'' = -(a + q*cos(t))*x", "ll R2"},
        {"x''/3 + (x + 1)*a = a + where(sin(t) > 0, x, -x/q)", "ll R2"},
        {"x'' + 1e-300*x' + a*x = cos(t)", "ll F2"},
        {"x'' = -abs(x)", "bb 0"},
        {"x'' = -x*y; y'' = -x", "bbbb 0"},
        {"z'' + (a + q*y)*z = 0; y'' + cos(t)*y = 0", "llbb R2"},
        {"y' = -y^3; u' = y - u; v' = y*u - v", "bll F2"},
        {"x' = y*u; y'' = -y; u' = -u", "lllb R3"},
        {"i*u' = a*u + exp(i*t)*v; i*v' = exp(-i*t)*u", "llll CU2"},
        {"i*u' = a*u + exp(i*t)*conj(u)", "ll R2"},
        {"u' = (i + sin(t)^2 + cos(t)^2 - 1)*u", "ll CU1"},
        {"u'' + (a + i*cos(t))*u = 0", "llll C2"},
        {"u'' + (a + cos(t) + sin(2*t))*u = i*q*u'", "llll CR2"},
        {"3*x'' = sin(t)*y - x; 0.7*y'' = sin(t)*x - y", "llll R4"},
        {"x'' = cos(t)*y - x; y'' = cos(2*t)*x - a*y", "llll R4"},
        {"x'' = sin(t)*y - x; y'' = (q + cos(t) + sin(2*t))*x - a*y", "llll 4"},
        {"x'' = cos(t)*x + y + z; y'' = x + cos(t)*y + z; z'' = x + y + cos(t)*z", "llllll R4"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char text[200];
        describe(cases[i][0], text, sizeof text);
        if (strcmp(text, cases[i][1]) != 0)
            fail_msg("%s: %s instead of %s", cases[i][0], text, cases[i][1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(structures_are_recognised)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
