#!/usr/bin/env python3
"""Measures every figure of tests/bench/README.md and of the main README, and writes both pages.

A page has blocks between the lines <!-- NAME --> and <!-- end -->, which are all replaced. A measurement
that fails or exceeds its time limit is shown as such, and the exit status is then 1. HILLSWEEP_SLOW
multiplies the limits. Naming parts repeats only those, and requires the build of the last run."""

import argparse
import datetime
import hashlib
import importlib.metadata
import json
import os
import platform
import re
import subprocess
import sys
import textwrap
import time
import traceback
from functools import partial
from pathlib import Path

import calls
import cell_scans
import cliffs
import constraints
import corpus
import delays
import floquet
import headlines
import hillsweep as hs
import jacobians
import linear
import networks
import noise
import original
import pdes
import peaks
import pool
import published
import reactions
import research
import scripts
import seasonal
import two_stage
from blocks import Blocks
from budget import Budget
from house import ROOT, SLOW
from peers.cvode import SUNDIALS
from peers.model import Entry

PAGES = ("README.md", "tests/bench/README.md")
OUTPUT = Path(ROOT, "build/bench")
# Each part's function, and the seconds after the start by which it must end.
PARTS = {
    "original": (original.report, 200),
    "two_stage": (two_stage.report, 400),
    "linear": (linear.report, 620),
    "research": (research.report, 1760),
    "floquet": (floquet.report, 1800),
    "jacobians": (jacobians.report, 1920),
    "corpus": (corpus.report, 2300),
    "extended": (corpus.report_extended, 2500),
    "untuned": (corpus.report_untuned, 2600),
    "scripts": (scripts.report, 2800),
    "pdes": (pdes.report, 3230),
    "pool": (pool.report, 3460),
    "networks": (networks.report, 4000),
    "calls": (calls.report, 4200),
    "cliffs": (cliffs.report, 4450),
    "noise": (noise.report, 4580),
    "reactions": (reactions.report, 4700),
    "delays": (delays.report, 4820),
    "seasonal": (seasonal.report, 4840),
    "peaks": (peaks.report, 4900),
    "cell_scans": (cell_scans.report, 5100),
    "published": (published.report, 6200),
    "long_pool": (pool.report_long, 6400),
    "constraints": (constraints.report, 6600),
}
PUBLISHED_PARTS = {"published", "cell_scans", "jacobians"}  # they take the models of --published
MEASUREMENT_SECONDS = 180
PACKAGES = ("SciPy", "heyoka", "Numba", "Cython", "CyRK", "diffrax", "rebop")
VERSION_COMMANDS = {"GCC": ["gcc", "-dumpfullversion"], "Boost": ["dpkg-query", "-W", "-f", "${Version}", "libboost-dev"]}


def describe_machine() -> str:
    cpuinfo = Path("/proc/cpuinfo").read_text()
    processor = (re.findall(r"model name\s*: (.*)", cpuinfo) or [platform.machine()])[0]
    simd = " with AVX-512" if "avx512f" in cpuinfo else " with AVX2" if "avx2" in cpuinfo else ""
    versions = [f"{name} {importlib.metadata.version(name)}" for name in PACKAGES]
    versions.append("SUNDIALS " + (SUNDIALS / "versions").read_text().strip())
    for name, command in VERSION_COMMANDS.items():
        version = subprocess.check_output(command, text=True)
        versions.append(name + " " + re.findall(r"\d+\.\d+", version)[0])
    return (f"Measured on {datetime.date.today()} with hillsweep {hs.__version__}, on {len(os.sched_getaffinity(0))} "
            f"{'virtual ' * ('hypervisor' in cpuinfo)}cores ({processor}{simd}) under "
            f"{platform.freedesktop_os_release()['PRETTY_NAME']}. The load average at the start was {os.getloadavg()[0]:.1f}. "
            f"Other software: Python {platform.python_version()}, {', '.join(versions)}.")


def run_part(name: str, is_smoke: bool, start: float, models: list[Entry]) -> tuple[Blocks, bool]:
    """Returns the part's text, and whether it is complete."""
    report, end_seconds = PARTS[name]
    if name in PUBLISHED_PARTS:
        report = partial(report, entries=models)
    budget = Budget(MEASUREMENT_SECONDS * SLOW, start + end_seconds * SLOW)
    try:
        return report(budget, is_smoke), budget.failure_count == 0
    except Exception:
        traceback.print_exc()
        return {name: ["Not measured (failed)."]}, False


def write_pages(results: dict[str, Blocks], folder: Path) -> None:
    def fill(match: re.Match[str]) -> str:
        name = match[1]
        key = "headlines" if name in headlines.BLOCKS else name
        lines = [line for part in ("machine", *PARTS) for line in results.get(part, {}).get(key, [])]
        if key == "headlines":
            lines = headlines.BLOCKS[name]([headlines.Ratio(*fields) for fields in lines])
        text = "\n".join(x if x.startswith("|") else textwrap.fill(x, 120, break_on_hyphens=False) for x in lines)
        return f"<!-- {name} -->\n{text or 'Not measured for this version.'}\n<!-- end -->"

    for page in PAGES:
        text = re.sub(r"(?s)<!-- (\w+) -->\n.*?<!-- end -->", fill, Path(ROOT, page).read_text())
        (folder / page).parent.mkdir(parents=True, exist_ok=True)
        (folder / page).write_text(text)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("parts", metavar="PART", nargs="*", help=", ".join(PARTS))
    parser.add_argument("--smoke", action="store_true", help="run a few small cases, and write the pages to build/bench/smoke")
    parser.add_argument("--published", metavar="PATH", type=Path, action="append", default=[],
                        help="a corpus of published models, or a copy of myokit/models; may be repeated")
    args = parser.parse_args()
    if unknown := set(args.parts) - set(PARTS):
        parser.error(f"unknown part {min(unknown)}; available: {', '.join(PARTS)}")
    if (chosen := PUBLISHED_PARTS & set(args.parts)) and not args.published:
        parser.error(f"the part {min(chosen)} needs --published PATH")
    models = published.load_all(args.published, [])
    folder = OUTPUT / "smoke" if args.smoke else OUTPUT
    saved = folder / f"{hashlib.sha256(Path(hs._core.__file__).read_bytes()).hexdigest()[:12]}.json"
    if args.parts and not saved.exists():
        parser.error("this build has not been measured yet; run all parts")
    results = json.loads(saved.read_text()) if args.parts else {"machine": {"machine": [describe_machine()]}}
    folder.mkdir(parents=True, exist_ok=True)
    start, incomplete = time.monotonic(), []
    for name in [name for name in PARTS if name in (args.parts or PARTS)]:
        results[name], is_complete = run_part(name, args.smoke, start, models)
        if not is_complete:
            incomplete.append(name)
        print(f"report: {name} ended at {time.monotonic() - start:.0f} s ({sum(os.times()[:4]):.0f} s of processor time)", flush=True)
        saved.write_text(json.dumps(results, indent=1))
        write_pages(results, folder if args.smoke else Path(ROOT))
    if incomplete:
        print(f"report: to repeat the incomplete parts, add the arguments: {' '.join(incomplete)}")
    return int(bool(incomplete))


if __name__ == "__main__":
    sys.exit(main())
