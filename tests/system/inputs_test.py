#!/usr/bin/env python3
"""No command replaces a file that its job has read, and no output is more readable than such a file."""

import os
import stat
import unittest
from pathlib import Path

import numpy as np
from house import HANGS_S, SLOW, House, read_folder, said_by

DECAY = {"equations": "x' = -k*x", "start": {"x": 1}, "t": 1, "grid": {"k": [1, 2, 3]}, "output": {"F": "x(1)"}}
DRIVEN = DECAY | {"equations": "x' = U(t) - k*x", "data": {"U": {"file": "scope.csv", "columns": ["Time", "CH1"]}}}
PATIENTS = {key: DECAY[key] for key in ("equations", "start", "t", "output")} | {"points": {"file": "patients.csv"}}
SCOPE = "Time,CH1,CH2\n0,0,5\n1,1,6\n2,2,7\n"
TABLE = "id,k,weight\nA,1,71.5\nB,2,64.0\nC,3,88.2\n"


class Inputs(House):
    def setUp(self):
        super().setUp()
        self.addCleanup(os.umask, os.umask(0o022))
        self.write_job(SCOPE, "scope.csv")
        self.write_job(TABLE, "patients.csv")
        self.write_job(DRIVEN, "driven.json")
        self.write_job(PATIENTS, "patients.json")

    def assert_spared(self, name, *words):
        before = Path(self.path(name)).read_bytes()
        self.assertIn("would overwrite", self.client(*words, code=2).stderr)
        self.assertEqual(Path(self.path(name)).read_bytes(), before)

    def run_python(self, script):
        self.provide_python()
        process = self.start("python", "-c", f"import hillsweep as hs; {script}")
        self.assertEqual(process.wait(HANGS_S), 0, said_by(process))

    def solve_on_broker(self, file):
        broker = self.broker()
        self.worker()
        self.client("submit", "--wait", file)
        return broker


class Survival(Inputs):
    def test_an_export_of_a_folder_spares_the_table_and_the_job(self):
        self.client("run", "patients.json")
        for source in "./patients", "patients.json":
            for name in "patients.csv", "patients.json":
                self.assert_spared(name, "results", source, "-o", name)
        self.assert_spared("patients.csv", "results", "./patients", "patients.csv")

    def test_an_input_that_has_been_edited_since_is_spared(self):
        self.solve_on_broker("patients.json")
        self.client("run", "patients.json")
        os.rename(self.write_job(TABLE + "D,4,59.0\n", "edited.csv"), self.path("patients.csv"))
        for source in "./patients", "last":
            self.assert_spared("patients.csv", "results", source, "-o", "patients.csv")

    def test_every_command_spares_the_data_of_a_moved_folder(self):
        self.client("run", "driven.json", "k=1,2", "-o", "out")
        os.rename(self.path("out"), self.path("moved"))
        os.rename(self.path("scope.csv"), self.path("renamed.csv"))
        for command, *words in ["results"], ["curve", "k=1"], ["plot", "--format", "svg"], ["explore"]:
            self.assert_spared("renamed.csv", command, "./moved", *words, "-o", "renamed.csv")
        self.assert_spared("renamed.csv", "curve", "moved/job.json", "k=1", "-o", "renamed.csv")

    def test_a_matrix_and_a_job_from_standard_input_are_spared(self):
        np.save(self.path("A.npy"), -np.eye(2))
        job = DECAY | {"index": {"i": 2, "j": 2}, "let": {"A": {"file": "A.npy"}}, "start": {"x[i]": 1},
                       "equations": "x[i]' = k*sum(A[i,j]*x[j], j)", "output": {"F": "x[0](1)"}}
        with open(self.write_job(job)) as text:
            self.client("run", "-", "-o", "out", stdin=text)
        for name in "A.npy", "job.json":
            self.assert_spared(name, "results", "./out", "-o", name)

    def test_the_record_outlasts_a_broker_and_a_download(self):
        self.kill(self.solve_on_broker("driven.json"))
        self.broker()
        self.client("results", "1", "-o", "copy/")
        for source in "last", "./copy", "data/jobs/1":
            for name in "scope.csv", "driven.json":
                self.assert_spared(name, "results", source, "-o", name)
        self.client("delete", "1")
        self.assertEqual(os.listdir(self.path("data/jobs")), [])

    def test_an_edited_input_is_the_same_job_and_is_spared_too(self):
        self.client("run", "driven.json")
        before = read_folder(self.path("driven"))
        self.write_job(SCOPE.replace(",7", ",8"), "scope.csv")
        self.assert_spared("scope.csv", "results", "driven.json", "-o", "scope.csv")
        self.assertIn("is already done", self.client("run", "driven.json").stderr)
        self.assertEqual(read_folder(self.path("driven")), before)
        self.assert_spared("scope.csv", "results", "./driven", "-o", "scope.csv")

    def test_a_run_fails_if_it_cannot_record_a_new_input(self):
        self.client("run", "driven.json")
        self.write_job(Path(self.path("driven.json")).read_text() + "\n", "copy.json")
        os.mkdir(self.path("driven/.hillsweep-inputs.tmp"))  # the record is first written under this name
        self.assertIn(".hillsweep-inputs", self.client("run", "copy.json", "-o", "driven", code=11).stderr)
        os.rmdir(self.path("driven/.hillsweep-inputs.tmp"))
        self.client("run", "copy.json", "-o", "driven")
        self.assert_spared("copy.json", "results", "./driven", "-o", "copy.json")

    def test_a_folder_without_a_record_is_judged_by_the_job_beside_it(self):
        self.client("run", "patients.json")
        os.remove(self.path("patients/.hillsweep-inputs"))
        self.assert_spared("patients.csv", "results", "patients/", "-o", "patients.csv")

    def test_an_export_replaces_the_input_of_another_job(self):
        self.client("run", "patients.json", "-o", "out")
        self.client("run", self.write_job(DECAY), "-o", "out", "--force")
        self.client("results", "./out", "-o", "patients.csv")
        np.testing.assert_allclose(np.loadtxt(self.path("patients.csv"), delimiter=",", skiprows=1)[:, 1], np.exp([-1, -2, -3]))

    def test_a_run_spares_the_results_that_its_job_reads(self):
        self.client("run", self.write_job(DECAY), "-o", "out")
        job = DECAY | {"index": {"i": 3}, "start": {"x": {"file": "out/F.npy"}}, "equations": "x[i]' = -k*x[i]",
                       "output": {"F": "x[0](1)"}}
        self.assert_spared("out/F.npy", "run", self.write_job(job), "-o", "out", "--force")
        self.client("run", "out/job.json", "k=4,5", "-o", "out", "--force")

    def test_a_run_spares_the_results_of_a_broker(self):
        self.solve_on_broker(self.write_job(DECAY))
        before = self.results(1)
        self.client("run", "driven.json", "-o", "data/jobs/1", "--force", code=2)
        self.assertEqual(self.results(1), before)
        for file in "job.json", "driven.json":
            self.client("run", file, "-o", "mine/jobs/1", "--force")

    def test_a_broker_spares_a_file_with_the_name_of_its_socket(self):
        file = self.write_job("how I start my queue", "broker")
        self.assertEqual(self.program("hillsweep-broker", "--data", "queue", "--listen", f"ipc://{file}", timeout=HANGS_S).returncode, 2)
        self.assertEqual(Path(file).read_text(), "how I start my queue")

    @unittest.skipIf(SLOW > 1, "a package with sanitizers needs their libraries preloaded")
    def test_a_folder_from_python_knows_its_inputs(self):
        self.run_python("hs.solve('patients.json', t=2).save('saved'); hs.load('saved').save('copy'); hs.solve('patients.json', folder='patients')")
        for folder in "./saved", "./copy", "./patients":
            for name in "patients.csv", "patients.json":
                self.assert_spared(name, "results", folder, "-o", name)


class Privacy(Inputs):
    def modes(self, name):
        """Returns the permissions of a file, or of the files in a folder."""
        path = Path(self.path(name))
        return {stat.S_IMODE(x.stat().st_mode) for x in (path, *path.glob("*")) if x.is_file()}

    def test_outputs_follow_the_data(self):
        for mode in 0o600, 0o640, 0o644:
            os.chmod(self.path("scope.csv"), mode & ~0o200)
            self.client("run", "driven.json", "-o", f"{mode}/out")
            self.assertEqual(self.modes(f"{mode}/out"), {mode})
            for command, source, *words, name in (("results", f"{mode}/out", "F.csv"), ("results", f"{mode}/out", "F.nc"),
                                                  ("plot", f"{mode}/out", "F.png"), ("curve", "driven.json", "k=1", "x.csv")):
                self.client(command, source, *words, "-o", f"{mode}/{name}")
            self.assertEqual(self.modes(str(mode)), {mode})

    def test_a_page_follows_the_data(self):
        os.chmod(self.path("scope.csv"), 0o600)
        self.client("run", "driven.json", "-o", "out")
        for source, page in ("driven.json", "driven.html"), ("out", "out.html"):
            if "built without" in self.client("explore", source, "--no-open", code=None).stderr:
                self.skipTest("built without support for web pages")
            self.assertEqual(self.modes(page), {0o600})

    @unittest.skipIf(SLOW > 1, "a package with sanitizers needs their libraries preloaded")
    def test_charts_of_python_follow_the_data(self):
        os.chmod(self.path("scope.csv"), 0o600)
        self.solve_on_broker("driven.json")
        self.run_python(f"""import os; from hillsweep import _page; hs._chart.make_page = lambda job: _page.Page("")
chart = hs.solve("driven.json"); chart.save("saved"); chart.save("F.nc"); chart.explore().save("F.html")
hs.load("saved").save("copy"); hs.solve("patients.json").save("public")
hs.connect("{self.endpoint}").job(1).result().save("fetched")
os.system("python -m hillsweep run driven.json -o F.csv")""")
        for name in "saved", "F.nc", "F.html", "copy", "fetched", "F.csv":
            self.assertEqual(self.modes(name), {0o600}, name)
        self.assertEqual(self.modes("public"), {0o644})

    def test_downloads_follow_a_private_job_file(self):
        os.chmod(self.path("patients.json"), 0o600)
        self.solve_on_broker("patients.json")
        for name in "F.csv", "copy/":
            self.client("results", "1", "-o", name)
            self.assertEqual(self.modes(name), {0o600})

    @unittest.skipIf(os.geteuid(), "it needs root to give a file to another group")
    def test_only_the_group_of_the_data_may_read(self):
        os.mkdir(self.path("lab"))
        for name, mode in ("scope.csv", 0o640), ("lab", 0o2775):
            os.chown(self.path(name), -1, 200001)
            os.chmod(self.path(name), mode)
        for folder, mode in ("out", 0o600), ("lab/new/out", 0o640):
            self.client("run", "driven.json", "-o", folder)
            self.assertEqual(self.modes(folder), {mode})


if __name__ == "__main__":
    unittest.main()
