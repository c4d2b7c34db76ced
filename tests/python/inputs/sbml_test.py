"""SBML models against closed forms, and the elements that are refused."""

import json
import math
import os
import subprocess
import sys
import tempfile
import unittest
import warnings
from pathlib import Path
from unittest import mock

import hillsweep as hs
import libsbml
import numpy as np
from local_pool import BIN, HANGS_S, LocalPool
from numpy.testing import assert_allclose
from repository import ROOT

ENZYME = ROOT / "client/examples/systems/enzyme.xml"
COMP = 'xmlns:comp="http://www.sbml.org/sbml/level3/version1/comp/version1" comp:required="true"'
T = np.linspace(0, 2, 101)


def fill(element, **attributes):
    for key, x in attributes.items():
        assert getattr(element, f"set{key}")(libsbml.parseL3Formula(x) if key == "Math" else x) == 0
    return element


class Models(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def path(self, name):
        return str(self.folder / name)

    def begin(self, **parameters):
        self.document = libsbml.SBMLDocument(3, 2)
        self.model = self.document.createModel()
        fill(self.model.createCompartment(), Id="V", Size=2, Constant=False)
        for name, value in parameters.items():
            fill(self.model.createParameter(), Id=name, Value=value, Constant=False)

    def add_species(self, name, **attributes):
        flags = dict.fromkeys(["HasOnlySubstanceUnits", "BoundaryCondition", "Constant"], False)
        fill(self.model.createSpecies(), Id=name, Compartment="V", **flags | attributes)

    def add_reaction(self, name, law, **stoichiometry):
        reaction = fill(self.model.createReaction(), Id=name, Reversible=False)
        fill(reaction.createKineticLaw(), Math=law)
        for species, n in stoichiometry.items():
            reference = reaction.createProduct() if n > 0 else reaction.createReactant()
            fill(reference, Species=species, Stoichiometry=abs(n), Constant=True)

    def add_rate(self, name, formula):
        fill(self.model.createRateRule(), Variable=name, Math=formula)

    def add_event(self, trigger, was_true=True, **resets):
        name = f"E{self.model.getNumEvents()}"
        event = fill(self.model.createEvent(), Id=name, UseValuesFromTriggerTime=True)
        fill(event.createTrigger(), Math=trigger, InitialValue=was_true, Persistent=True)
        for variable, formula in resets.items():
            fill(event.createEventAssignment(), Variable=variable, Math=formula)
        return event

    def read(self, text=None, **keys):
        file = Path(self.path("model.xml"))
        file.write_text(text or libsbml.writeSBMLToString(self.document))
        return hs.read_sbml(file, t=2, **keys)

    def find_final(self, name, **keys):
        return hs.solve(self.read(), output=f"{name}(2)", **keys)["F"]

    def check_refusal(self, message, text=None):
        self.assertRaisesRegex(hs.JobError, message, self.read, text)


class Equations(Models):
    def test_amounts_and_concentrations(self):
        self.begin(k=3, f=5)
        self.add_species("A", InitialAmount=8)
        self.add_species("B", InitialConcentration=1, HasOnlySubstanceUnits=True)
        self.add_species("C", InitialAmount=0, ConversionFactor="f")
        self.add_species("E", InitialConcentration=1, BoundaryCondition=True)
        self.add_reaction("R", "k*A*E", A=-2, E=-1, B=1, C=1)
        chart, extent = hs.solve(self.read()), 4 * (1 - np.exp(-3 * T))
        self.assertEqual(list(chart), ["A", "B", "C"])
        assert_allclose(list(chart.values()), [4 - extent, 2 + extent, 2.5 * extent], atol=1e-8)
        chart = hs.solve(self.read(output=["k", "R"]))
        assert_allclose(list(chart.values()), [3 + 0 * T, 3 * (4 - extent)], atol=1e-7)

    def test_a_growing_compartment_dilutes(self):
        self.begin(x=0)
        self.add_species("A", InitialConcentration=3)
        self.add_reaction("R", "1", A=1)
        self.add_rate("V", "1")
        self.add_rate("x", "rateOf(A)")
        self.add_event("time > 1", V="2*V")
        assert_allclose(self.find_final("A"), 8 / 7)
        assert_allclose(self.find_final("x"), 7 / 3 - 3 + 8 / 7 - 7 / 6)

    def test_initial_assignments_follow_a_sweep(self):
        self.begin(k=1, x=0, y=0, c=0)
        fill(self.model.createAssignmentRule(), Variable="y", Math="x + time")
        fill(self.model.createInitialAssignment(), Symbol="x", Math="2*k")
        fill(self.model.createInitialAssignment(), Symbol="c", Math="y + 1")
        self.add_rate("x", "c")
        assert_allclose(self.find_final("y", k=[1, 2]), [10, 16])

    def test_formulas(self):
        for formula, value in {
            "f(b, a) + 10*f(f(a, b), a)": -29,
            "a - (b - a)/(a/b) + (-a)^a - -b": 7.5,
            "(a^b)^a + a^(b - 1)": 68,
            "log(a, 8) + log10(100) + root(3, 27) + ln(exponentiale)": 9,
            "quotient(-7, a) + rem(-7, b) + factorial(4)": 20,
            "max(a, b, 1) + min(b, a > 1)": 4,
            "piecewise(5, xor(a > 1, b > 1), 6, !(a < 1 || b != 3)) + implies(false, a)": 7,
            "arcsec(a) + coth(b) + pi": 4 * math.pi / 3 + 1 / math.tanh(3),
            "+".join(600 * "a"): 1200,
        }.items():
            self.begin(a=2, b=3, y=0)
            fill(self.model.createFunctionDefinition(), Id="f", Math="lambda(a, b, a - b)")
            fill(self.model.createAssignmentRule(), Variable="y", Math=formula)
            chart = hs.solve(self.read(output="y"), a=[2])
            assert_allclose(chart["y"], value, err_msg=formula)

    def test_identifiers(self):
        long = 40 * "k"
        self.begin(t=1, _a=2, where=3, e=4, x=0, X=0, x_0=5, **{long: 6, long + "2": 7})
        self.add_rate("x", f"piecewise(t + _a + where + e + x_0 + {long}/{long}2, true)")
        self.add_rate("X", "time")
        job = self.read()
        self.assertEqual(set(job["// renamed"]), {"t", "_a", "where", long, long + "2"})
        assert_allclose(list(hs.solve(job).values()), [(15 + 6 / 7) * T, T**2 / 2])
        self.assertRaisesRegex(hs.JobError, "no quantity 'z'", self.read, output=["z"])

    def test_long_identifiers_remain_usable(self):
        long, true = 40 * "k", np.exp([-1, -2])
        self.begin(x=1, q=1, **{long: 5})
        self.add_rate("x", f"-q*{long}*x/2")
        job = self.read() | {"output": "x(2)"}
        assert_allclose(hs.solve(job, points={long: [1, 2], "q": [1, 1]})["F"], true)
        assert_allclose(hs.solve(job, **{long: [1, 2]})["F"], true)
        assert_allclose(hs.plan(job, **{long: [1]})(**{long: [1, 2]})["F"], true)
        found = hs.solve(job, find={long: 1}, such_that="x(2) = 0.5", output={"k": long})
        assert_allclose(found["k"], math.log(2))
        Path(self.path("points.csv")).write_text(f"{long},q\n1,1\n")
        with self.assertRaisesRegex(hs.JobError, f'renamed.*\n.*"{long[:32]}"'):
            hs.solve(job, points=self.path("points.csv"))
        self.assertRaisesRegex(hs.JobError, r"hs.plan\(job, q=\[1\]\)", hs.plan(job), q=3)

    def test_local_parameters_stay_distinct(self):
        self.begin(k=7, v_c=3)
        self.add_species("A", InitialConcentration=1)
        self.add_reaction("v", "k*A/v_k*v_c/c", A=-1)
        law = self.model.getReaction(0).getKineticLaw()
        for name, value in {"v_k": 4, "k": 2, "c": 5}.items():
            fill(law.createLocalParameter(), Id=name, Value=value)
        assert_allclose(self.find_final("A"), math.exp(-0.3))
        assert_allclose(self.find_final("A", v_k=4, v_v_k=2, v_c_1=3), math.exp(-2))

    def test_a_long_piecewise(self):
        rates = np.arange(365) % 7
        pieces = ", ".join(f"{x}, time < {(k + 1) / 256}" for k, x in enumerate(rates))
        self.begin(x=0)
        self.add_rate("x", f"piecewise({pieces}, 0)")
        assert_allclose(self.find_final("x"), rates.sum() / 256)

    def test_all_levels_agree(self):
        expected = hs.solve(hs.read_sbml(ENZYME, 2), decay_k=0)
        assert_allclose(expected["S"] + 0.5 * np.log(expected["S"] / 10), 10 - T)
        for level in (1, 2), (2, 1), (3, 1):
            self.document = libsbml.readSBMLFromFile(str(ENZYME))
            self.assertTrue(self.document.setLevelAndVersion(*level, False))
            assert_allclose(hs.solve(self.read(), decay_k=0)["P"], 10 - expected["S"], atol=1e-8)


class Events(Models):
    def test_the_initial_time(self):
        for trigger, was_true, count in [
            ("time >= 0", True, 0),
            ("time >= 0", False, 1),
            ("time > 0", True, 1),
            ("time > 0", False, 1),
            ("time == 0", True, 0),
            ("time == 0", False, 1),
            ("1 == time && V > 1", False, 1),
            ("time <= 0", False, 1),
            ("V > 1", False, 1),
            ("V > 2", False, 0),
        ]:
            self.begin(n=0)
            self.add_event(trigger, was_true, n="n + 1")
            self.assertEqual(self.find_final("n"), count, (trigger, was_true))

    def test_events_with_one_trigger_use_the_old_values(self):
        self.begin(x=1, y=2, z=0)
        fill(self.add_event("time > 1", x="y", z="3").createPriority(), Math="1")
        fill(self.add_event("time > 1", y="x", z="4").createPriority(), Math="2")
        self.assertEqual([self.find_final(name) for name in "xyz"], [2, 1, 3])
        self.model.getEvent(0).setUseValuesFromTriggerTime(False)
        self.check_refusal('event "E0": .*instant.*"E1"')

    def test_a_keyword_does_not_remove_events_silently(self):
        self.begin(x=1)
        self.add_event("time > 1", x="3*x")
        dose = {"dose": {"at": 1, "set": {"x": 5}}}
        with self.assertRaisesRegex(hs.JobError, "omits E0"):
            self.find_final("x", events=dose)
        self.assertEqual(self.find_final("x", events=dose | {"E0": None}), 5)
        with warnings.catch_warnings():
            warnings.simplefilter("error")
            self.assertEqual(self.find_final("x", events={"E0": {"at": 1, "set": {"x": 5}}}), 5)

    def test_a_point_fails_where_swept_events_coincide(self):
        self.begin(x=1, T=0.5)
        self.add_event("time > T", x="x + 1")
        self.add_event("time > 1", x="3*x")
        with self.assertWarns(hs.PointsWarning):
            assert_allclose(self.find_final("x", T=[0.5, 1, 1.5]), [6, np.nan, 4])

    def test_coinciding_crossings_are_not_silently_ordered(self):
        self.begin(x=0, y=0, a=1, b=2)
        self.add_rate("x", "1")
        self.add_rate("y", "2")
        self.add_event("x > 1", a="b")
        self.add_event("y > 2", b="a")
        with self.assertWarns(hs.PointsWarning):
            assert_allclose(self.find_final("a", y_0=[-0.5, 0, 0.5]), [2, np.nan, 1])

    def test_a_dose_triggers_an_event_by_crossing_its_threshold(self):
        for trigger, time in ("time >= 0", 0), ("time >= 1", 1), ("time > 0.555", 0.555):
            with self.subTest(trigger):
                self.begin(A=0)
                self.add_rate("A", "-A/10")
                self.add_event(trigger, False, A="A + 10")
                self.add_event("A > 5", A="A/4")
                chart = hs.solve(self.read(output=["A"]))
                assert_allclose(chart["A"], 2.5 * np.exp((time - T) / 10) * (time - 1e-9 < T), 1e-8)

    def test_a_point_fails_where_a_dose_coincides_with_a_crossing(self):
        self.begin(A=0)
        self.add_rate("A", "1")
        self.add_event("time >= 1", A="A + 10")
        self.add_event("A > 5", A="A/4")
        with self.assertWarns(hs.PointsWarning):
            assert_allclose(self.find_final("A", A_0=[3, 4, 4.5]), [4.5, np.nan, 3.9375])

    def test_a_strict_trigger_comes_later(self):
        self.begin(x=0)
        self.add_event("time > 1", x="1")
        self.add_event("time >= 1", x="2")
        self.assertEqual(self.find_final("x"), 1)
        self.add_event("time >= 1.5 && time <= 1.5", x="3")
        self.check_refusal("only an instant")

    def read_doses(self, trigger, was_true):
        """A decays, and a dose adds 100. The dose triggers a second event, which counts it."""
        self.begin(A=0, n=0, is_dosed=0, T=1)
        self.add_rate("A", "-A/10")
        self.add_event(trigger, was_true, A="A + 100", is_dosed="1")
        self.add_event("is_dosed > 0.5", n="n + 1")
        return self.read(output=["A", "n"])

    def test_an_output_follows_the_events_whose_trigger_holds_at_its_time(self):
        for trigger, was_true, time, is_seen in [
            ("time >= 0", False, 0, True),
            ("T > 0", False, 0, True),
            ("time > 0", False, 0, False),
            ("time >= 1", True, 1, True),
            ("time == T", True, 1, True),
            ("!(time < 0.7)", True, 0.7, True),
            ("60*time >= 120", True, 2, True),
            ("time >= 1 && time < 1.5", True, 1, True),
            ("floor(time/1.5) > 0", True, 1.5, True),
            ("time > 1", True, 1, False),
            ("time > 1 && time <= 1.5", True, 1, False),
        ]:
            with self.subTest(trigger):
                chart = hs.solve(self.read_doses(trigger, was_true))
                is_after = time + (-1e-9 if is_seen else 1e-9) < T
                assert_allclose(chart["A"], 100 * np.exp((time - T) / 10) * is_after, 1e-8)
                assert_allclose(chart["n"], is_after)

    def test_the_trough_ignores_the_state_before_an_initial_dose(self):
        chart = hs.solve(self.read_doses("time >= 0", False), output="min(A)")
        assert_allclose(chart["F"], 100 * np.exp(-0.2))

    def test_conflicting_initial_events(self):
        self.begin(x=1)
        self.add_event("V > 1", False, x="x + 1")
        self.add_event("V > 0", False, x="3*x")
        self.check_refusal("same instant")


class Delays(Models):
    def test_a_swept_delay_in_a_kinetic_law(self):
        self.begin(tau=1, k=2)
        self.add_species("A", InitialConcentration=1)
        self.add_reaction("R", "delay(k, 3)*delay(A, tau/2 + tau/2)", A=-1)
        assert_allclose(self.find_final("A", tau=[0, 1, 3]), [math.exp(-2), -0.5, -1], atol=1e-8)

    def test_a_delayed_formula_has_a_delayed_time(self):
        self.begin(x=1, y=0)
        self.add_rate("x", "1")
        self.add_rate("y", "delay(delay(x*time, 0.25), 0.75)")
        assert_allclose(self.find_final("y"), -1 / 2 + 5 / 6)

    def test_a_delay_only_in_a_rule_and_an_initial_assignment(self):
        self.begin(x=1, y=0, c=0)
        self.add_rate("x", "1")
        fill(self.model.createAssignmentRule(), Variable="y", Math="delay(x, 0.5)")
        fill(self.model.createInitialAssignment(), Symbol="c", Math="2*y")
        chart = hs.solve(self.read(output=["y", "c"]))
        assert_allclose(list(chart.values()), [np.maximum(T + 0.5, 1), 2 + 0 * T])

    def test_a_history_that_is_not_constant_is_refused(self):
        self.begin(x=1)
        self.add_rate("x", "delay(x, 1)")
        fill(self.model.createInitialAssignment(), Symbol="x", Math="1 + time")
        self.check_refusal('parameter "x": .*initial assignment.*time')


class AlgebraicRules(Models):
    def test_the_unknown_is_what_nothing_else_changes(self):
        for rule, true in ("2*z - x", np.exp(-1) / 2), ("z^2 - x", -np.exp(-0.5)):
            self.begin(x=1, z=-3)
            self.add_rate("x", "-x/2")
            fill(self.model.createAlgebraicRule(), Math=rule)
            self.assertAlmostEqual(self.find_final("z"), true)

    def test_a_rule_for_a_compartment_dilutes_its_species(self):
        self.begin()
        self.add_species("A", InitialAmount=6)
        fill(self.model.createAlgebraicRule(), Math="V - 1 - time")
        self.assertAlmostEqual(self.find_final("A"), 2)

    def test_an_initial_value_cannot_use_the_guess(self):
        self.begin()
        self.add_species("A", InitialConcentration=6)
        fill(self.model.createAlgebraicRule(), Math="V - 1 - time")
        with self.assertRaisesRegex(hs.JobError, 'compartment "V"'):
            self.read()


class Files(Models):
    def test_unsupported_elements(self):
        for message, add in {
            "only constant delays": lambda: self.add_rate("x", "delay(x, 1 + x)"),
            "rateOf cannot be delayed": lambda: self.add_rate("V", "delay(rateOf(x), 1)"),
            "algebraicRule in line": lambda: fill(self.model.createAlgebraicRule(), Math="x + V"),
            '"E0": .*delay': lambda: fill(self.add_event("x > 1", x="0").createDelay(), Math="1"),
            'species "A": .*no finite': lambda: (self.add_species("A"), self.add_rate("x", "A")),
        }.items():
            self.begin(x=1)
            add()
            self.check_refusal(message)

    def test_faulty_text(self):
        for old, new, message in [
            ('id="decay"', 'id="decay" fast="true"', 'reaction "decay": fast'),
            ("<ci>Km</ci>", "<ci>Km + 1</ci>", "'Km . 1' is not defined"),
            ("Km", "K+m", "libSBML rejects"),
            ('id="Km"', 'id="S"', "same identifier"),
            ("<sbml", "<!DOCTYPE sbml><sbml", "DOCTYPE"),
            ("</sbml>", "", "not valid XML"),
            ("<ci>k</ci>", 2000 * "<apply><abs/>" + 2000 * "</apply>", "nested"),
        ]:
            self.check_refusal(message, ENZYME.read_text().replace(old, new))

    def test_faults_outside_the_equations_are_ignored(self):
        text, place = ENZYME.read_text(), "<listOfCompartments>"
        unit = (
            '<unitDefinition id="u"><listOfUnits><unit kind="foot"/></listOfUnits></unitDefinition>'
        )
        for old, new in [
            (place, "<notes><p>A decay.</p></notes>" + place),
            (place, "<annotation><a/><a/></annotation><notes>text</notes><notes/>" + place),
            (place, f"<listOfUnitDefinitions>{unit}</listOfUnitDefinitions>{place}"),
            ('id="Km"', 'id="Km" units="1/s" metaid="1" sboTerm="x"'),
            (' encoding="UTF-8"', ""),
            ("UTF-8", "ISO-8859-1"),
            (text[: text.index("<sbml")], ""),
        ]:
            with self.subTest(new):
                self.assertIn(old, text)
                self.assertEqual(self.read(text.replace(old, new)), self.read(text))

    def test_limits(self):
        self.begin(x=0)
        for k in range(257):
            self.add_event(f"time >= {k + 1}", x="x + 1")
        self.check_refusal("the model has 257 events")
        self.begin(**{f"x{k}": 0 for k in range(1001)})
        for k in range(1001):
            self.add_rate(f"x{k}", "1")
        with mock.patch("hillsweep.sbml._system.states_max", 1000):  # libSBML is slow at 65,536
            self.check_refusal("the model has 1,001 variables")
        self.begin(**{f"x{k}": 0 for k in range(400)})
        for k in range(400):
            self.add_rate(f"x{k}", "1")
        with self.assertWarnsRegex(UserWarning, "first 320 of 400"):
            assert_allclose(self.find_final("x399"), 2)

    def test_the_command_keeps_an_edited_job(self):
        file, job = Path(self.path("job.json")), hs.read_sbml(ENZYME, 2)
        command = [sys.executable, "-m", "hillsweep.sbml", ENZYME, "-t", "2", "-o", file]
        edited = job | {"tolerance": 1e-6}
        for before, options, code in (job, [], 0), (edited, [], 1), (edited, ["--force"], 0):
            file.write_text(json.dumps(before))
            done = subprocess.run(command + options, capture_output=True, timeout=HANGS_S)
            self.assertEqual(done.returncode, code)
            self.assertEqual(json.loads(file.read_text()), edited if code else job)

    def test_the_command_replaces_an_unedited_job(self):
        file, model = Path(self.path("job.json")), Path(self.path("changed.xml"))
        model.write_text(Path(ENZYME).read_text().replace('value="0.5"', 'value="0.7"'))
        command = [sys.executable, "-m", "hillsweep.sbml", "-t", "3", "-o", file]
        file.write_text(json.dumps(hs.read_sbml(ENZYME, 2)))  # without a checksum
        for source, constant in (ENZYME, 0.5), (model, 0.7):
            subprocess.run([*command, source], check=True, timeout=HANGS_S)
            job = json.loads(file.read_text())
            self.assertEqual((job["t"]["to"], job["let"]["Km"]), (3, constant))
        job["t"]["to"] = 4
        file.write_text(json.dumps(job))
        refused = subprocess.run([*command, model], capture_output=True, timeout=HANGS_S)
        self.assertIn(b"--force", refused.stderr)
        self.assertEqual(json.loads(file.read_text()), job)

    def test_sweeping_a_species_leads_to_its_initial_value(self):
        with self.assertRaisesRegex(hs.JobError, 'set "S_0" instead'):
            hs.solve(hs.read_sbml(ENZYME, 2), S=[1, 2])

    def test_submodels_come_from_local_files_only(self):
        self.begin(x=1)
        self.add_rate("x", "-x")
        self.model.setId("m")
        self.document.setLevelAndVersion(3, 1, False)
        libsbml.writeSBMLToFile(self.document, self.path("part.xml"))
        text = f"""<?xml version="1.0" encoding="UTF-8"?>
          <sbml xmlns="http://www.sbml.org/sbml/level3/version1/core" level="3" version="1" {COMP}>
          <model><comp:listOfSubmodels><comp:submodel comp:id="A" comp:modelRef="part"/>
          </comp:listOfSubmodels></model><comp:listOfExternalModelDefinitions>
          <comp:externalModelDefinition comp:id="part" comp:source="part.xml" comp:modelRef="m"/>
          </comp:listOfExternalModelDefinitions></sbml>"""
        assert_allclose(hs.solve(self.read(text))["A__x"], np.exp(-T))
        Path(self.path("part.xml")).write_text(text.replace("part.xml", "urn:example:part"))
        self.check_refusal("not a local file", text)

    def test_the_command_writes_a_job(self):
        command = [sys.executable, "-m", "hillsweep.sbml", "-t", "2", "-o", self.path("job.json")]
        subprocess.run([*command, ENZYME], check=True, timeout=HANGS_S)
        refused = subprocess.run([*command, os.devnull], capture_output=True, timeout=HANGS_S)
        self.assertEqual(refused.returncode, 8)
        job = json.loads(Path(self.path("job.json")).read_text())
        self.assertEqual(job, hs.read_sbml(ENZYME, 2))
        check = [BIN / "hillsweep", "check", "job.json"]
        subprocess.run(check, cwd=self.folder, check=True, capture_output=True, timeout=HANGS_S)

    def test_sixty_constants_vary_on_a_pool(self):
        rates = np.random.default_rng(0).uniform(0, 0.03, (60, 3000))
        table = {f"k{n}": x for n, x in enumerate(rates)}
        self.begin(**dict.fromkeys(table, 1))
        self.add_species("A", InitialConcentration=1)
        for n, name in enumerate(table):
            self.add_reaction(f"R{n}", f"{name}*A", A=-(n + 1) / 60)
        pool = self.enterContext(LocalPool())
        pool.start_worker()
        found = self.find_final("A", points=table, broker=pool.connect(), progress=False)
        assert_allclose(found, np.exp(-np.arange(1, 61) @ rates / 60))
        pool.run("results", "1", "--broker", pool.address, "-o", "F.csv")
        assert_allclose(np.loadtxt(pool.folder / "F.csv", delimiter=",", skiprows=1).T[1:-1], rates)
        self.assertIn(
            "agrees", pool.run("crosscheck", "1", "--broker", pool.address, "--points", "2")
        )

    def begin_immigration(self):
        """The species is a concentration in the volume 2."""
        self.begin(k=6)
        self.add_species("X", InitialAmount=0)
        self.add_reaction("make", "k", X=1)
        self.add_reaction("lose", "X", X=-1)

    def test_stochastic_reactions_change_whole_molecules(self):
        self.begin_immigration()
        job, amount = self.read(stochastic=True), -12 * np.expm1(-T / 2)
        chart = hs.solve(job, output=job["output"] | {"spread": "variance(X_amount)"})
        for name, truth in ("X", amount / 2), ("spread", amount):
            self.assertTrue(np.all(abs(chart[name] - truth) <= chart.error[name]))
            self.assertLess(chart.error[name][-1], truth[-1] / 2)
        command = [sys.executable, "-m", "hillsweep.sbml", self.path("model.xml"), "-t", "2"]
        self.assertEqual(json.loads(subprocess.check_output([*command, "--stochastic"])), job)

    def read_decay(self, law, concentration=10, volume=2):
        self.begin(k=1e-9, negative=-1, net=0)
        self.model.getCompartment(0).setSize(volume)
        self.add_species("S", InitialConcentration=concentration)
        fill(self.model.createAssignmentRule(), Variable="net", Math="S - k")
        self.add_reaction("decay", law, S=-1)
        self.model.getReaction(0).setReversible(True)
        return self.read(stochastic=True)

    def test_a_reversible_reaction_is_refused_only_for_a_net_rate(self):
        for law in "V*S", "V*S*exp(-k)", "V*S + k*S*(S - 1)":
            chart = hs.solve(self.read_decay(law), output="expect(S(1))")
            assert_allclose(chart["F"], 10 / np.e, atol=0.2)
        for law in "S - k", "2*(S - 1)", "V*net", "S + negative", "ln(S/k)":
            self.assertRaisesRegex(hs.JobError, "net rate", self.read_decay, law)

    def test_fractions_of_molecules(self):
        for volume, amount in (1e-15, "5e-15"), (0.5, "2.5"):
            with self.assertWarnsRegex(hs.JobWarning, f"S_amount starts at {amount}, .* molecules"):
                self.read_decay("V*S", 5, volume)
        with warnings.catch_warnings(action="error"):
            chart = hs.solve(self.read_decay("V*S", 0.07, 100), output="expect(S(2) == 0)")
        assert_allclose(chart["F"], (1 - np.exp(-2)) ** 7, atol=0.06)

    def test_stochastic_refusals(self):
        for message, change in (
            ("conversion factors", lambda: self.model.setConversionFactor("k")),
            ("rateOf", lambda: self.add_rate("k", "rateOf(X)")),
            ("0 reactions", lambda: self.model.getListOfReactions().clear()),
        ):
            self.begin_immigration()
            change()
            self.assertRaisesRegex(hs.JobError, message, self.read, stochastic=True)


if __name__ == "__main__":
    unittest.main()
