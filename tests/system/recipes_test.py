#!/usr/bin/env python3
"""The manual's recipes for SALib, emcee and QuTiP, in the environment that deploy/install-deps creates for them."""

import os
import re
import subprocess
import unittest
from pathlib import Path

from house import BIN, HANGS_S, ROOT
from words_test import OTHER_PACKAGES, examples

PYTHON = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache"), "hillsweep/recipes/bin/python")


@unittest.skipUnless(PYTHON.exists(), "SALib, emcee and QuTiP are not installed; run deploy/install-deps")
class Recipes(unittest.TestCase):
    def test_they_print_what_their_comments_say(self):
        section = Path(ROOT, "client/docs/recipes.md").read_text().split(OTHER_PACKAGES)[1]
        code = "import numpy as np, hillsweep as hs\n" + "".join(text for _, text in examples(section))
        env = os.environ | {"PYTHONPATH": str(Path(BIN).parent / "python")}
        printed = subprocess.check_output([PYTHON, "-c", code], env=env, text=True, timeout=HANGS_S)
        self.assertTrue(printed)
        self.assertEqual(printed.splitlines(), re.findall(r"(?m)^print\(.*\) +# (.*)$", code))


if __name__ == "__main__":
    unittest.main()
