"""The state vector of a Python function, for every way of writing "start"."""

import unittest
import warnings

import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose
from scipy.integrate import solve_ivp


def couple(t, y):
    """Depends on the length, on the order and on the type of the state."""
    return y.mean() - np.arange(1, len(y) + 1) * y + 0.5 * np.conj(np.roll(y, 1))


def integrate(function, start):
    start = np.array(start) + 0.0
    return solve_ivp(function, (0, 1), start, "DOP853", rtol=1e-12, atol=1e-13).y[:, -1]


def solve(function, start, names, **keywords):
    """The final values of these variables, joined."""
    output = {f"{part}_{x}": f"{part}({x}(end))" for x in names for part in ("re", "im")}
    chart = hs.solve(function, start=start, t=1, output=output, threads=1, **keywords)
    return np.concatenate([np.ravel(chart[f"re_{x}"] + 1j * chart[f"im_{x}"]) for x in names])


class Layout(unittest.TestCase):
    def check(self, start, vector, names="u", **keywords):
        assert_allclose(solve(couple, start, names, **keywords), integrate(couple, vector), 1e-7)

    def test_indices(self):
        self.check({"u[j]": "j"}, range(4), index={"j": 4})
        self.check({"u[ j ]": "j"}, range(4), index={"j": "N + 1"}, N=3)
        self.check({"u[0]": 7, "u[j + 1]": "j"}, [7, 0, 1, 2], index={"j": 3})
        self.check({"u[j]": 1, "u[N - 1]": 5}, [1, 1, 5], index={"j": "N"}, N=3)
        self.check({"u": 1, "u[2*j]": 5}, [5, 1, 5], index={"j": 2})

    def test_a_start_in_the_job(self):
        for start, name in ({"u": [1, 2]}, "u[1]"), ([1, 2], "y1"):
            job = {"start": start, "t": 1, "output": {"F": f"{name}(end)"}}
            for chart in hs.solve(job | {"equations": couple}), hs.solve(job, equations=couple):
                assert_allclose(chart["F"], integrate(couple, [1, 2])[1], 1e-7)
            self.assertIs(job["start"], start)

    def test_two_dimensions(self):
        index = {"j": 2, "k": 3}
        self.check({"u[j,k]": "10*j + k"}, [0, 1, 2, 10, 11, 12], index=index)
        self.check({"u[k, j]": "10*j + k"}, [0, 10, 1, 11, 2, 12], index=index)
        self.check({"u[1,k]": 5, "u[j,k]": 1}, [1, 1, 1, 5, 5, 5], index=index)
        self.check({"u[1, 0]": 5, "u": np.ones((2, 2))}, [1, 1, 5, 1])

    def test_several_arrays_and_scalars(self):
        start = {"a": 9, "u[j]": "j", "b": 8, "v": [4, 5], "u[1]": 7}
        self.check(start, [9, 0, 7, 2, 8, 4, 5], "aubv", index={"j": 3})

    def test_an_element_before_its_array(self):
        self.check({"u[2]": 2, "u": np.ones(3)}, [1, 1, 2])
        self.check({"u[2]": 2, "u[j]": 1, "s": 3}, [1, 1, 2, 3], "us", index={"j": 3})

    def test_single_elements_keep_their_places(self):
        start = {"u[0]": 1, "v[0]": 2, "u[1]": 3, "v[1]": 4}
        assert_allclose(solve(couple, start, "uv"), integrate(couple, [1, 2, 3, 4])[[0, 2, 1, 3]])

    def test_arrays_that_let_defines_by_formulas(self):
        self.check({"u": "2*w"}, [0, 2, 4], index={"j": 3}, let={"w[j]": "j"})
        keywords = {"index": {"j": 3}, "let": {"w[j]": "j"}}
        found = solve(lambda t, u, w=1: -w * u, {"u": np.ones(3)}, "u", **keywords)
        assert_allclose(found, np.exp(-np.arange(3)))

    def test_the_index_names_the_dimension(self):
        job = {"index": {"j": 3, "k": 3}, "start": {"u[k]": "k"}, "t": 1, "output": "u(end)"}
        text = hs.solve("u[k]' = -u[k]", **job)
        self.assertEqual(hs.solve(couple, **job).indices, text.indices)

    def test_complex_expressions(self):
        self.check({"u[j]": "exp(1j*j)"}, np.exp(1j * np.arange(3)), index={"j": 3})
        self.check({"u": 1, "v": "c"}, [1, 2j], "uv", let={"c": "2*d", "d": "i"})
        self.check({"u": np.ones(2), "u[1]": 1j}, [1, 1j])

    def test_expressions_that_only_look_complex(self):
        def rates(t, y):
            self.assertFalse(np.iscomplexobj(y))
            return -y

        solve(rates, {"u[i]": "i"}, "u", index={"i": 2})
        solve(rates, {"u": "abs(1 + sqrt(2j)) + v2j"}, "u", v2j=1)

    def test_a_complex_definition(self):
        for start in 1, 1 + 0j:
            found = solve(lambda t, u, c: np.conj(c) * u, {"u": start}, "u", let={"c": 1j})
            assert_allclose(found, np.exp(-1j))

    def test_second_order(self):
        def chain(t, y):
            x, v = np.split(y, 2)
            return np.concatenate([v, np.roll(x, 1) - 2 * x])

        found = solve(chain, {"u[j]": "j", "u[j]'": 1}, "u", index={"j": 3})
        assert_allclose(found, integrate(chain, [0, 1, 2, 1, 1, 1])[:3], 1e-7)
        assert_allclose(solve(chain, {"u": 1, "u'": 0}, "u"), np.cos(1))

    def test_single_elements_out_of_order_are_refused(self):
        with self.assertRaisesRegex(hs.JobError, "order of their subscripts"):
            hs.solve(lambda t, y: [y[1], 0], start={"u[1]": 2, "u[0]": 1}, t=1, output="u[1](1)")

    def test_a_list_that_may_be_meant_as_a_sweep(self):
        def toggle(y, t):
            return 3 / (1 + y[::-1] ** 2) - y

        values, job = [0.5, 1.5, 2.5], {"t": 1, "output": "u(end)", "threads": 1}
        for u in values, np.array(values), tuple(values):
            with self.assertWarnsRegex(hs.JobWarning, "list u in start is not swept.*u_start="):
                joint = hs.solve(toggle, start={"u": u, "v": 1}, **job)
        self.enterContext(warnings.catch_warnings(action="error"))
        named = {"u": "u_start", "v": 1}
        assert_allclose(hs.solve(toggle, start=named, let={"u_start": u}, **job)["F"], joint["F"])
        true = [integrate(lambda t, y: toggle(y, t), [x, 1])[0] for x in values]
        assert_allclose(hs.solve(toggle, start=named, u_start=values, **job)["F"], true, 1e-7)
        for start in (
            {"u": values},
            {"u": values, "v": [1, 2]},
            {"u": np.ones(3), "v": 1},
            {"u": values, "u[1]": 0, "v": 1},
        ):
            hs.solve(toggle, start=start, **job)
        hs.solve(lambda y, t: [*-y[:3], y[3]], start={"u": values, "v": 1}, **job)

    def test_refusals(self):
        for start, words in (
            ({"u[1]": 2, "s": 0, "u": np.ones(3)}, "place of the array u"),
            ({"u": 0, "u[1]": 2}, "needs the length"),
            ({"u[j]": 0, "u[j,j]": 2}, "numbers of subscripts"),
            ({"u[j]": 0, "u[3]": 2}, r"u\[3\]"),
            ({"u[n]": 0}, "unknown name"),
            ({"u": 1, "u'": 0}, "does not return u'"),
        ):
            with self.subTest(words), self.assertRaisesRegex(hs.JobError, words):
                solve(couple, start, "u", index={"j": 3})


if __name__ == "__main__":
    unittest.main()
