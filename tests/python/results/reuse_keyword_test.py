"""Charts and folders as sources of the keyword reuse, and of the option --from."""

import pickle
import tempfile
import unittest
from pathlib import Path

import hillsweep as hs
import numpy as np
from hillsweep import _core
from local_pool import HANGS_S, LocalPool
from numpy.testing import assert_array_equal
from true_values import assert_covers

DECAY = {"equations": "x' = -k*x^2", "start": {"x": 1}, "t": 1, "output": {"F": "x(end)"}}
MARK = 123.0


def solve_marked(job=DECAY, **keywords):
    """A chart whose values show where they are copied to."""
    chart = hs.solve(job, **keywords)
    chart["F"][...] = MARK
    return chart


class Reuse(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_only_the_new_points_are_solved(self):
        coarse = hs.solve(DECAY, k=[1, 3])
        chart, work = _core.count_work(
            lambda: hs.solve(coarse.job, k=[1, 2, 3], reuse=coarse, threads=1)
        )
        assert_covers(chart, [1 / 2, 1 / 3, 1 / 4], 1e-8, rtol=1e-15)
        self.assertEqual(sum(counts[0] for counts in work.values()), 1)

    def test_each_kind_of_source(self):
        coarse = solve_marked(k=[1, 3])
        coarse.save(saved := self.folder / "saved")
        for source in coarse, pickle.loads(pickle.dumps(coarse)), hs.load(saved), saved, str(saved):
            chart = hs.solve(DECAY, k=[1, 2, 3], reuse=source)
            assert_array_equal(chart["F"] == MARK, [True, False, True])
            assert_array_equal(chart.error["F"][::2], coarse.error["F"])

    def test_a_run_as_destination_and_as_source(self):
        run = hs.solve(DECAY, k=[1, 2], reuse=solve_marked(k=[1, 3]), folder=self.folder / "run")
        for source in run, self.folder / "run":
            assert_array_equal(hs.solve(DECAY, k=[0, 1], reuse=source)["F"] == MARK, [False, True])

    def test_a_broker_as_destination_and_as_source(self):
        with LocalPool() as pool, hs.connect(pool.address) as broker:
            pool.start_worker()
            job = broker.submit(DECAY, k=[1, 2], reuse=solve_marked(k=[1, 3]))
            remote = job.result(HANGS_S)
            self.assertEqual(job.status["points_reused"], 1)
        assert_array_equal(hs.solve(DECAY, k=[0, 1], reuse=remote)["F"] == MARK, [False, True])

    def test_a_range_adopts_the_values_of_the_source(self):
        coarse = solve_marked(k=np.round(np.linspace(0, 1, 11), 1) * (1 + 2e-16))
        chart = hs.solve(DECAY, grid={"k": {"from": 0, "to": 1, "count": 21}}, reuse=coarse)
        assert_array_equal(chart["F"] == MARK, np.arange(21) % 2 == 0)
        assert_array_equal(chart.axes["k"][::2], coarse.axes["k"])

    def test_a_table_with_series_and_without_errors(self):
        job = DECAY | {
            "t": [0, 1, 2],
            "output": {"G": "max(x)", "F": "x"},
            "error_control": "local",
        }
        chart = hs.solve(
            job, points={"k": [5, 2, 1]}, reuse=solve_marked(job, points={"k": [1, 5]})
        )
        assert_array_equal((chart["F"] == MARK).all(axis=1), [True, False, True])
        assert_array_equal(chart["G"], 1)

    def test_a_job_with_a_data_file(self):
        np.savetxt(file := self.folder / "drive.csv", [[0, 1], [0.5, 2], [1, 1]], delimiter=",")
        job = DECAY | {"equations": "x' = -k*W(t)*x^2"}
        chart = hs.solve(job, W=file, k=[1, 2], reuse=solve_marked(job, W=file, k=[1, 3]))
        assert_array_equal(chart["F"] == MARK, [True, False])

    def test_a_chart_of_hills_equation(self):
        job = {"equations": "x'' + (a + q*cos(t))*x = 0", "output": {"F": "trace"}}
        coarse = solve_marked(job, q=[0, 1], a=np.arange(0, 40, 2))
        chart = hs.solve(job, q=[0, 0.5, 1], a=np.arange(40), reuse=coarse)
        self.assertEqual(np.count_nonzero(chart["F"] == MARK), 40)
        assert_array_equal(chart["F"][::2, ::2], MARK)

    def test_failed_points_are_solved_again(self):
        with self.assertWarns(hs.PointsWarning):
            coarse = hs.solve(
                DECAY | {"t": 1e3, "equations": "x' = cos(k*t)*x"}, k=[1, 9], max_steps=9
            )
        assert_array_equal(hs.solve(coarse.job, max_steps=10**6, reuse=coarse).status, 1)

    def test_refusals(self):
        coarse = hs.solve(DECAY, k=[1, 3])
        with self.assertRaisesRegex(hs.JobError, 'the chart: the jobs differ in "tolerance"'):
            hs.solve(DECAY, k=[1, 2], tolerance=1e-5, reuse=coarse)
        with self.assertRaisesRegex(hs.JobError, "is not a folder"):
            hs.solve(DECAY, k=[1, 2], reuse=self.folder / "absent")
        self.assertRaises(TypeError, hs.solve, DECAY, k=[1, 2], reuse=7)
        coarse.save(saved := self.folder / "saved")
        for text, fault in ("", "is not recorded"), ("solver revisions: 1\n", "solver revision 1,"):
            (saved / "revisions.txt").write_text(text)
            with self.assertRaisesRegex(hs.JobError, fault):
                hs.solve(DECAY, k=[1, 2], reuse=hs.load(saved))


if __name__ == "__main__":
    unittest.main()
