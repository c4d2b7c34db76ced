"""The Taylor method joins decaying doses into one exponential, and keeps their values."""

import unittest

import hillsweep as hs
import numpy as np
from all_methods import solve
from true_values import assert_all_done

# The times are unsorted. Two coincide, one precedes the start, and one follows the end.
TIMES = np.array([0, 3.1, 0.7, 2, 2, -1.5, 4.4, 5, 6.25, 7, 7.9, 9.5, 8.3, 12])
AMOUNTS = 1 + 2 * np.cos(np.arange(TIMES.size))
RATES = np.array([-0.3, 0, 0.01, 2.5])
END = 10
DOSE = "where(t >= T[j], D[j]*exp(-k*(t - T[j])), 0)"


def make_job(dose=DOSE, rate="u - x", **let):
    let |= {"T": TIMES, "D": AMOUNTS, "u": f"sum({dose}, j)"}
    job = {"equations": f"x' = {rate}", "let": let, "index": {"j": TIMES.size}}
    return job | {"start": {"x": 0}, "t": END, "output": {"F": "x(end)"}}


def find_true(k, lag=0):
    """Returns x(END) for x' = u - x. The arguments may be complex, for derivatives."""
    times, amounts, k = TIMES[:-1] + lag, AMOUNTS[:-1], np.asarray(k)[..., None]
    first = np.where(times.real > 0, times, 0)
    responses = np.exp(-k * (END - times)) - np.exp(-k * (first - times) - (END - first))
    return np.sum(amounts * responses / (1 - k), axis=-1)


class DecayingDoses(unittest.TestCase):
    def test_spellings(self):
        for dose in (
            DOSE,
            "D[j]*step(t - T[j])*exp(-k*(t - T[j]))",
            "exp((T[j] - t)*k)*(t > T[j])*D[j]",
        ):
            with self.subTest(dose):
                chart = solve(make_job(dose) | {"grid": {"k": RATES}})
                assert_all_done(chart, find_true(RATES), 1e-6, rtol=1e-14)
                assert_all_done(solve(make_job(dose, k=2.5)), find_true(2.5), 1e-8, rtol=1e-14)

    def test_a_python_loop(self):
        def find_rate(t, x, k):
            rate = -x
            for time, amount in sorted(zip(TIMES, AMOUNTS, strict=True)):
                if t > time:
                    rate = rate + amount * np.exp(-k * (t - time))
            return rate

        chart = solve(find_rate, start={"x": 0}, t=END, k=RATES, output="x(end)")
        assert_all_done(chart, find_true(RATES), 1e-6, rtol=1e-14)

    def test_future_doses_do_not_overflow(self):
        job = make_job("step(t - T[j])*exp(-k*(t - T[j]))", "k*u", k=500)
        assert_all_done(hs.solve(job | {"t": [-20, 20], "solver": "taylor"}), TIMES.size, 1e-7)

    def test_the_rounding_of_late_times_does_not_accumulate(self):
        dose = "step(t - c)*exp(-0.3*(t - c))".replace("c", "(60000 + j/10)")
        job = {"index": {"j": 200}, "start": {"x": 0}, "t": [60000, 60021], "output": "x(end)"}
        true = np.sum(1 - np.exp(-0.3 * (21 - np.arange(200) / 10))) / 0.3
        assert_all_done(hs.solve(f"x' = sum({dose}, j)", **job), true, 1e-7, rtol=1e-14)

    def test_the_logarithm_of_a_sum_that_underflows(self):
        job = make_job("step(t - T[j])*exp(-3*(t - T[j]))", "log(u)") | {"t": [20, 620]}
        true = 600 * (np.log(np.exp(3 * TIMES).sum()) - 3 * 320)
        assert_all_done(hs.solve(job), true, 1e-3, rtol=1e-14)

    def test_a_divisor_that_starts_at_zero(self):
        sums = [f"sum(where(t >= j, exp(-{k}*(t - j)), 0), j)" for k in (1, 5)]
        job = make_job() | {"let": {"u": " - ".join(sums)}}
        inverse, plain = (
            hs.solve(job | {"equations": f"x' = {effect} - x"})
            for effect in ("1/(1 + (1/u)^2)", "u^2/(1 + u^2)")
        )
        assert_all_done(inverse, plain["F"], 1e-8, slack=plain.error["F"])

    def test_derivatives(self):
        delayed = DOSE.replace("T[j]", "(T[j] + lag)")
        for name, value, job, true in (
            ("k", 2.5, make_job(), find_true(2.5 + 1e-30j).imag * 1e30),
            ("a", 0, make_job("a*" + DOSE, k=2.5), find_true(2.5)),
            ("lag", 0.2, make_job(delayed, k=2.5), find_true(2.5, 0.2 + 1e-30j).imag * 1e30),
        ):
            with self.subTest(name):
                chart = solve(job | {"grid": {name: [value]}, "output": f"diff(x(end), {name})"})
                assert_all_done(chart, true, 1e-7, rtol=1e-13)
                curve = hs.plan(job | {"solver": "taylor"}).curve(
                    t=[END], wrt=name, **{name: value}
                )
                np.testing.assert_allclose(curve.jacobian["x"], true, rtol=1e-6)


if __name__ == "__main__":
    unittest.main()
