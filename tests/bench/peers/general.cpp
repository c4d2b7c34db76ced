// Peers of general equations, as their own users would program them, for tests/bench/general:
//
//   general heyoka|boost|cvode TOLERANCE ... < points
//
// z'' = DDZ(t, z, dz, a, q) from z = Z0, z' = DZ0 to LAST, all four given to the compiler. Reads
// lines "q a", prints a line for each tolerance: processor time of a point in us, then z(LAST) of
// each. What is compiled while it runs is compiled before the clock starts.
//
// heyoka has fast_math, and the batch size and stack position that are fastest in a short trial.
// heyoka_tuning.py explains the stack position.
#include <algorithm>
#include <alloca.h>
#include <array>
#include <boost/numeric/odeint.hpp>
#include <cmath>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <cvode/cvode.h>
#include <heyoka/heyoka.hpp>
#include <nvector/nvector_serial.h>
#include <string>
#include <sunnonlinsol/sunnonlinsol_fixedpoint.h>
#include <vector>

constexpr int RUNS = 3; // as for hillsweep; the shortest counts
constexpr std::size_t TRIAL_ROUNDS = 5, TRIAL_BLOCKS = 8;
constexpr std::size_t BLOCK_POINTS = 32; // neighbours, which share batches
constexpr std::size_t LINE_BYTES = 64, STACK_ALIGNMENT = 16;

struct point {
    double q, a, z;
};

static double sign(double x)
{
    return (x > 0) - (x < 0);
}

static heyoka::expression sign(const heyoka::expression &x)
{
    return heyoka::select(heyoka::gt(x, heyoka::expression{0.}), heyoka::expression{1.},
                          heyoka::expression{-1.});
}

// heyoka has a cheaper recurrence for a square than for a product.
template <typename Value> static Value square(const Value &x)
{
    using std::pow;
    return pow(x, 2.0);
}

template <typename Time, typename Value, typename Parameter>
auto ddz(const Time &t, const Value &z, const Value &dz, const Parameter &a, const Parameter &q)
{
    using std::cos, std::sin;
    (void)t, (void)dz, (void)a, (void)q;
    return DDZ;
}

static std::array<double, 2> start(double a, double q)
{
    (void)a, (void)q;
    return {Z0, DZ0};
}

static double now_us()
{
    timespec t;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
    return 1e6 * (double)t.tv_sec + 1e-3 * (double)t.tv_nsec;
}

using batch_integrator = heyoka::taylor_adaptive_batch<double>;

static batch_integrator make_heyoka(std::uint32_t width, double tolerance)
{
    const auto [z, dz] = heyoka::make_vars("z", "dz");
    const auto rate = ddz(heyoka::time, z, dz, heyoka::par[1], heyoka::par[0]);
    return batch_integrator{{heyoka::prime(z) = dz, heyoka::prime(dz) = rate},
                            std::vector<double>(2 * width, 0.1),
                            width,
                            heyoka::kw::tol = tolerance,
                            heyoka::kw::fast_math = true};
}

[[gnu::noipa]] static std::uintptr_t read_stack_pointer()
{
    return reinterpret_cast<std::uintptr_t>(__builtin_frame_address(0));
}

// Runs at a stack position, whatever the position of the caller is. A single copy of this function
// keeps the distance between that position and heyoka's frames the same for all callers.
[[gnu::noipa]] static double run_heyoka(batch_integrator &integrator, std::size_t position,
                                        std::vector<point> &points)
{
    void *volatile padding = alloca(LINE_BYTES + (read_stack_pointer() - position) % LINE_BYTES);
    (void)padding;
    const std::size_t width = integrator.get_batch_size();
    const std::vector<double> last(width, LAST);
    const bool has_a = integrator.get_pars().size() > width; // else only the start may depend on it
    const double begun = now_us();
    for (std::size_t at = 0; at < points.size(); at += width) {
        integrator.set_time(0.);
        for (std::size_t i = 0; i < width; i++) {
            const point &p = points[std::min(at + i, points.size() - 1)];
            const auto state = start(p.a, p.q);
            integrator.get_state_data()[i] = state[0];
            integrator.get_state_data()[width + i] = state[1];
            integrator.get_pars_data()[i] = p.q;
            if (has_a)
                integrator.get_pars_data()[width + i] = p.a;
        }
        integrator.propagate_until(last);
        for (std::size_t i = 0; i < width && at + i < points.size(); i++)
            points[at + i].z = integrator.get_state()[i];
    }
    return now_us() - begun;
}

static std::vector<point> take_sample(const std::vector<point> &points)
{
    const std::size_t stride = points.size() / BLOCK_POINTS / TRIAL_BLOCKS + 1;
    std::vector<point> sample;
    for (std::size_t i = 0; i < points.size(); i++)
        if (i / BLOCK_POINTS % stride == 0)
            sample.push_back(points[i]);
    return sample;
}

struct candidate {
    batch_integrator *integrator;
    std::size_t position;
    std::array<double, TRIAL_ROUNDS> shares; // of the time of each round
};

// Returns the fastest of the integrators, at its fastest stack position.
static candidate tune(std::vector<batch_integrator> &integrators, std::vector<point> sample)
{
    std::vector<candidate> candidates;
    for (batch_integrator &integrator : integrators)
        for (std::size_t position = 0; position < LINE_BYTES; position += STACK_ALIGNMENT)
            candidates.push_back({&integrator, position, {}});
    for (std::size_t round = 0; round < TRIAL_ROUNDS; round++) {
        double total_us = 0;
        for (candidate &c : candidates)
            total_us += c.shares[round] = run_heyoka(*c.integrator, c.position, sample);
        for (candidate &c : candidates)
            c.shares[round] /= total_us; // the machine's speed varies between rounds
    }
    return std::ranges::min(candidates, {}, [](candidate c) {
        std::ranges::sort(c.shares);
        return c.shares[TRIAL_ROUNDS / 2];
    });
}

// The fastest batch size, of one to eight vectors.
static std::uint32_t choose_width(const std::vector<point> &points)
{
    const auto vector = heyoka::recommended_simd_size<double>();
    std::vector<batch_integrator> integrators;
    for (std::uint32_t width = vector; width <= 8 * vector; width *= 2)
        integrators.push_back(make_heyoka(width, 1e-10));
    return tune(integrators, take_sample(points)).integrator->get_batch_size();
}

// Each tolerance has its own code, and so its own best position.
static double by_heyoka(std::vector<point> &points, double tolerance)
{
    static const std::uint32_t width = choose_width(points);
    std::vector<batch_integrator> integrators{make_heyoka(width, tolerance)};
    const candidate fastest = tune(integrators, take_sample(points));
    return run_heyoka(*fastest.integrator, fastest.position, points);
}

static double by_boost(std::vector<point> &points, double tolerance)
{
    using namespace boost::numeric::odeint;
    using state = std::array<double, 2>;
    const double begun = now_us();
    for (point &p : points) {
        state x = start(p.a, p.q);
        auto stepper = make_controlled<runge_kutta_fehlberg78<state>>(tolerance, tolerance);
        auto equation = [&](const state &x, state &dx, double t) {
            dx[0] = x[1];
            dx[1] = ddz(t, x[0], x[1], p.a, p.q);
        };
        integrate_adaptive(stepper, equation, x, 0.0, LAST, 0.01);
        p.z = x[0];
    }
    return now_us() - begun;
}

static int equation(sunrealtype t, N_Vector u, N_Vector du, void *parameters)
{
    const point *p = static_cast<const point *>(parameters);
    const double *x = NV_DATA_S(u);
    NV_DATA_S(du)[0] = x[1];
    NV_DATA_S(du)[1] = ddz(t, x[0], x[1], p->a, p->q);
    return 0;
}

static double by_cvode(std::vector<point> &points, double tolerance)
{
    SUNContext context;
    SUNContext_Create(SUN_COMM_NULL, &context);
    N_Vector u = N_VNew_Serial(2, context);
    void *cvode = CVodeCreate(CV_ADAMS, context);
    SUNNonlinearSolver solver = SUNNonlinSol_FixedPoint(u, 0, context);
    CVodeInit(cvode, equation, 0, u);
    CVodeSStolerances(cvode, tolerance, tolerance);
    CVodeSetNonlinearSolver(cvode, solver);
    CVodeSetMaxNumSteps(cvode, 1000000);
    const double begun = now_us();
    for (point &p : points) {
        const auto state = start(p.a, p.q);
        sunrealtype t;
        NV_Ith_S(u, 0) = state[0];
        NV_Ith_S(u, 1) = state[1];
        CVodeSetUserData(cvode, &p);
        CVodeReInit(cvode, 0, u);
        CVodeSetStopTime(cvode, LAST);
        p.z = CVode(cvode, LAST, u, &t, CV_NORMAL) < 0 ? NAN : NV_Ith_S(u, 0);
    }
    const double spent = now_us() - begun;
    N_VDestroy(u);
    CVodeFree(&cvode);
    SUNNonlinSolFree(solver);
    SUNContext_Free(&context);
    return spent;
}

int main(int argc, char **argv)
{
    std::vector<point> points;
    point p = {};
    if (argc < 3)
        return 2;
    while (std::scanf("%lf %lf", &p.q, &p.a) == 2)
        points.push_back(p);
    const std::string name = argv[1];
    auto *solve = name == "heyoka" ? by_heyoka : name == "boost" ? by_boost : by_cvode;
    for (int i = 2; i < argc; i++) {
        double us = INFINITY;
        for (int run = 0; run < RUNS; run++)
            us = std::min(us, solve(points, std::atof(argv[i])));
        std::printf("%.6g", us / (double)points.size());
        for (const point &x : points)
            std::printf(" %.17g", x.z);
        std::printf("\n");
        std::fflush(stdout);
    }
}
