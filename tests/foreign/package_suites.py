"""Tests the installed package on any operating system, with the suites of tests/python that need
neither hillsweep's Linux programs nor the timers of POSIX."""

import os
import re
import subprocess
import sys
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
NEEDS_LINUX = re.compile(
    r"HILLSWEEP_BIN|setitimer|SIGKILL|(import|from) (local_pool|broker_test)\b"
)
VERDICTS = {0: "passed", 77: "skipped"}  # by the exit status of run_unittest


def run_suite(file: Path) -> str:
    if NEEDS_LINUX.search(file.read_text(encoding="utf-8")):
        print(f"SKIPPED {file.stem}: needs Linux", flush=True)
        return "skipped"
    print(file.stem, flush=True)
    command = [sys.executable, str(TESTS / "run_unittest"), str(file)]
    status = subprocess.call(command, env=os.environ | {"MPLBACKEND": "agg"})
    return VERDICTS.get(status, "failed")


verdicts = [run_suite(file) for file in sorted((TESTS / "python").rglob("*_test.py"))]
print("suites:", ", ".join(f"{verdicts.count(v)} {v}" for v in ("passed", "failed", "skipped")))
sys.exit("failed" in verdicts or "passed" not in verdicts)
