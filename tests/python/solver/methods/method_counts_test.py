"""Each method has really taken part in the comparison of all_methods.py.

CTest runs this after the other suites, which write their counts to the folder METHOD_COUNTS.
"""

import collections
import json
import os
import unittest
from pathlib import Path

LEAST_CALLS = {
    "taylor": 3000,
    "taylor under local control": 3000,
    "runge-kutta": 2500,
    "runge-kutta under local control": 2000,
    "rosenbrock": 1000,
    "rosenbrock under local control": 1000,
    "chebyshev": 400,
    "chebyshev under local control": 400,
    "bdf": 400,
    "single runs": 300,
    "many paths": 300,
    "wrt": 2000,
}


class Counts(unittest.TestCase):
    def test_each_method_has_finished_many_calls(self):
        folder = Path(os.environ.get("METHOD_COUNTS", "absent"))
        for suite in Path(__file__).parents[1].rglob("*_test.py"):
            lines = suite.read_text().splitlines()
            compares = any(x.startswith(("import all_methods", "from all_methods")) for x in lines)
            if compares and not (folder / f"{suite.stem}.json").exists():
                self.skipTest(f"CTest has not run {suite.stem} with the comparison")
        total = collections.Counter()
        for path in folder.glob("*.json"):
            total.update(json.loads(path.read_text()))
        print(dict(total))
        for method, least in LEAST_CALLS.items():
            self.assertGreaterEqual(total[method], least, method)


if __name__ == "__main__":
    unittest.main()
