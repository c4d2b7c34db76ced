"""CellML and Myokit models against closed forms and Myokit's own values, and what is refused."""

import json
import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose

ROOT = Path(__file__).parents[2]
CACHE = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache"), "hillsweep")
sys.path += map(str, CACHE.glob("myokit/lib/*/site-packages"))  # see deploy/install-deps
try:
    import myokit
except ImportError:
    myokit = None

# The component "pool" counts the time in milliseconds, and "clock" in seconds.
CELLML = """<model name="decay" xmlns="http://www.cellml.org/cellml/1.0#">
  <units name="ms"><unit units="second" prefix="milli"/></units>
  <component name="clock">
    <variable name="tau" units="second" initial_value="0.002" public_interface="out"/>
  </component>
  <component name="pool">
    <variable name="time" units="ms"/>
    <variable name="tau" units="ms" public_interface="in"/>
    <variable name="x" units="mole" initial_value="3"/>
    <math xmlns="http://www.w3.org/1998/Math/MathML"><apply><eq/>
      <apply><diff/><bvar><ci>time</ci></bvar><ci>x</ci></apply>
      <apply><divide/><apply><minus/><ci>x</ci></apply><ci>tau</ci></apply>
    </apply></math>
  </component>
  <connection><map_components component_1="clock" component_2="pool"/>
    <map_variables variable_1="tau" variable_2="tau"/>
  </connection>
</model>"""
CELLML_2 = re.sub('public_interface="\\w+"', 'interface="public"', CELLML.replace("1.0#", "2.0#"))
CELLML_2 = CELLML_2.replace("><map_components", "").replace('"pool"/>', '"pool">')


def write_mmt(lines, protocol=""):
    """A model whose component c has the state x, the time `now` and the stimulus `pace`."""
    head = "[[model]]\nc.x = 0\n[c]\nnow = 0 bind time\npace = 0 bind pace\n"
    return f"{head}{lines}\n[[protocol]]\n{protocol}\n[[script]]\nraise SystemExit(1)\n"


@unittest.skipUnless(myokit, "Myokit is not installed; run deploy/install-deps")
class Models(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def read(self, text, t=4, **options):
        path = self.folder / ("model.mmt" if "[[" in text else "model.cellml")
        path.write_text(text, encoding="utf-8")
        return hs.read_cellml(path, t, **options)

    def run_python(self, *arguments):
        env = os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)}
        command = [sys.executable, *arguments]
        return subprocess.run(command, cwd=ROOT, env=env, capture_output=True, text=True)

    def test_each_version_of_cellml_with_a_conversion_of_units(self):
        t = np.linspace(0, 4, 101)
        unused = CELLML.replace("<math", '<variable name="spare" units="mole"/><math')
        for text in CELLML, CELLML.replace("1.0#", "1.1#"), CELLML_2, unused:
            job = self.read(text)
            assert_allclose(hs.solve(job)["x"], 3 * np.exp(-t / 2))
            assert_allclose(hs.solve(job, x_0=5, clock_tau=[0.001, 1])["x"][0], 5 * np.exp(-t))

    def test_formulas_have_the_values_of_myokit(self):
        formulas = """a^b^a; a^(b^a); -a^2; (-a)^2; a^-b; a - (b - a); a/(b*a); a/b*a; a*-b; --a
            +(a + b)*a; -b // a; -b % a; b % -a; a*b // (a/b); 1/log(a, b); log(a); log10(a)
            sqrt(a); exp(a); sin(a); cos(a); tan(a); asin(1/b); acos(1/b); atan(a); floor(-a)
            ceil(a); abs(-a); if(a < b and not (a == b), a, b); if(a >= b or a != a, log(-a), b)
            piecewise(a > b, 1, a <= b, 2, 3); 2*dot(x); 1e-20*a; 2^3^2"""
        formulas = re.split(r"[;\n] +", formulas)
        lines = [f"f{k} = {formula}" for k, formula in enumerate(formulas)]
        text = write_mmt("\n".join(["dot(x) = a + b", "a = 1.5", "b = 2.75", *lines]))
        chart = hs.solve(self.read(text, output=[f"c.f{k}" for k in range(len(lines))]))
        model = myokit.parse(text.splitlines())[0]
        for k, formula in enumerate(formulas):
            assert_allclose(chart[f"f{k}"], model.get(f"c.f{k}").eval(), 1e-13, err_msg=formula)

    def test_names_that_a_job_cannot_keep(self):
        long = "a_name_that_is_longer_than_any_name_in_a_job"
        lines = f"dot(x) = t + X + x_0 + d.x + i + mod + {long}\nt = 1\nX = 2\nx_0 = 4\ni = 8\n"
        lines += f"mod = 16\n{long} = 32\nT = now\n[d]\nx = 64"
        job = self.read("\ufeff" + write_mmt(lines), t=1, output=["x", "X", "T"])
        self.assertEqual(job["// renamed"]["d.x"], "d_x")
        assert_allclose([x[-1] for x in hs.solve(job).values()], [127, 2, 1])
        with self.assertRaisesRegex(hs.JobError, "did you mean c.x"):
            self.read(write_mmt(lines), output="c.xx")
        with self.assertRaisesRegex(hs.JobError, "(?s)not dict.*hs.solve"):
            self.read(write_mmt(lines), output={"peak": "max(x)"})

    def test_no_constant_hides_an_output(self):
        job = self.read(write_mmt("dot(x) = duration + end\nduration = 3\nend = 1"), t=1)
        chart = hs.solve(job, c_duration=[1, 3], output=["duration(x > 1)", "x(end)"])
        assert_allclose(list(chart.values()), [[0.5, 0.75], [2, 4]])

    def test_a_protocol_and_its_sweeps(self):
        job = self.read(write_mmt("dot(x) = pace", "2 1 0.5 2 3\n-7 8 1 0 0\n1 9 0.1 1 0"), t=12)
        for keys, true in (
            ({}, 3 - 7 + 0.3),
            ({"pace_level": [0, 4]}, [-6.7, -0.7]),
            ({"pace_count": [1, 2]}, [-5.7, -4.7]),
            ({"pace2_duration": [0, 0.5]}, [3.3, -0.2]),
            ({"pace3_period": [0.5, 2]}, [-3.4, -3.8]),
            ({"pace3_start": [10, 13]}, [-3.8, -4]),
        ):
            assert_allclose(hs.solve(job, output="x(12)", **keys)["F"], true)

    def test_refusals(self):
        implicit = CELLML.replace("<eq/>", "<eq/><apply><sin/>").replace(
            "<apply><divide/>", "</apply><apply><divide/>"
        )
        for text, message in (
            (CELLML.replace(' initial_value="3"', ""), '"pool.x".*no value'),
            (CELLML.replace(' initial_value="0.002"', ""), '"clock.tau".*no value'),
            (CELLML_2.replace(' initial_value="0.002"', ""), "tau"),
            (CELLML_2.replace(' initial_value="3"', ""), '"x"'),
            (CELLML.replace('"second" initial', '"volt" initial'), "conversion factor.*tau"),
            (CELLML_2.replace('"second" initial', '"volt" initial'), "tau"),
            (CELLML.replace("1.0#", "1.1#").replace("<units ", "<import/><units "), "Import"),
            (CELLML.replace("<math", "<reaction/><math"), "Reaction"),
            (CELLML_2.replace("<math", "<reset/><math"), "Reset"),
            (implicit, "line 10"),
            (CELLML[:200], "XML"),
            ("<sbml/>", "not a CellML"),
            ("[[protocol]]\n1 0 1 0 0", "no differential equation"),
            (write_mmt("dot(x) = missing"), "missing"),
            (write_mmt("dot(x) = k\nk = 1/0"), '"c.k".*finite'),
            (write_mmt("dot(x) = pace", "1 0 1 5 0\n2 10.5 1 0 0"), "protocol.*t = 10.5"),
        ):
            with self.subTest(message), self.assertRaisesRegex(hs.JobError, message):
                self.read(text)
        self.assertRaises(FileNotFoundError, hs.read_cellml, self.folder / "absent.mmt", 1)

    def test_the_command(self):
        job, path = self.read(CELLML), self.folder / "job.json"
        command = "-m", "hillsweep.cellml", self.folder / "model.cellml", "-t", "4", "-o", path
        self.assertEqual(self.run_python(*command).stderr, "")
        self.assertEqual(json.loads(path.read_text()), job)
        path.write_text(edited := json.dumps(job | {"tolerance": 1e-3}))
        self.assertIn("--force", self.run_python(*command).stderr)
        self.assertEqual(path.read_text(), edited)

    def test_the_manual(self):
        code = (ROOT / "client/docs/cellml.md").read_text().split("```python")[1].split("```")[0]
        done = self.run_python("-c", code)
        self.assertEqual((done.stdout, done.stderr), (code.rpartition("# ")[2], ""))


class WithoutMyokit(unittest.TestCase):
    def test_the_message_names_the_package(self):
        with mock.patch.dict(sys.modules, myokit=None):
            self.assertRaisesRegex(ImportError, "package myokit", hs.read_cellml, "cell.mmt", 1)


if __name__ == "__main__":
    unittest.main()
