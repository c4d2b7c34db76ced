"""The seed "point", which gives each point its own random numbers."""

import unittest

import hillsweep as hs
import numpy as np
from local_pool import LocalPool
from numpy.testing import assert_array_equal


def relaxation(seed="point", output="sample(x(end))", **keys):
    job = {"equations": "x' = -k*x + xi", "start": {"x": 0}, "t": 10, "output": {"F": output}}
    return job | {"noise": {"white": "xi", "seed": seed}} | keys


class SeedPerPoint(unittest.TestCase):
    def test_rows_are_independent(self):
        for k in np.linspace(1, 1.001, 200), np.ones(200):
            x = hs.solve(relaxation(), points={"k": k})["F"]
            self.assertAlmostEqual(x.std(), np.sqrt(0.5), delta=0.15)

    def test_the_seed_is_the_place_in_the_results(self):
        grid = {"k": [1, 2], "n": [0, 1, 2]}
        for output in "sample(x(end))", "expect(x(1))":
            numbered = hs.solve(relaxation("3*(k - 1) + n", output, grid=grid))
            for threads in 1, 3:
                chart = hs.solve(relaxation(output=output, grid=grid), threads=threads)
                assert_array_equal(chart["F"], numbered["F"])

    def test_a_plan_numbers_the_points_of_a_call(self):
        plan = hs.plan(relaxation(grid={"k": [1]}))
        chart = hs.solve(relaxation(), points={"k": np.ones(50)})
        assert_array_equal(plan(k=np.ones(50))["F"], chart["F"])

    def test_tiles_of_a_broker_give_the_same_bytes(self):
        job = relaxation(points={"k": [1] * 9}, grid={"n": [0, 1, 2, 3]}, tiles=[3, 2])
        with LocalPool() as pool:
            pool.start_worker()
            remote = hs.solve(job, broker=pool.address, progress=False)
        assert_array_equal(remote["F"], hs.solve(job)["F"])
        self.assertEqual(np.unique(remote["F"]).size, 36)

    def test_a_name_of_the_job_keeps_its_meaning(self):
        named = hs.solve(relaxation(grid={"point": [7, 7]}), k=1)["F"]
        assert_array_equal(named, hs.solve(relaxation(7, grid={"k": [1, 1]}))["F"])

    def test_refusals(self):
        chart = hs.solve(relaxation(), k=[1, 2])
        with self.assertRaisesRegex(hs.JobError, "a result depends on its place"):
            hs.solve(relaxation(), k=[1, 1.5, 2], reuse=chart)
        with self.assertRaisesRegex(hs.JobError, 'cannot be combined with "carry"'):
            hs.solve(relaxation(), k=[1, 2], carry="k")


if __name__ == "__main__":
    unittest.main()
