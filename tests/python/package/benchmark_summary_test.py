"""The benchmarks time their sides in turn, and print no more digits than the rounds support."""

import json
import math
import pickle
import sys
import unittest

from repository import ROOT

sys.path.insert(0, str(ROOT / "tests/bench"))

from headlines import TOPICS, Ratio, select_for_readme, summarize, write_for_readme
from rounding import describe_speed
from timing import Effort, Median, take_turns

FIRST = [
    "original_loop",
    "original_call",
    "two_stage",
    "linear",
    "long_linear",
    "script_sweeps",
    "planes",
]


def faster(*factors: float) -> Median:
    return Median(1 / factor for factor in factors)


class Turns(unittest.TestCase):
    def test_a_slow_spell_of_the_machine_cancels(self):
        slowness, order = iter([1, 1, 5, 5, 2, 2]), []

        def run(side, seconds):
            order.append(side)
            return seconds * next(slowness)

        times = take_turns({"a": lambda: run("a", 1), "b": lambda: run("b", 4)}, Effort(3, 9, 0))
        self.assertEqual(order, ["a", "b"] * 3)
        self.assertEqual(times["b"].divide(times["a"]).rounds, (4, 4, 4))

    def test_optional_rounds_end_at_the_maximum(self):
        times = take_turns({"a": lambda: 1}, Effort(1, 4, math.inf))
        self.assertEqual(len(times["a"].rounds), 4)

    def test_rounds_survive_transport(self):
        ratio = pickle.loads(pickle.dumps(Median([9, 1, 4])))
        self.assertEqual((ratio, ratio.rounds), (4, (9, 1, 4)))
        saved = json.dumps(Ratio("scipy", "a case", ratio.rounds))
        self.assertEqual(Ratio(*json.loads(saved)).value.rounds, (9, 1, 4))


class Rounding(unittest.TestCase):
    def test_digits_follow_the_spread(self):
        for ratio, text in [
            (faster(545, 551, 556), "550 times faster"),
            (faster(480, 530, 570), "500 times faster"),
            (faster(310, 551, 560), "300 to 600 times faster"),
            (faster(310, 545, 548, 550, 552, 556, 900), "550 times faster"),
            (faster(551), "about 600 times faster"),
            (Median([2.05, 2.1, 2.18]), "2.1 times slower"),
            (Median([1.3, 1.5, 1.7]), "1.3 to 1.7 times slower"),
            (Median([0.97, 1.01, 1.05]), "equally fast"),
            (Median([0.99, 1.2, 1.5]), "1.0 to 1.5 times slower"),
            (Median([0.8, 1.1, 1.4]), "between 1.2 times faster and 1.4 times slower"),
        ]:
            with self.subTest(text):
                self.assertEqual(describe_speed(ratio), text)

    def test_a_mean_is_rounded_by_its_own_spread(self):
        cases = [[1, 2, 4], [4, 2, 1], [2], [math.nan]]
        ratios = [Ratio("delays", f"case {k}", rounds) for k, rounds in enumerate(cases)]
        self.assertEqual(
            summarize(TOPICS["delays"], ratios),
            ("2.0 times slower", "1.0 to 4 times slower (case 0); 1 of 4 cases not measured"),
        )


class Selection(unittest.TestCase):
    def test_the_last_row_has_the_largest_typical_loss_to_a_peer(self):
        ratios = [
            Ratio("published", "a scan", [2]),
            Ratio("cells", "a scan", [1]),
            Ratio("cells", "one point", [50], is_typical=False),
            Ratio("seasonal", "against hillsweep itself", [9]),
            Ratio("rough", "a failure", [math.nan]),
        ]
        self.assertEqual(
            select_for_readme(ratios),
            [*FIRST, "adaptive", "tightened", "nonstiff", "published"],
        )
        self.assertEqual(
            select_for_readme([*ratios, Ratio("adaptive", "a case", [3])]),
            [*FIRST, "tightened", "nonstiff", "adaptive"],
        )

    def test_any_worst_class_fits_within_eleven_rows(self):
        for worst in (name for name, topic in TOPICS.items() if topic.has_peer):
            with self.subTest(worst):
                ratios = [Ratio(name, "a case", [2 if name == worst else 1]) for name in TOPICS]
                rows = select_for_readme(ratios)
                self.assertEqual(rows[-1], worst)
                self.assertLessEqual(len(rows), 11)
                self.assertLessEqual({"adaptive", "tightened", "nonstiff"}, set(rows))

    def test_the_readme_gives_the_figure_of_the_new_sweeps(self):
        ratios = [Ratio("untuned", f"case {k}", [k] * 3) for k in (2, 4, 8)]
        self.assertRegex(
            write_for_readme([*ratios, Ratio("rough", "another case", [9] * 3)])[-1],
            r"typically 4(\.0)? times slower on them, and at worst 8(\.0)? times slower \(case 8\)",
        )


if __name__ == "__main__":
    unittest.main()
