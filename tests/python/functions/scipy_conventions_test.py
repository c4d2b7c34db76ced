"""What scripts for SciPy expect of warnings, of dense output and of the argument method."""

import pickle
import unittest
import warnings

import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose, assert_array_equal
from scipy import integrate
from scipy.integrate import ODEintWarning


def rotate(t, y):
    return [y[1], -y[0]]


class Conventions(unittest.TestCase):
    def test_a_failure_of_odeint_has_both_classes_of_warning(self):
        for category in ODEintWarning, hs.PointsWarning:
            for start in 1.0, hs.axis([0.1, 1.0]):
                with self.subTest(category), warnings.catch_warnings():
                    warnings.simplefilter("error", category)
                    with self.assertRaises(category):
                        hs.odeint(lambda y, t: y**2, [start], [0, 0.5, 2])

    def test_the_warning_of_a_failure_can_be_pickled(self):
        with self.assertWarns(ODEintWarning) as caught:
            hs.odeint(lambda y, t: y**2, [1.0], [0, 2], fallback=False)
        copy = pickle.loads(pickle.dumps(caught.warning))
        self.assertEqual((type(copy), copy.args), (type(caught.warning), caught.warning.args))

    def test_the_segments_of_dense_output(self):
        for span in (0, 10), (10, 0):
            ours, scipys = (
                solve(rotate, span, [1, 0], dense_output=True, rtol=1e-9, atol=1e-9).sol
                for solve in (hs.solve_ivp, integrate.solve_ivp)
            )
            self.assertEqual(ours.ascending, scipys.ascending)
            self.assertEqual((ours.t_min, ours.t_max), (scipys.t_min, scipys.t_max))
            assert_array_equal(ours.ts[[0, -1]], scipys.ts[[0, -1]])
            assert_array_equal(
                [(x.t_old, x.t) for x in ours.interpolants], np.c_[ours.ts[:-1], ours.ts[1:]]
            )
            t = np.linspace(0, 10, 50)
            for solution in ours, integrate.OdeSolution(ours.ts, ours.interpolants):
                assert_allclose(solution(t), scipys(t), atol=1e-7)

    def test_an_unknown_method_is_refused(self):
        for method in "rk45", "ode45", None:
            with self.subTest(method), self.assertRaisesRegex(ValueError, "must be one of"):
                hs.solve_ivp(rotate, (0, 1), [1, 0], method)
        for method in "Radau", integrate.BDF:
            self.assertTrue(hs.solve_ivp(rotate, (0, 1), [1, 0], method).success)


if __name__ == "__main__":
    unittest.main()
