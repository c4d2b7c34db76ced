/* Makes the tables of backgrounds in binary128: gcc -O2 -std=gnu23 make.c -lquadmath -lm, then
 * ./a.out > background.txt and ./a.out preheating > preheating.txt (a minute).
 *
 * Steps of 1/32 by the extrapolated midpoint rule (Hairer, Norsett, Wanner, Solving ODEs I, II.9),
 * order 26. Where a right side depends on which side of zero something is, a step that crosses it
 * is cut there, to 1e-30. */
#include <quadmath.h>
#include <stdio.h>

typedef __float128 quad;

enum { MOST = 6, LEVELS = 13 };

struct system {
    const char *name;
    int count;
    double start[MOST];
    void (*rate)(quad t, const quad *x, int side, quad *out);
    quad (*crossed)(quad t, const quad *x); /* what changes its sign; NULL: nothing */
    double times[4];
};

static void pendulum(quad t, const quad *x, int side, quad *out)
{
    (void)t, (void)side;
    out[0] = x[1];
    out[1] = -sinq(x[0]);
}

/* Two constants that only multiply: their roundings add up over time. */
static void forced(quad t, const quad *x, int side, quad *out)
{
    (void)side;
    out[0] = x[1];
    out[1] = -(quad)0.3 * x[1] - x[0] * x[0] * x[0] + (quad)0.5 * cosq((quad)1.7 * t);
}

static void expanding(quad t, const quad *x, int side, quad *out)
{
    quad h = sqrtq((x[1] * x[1] + x[0] * x[0]) / 6);
    (void)t, (void)side;
    out[0] = x[1];
    out[1] = -3 * h * x[1] - x[0];
    out[2] = h;
}

static void kepler(quad t, const quad *x, int side, quad *out)
{
    quad r = sqrtq(x[0] * x[0] + x[1] * x[1]);
    (void)t, (void)side;
    out[0] = x[2];
    out[1] = x[3];
    out[2] = -x[0] / (r * r * r);
    out[3] = -x[1] / (r * r * r);
}

/* A spring that is stiffer on one side. */
static void uneven(quad t, const quad *x, int side, quad *out)
{
    (void)t;
    out[0] = x[1];
    out[1] = -x[0] - (quad)0.5 * side * x[0];
}

/* Thrown from side to side by a force that jumps. */
static void thrown(quad t, const quad *x, int side, quad *out)
{
    (void)t;
    out[0] = x[1];
    out[1] = (quad)0.5 - 2 * (side > 0);
}

static quad position(quad t, const quad *x)
{
    (void)t;
    return x[0];
}

static const struct system systems[] = {
    {"small", 2, {0.01, 0}, pendulum, NULL, {1, 6, 50, 500}},
    {"pendulum", 2, {2, 0}, pendulum, NULL, {1, 6, 50, 500}},
    {"high", 2, {3.1, 0}, pendulum, NULL, {1, 6, 50, 500}},
    {"forced", 2, {1, 0}, forced, NULL, {1, 6, 50, 200}},
    {"expanding", 3, {1, 0, 0}, expanding, NULL, {1, 6, 50, 200}},
    {"kepler", 4, {0.4, 0, 0, 2}, kepler, NULL, {1, 6, 50, 100}},
    {"uneven", 2, {1, 0}, uneven, position, {1, 6, 50, 200}},
    {"thrown", 2, {1, 0}, thrown, position, {1, 6, 50, 200}},
};

static void midpoint(const struct system *s, quad t, const quad *x, int side, quad h, int n,
                     quad *out)
{
    quad before[MOST], now[MOST], f[MOST];
    s->rate(t, x, side, f);
    for (int i = 0; i < s->count; i++) {
        before[i] = x[i];
        now[i] = x[i] + h / n * f[i];
    }
    for (int k = 1; k < n; k++) {
        s->rate(t + h * k / n, now, side, f);
        for (int i = 0; i < s->count; i++) {
            quad next = before[i] + 2 * h / n * f[i];
            before[i] = now[i];
            now[i] = next;
        }
    }
    s->rate(t + h, now, side, f);
    for (int i = 0; i < s->count; i++)
        out[i] = (before[i] + now[i] + h / n * f[i]) / 2;
}

static void step(const struct system *s, quad t, const quad *x, int side, quad h, quad *out)
{
    quad table[LEVELS][MOST];
    for (int j = 0; j < LEVELS; j++) {
        midpoint(s, t, x, side, h, 2 * (j + 1), table[j]);
        for (int k = j - 1; k >= 0; k--) {
            quad ratio = (quad)(j + 1) / (k + 1);
            for (int i = 0; i < s->count; i++)
                table[k][i] =
                    table[k + 1][i] + (table[k + 1][i] - table[k][i]) / (ratio * ratio - 1);
        }
    }
    for (int i = 0; i < s->count; i++)
        out[i] = table[0][i];
}

static int side_of(const struct system *s, quad t, const quad *x)
{
    return s->crossed != NULL && s->crossed(t, x) >= 0;
}

/* How much of the step lies on its first side. */
static quad cut(const struct system *s, quad t, const quad *x, int side, quad h)
{
    quad from = 0, to = h, next[MOST];
    while (to - from > 1e-32Q) {
        quad middle = (from + to) / 2;
        step(s, t, x, side, middle, next);
        if (side_of(s, t + middle, next) == side)
            from = middle;
        else
            to = middle;
    }
    return to;
}

static void solve(const struct system *s, double to, int parts, quad *x)
{
    quad t = 0, next[MOST];
    for (int i = 0; i < s->count; i++)
        x[i] = s->start[i];
    int side = side_of(s, 0, x);
    while (t < to) {
        quad h = fminq((quad)1 / parts, to - t);
        step(s, t, x, side, h, next);
        int crosses = side_of(s, t + h, next) != side;
        if (crosses) {
            h = cut(s, t, x, side, h);
            step(s, t, x, side, h, next);
        }
        side ^= crosses;
        t += h;
        for (int i = 0; i < s->count; i++)
            x[i] = next[i];
    }
}

/* ---- preheating after phi'' + sin(phi) = 0 ---- */

static double wave_number;

static void preheating(quad t, const quad *x, int side, quad *out)
{
    quad force = (quad)wave_number * wave_number + cosq(x[0]);
    (void)t, (void)side;
    out[0] = x[1];
    out[1] = -sinq(x[0]);
    out[2] = x[3];
    out[3] = -force * x[2];
    out[4] = x[5];
    out[5] = -force * x[4];
}

/* 4 K(sin(phi/2)), by the arithmetic-geometric mean. */
static quad find_period(quad phi)
{
    quad x = 1, y = cosq(phi / 2);
    for (int i = 0; i < 12; i++) {
        quad mean = (x + y) / 2;
        y = sqrtq(x * y);
        x = mean;
    }
    return 2 * M_PIq / x;
}

static void print_chart(void)
{
    static const double amplitudes[] = {0.1, 0.3, 0.6, 1, 1.3, 1.6, 2, 2.2, 2.4, 2.6, 2.8, 3, 3.1};
    static const double numbers[] = {0,   0.1, 0.2, 0.3,  0.4,  0.5, 0.6, 0.7,
                                     0.8, 0.9, 1,   1.05, 1.15, 1.3, 1.5, 2};
    puts("# phi(0), k, period, trace: z'' + (k^2 + cos(phi)) z = 0; IEEE binary128, by make.c");
    for (int i = 0; i < 13; i++)
        for (int j = 0; j < 16; j++) {
            struct system s = {"", 6, {amplitudes[i], 0, 1, 0, 0, 1}, preheating, NULL, {0}};
            quad x[MOST], t = 0, next[MOST], period = find_period(amplitudes[i]);
            char text[2][64];
            wave_number = numbers[j];
            for (int k = 0; k < 6; k++)
                x[k] = s.start[k];
            for (int n = 0; n < 256; n++, t += period / 256) {
                step(&s, t, x, 0, period / 256, next);
                for (int k = 0; k < 6; k++)
                    x[k] = next[k];
            }
            quadmath_snprintf(text[0], 64, "%.20Qe", period);
            quadmath_snprintf(text[1], 64, "%.20Qe", x[2] + x[5]);
            printf("%.17g %.17g %s %s\n", amplitudes[i], numbers[j], text[0], text[1]);
        }
}

int main(int argc, char **argv)
{
    (void)argv;
    if (argc > 1) {
        print_chart();
        return 0;
    }
    puts("# system, t, its variables; started at t = 0; IEEE binary128, by make.c");
    for (size_t k = 0; k < sizeof systems / sizeof *systems; k++)
        for (int j = 0; j < 4; j++) {
            const struct system *s = &systems[k];
            quad x[MOST], again[MOST], most = 0;
            solve(s, s->times[j], 32, x);
            solve(s, s->times[j], 48, again);
            printf("%s %g", s->name, s->times[j]);
            for (int i = 0; i < s->count; i++) {
                char text[64];
                quadmath_snprintf(text, sizeof text, "%.20Qe", x[i]);
                printf(" %s", text);
                most = fmaxq(most, fabsq(x[i] - again[i]));
            }
            puts("");
            if (most > 1e-24Q)
                fprintf(stderr, "%s at %g: off by %g\n", s->name, s->times[j], (double)most);
        }
    return 0;
}
