"""Calls of NumPy and SciPy in a Python function: they agree with SciPy's solvers, or are named."""

import unittest
import warnings

import hillsweep as hs
import library_idioms
import numpy as np
import scipy.sparse
from library_idioms import START, STENCIL, TIMES
from numpy.testing import assert_allclose, assert_array_equal
from scipy import linalg, ndimage, optimize, special
from scipy.integrate import solve_ivp

END = 0.3


def integrate(function, k, start=START):
    return solve_ivp(function, (0, END), start, args=(k,), rtol=1e-8, atol=1e-10).y[:, -1]


def solve(function, start=START, **keywords):
    job = {"start": {"y": start}, "t": END, "output": "y(end)", "tolerance": 1e-7} | keywords
    return hs.solve(function, threads=1, **job)


class Case(unittest.TestCase):
    def setUp(self):
        self.enterContext(warnings.catch_warnings())
        warnings.simplefilter("error", hs.JobWarning)
        warnings.simplefilter("ignore", PendingDeprecationWarning)  # of np.matrix

    def check(self, function, ks=(0.6, 0.9), start=START):
        true = [integrate(function, k, start) for k in ks]
        assert_allclose(solve(function, start, k=ks, output="y(end) + 0*k")["F"], true, 1e-5, 1e-5)

    def check_all(self, idioms):
        for name, function in idioms.items():
            with self.subTest(name):
                self.check(function)

    def assert_refused(self, function, words, hint="", **keywords):
        with self.assertRaisesRegex(hs.TraceError, words) as caught:
            solve(function, **{"k": [0.6, 0.9]} | keywords)
        self.assertEqual(caught.exception.file, __file__)
        self.assertIn(hint, caught.exception.hint)


class Idioms(Case):
    def test_linear_functions(self):
        self.check_all(library_idioms.LINEAR)

    def test_linear_systems(self):
        self.check_all(library_idioms.SOLVED)

    def test_sparse_matrices(self):
        self.check_all(library_idioms.SPARSE)

    def test_elementary_functions(self):
        self.check_all(library_idioms.ELEMENTARY)

    def test_searches(self):
        self.check_all(library_idioms.SEARCHES)

    def test_objects_made_in_the_function(self):
        self.check_all(library_idioms.OBJECTS)

    def test_functions_of_parameters(self):
        self.check_all(library_idioms.POINTWISE)

    def test_sorting_any_length(self):
        for n in range(1, 14):
            start = np.sin(np.arange(n) ** 2 + 1)
            chart = solve(lambda t, y: np.sort(y), start, output="y'(0)")
            assert_array_equal(chart["F"].ravel(), np.sort(start))

    def test_the_users_sparse_matrix_is_not_modified(self):
        matrix = STENCIL.copy()

        def rates(t, y, k):
            own = matrix.copy()
            own[0, 0] = k
            return own @ y

        self.check(rates)
        assert_array_equal(matrix.toarray(), STENCIL.toarray())

    def test_a_search_that_rests_on_a_level(self):
        def rates(t, y, k):
            return START[np.searchsorted(TIMES, k * t)] + START[TIMES.searchsorted(k * t, "right")]

        self.check(lambda t, y, k: rates(t, y, k) - y, (0, 1))

    def test_a_search_beyond_its_array_fails(self):
        def rates(t, y, k):
            return START[:2][np.searchsorted(TIMES, t + k)] - y

        with self.assertWarns(hs.PointsWarning):
            chart = solve(rates, k=[0.6, 0.1])
        assert_array_equal(np.isnan(chart["F"][:, 0]), [True, False])


class Verification(Case):
    def test_a_mass_matrix_from_rest(self):
        """The inverse has an element that is 0 except for rounding."""
        mass = 0.7 ** abs(np.subtract.outer(np.arange(3), np.arange(3)))
        force = np.array([3.0, 0, 0])
        self.check(
            lambda t, v, k: np.linalg.solve(mass, force * np.cos(k * t) - v), start=np.zeros(3)
        )

    def test_the_tails_of_a_pulse_in_an_fft(self):
        """The function's values there are rounding errors."""
        waves, start = np.fft.fftfreq(32), np.exp(-(np.linspace(-9, 9, 32) ** 2))

        def rates(t, y, k):
            return np.fft.ifft(np.fft.fft(y) * (waves * 0 - k)).real

        found = hs.odeint(rates, start, [0, END], (0.6,), tfirst=True, fallback=False)
        assert_allclose(found[-1], start * np.exp(-0.6 * END), 1e-6, 1e-9)

    def test_a_wrong_trace_of_a_linear_function(self):
        def rates(t, y, k):
            error = 1 if type(y) is np.ndarray else 1 + 1e-4
            return np.fft.ifft(np.fft.fft(y * error)).real * k

        self.assert_refused(rates, "do not match")

    def test_a_trace_that_is_right_only_for_one_value(self):
        def rates(t, y, k):
            return -y * (k if type(y) is np.ndarray else 1)

        self.assert_refused(rates, "do not match", k=[0.5, 1, 1.5])

    def test_options_that_make_a_function_nonlinear(self):
        def rates(t, y, k):
            return -y if y[0] < 1e9 else ndimage.laplace(y, output=int)  # no sample gets there

        self.assert_refused(rates, "laplace .* not a finite linear function")

    def test_assignments_to_the_data_of_a_sparse_matrix(self):
        def rates(t, y, k):
            matrix = scipy.sparse.eye(8, format="csr")
            if y[0] > 1e9:
                matrix.data[:] = k
            return matrix @ y

        self.assert_refused(rates, "read-only")


class Refusals(Case):
    def test_a_call_is_named_with_a_remedy(self):
        for function, name, hint in (
            (lambda t, y, k: special.j0(y), "j0", "CubicSpline"),
            (lambda t, y, k: np.linalg.eigvalsh(np.diag(y)), "eigvalsh", "constant matrix"),
            (lambda t, y, k: optimize.brentq(lambda x: x - y[0], -9, 9), "brentq", "Newton"),
            (lambda t, y, k: ndimage.median_filter(y, 3), "median_filter", "elementary"),
            (lambda t, y, k: ndimage.gaussian_filter(y, k), "gaussian_filter", "elementary"),
            (lambda t, y, k: np.argsort(y), "argsort", "np.sort"),
        ):
            with self.subTest(name):
                self.assert_refused(function, f"the function {name} ", hint)

    def test_a_large_matrix_that_varies(self):
        def rates(t, y, k):
            return linalg.solve(k + np.eye(60), y)

        self.assert_refused(rates, "too many entries", start=np.ones(60))


def decay(t, y, k, c=1):
    return -special.beta(k, c) * y


class FunctionsOfParameters(Case):
    def assert_decay(self, chart, k, c):
        assert_allclose(chart["F"][..., 0], START[0] * np.exp(-END * special.beta(k, c)), 1e-6)

    def test_axes_and_points(self):
        k, c = np.linspace(0.5, 3, 7), np.array([2, 0.5, 1])
        self.assert_decay(solve(decay, k=k, c=c), k[:, None], c)
        self.assert_decay(solve(decay, k=k, c=2), k, 2)
        self.assert_decay(solve(decay, points={"k": k, "c": k[::-1]}), k, k[::-1])
        self.assert_decay(solve(decay, k=k, points={"c": c}), k, c[:, None])
        axis = {"from": 0.1, "to": 10, "count": 5, "scale": "log"}
        self.assert_decay(solve(decay, k=axis), np.geomspace(0.1, 10, 5), 1)

    def test_a_point_without_a_value_fails(self):
        with self.assertWarns(hs.PointsWarning):
            chart = solve(decay, k=[0, 1, 2])
        assert_array_equal(np.isnan(chart["F"][:, 0]), [True, False, False])

    def test_the_stored_job_fails_for_other_values(self):
        with self.assertWarns(hs.PointsWarning):
            chart = hs.solve(solve(decay, k=[1, 2]).job, k=[1, 1.5, 2, 2.001])
        assert_array_equal(np.isnan(chart["F"][:, 0]), [False, True, False, True])

    def test_no_derivative_is_silently_zero(self):
        for k in 2, [1, 2]:
            with self.assertRaisesRegex(hs.TraceError, "beta"):
                solve(decay, k=k, output="diff(k*y[0](end), k)")
        with self.assertRaisesRegex(hs.TraceError, "beta"):
            hs.plan(decay, start=[1], t=1)
        with self.assertRaisesRegex(hs.JobError, "needs k as a number"):
            hs.plan(decay, start=[1], t=1, k=2).curve(wrt="k")


class VectorArguments(Case):
    def test_a_vector_that_becomes_an_axis(self):
        def rates(t, y, w):
            return w - y

        def oscillate(t, y, w):
            return np.r_[y[4:], -w * y[:4]]

        for function, w in (rates, np.linspace(0, 1, 8)), (rates, [*START]), (oscillate, START[:4]):
            with self.assertWarnsRegex(hs.JobWarning, 'w is swept.* let={"w"'):
                solve(function, w=w)
        self.assertEqual(solve(rates, let={"w": START})["F"].shape, (8,))
        self.assertEqual(solve(rates, grid={"w": START})["F"].shape, (8, 8))
        solve(rates, w=START[:7])

    def test_an_axis_that_the_function_cannot_take_as_a_vector(self):
        solve(lambda t, y, k: [y[1], -k * y[0]], np.ones(2), k=[1, 2])


if __name__ == "__main__":
    unittest.main()
