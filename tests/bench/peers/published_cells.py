"""The paced cardiac cells of the benchmark, as entries of a corpus (published_model.py). hs.read_cellml reads their files."""

from pathlib import Path

import hillsweep as hs
import numpy as np
from peers.job_cvode import JobCvode
from peers.model import Entry
from peers.published_model import CHECKED, SCAN

# The name of each file in the repository myokit/models, and the swept conductance.
CELLS = {"beeler-1977": "gs", "courtemanche-1998": "gKr", "mahajan-2008": "gKr", "ohara-2011": "gKr",
         "tentusscher-2006": "gKr", "tomek-2020": "gKr"}
BEATS = 2
LEVEL = -60  # mV, at which the duration of an action potential is measured
TIME_INDICES = [1, 7, 23, 47, 71, 100]  # as for the other published models
PEAK_SAMPLES = 20_001  # they resolve the upstroke


def add_reference(entry: Entry) -> Entry:
    """A first solution finds the peaks, which then scale CVODE's absolute tolerances."""
    job = entry["job"]
    points, times = job["let"][entry["parameter"]] * SCAN[CHECKED], np.linspace(0, job["t"]["to"], job["t"]["count"])
    scout = JobCvode(entry | {"scale": np.full((1, len(job["start"])), 1e-6)}, is_sparse=False)
    peaks = abs(scout(points, np.linspace(0, times[-1], PEAK_SAMPLES), 1e-8)).max(1)
    entry = entry | {"scale": np.where(peaks > 0, peaks, 1), "time_indices": TIME_INDICES}
    peer = JobCvode(entry, is_sparse=False)
    rough, fine = (peer(points, times, tolerance) for tolerance in (1e-12, 1e-13))
    if not np.isfinite([rough, fine]).all():
        raise SystemExit(f"CVODE gives no reference for {entry['id']}")
    return entry | {"reference": fine[:, TIME_INDICES], "reference_error": 3 * abs(rough - fine).max(1) + 1e-11 * peaks}


def read_cell(path: Path) -> Entry:
    job = hs.read_cellml(path, t=1)
    start, duration, period = (job["let"][f"pace_{key}"] for key in ("start", "duration", "period"))
    job["t"]["to"] = BEATS * period
    breaks = [start + k * period + offset for k in range(BEATS) for offset in (0, duration)]
    return add_reference({"id": path.stem, "job": job, "parameter": CELLS[path.stem], "breaks": breaks,
                          "action_potential": {"state": "V", "level": LEVEL, "after": (BEATS - 1) * period}})


def load_cells(folder: Path, texts: list[str]) -> list[Entry]:
    """Returns the cells whose names end in one of the texts, or all if there are no texts."""
    try:
        return [read_cell(folder / "c" / f"{name}.mmt") for name in CELLS if name.endswith(tuple(texts) or "")]
    except OSError as error:
        raise SystemExit(f"{folder} is no copy of myokit/models: {error}") from None
