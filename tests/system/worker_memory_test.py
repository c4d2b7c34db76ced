"""A worker returns unused memory, and copes with a shortage. tests/sim has more such cases."""

import resource
import unittest
from pathlib import Path

import numpy as np
from house import SLOW, House, program, said_by, until

PHASES = 100  # they take about 150 MB on each thread
ADDRESS_SPACE = 650_000 << 10


def network(end, tiles):
    """Phases that are coupled all to all. The coupling cancels in their sum."""
    names = [f"p{i}" for i in range(PHASES)]
    sums = {p: "+".join(f"sin({other}-{p})" for other in names if other != p) for p in names}
    return {
        "equations": [f"{p}' = 1 + K*({sums[p]})" for p in names],
        "start": {p: i for i, p in enumerate(names)},
        "t": end,
        "grid": {"K": {"from": 0.001, "to": 0.02, "count": 32 * tiles}},
        "output": {"F": "+".join(f"{p}({end})" for p in names), "G": f"lnabs(p0({end}))"},  # needs Taylor series
        "tiles": [1, tiles],
    }


def limit_address_space():
    resource.setrlimit(resource.RLIMIT_AS, (ADDRESS_SPACE, ADDRESS_SPACE))


def read_megabytes(process, key):
    return int(Path(f"/proc/{process.pid}/status").read_text().split(f"{key}:")[1].split()[0]) >> 10


@unittest.skipIf(SLOW > 1, "sanitizers keep freed memory, and need an unlimited address space")
class Memory(House):
    def test_jobs_that_do_not_fit_together(self):
        self.broker()
        jobs = {end: self.submit(network(end, 4)) for end in (0.01, 0.02)}
        options = "--broker", self.endpoint, "--full", "--threads", "4"
        worker = self.start(program("hillsweep-worker"), *options, preexec_fn=limit_address_space)
        self.client("wait", *jobs.values())
        for end, job in jobs.items():
            values = np.load(f"{self.data}/jobs/{job}/F.npy")
            np.testing.assert_allclose(values, sum(range(PHASES)) + PHASES * end, rtol=1e-9)
        self.assertIn("memory is short", said_by(worker))
        peak = read_megabytes(worker, "VmHWM")
        until(lambda: read_megabytes(worker, "VmRSS") < peak / 4, "the memory is returned")


if __name__ == "__main__":
    unittest.main()
