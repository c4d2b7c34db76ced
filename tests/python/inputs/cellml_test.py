"""CellML and Myokit models against closed forms and Myokit's own values, and what is refused."""

import itertools
import json
import math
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
from repository import ROOT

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


UNITS = {"ms": ("second", 1e-3), "minute": ("second", 60), "mV": ("volt", 1e-3)}
VERSIONS = "1.0", "1.1", "2.0"
TIME = "<bvar><ci>time</ci></bvar>"
NAN, INFINITY = "<notanumber/>", "<infinity/>"


def write_mathml(x):
    """x is a number, a name, an element, or a tuple of an operator and its operands."""
    if isinstance(x, tuple):
        return f"<apply><{x[0]}/>{''.join(map(write_mathml, x[1:]))}</apply>"
    if isinstance(x, str):
        return x if x.startswith("<") else f"<ci>{x}</ci>"
    return f'<cn cellml:units="dimensionless">{x}</cn>'


def write_choice(value, condition, otherwise):
    piece = f"<piece>{write_mathml(value)}{write_mathml(condition)}</piece>"
    return f"<piecewise>{piece}<otherwise>{write_mathml(otherwise)}</otherwise></piecewise>"


def write_component(name, variables, definitions=(), **rates):
    """A variable is "name unit" or "name unit initial_value". A name that ends in < is an input."""
    text = ""
    for variable, unit, *initial in map(str.split, variables.split(",")):
        side = "in" if variable.endswith("<") else "out"
        text += f'<variable name="{variable.rstrip("<")}" units="{unit}" public_interface="{side}"'
        text += f' initial_value="{initial[0]}"/>' if initial else "/>"
    sides = [*definitions, *((("diff", TIME, x), rate) for x, rate in rates.items())]
    if equations := "".join(write_mathml(("eq", *x)) for x in sides):
        text += f'<math xmlns="http://www.w3.org/1998/Math/MathML">{equations}</math>'
    return f'<component name="{name}">{text}</component>'


def write_cellml(*components, version="2.0", **shared):
    """The keyword b="time k" connects these variables of the components a and b."""
    space = f"http://www.cellml.org/cellml/{version}#"
    text = f'<model name="m" xmlns="{space}" xmlns:cellml="{space}">'
    for name, (base, factor) in UNITS.items():
        text += f'<units name="{name}"><unit units="{base}" multiplier="{factor}"/></units>'
    text += "".join(components)
    for other, names in shared.items():
        ends = f'component_1="a" component_2="{other}"'
        text += (
            f"<connection {ends}>" if version == "2.0" else f"<connection><map_components {ends}/>"
        )
        text += "".join(
            f'<map_variables variable_1="{x}" variable_2="{x}"/>' for x in names.split()
        )
        text += "</connection>"
    if version == "2.0":
        text = re.sub('public_interface="\\w+"', 'interface="public"', text)
    return text + "</model>"


@unittest.skipUnless(myokit, "Myokit is not installed; run deploy/install-deps")
class Case(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def read(self, text, t=4, **options):
        path = self.folder / ("model.mmt" if "[[" in text else "model.cellml")
        path.write_text(text, encoding="utf-8")
        return hs.read_cellml(path, t, **options)

    def check(self, job, output, true, **keys):
        assert_allclose(
            hs.solve(job, output=output, **keys)["F"], true, atol=1e-12, equal_nan=False
        )


class Models(Case):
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

    def test_a_step_that_says_next_follows_the_one_before(self):
        steps = "# next\n-80 next 100 0 0\n\n20 next 500 0 0  # a\n"
        steps += "-50 next \\\n 900 0 0\n7 1500 9 0 0 # next"
        job = self.read(write_mmt("dot(x) = pace", steps), t=700)
        for keys, true in (
            ({}, -8000 + 20 * 500 - 50 * 100),
            ({"pace2_duration": [200, 600]}, [-8000 + 20 * 200 - 50 * 400, -8000 + 20 * 600]),
            ({"pace_duration": 50}, -4000 + 20 * 500 - 50 * 150),
            ({"pace_start": 100}, -8000 + 20 * 500),
            ({"pace3_start": [650, 690]}, [-500, 1500]),
        ):
            self.check(job, "x(end)", true, **keys)
        self.assertEqual(job["let"]["pace4_start"], 1500)

    def test_the_steady_beat_of_a_paced_cell(self):
        job = self.read(write_mmt("dot(x) = pace - x/100", "1 10 2 1000 0"))
        periods = np.array([12, 100, 400])
        peaks = 100 * np.expm1(-0.02) / np.expm1(-periods / 100)
        for steady in {"section": "pace_period", "after": "3*pace_period"}, {"section": "period"}:
            self.check(job, "max(x)", peaks, pace_period=periods, t="cycle", steady=steady)
        with self.assertRaisesRegex(hs.JobError, "switched on or off after the initial time"):
            hs.solve(job, pace_start=1500, t="cycle", steady=steady, output="max(x)")

    def test_there_is_no_pulse_before_the_first(self):
        job = self.read(write_mmt("dot(x) = pace", "1 1 0.5 2 0"))
        starts = np.array([-3, 0, 1, 1.5, 1.75, 5])
        self.check(job, "first(x > 0.25)", starts + 0.25, pace_start=starts, t=[-9, 9])
        job = self.read(write_mmt("dot(x) = pace", "1 0.9 0.1 1 0"))  # 1 - 0.9 < 0.1, by rounding
        self.check(job, "first(pace > 0.5)", 0.9)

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


class Specification(Case):
    """Where CellML differs from the model that Myokit makes of it."""

    def read_rate(self, rate, t=1):
        variables = "time second, k dimensionless 1, x dimensionless 0"
        return self.read(write_cellml(write_component("a", variables, x=rate)), t)

    def test_a_piecewise_is_undefined_where_no_condition_holds(self):
        piece = f"<piece>{write_mathml(2)}{write_mathml(('lt', 'time', 'k'))}</piece>"
        job = self.read_rate(f"<piecewise>{piece}</piecewise>")
        with self.assertWarns(hs.PointsWarning):
            chart = hs.solve(job, k=[0.5, 3], output="x(1)")
        assert_allclose(chart["F"], [np.nan, 2])

    def test_each_component_has_its_own_unit_of_time(self):
        a = write_component("a", "time second, y volt 0", y=1)
        definitions = [("rate", ("diff", TIME, "x"))]
        b = write_component(
            "b", "time< ms, x volt 0, rate volt, z volt 0", definitions, x=3, z="time"
        )
        for version in VERSIONS:
            job = self.read(write_cellml(a, b, version=version, b="time"), t=2)
            for output, true in {"y": 2, "x": 6000, "rate": 3, "z": 2000**2 / 2}.items():
                self.check(job, f"max({output} + 0*t)", true)

    def test_the_job_counts_in_the_unit_of_the_first_component_without_states(self):
        a = write_component("a", "time minute")
        b = write_component("b", "time< ms, now ms", [("now", "time")])
        c = write_component("c", "time< second, x volt 0", x=1)
        for version in VERSIONS:
            text = write_cellml(c, a, b, version=version, b="time", c="time")
            jobs = [self.read(text, t=2) for _ in range(8)]  # Myokit binds any of these times
            self.assertEqual(jobs, 8 * jobs[:1])
            self.check(jobs[0], "x(end)", 120)
            self.check(jobs[0], "max(now)", 120_000)

    def test_an_initial_value_in_another_unit(self):
        a = write_component("a", "rest volt -0.08")
        b = write_component("b", "time second, rest< mV, x mV rest, k mV rest", x="k")
        for version in VERSIONS[1:]:
            job = self.read(write_cellml(a, b, version=version, b="rest"))
            self.check(job, "x(1)", [-160, 20], rest=[-0.08, 0.01])
        a = write_component("a", "x volt rest, rest volt -0.08")
        b = write_component("b", "time second, x< mV", x=0)
        self.check(self.read(write_cellml(a, b, b="x")), "x(1)", -80)

    def test_an_initial_value_that_names_a_state_holds_only_initially(self):
        variables = "time second, v mV 2, baseline mV v, copy mV baseline, w mV v, x mV 0"
        a = write_component("a", variables, v=1, w=0, x="copy")
        for version in VERSIONS[1:]:
            job = self.read(write_cellml(a, version=version))
            self.check(job, "x(1) + 10*w(1)", [22, 33], v_0=[2, 3])

    def test_initial_values_that_are_refused(self):
        for name, version in itertools.product(["time", "twice", "missing"], VERSIONS[1:]):
            variables = f"time second, twice mV, missing mV, k mV {name}, x mV 1"
            a = write_component("a", variables, [("twice", ("times", 2, "x"))], x="k")
            with self.subTest(name), self.assertRaisesRegex(hs.JobError, f'{name}"'):
                self.read(write_cellml(a, version=version))

    def test_integer_division_rounds_toward_zero(self):
        dividends = np.array([-7, -4, 0, 7])
        for divisor in 4, -4:
            remainders, quotients = np.fmod(dividends, divisor), np.trunc(dividends / divisor)
            for operator, true in ("rem", remainders), ("quotient", quotients):
                self.check(self.read_rate((operator, "k", divisor)), "x(1)", true, k=dividends)
                self.check(self.read_rate((operator, -7, divisor)), "x(1)", true[0])
        self.check(self.read_rate(("rem", ("minus", "time", 3), 2), t=4), "x(end)", -2)

    def test_a_steady_beat_with_a_remainder_of_the_time(self):
        stimulus = write_choice(1, ("lt", ("rem", "time", ("times", 4, "k")), 1), 0)
        job = self.read_rate(("minus", stimulus, "x"))
        true = math.expm1(-1) / np.expm1([-4, -8])
        self.check(job, "max(x)", true, k=[1, 2], t="cycle", steady={"section": "period"})
        self.check(job | {"start": "periodic"}, "x(1)", true, k=[1, 2])

    def test_a_remainder_of_a_negative_time(self):
        self.check(self.read_rate(("rem", "time", 2), t=[-2, 0]), "x(end)", -2)
        self.check(self.read_rate(("rem", ("times", -1, "time"), 2), t=2), "x(end)", -2)

    def test_nan_and_infinity_in_a_case_that_is_not_selected(self):
        for value, name in itertools.product([NAN, INFINITY, ("minus", INFINITY)], ["k", "x"]):
            for rate in (
                write_choice(1, ("gt", name, -1), value),
                write_choice(value, ("lt", name, -1), 1),
            ):
                with self.subTest(rate):
                    job = self.read_rate(rate)
                    self.check(job, "x(1)", 1)
                    self.check(job, "x(1) + 0*k", [1, 1], k=[1, 2])

    def test_nan_or_infinity_fails_where_it_is_selected(self):
        for value in NAN, INFINITY:
            job = self.read_rate(write_choice(1, ("lt", "x", "k"), value))
            with self.assertWarns(hs.PointsWarning):
                assert_allclose(hs.solve(job, k=[0.5, 2], output="x(1)")["F"], [np.nan, 1])

    def test_infinity_as_a_limit(self):
        for rate in (
            write_choice("k", ("lt", "time", INFINITY), 0),
            ("min", "k", INFINITY),
            ("max", ("minus", INFINITY), "k"),
            ("plus", "k", ("divide", "x", INFINITY)),
        ):
            self.check(self.read_rate(rate), "x(1)", [2, 3], k=[2, 3])
        for value in NAN, INFINITY:
            self.assertRaisesRegex(
                hs.JobError, "finite number", self.read_rate, ("plus", "k", value)
            )


class WithoutMyokit(unittest.TestCase):
    def test_the_message_names_the_package(self):
        with mock.patch.dict(sys.modules, myokit=None):
            self.assertRaisesRegex(ImportError, "package myokit", hs.read_cellml, "cell.mmt", 1)


if __name__ == "__main__":
    unittest.main()
