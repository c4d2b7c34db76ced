"""The keys steady, find and carry in the commands."""

import json
import unittest
from pathlib import Path

import numpy as np
from house import ROOT, House

CASES = json.loads(Path(ROOT, "tests/truth/searches.json").read_text())
REFUSED, UNCHECKED = 8, 13


def change(name, **keys):
    return CASES[name]["job"] | keys


class Searches(House):
    def local(self, *words, code=0):
        done = self.client(*words, broker=False, code=code)
        return done.stdout + done.stderr

    def solve(self, job, folder, *options, code=0):
        return self.local("run", self.write_job(job, f"{folder}.json"), *options, code=code)

    def test_missing_solutions_are_explained_and_reused(self):
        job = change("steady_two_branches_and_none")
        summary = self.solve(job, "chart")
        self.assertRegex(summary, "no solution .* 4 grid points.*p = -1, Newton")
        self.assertNotIn("infinite error", summary)
        self.assertIn("no solution was found", self.local("check", "chart.json"))
        status = json.loads(self.solve(job, "again", "--from", "chart", "--json", "--quiet"))
        self.assertEqual(status["points_reused"], 8)
        other = job | {"steady": {"after": 1}}
        self.assertIn("steady.after", self.solve(other, "other", "--from", "chart", code=REFUSED))

    def test_a_map_that_mostly_oscillates_gets_the_advice_to_omit_the_transient(self):
        job = {"equations": "x'' - p*(1 - x^2)*x' + x = 0", "start": {"x": 0.5, "x'": "v"}, "steady": True, "output": "mu"}
        for sign, expected in (1, 1), (-1, 0):
            job["grid"] = {"v": {"from": 0, "to": 0.5, "count": 10000}, "p": {"from": sign, "to": 2 * sign, "count": 30000}}
            advice = json.loads(self.local("check", self.write_job(job), "--json"))["advice"]
            self.assertEqual(sum('"after": 0' in x["text"] for x in advice), expected, advice)

    def test_gsl_repeats_the_search(self):
        names = "steady_rotation", "find_unknown_length", "find_least_damping"
        for name in names:
            self.solve(change(name), name)
            for output in json.loads(self.local("crosscheck", name, "--json"))["outputs"]:
                self.assertEqual(sum(output["unchecked"].values()), 0, name)
        values = np.load(self.path("find_least_damping/c.npy"), mmap_mode="r+")
        values += 1e-6
        values.flush()
        self.assertIn("c disagrees", self.local("crosscheck", "find_least_damping", code=12))

    def test_commands_that_need_independent_points_refuse_carry(self):
        job = change("carry_hysteresis")
        self.solve(job, "chart")
        for text in (
            self.local("crosscheck", "chart", code=UNCHECKED),
            self.local("curve", "chart.json", "-o", "curve.csv", code=REFUSED),
            self.solve(job, "again", "--from", "chart", code=REFUSED),
        ):
            self.assertIn('"carry"', text)

    def test_check_refuses_an_ambiguous_handover(self):
        job = change("carry_hysteresis", t=20, output="x(end)")
        job["equations"] = "x'' + 0.1*x' + x + x^3 = 0.3*exp(-t/50)*cos(p*t)"
        self.assertIn('set "at" to "period"', self.local("check", self.write_job(job), code=REFUSED))
        for at in "period", "end":
            self.solve(job | {"carry": job["carry"] | {"at": at}}, at)
            self.assertEqual(json.loads(Path(self.path(at), "job.json").read_text())["carry"]["at"], at)

    def test_check_prints_the_laws(self):
        equations = ["A' = (B - k*A)/V", "B' = (k*A - B)/W", "q' = A^2"]
        job = {"equations": equations, "start": {"A": 1, "B": 0, "q": 0}, "steady": True}
        job |= {"grid": {name: [1, 2] for name in "kVW"}, "output": "A(0)"}
        report = self.local("check", self.write_job(job))
        self.assertRegex(report, r"conserved: V\*A \+ W\*B\s+not searched: q\n")

    def test_unstable_parts_are_dashed(self):
        strokes = []
        for output in ["mu"], ["mu", "stable"]:
            self.solve(change("steady_equilibrium", output=output), "chart", "--force")
            self.local("plot", "chart", "-o", f"{len(output)}.svg")
            strokes.append(Path(self.path(f"{len(output)}.svg")).read_text().count("M "))
        self.assertGreater(strokes[1], strokes[0] + 20)


if __name__ == "__main__":
    unittest.main()
