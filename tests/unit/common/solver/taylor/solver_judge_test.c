/* Every stated error covers the true one: seeded random jobs of many kinds in random units, each a
 * point at four times, against a reference of far higher order (ode_reference.h).
 *
 * JUDGE_NUMBERS=130000 compares so many numbers of each family, JUDGE_JOBS=100 solves so many jobs
 * of each kind, JUDGE_SEED=7 others, JUDGE_KIND=pulse those whose names have that word.
 * JUDGE_SHOW=1 prints how sharp the stated errors are, JUDGE_MARGIN=1.5 asks them to be so many
 * times the true ones. A number that is not covered, and a point that failed, is printed with its
 * job and its chance: JUDGE_CHANCE=0x123 with its kind judges that job alone, and once it is right
 * the table `found` keeps it. */
#include <float.h>
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include "common/hill/drive/y_system.h"
#include "tests/unit/ode_reference.h"
#include "tests/unit/solver_job.h"
#include "tests/unit/setting.h"

#define JOBS    4
#define U       0x1p-53
#define NOTHING 0x1p-900 /* less may be 0: a solution within a pulse's tail */
#define TIMES   REFERENCE_TIMES
#define NUMBERS (2 * TIMES) /* of a job */
#define TEXT    1024

enum form {
    GENERAL,    /* the text is z'' */
    BACKGROUND, /* the same, but z is what a drive is made of */
    HILL        /* it is w of Hill's form */
};

/* Each kind of job belongs to one of these. */
enum family { PUSHES, GROWTH, UNITS, NONLINEAR, CONTACTS, KINKS, PULSES, WEAK_DRIVES, FAMILIES };

static const char *const family_names[FAMILIES] = {
    [PUSHES] = "forces",        [GROWTH] = "growth",          [UNITS] = "SI units",
    [NONLINEAR] = "nonlinear",  [CONTACTS] = "contacts",      [KINKS] = "kinks",
    [PULSES] = "narrow pulses", [WEAK_DRIVES] = "weak drives"};

/* T, Z, V stand for t, z, dz in the job's units; A, Q for a, q; [x y] for a number between x and y.
 * After a | comes the same in other words, for the reference. What spans more than a factor of 100
 * is drawn by its logarithm. */
struct kind {
    const char *name;
    enum family family;
    const char *text;
    double start[2][2], a[2], q[2], last[2];
    double longest; /* step of the reference */
    enum form form;
    int has_pulse;                      /* the first two numbers are its time and width */
    int no_background;                  /* a jump holds it at times, or it is stiff */
    const char *damping, *force, *by_q; /* of Hill's form: the force is force + q by_q */
};

static const struct kind drawn[] = {
    {"pendulum",
     NONLINEAR,
     "-[0 0.5]*V - sin(Z)",
     {{-3, 3}, {-3, 3}},
     {0, 1},
     {0, 1},
     {5, 60},
     .longest = 0.4},
    {"undamped",
     NONLINEAR,
     "-sin(Z)",
     {{0.1, 2}, {0, 0}},
     {0, 1},
     {0, 1},
     {200, 500},
     .longest = 0.4},
    {"pulse",
     PUSHES,
     "Q*exp(-((T - [10 30])/[0.5 3])^2) - [0 0.3]*V - Z",
     {{0, 0}, {0, 0}},
     {0, 1},
     {0.1, 2},
     {40, 60},
     .longest = 0.2},
    {"window",
     PUSHES,
     "step(T - [10 20])*step([21 30] - T) - Z",
     {{0, 0}, {0, 0}},
     {0, 1},
     {0, 1},
     {31, 60},
     .longest = 0.3},
    {"growth",
     GROWTH,
     "-0.1*V - (1 + Q*cos(A*T))*Z",
     {{1e-3, 1e-2}, {0, 0}},
     {1.8, 2.3},
     {0.3, 0.9},
     {50, 200},
     .longest = 0.3},
    {"duffing",
     NONLINEAR,
     "-0.3*V - Z - Z^3 + Q*cos(A*T)",
     {{0, 1}, {0, 1}},
     {0.5, 2},
     {0.5, 3},
     {10, 30},
     .longest = 0.15},
    {"van der Pol",
     NONLINEAR,
     "[0.5 3]*(1 - Z^2)*V - Z",
     {{0.1, 2}, {0, 1}},
     {0, 1},
     {0, 1},
     {10, 30},
     .longest = 0.1},
    {"damped",
     NONLINEAR,
     "-[3 12]*V - [1 5]*sin(Z)",
     {{0.5, 2}, {0, 0}},
     {0, 1},
     {0, 1},
     {5, 15},
     .longest = 0.1},
    {"contact",
     CONTACTS,
     "0.1 + Q*cos(A*T) - 0.06*V - max(Z - 1, 0) - min(Z + 1, 0)",
     {{0.5, 1.2}, {0, 0}},
     {1, 2},
     {0.1, 0.3},
     {10, 50},
     .longest = 0.3},
    {"hard contact",
     CONTACTS,
     "-Z - 0.05*V - 50*max(Z - 1, 0) + Q*cos(A*T)",
     {{0, 0.5}, {0, 0}},
     {0.5, 1.5},
     {0.5, 2},
     {10, 30},
     .longest = 0.1},
    {"relay",
     CONTACTS,
     "-[0.5 2]*sign(Z) - 0.05*V + 0.1*cos(A*T)",
     {{0.5, 2}, {0, 1}},
     {0.5, 1.5},
     {0, 1},
     {5, 15},
     .longest = 0.3},
    {"stiff",
     NONLINEAR,
     "-[1500 4000]*(V + [0.5 2]*(Z^3 - Q*cos(A*T)))",
     {{0, 1}, {0, 1}},
     {0.5, 2},
     {0, 2},
     {8, 12},
     .longest = 0.2,
     .no_background = 1},
    {"relaxation",
     NONLINEAR,
     "[50 100]*(1 - Z^2)*V - Z + Q*sin(T)",
     {{1, 2}, {0, 0}},
     {0, 1},
     {0, 0.1},
     {60, 150},
     .longest = 0.5,
     .no_background = 1},
    {"stick",
     CONTACTS,
     "-Z - [0.2 1]*sign(V) - 0.05*V + Q*cos(A*T)",
     {{0.5, 2}, {0, 1}},
     {0.3, 1.5},
     {0.5, 2},
     {10, 40},
     .longest = 0.2,
     .no_background = 1},
    {"belt",
     CONTACTS,
     "-Z - (0.3 + [0.1 0.5]*exp(-abs(V - A)))*sign(V - A) + Q*sin(T)",
     {{0, 1}, {0, 1}},
     {0.1, 0.8},
     {0, 0.5},
     {10, 40},
     .longest = 0.2,
     .no_background = 1},
    {"slide",
     CONTACTS,
     "-Z - [0.5 2]*sign(V + [0.2 1]*Z - 0.3*cos(A*T))",
     {{0.5, 2}, {0, 1}},
     {0.3, 1.5},
     {0, 1},
     {5, 15},
     .longest = 0.2,
     .no_background = 1},
    {"floor",
     CONTACTS,
     "-floor(2*Z)/2 - 0.1*V + Q*sin(T)",
     {{0.1, 2}, {0, 1}},
     {0, 1},
     {0.1, 1},
     {5, 10},
     .longest = 0.3},
    {"triangle",
     KINKS,
     "-Z*(1 + Q*asin(sin(T))/2)|-Z*(1 + Q*(pi/2 - abs(mod(T + pi/2, 2*pi) - pi))/2)",
     {{0.5, 1}, {0, 1}},
     {0, 1},
     {0.1, 1},
     {10, 40},
     .longest = 0.3},
    {"sawtooth",
     PUSHES,
     "Q*mod(T, [2 3]) - Z - 0.1*V",
     {{0, 1}, {0, 1}},
     {0, 1},
     {0.1, 1},
     {10, 40},
     .longest = 0.3},
    {"Hertz",
     CONTACTS,
     "-max(Z, 0)^1.5 - min(Z, 0) - 0.1*V",
     {{0.5, 2}, {0, 1}},
     {0, 1},
     {0, 1},
     {5, 20},
     .longest = 0.05},
    {"Kepler",
     NONLINEAR,
     "-Z/(Z^2 + A)^1.5 - 0.01*V",
     {{0.5, 2}, {0, 0.5}},
     {0.2, 1},
     {0, 1},
     {10, 50},
     .longest = 0.05},
    {"Toda",
     NONLINEAR,
     "1 - exp(Z) - 0.01*V",
     {{0.5, 2}, {0, 1}},
     {0, 1},
     {0, 1},
     {10, 50},
     .longest = 0.1},
    {"soft",
     NONLINEAR,
     "-tanh(Z*[1 4]) - atan(V)/5 + Q*cos(A*T)",
     {{0.5, 2}, {0, 1}},
     {0.5, 1.5},
     {0, 1},
     {10, 30},
     .longest = 0.05},
    {"roots",
     NONLINEAR,
     "-Z/sqrt(1 + V^2) - log(1 + Z^2)*V/9",
     {{0.5, 2}, {0, 1}},
     {0, 1},
     {0, 1},
     {10, 30},
     .longest = 0.1},
    {"Kapitza",
     NONLINEAR,
     "-(9.81 - Q*A^2*cos(A*T))/0.5*sin(Z) - 0.1*V",
     {{2.8, 3.1}, {0, 0}},
     {18, 25},
     {0.03, 0.06},
     {3, 8},
     .longest = 0.02},
    {"Lane-Emden",
     NONLINEAR,
     "-2*V/(T + [1e-3 0.1]) - Z^5",
     {{0.5, 1.5}, {0, 0}},
     {0, 1},
     {0, 1},
     {1, 10},
     .longest = 0.1},
    {"barrier",
     NONLINEAR,
     "2*Z/(T + [1e-3 0.1])^2 - Z^3",
     {{1e-4, 1e-2}, {0, 0}},
     {0, 1},
     {0, 1},
     {1, 5},
     .longest = 0.05},
    /* Narrow pulses, and weak drives beside large a. */
    {"narrow pulse",
     PULSES,
     "Q*exp(-((T - [10 30])/[1e-7 0.5])^2) - [0 0.3]*V - Z",
     {{0, 0}, {0, 0}},
     {0, 1},
     {0.1, 1e6},
     {40, 60},
     .longest = 0.2,
     .has_pulse = 1},
    {"weak drive",
     WEAK_DRIVES,
     "-(A + Q*cos(T))*Z",
     {{1, 2}, {0, 0}},
     {100, 1e5},
     {1e-8, 1},
     {3, 10},
     .longest = 0.01},
    /* Hill's form */
    {"Hill: smooth",
     GROWTH,
     "cos(2*T)",
     {{1, 2}, {0, 1}},
     {-0.5, 9},
     {0.1, 5},
     {5, 200},
     .longest = 0.3,
     .form = HILL},
    {"Hill: growth",
     GROWTH,
     "cos(2*T)",
     {{1, 2}, {0, 1}},
     {0.9, 1.1},
     {0.3, 1},
     {20, 200},
     .longest = 0.3,
     .form = HILL},
    {"Hill: tiny",
     WEAK_DRIVES,
     "cos(T)",
     {{0, 0}, {1, 2}},
     {1e-12, 1e-3},
     {1e-12, 1e-3},
     {5, 600},
     .longest = 0.5,
     .form = HILL},
    {"Hill: weak drive",
     WEAK_DRIVES,
     "1/(1 + T/3)",
     {{1, 2}, {0, 0}},
     {100, 1e6},
     {1e-12, 1},
     {1, 4},
     .longest = 0.1,
     .form = HILL},
    {"Hill: fast",
     WEAK_DRIVES,
     "cos(T)",
     {{1, 2}, {0, 0}},
     {100, 1e5},
     {1, 1e5},
     {1, 10},
     .longest = 0.05,
     .form = HILL},
    {"Hill: pulse",
     PULSES,
     "exp(-((T - [0.2 0.9])/[1e-6 0.1])^2)",
     {{1, 2}, {0, 0}},
     {0.1, 100},
     {1, 1e5},
     {1, 2},
     .longest = 0.1,
     .form = HILL,
     .has_pulse = 1},
    {"Hill: triangle",
     KINKS,
     "asin(sin(T))|pi/2 - abs(mod(T + pi/2, 2*pi) - pi)",
     {{1, 2}, {0, 0}},
     {-1, 9},
     {0.1, 5},
     {5, 100},
     .longest = 0.3,
     .form = HILL},
    {"Hill: rectified",
     KINKS,
     "max(0, cos(T))",
     {{1, 2}, {0, 0}},
     {-1, 9},
     {0.1, 5},
     {5, 100},
     .longest = 0.3,
     .form = HILL},
    {"Hill: square",
     KINKS,
     "sign(cos(T))",
     {{1, 2}, {0, 0}},
     {-1, 9},
     {0.1, 5},
     {5, 100},
     .longest = 0.3,
     .form = HILL},
    {"Hill: sawtooth",
     KINKS,
     "mod(T, [1 3])",
     {{1, 2}, {0, 0}},
     {-1, 9},
     {0.1, 5},
     {5, 100},
     .longest = 0.3,
     .form = HILL},
    {"Hill: window",
     KINKS,
     "step(T - [10 20])*step([21 30] - T)",
     {{1, 2}, {0, 0}},
     {0.1, 9},
     {0.1, 5},
     {31, 60},
     .longest = 0.3,
     .form = HILL},
    /* and with a force */
    {"forced: rest",
     PUSHES,
     "0",
     {{0, 0}, {0, 0}},
     {0.1, 4},
     {0.1, 5},
     {5, 200},
     .longest = 0.3,
     .form = HILL,
     .damping = "[0 0.3]",
     .by_q = "cos([0.3 3]*T)"},
    {"forced: parametric",
     PUSHES,
     "cos(2*T)",
     {{0, 1}, {0, 1}},
     {-0.5, 9},
     {0.1, 5},
     {5, 200},
     .longest = 0.3,
     .form = HILL,
     .damping = "0",
     .force = "[0.1 5]*cos(T)"},
    {"forced: pulse",
     PUSHES,
     "cos(T)",
     {{0, 0}, {0, 0}},
     {0.1, 9},
     {0.01, 1},
     {40, 60},
     .longest = 0.2,
     .form = HILL,
     .has_pulse = 1,
     .damping = "[0 0.3]",
     .force = "exp(-((T - [10 30])/[1e-3 3])^2)"},
    {"forced: window",
     PUSHES,
     "0.1*sin(T)",
     {{0, 0}, {0, 0}},
     {0.1, 9},
     {0.1, 5},
     {31, 60},
     .longest = 0.3,
     .form = HILL,
     .damping = "0",
     .force = "step(T - [10 20])*step([21 30] - T)",
     .by_q = "sign(sin(T))"},
    {"forced: free",
     PUSHES,
     "0",
     {{0, 1e-3}, {0, 0}},
     {0, 1e-6},
     {1e-9, 1},
     {5, 100},
     .longest = 0.3,
     .form = HILL,
     .damping = "[0 2]",
     .force = "1e-3",
     .by_q = "mod(T, [1 3])"},
    {"forced: fast",
     PUSHES,
     "cos(T)",
     {{0, 1e-3}, {0, 0}},
     {100, 1e5},
     {1, 50},
     {1, 10},
     .longest = 0.05,
     .form = HILL,
     .damping = "0",
     .force = "[1 1000]*cos([1 20]*T)"},
    /* In the units of a laboratory */
    {"SI: growth",
     UNITS,
     "-0.1*V - (1 + Q*cos(A*T))*Z",
     {{1e-3, 1e-2}, {0, 0}},
     {1.8, 2.3},
     {0.3, 0.9},
     {50, 200},
     .longest = 0.3},
    {"SI: sensor",
     UNITS,
     "Q*cos(A*T) - 0.02*V - Z - 0.3*Z^3",
     {{0, 0}, {0, 0}},
     {0.8, 1.2},
     {0.01, 0.3},
     {20, 100},
     .longest = 0.3},
    {"SI: trap",
     UNITS,
     "cos(2*T)",
     {{0.1, 1}, {0, 0.1}},
     {-0.2, 0.3},
     {0.1, 1.5},
     {10, 300},
     .longest = 0.3,
     .form = HILL},
};

/* These, and as backgrounds those that z may have. */
#define KINDS_MOST (2 * sizeof drawn / sizeof *drawn)
static struct kind kinds[KINDS_MOST];
static size_t kind_count;

/* ---- chance ---- */

static uint64_t state;

static double draw(double from, double to)
{
    state = state * 6364136223846793005u + 1442695040888963407u;
    uint64_t x = (state ^ state >> 33) * 0xff51afd7ed558ccdu;
    double part = (double)(x >> 11) * 0x1p-53;
    return from > 0 && to > 100 * from ? from * pow(to / from, part) : from + (to - from) * part;
}

/* With few digits, so that it is the same as text. */
static double number(const double range[2])
{
    char text[32];
    snprintf(text, sizeof text, "%.6g", draw(range[0], range[1]));
    return atof(text);
}

/* ---- jobs ---- */

struct trial {
    const struct kind *kind;
    uint64_t chance;      /* the state that it was drawn from */
    double second, metre; /* units: powers of ten */
    double drawn[16];     /* the texts' numbers */
    char text[TEXT], judged[4 * TEXT];
    char damping[TEXT], force[TEXT], by_q[TEXT];
    char start[2][32], output[NUMBERS][48];
    double times[TIMES + 1], a, q, tolerance;
    size_t side;  /* of the grid of points, of which one is judged */
    double width; /* its last a and q, as a share of the first ones */
};

/* A kind's text in units, up to its end or |. Its numbers are those from `count` on; returns the
 * next one. */
static size_t write_text(struct trial *t, const char *text, size_t count, char *out)
{
    size_t n = 0;
    for (const char *p = text; *p != '\0' && *p != '|' && n < TEXT; p++) {
        size_t left = TEXT - n;
        double range[2];
        int used;
        if (*p == 'T')
            n += (size_t)snprintf(out + n, left, "(t/%.17g)", t->second);
        else if (*p == 'Z')
            n += (size_t)snprintf(out + n, left, "(z/%.17g)", t->metre);
        else if (*p == 'V')
            n += (size_t)snprintf(out + n, left, "(dz/%.17g)", t->metre / t->second);
        else if (*p == 'A' || *p == 'Q')
            n += (size_t)snprintf(out + n, left, "%c", *p == 'A' ? 'a' : 'q');
        else if (sscanf(p, "[%lf %lf]%n", &range[0], &range[1], &used) == 2) {
            if (t->drawn[count] == 0)
                t->drawn[count] = number(range);
            n += (size_t)snprintf(out + n, left, "%.6g", t->drawn[count++]);
            p += used - 1;
        } else
            n += (size_t)snprintf(out + n, left, "%c", *p);
    }
    out[n] = '\0';
    return count;
}

/* Force and damping of Hill's form, after the `count` numbers of w. */
static void write_force(struct trial *t, const struct kind *k, size_t count)
{
    double unit = t->metre / t->second / t->second;
    char text[TEXT];
    count = write_text(t, k->force != NULL ? k->force : "0", count, text);
    snprintf(t->force, sizeof t->force, "%.17g*(%.900s)", unit, text);
    count = write_text(t, k->by_q != NULL ? k->by_q : "0", count, text);
    snprintf(t->by_q, sizeof t->by_q, "%.17g*(%.900s)", t->metre, text);
    write_text(t, k->damping, count, text);
    snprintf(t->damping, sizeof t->damping, "%.17g*(%.900s)", 1 / t->second, text);
    size_t n = strlen(t->judged);
    snprintf(t->judged + n, sizeof t->judged - n, " - %s*dz + %s + q*%s", t->damping, t->force,
             t->by_q);
}

static void draw_trial(struct trial *t, const struct kind *k)
{
    static const double units[] = {1, 1, 1e-3, 1e-8, 1e-15, 1e3, 1e8};
    static const double tolerances[] = {1e-6, 1e-9, 1e-9, 1e-11};
    char text[TEXT];
    *t = (struct trial){.kind = k, .chance = state, .side = 1, .width = 1};
    t->second = units[(int)draw(k->family == UNITS ? 2 : 0, 7)];
    t->metre = units[(int)draw(k->family == UNITS ? 2 : 0, 7)];
    t->tolerance = tolerances[(int)draw(0, 4)];
    t->a = number(k->a);
    t->q = number(k->q);
    for (int i = 0; i < 2; i++)
        snprintf(t->start[i], sizeof t->start[i], "%.17g",
                 t->metre / (i == 0 ? 1 : t->second) * number(k->start[i]));
    double last = t->second * number(k->last), share[] = {0.1, 0.3, 0.6, 1};
    for (int i = 0; i < TIMES; i++)
        t->times[i + 1] = last * (i + 1 < TIMES ? share[i] * draw(0.8, 1.2) : 1);
    for (int i = 0; i < NUMBERS; i++)
        snprintf(t->output[i], sizeof t->output[i], "%s(%.17g)", i % 2 == 0 ? "z" : "dz",
                 t->times[i / 2 + 1]);
    const char *other = strchr(k->text, '|');
    if (k->form == GENERAL && t->chance % 16 == 15) { /* steps are chosen by many points */
        t->side = 32;
        t->width = 0.3;
    }
    if (k->form != HILL) {
        double unit = t->metre / t->second / t->second;
        write_text(t, k->text, 0, text);
        snprintf(t->text, sizeof t->text, "%.17g*(%.900s)", unit, text);
        write_text(t, other != NULL ? other + 1 : k->text, 0, text);
        snprintf(t->judged, sizeof t->judged, "%.17g*(%s)", unit, text);
    } else {
        t->a /= t->second * t->second;
        t->q /= t->second * t->second;
        t->side = draw(0, 1) < 0.5 ? 1 : 40;
        t->width = t->side > 1 ? 1.05 : 1;
        size_t count = write_text(t, k->text, 0, t->text);
        write_text(t, other != NULL ? other + 1 : k->text, 0, text);
        snprintf(t->judged, sizeof t->judged, "-(a + q*(%s))*z", text);
        if (k->damping != NULL)
            write_force(t, k, count);
    }
}

/* A job file of it, on one line. */
static void show_trial(const struct trial *t, double a, double q)
{
    if (t->kind->form != HILL)
        fprintf(stderr, "{\"z\": {\"ddz\": \"%s\", ", t->text);
    else
        fprintf(stderr, "{\"w\": {\"is\": \"%s\", \"t\": [0, %.17g]}, \"z\": {", t->text,
                t->times[TIMES]);
    if (t->kind->damping != NULL)
        fprintf(stderr, "\"ddz\": \"-(a + q*w)*z - %s*dz + %s + q*%s\", ", t->damping, t->force,
                t->by_q);
    fprintf(stderr, "\"start\": [%s, %s], \"t\": [0", t->start[0], t->start[1]);
    for (int i = 1; i <= TIMES; i++)
        fprintf(stderr, ", %.17g", t->times[i]);
    fprintf(stderr, "]}, \"grid\": {\"q\": ");
    if (t->side > 1)
        fprintf(stderr,
                "{\"from\": %.17g, \"to\": %.17g, \"count\": %zu}, \"a\": {\"from\": %.17g, "
                "\"to\": %.17g, \"count\": %zu}",
                t->q, t->width * t->q, t->side, t->a, t->width * t->a, t->side);
    else
        fprintf(stderr, "[%.17g], \"a\": [%.17g]", q, a);
    fprintf(stderr, "}, \"output\": {\"z\": \"%s\", \"dz\": \"%s\"}, \"tolerance\": %g}\n",
            t->output[NUMBERS - 2], t->output[NUMBERS - 1], t->tolerance);
}

/* z as a background, into the arrays of a job with one point. */
static void solve_background(const struct trial *t, struct solver_job *j)
{
    static const char *const names[] = {"t", "z", "dz"};
    const struct expr_name own[] = {{.name = "a", .value = t->a}, {.name = "q", .value = t->q}};
    const struct expr_scope scope = {.variables = names, .variable_count = 3, .names = {own, 2}};
    const char *const texts[] = {"dz", t->text};
    struct y_solution y = {.count = 2, .names = {"z", "dz"}};
    struct expr *rates[Y_VARIABLES_MAX];
    struct gauss gauss;
    struct breaks breaks;
    struct y_system system = {.gauss = &gauss, .to = t->times[TIMES], .breaks = &breaks};
    gauss_init(&gauss, GAUSS_MAX);
    breaks_init(&breaks, NULL, 0);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(expr_compile(texts[i], &scope, &rates[i], NULL), 0);
        system.rates[i] = term_create(&rates[i]->graph, rates[i]->root);
        system.start[i] = atof(t->start[i]);
        struct function rate = {.term = system.rates[i], .solution = &y};
        breaks_find(&breaks, &rate, &gauss, 0, system.to, NULL);
    }
    struct err err;
    int rc = y_system_build(&y, &system, &err);
    if (rc != 0)
        fprintf(stderr, "%s\n", err.text);
    j->status = malloc(1);
    j->status[0] = rc == 0 ? POINT_DONE : POINT_FAILED;
    for (int i = 0; i < NUMBERS; i++) {
        const struct curve *c = &y.curves[i % 2];
        double at = t->times[i / 2 + 1];
        j->field[i] = calloc(1, sizeof(double));
        j->error[i] = calloc(1, sizeof(float));
        if (rc != 0)
            continue;
        const struct segment *s = &c->segments[curve_find(c, at, 0)];
        j->field[i][0] = curve_eval(c, curve_find(c, at, 0), at);
        j->error[i][0] = (float)fmax(s->error + 16 * U * s->bound, 0x1p-149); /* at an end */
    }
    for (int i = 0; i < 2; i++) {
        term_destroy(system.rates[i]);
        expr_destroy(rates[i]);
    }
    y_solution_fini(&y);
    breaks_fini(&breaks);
}

static void solve_trial(struct trial *t, struct solver_job *j)
{
    int is_hill = t->kind->form == HILL;
    job_init(j, t->q, t->width * t->q, t->side, t->a, t->width * t->a, t->side);
    if (t->kind->form == BACKGROUND) {
        solve_background(t, j);
        return;
    }
    for (int i = 0; i < NUMBERS; i++)
        j->outputs[i] = (struct output_text){t->output[i], t->output[i]};
    j->spec.w = is_hill ? t->text : "0";
    j->spec.ddz = is_hill ? NULL : t->text;
    if (t->kind->damping != NULL) {
        j->spec.damping = t->damping;
        j->spec.force[FORCE_ALONE] = t->kind->force != NULL ? t->force : NULL;
        j->spec.force[FORCE_BY_Q] = t->kind->by_q != NULL ? t->by_q : NULL;
    }
    j->spec.w_to = t->times[TIMES];
    j->spec.z_start[0] = t->start[0];
    j->spec.z_start[1] = t->start[1];
    j->spec.times = t->times;
    j->spec.time_count = TIMES + 1;
    j->spec.output_count = NUMBERS;
    j->spec.tolerance = t->tolerance;
    job_run(j);
}

/* ---- judgement ---- */

struct tally {
    long numbers, uncovered, infinite, failed;
    double *sharpness; /* stated over true errors, */
    double least;      /* and the least of it beyond rounding */
    double margin;     /* stated errors cover so many times the true ones */
};

static void judge_number(struct tally *sum, const struct trial *t, const struct solver_job *j,
                         size_t point, int i, const struct reference_answer *truth)
{
    double right = (double)truth->state[i / 2][i % 2], doubt = truth->doubt[i / 2][i % 2];
    double value = j->field[i][point], stated = (double)j->error[i][point];
    double error = value == right ? 0 : fabs(value - right); /* both may have overflowed */
    double size = truth->largest[i / 2][i % 2];
    if (!(doubt <= 0.1 * stated + 2 * U * fabs(right))) /* the reference knows no more */
        return;
    sum->sharpness[sum->numbers++] =
        stated / fmax(error, 1e-3 * t->tolerance * size + FLT_TRUE_MIN);
    if (error > doubt + 8 * U * fabs(right))
        sum->least = fmin(sum->least, stated / error);
    int is_infinite = !isfinite(stated) && fabs(right) < 1e30; /* else it does not fit a float */
    int is_covered = error * sum->margin <= stated + doubt + 2 * U * fabs(right) + NOTHING;
    sum->infinite += is_infinite;
    if (is_covered && (!is_infinite || getenv("JUDGE_SHOW") == NULL))
        return;
    sum->uncovered += !is_covered;
    fprintf(stderr,
            "%s: %s = %.17g, not %.17g (+- %.2g): off by %.3g, stated %.3g, chance %#" PRIx64
            ", of ",
            t->kind->name, t->output[i], value, right, doubt, error, stated, t->chance);
    show_trial(t, j->a[point % t->side], j->q[point / t->side]);
}

static void judge_trial(struct tally *sum, const struct kind *k)
{
    struct trial t;
    struct solver_job j;
    draw_trial(&t, k);
    solve_trial(&t, &j);
    size_t point = (size_t)draw(0, (double)(t.side * t.side));
    struct expr *e = reference_compile(t.judged);
    struct reference_point p = {.a = j.a[point % t.side],
                                .q = j.q[point / t.side],
                                .start = {atof(t.start[0]), atof(t.start[1])},
                                .longest = k->longest * t.second};
    for (int i = 0; i < TIMES; i++)
        p.time[i] = t.times[i + 1];
    if (k->has_pulse) {
        p.pulse_at = t.drawn[0] * t.second;
        p.pulse_width = t.drawn[1] * t.second;
    }
    struct reference_answer truth = reference_solve(e, &p);
    expr_destroy(e);
    if (j.status[point] == POINT_FAILED && truth.reached == TIMES) {
        sum->failed++;
        fprintf(stderr, "%s: failed: chance %#" PRIx64 ", of ", k->name, t.chance);
        show_trial(&t, p.a, p.q);
    }
    for (int i = 0; i < 2 * truth.reached && j.status[point] != POINT_FAILED; i++)
        judge_number(sum, &t, &j, point, i, &truth);
    job_fini(&j);
}

static int by_size(const void *x, const void *y)
{
    double a = *(const double *)x, b = *(const double *)y;
    return (a > b) - (a < b);
}

/* How many jobs of a kind are solved. */
static long count_jobs(const struct kind *k)
{
    long numbers = setting("JUDGE_NUMBERS", 0), kinds_of_family = 0;
    for (size_t i = 0; i < kind_count; i++)
        kinds_of_family += kinds[i].family == k->family;
    return numbers > 0 ? numbers / NUMBERS / kinds_of_family + 1 : setting("JUDGE_JOBS", JOBS);
}

static void add_tally(struct tally *sum, const struct tally *t)
{
    size_t count = (size_t)(sum->numbers + t->numbers);
    sum->sharpness = realloc(sum->sharpness, (count + 1) * sizeof(double));
    memcpy(sum->sharpness + sum->numbers, t->sharpness, (size_t)t->numbers * sizeof(double));
    sum->least = sum->numbers > 0 ? fmin(sum->least, t->least) : t->least;
    sum->numbers += t->numbers;
    sum->uncovered += t->uncovered;
    sum->infinite += t->infinite;
    sum->failed += t->failed;
}

static double show_tally(struct tally *t, const char *name, const char *form)
{
    double median = NAN;
    qsort(t->sharpness, (size_t)t->numbers, sizeof(double), by_size);
    if (t->numbers > 0)
        median = t->sharpness[t->numbers / 2];
    if (getenv("JUDGE_SHOW") != NULL || getenv("JUDGE_NUMBERS") != NULL)
        fprintf(stderr,
                "%-24s %-8s %7ld numbers, %ld uncovered, %ld infinite, %ld points failed; %s %.3g "
                "(%.3g)\n",
                name, form, t->numbers, t->uncovered, t->infinite, t->failed,
                "median (least) of stated / true", median, t->least);
    return median;
}

static struct tally families[FAMILIES][2]; /* general equations, Hill's form */

static void test_kind(void **arg)
{
    const struct kind *k = *arg;
    long jobs = count_jobs(k);
    const char *margin = getenv("JUDGE_MARGIN");
    struct tally sum = {.sharpness = malloc((size_t)jobs * NUMBERS * sizeof(double)),
                        .least = INFINITY,
                        .margin = margin != NULL ? atof(margin) : 1};
    state = (uint64_t)setting("JUDGE_SEED", 1) * 0x9e3779b97f4a7c15u + (uint64_t)(k - kinds);
    const char *chance = getenv("JUDGE_CHANCE");
    if (chance != NULL)
        state = strtoull(chance, NULL, 0);
    for (long i = 0; i < (chance != NULL ? 1 : jobs); i++)
        judge_trial(&sum, k);
    show_tally(&sum, k->name, "");
    add_tally(&families[k->family][k->form == HILL], &sum);
    free(sum.sharpness);
    assert_true(chance != NULL || 2 * sum.numbers > jobs * NUMBERS);
    assert_int_equal(sum.uncovered, 0);
    assert_int_equal(sum.failed, 0);
}

/* What is promised of each family as a whole; its kinds have been judged before. */
static void test_family(void **arg)
{
    static const char *const forms[] = {"general", "Hill"};
    static const double limits[] = {1000, 100}; /* of the median of stated over true errors */
    struct tally *t = *arg;
    for (int i = 0; i < 2; i++) {
        if (t[i].numbers == 0)
            continue;
        double median = show_tally(&t[i], family_names[(t - families[0]) / 2], forms[i]);
        assert_false(median > limits[i]);
        assert_true(10000 * t[i].infinite <= t[i].numbers);
        free(t[i].sharpness);
    }
}

/* Jobs that the judge found wanting, and that are right since: their kinds and chances. */
static const struct {
    const char *kind;
    uint64_t chance;
} found[] = {
    {"background: triangle", 0xaa10c7911a4a6c71},
    {"background: narrow pulse", 0x210a027d9575a186},
    {"background: floor", 0x7e96a12bfee08890},
    {"background: floor", 0x956b229f8a7aca94},
    {"background: floor", 0x3eb9dc8d6fcbed7d},
    {"background: relay", 0x9e8d9240f68e7ead},
    {"slide", 0x8733c874286e77a2},
    {"belt", 0x5ecf16f6fd6dd135},
    {"belt", 0xacebcb7207f70376},
    {"belt", 0x4ef07228d6593346},
    {"belt", 0x777492d7a490cfcd},
    {"Hill: fast", 0x7bd2adf7061c4909},
    {"Hill: fast", 0x8977f4c155b65f3a},
    {"Hill: fast", 0xf8b37b9e82fe34c9},
    {"Hill: fast", 0x910222a060c76f74},
    {"Hill: pulse", 0x5142ef4fa0be53b3},
    {"Hill: rectified", 0xdd56145f4f1cfd8d},
    {"Hill: smooth", 0xb5ad527bdf71f167},
    {"Hill: weak drive", 0x430739d0041b2a37},
    {"Hill: window", 0x1a8db355146cb5b},
    {"forced: pulse", 0xda670b076a41ec93},
    {"forced: pulse", 0xedefbbe54b9fec95},
    {"forced: pulse", 0x37134680720aaa28},
    {"Hertz", 0x9436c40f2c73845c},
    {"growth", 0xd97bd7beb889d71f},
    {"SI: growth", 0xbf16cd3441974bf},
    {"barrier", 0xbae130fbd8d3396f},
    {"Hill: tiny", 0x6753e98ca3972f2c},
    {"Hill: fast", 0xae2ad7719b5e49a3},
    {"Hill: fast", 0x31478c15e30d80aa},
};

static void test_found(void **arg)
{
    double sharpness[NUMBERS];
    (void)arg;
    for (size_t i = 0; i < sizeof found / sizeof *found; i++)
        for (size_t k = 0; k < kind_count; k++) {
            struct tally sum = {.sharpness = sharpness, .margin = 1};
            if (strcmp(kinds[k].name, found[i].kind) != 0)
                continue;
            state = found[i].chance;
            judge_trial(&sum, &kinds[k]);
            assert_int_equal(sum.uncovered + sum.infinite + sum.failed, 0);
        }
}

static void list_kinds(void)
{
    kind_count = sizeof drawn / sizeof *drawn;
    memcpy(kinds, drawn, sizeof drawn);
    for (size_t i = 0; i < sizeof drawn / sizeof *drawn; i++) {
        char name[64];
        if (drawn[i].form != GENERAL || drawn[i].no_background)
            continue;
        snprintf(name, sizeof name, "background: %s", drawn[i].name);
        kinds[kind_count] = drawn[i];
        kinds[kind_count].name = strdup(name);
        kinds[kind_count++].form = BACKGROUND;
    }
}

int main(void)
{
    struct CMUnitTest tests[KINDS_MOST + FAMILIES + 1] = {cmocka_unit_test(test_found)};
    const char *only = getenv("JUDGE_KIND");
    size_t count = 1;
    list_kinds();
    for (size_t i = 0; i < kind_count; i++)
        if (only == NULL || strstr(kinds[i].name, only) != NULL)
            tests[count++] = (struct CMUnitTest){
                .name = kinds[i].name, .test_func = test_kind, .initial_state = &kinds[i]};
    for (size_t i = 0; i < FAMILIES; i++)
        tests[count++] = (struct CMUnitTest){
            .name = family_names[i], .test_func = test_family, .initial_state = families[i]};
    return _cmocka_run_group_tests("judge", tests, count, NULL, NULL);
}
