#!/usr/bin/env python3
"""The keyword executor on mpi4py and MPICH, with three processes on this machine."""

import os
import shutil
import subprocess
import sysconfig
import tempfile
import unittest
from pathlib import Path

from house import BIN, HANGS_S, ROOT

PYTHON = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache"), "hillsweep/mpi/bin/python")
MPIEXEC = shutil.which("mpiexec.mpich")
SCRIPT = """
import unittest
from engine_jobs import check_jobs
from mpi4py import MPI
from mpi4py.futures import MPIPoolExecutor

if __name__ == "__main__":
    assert MPI.get_vendor()[0] == "MPICH"
    with MPIPoolExecutor() as pool:
        check_jobs(unittest.TestCase(), executor=pool)
        print("the same bytes on", pool.num_workers, "workers")
"""


@unittest.skipUnless(PYTHON.exists() and MPIEXEC, "mpi4py or MPICH is missing; run deploy/install-deps")
class Mpi(unittest.TestCase):
    def test_same_bytes(self):
        folders = Path(BIN).parent / "python", Path(ROOT, "tests/python")
        env = os.environ | {"PYTHONPATH": os.pathsep.join(map(str, folders))}
        folder = self.enterContext(tempfile.TemporaryDirectory())
        # mpi4py looks for MPICH's library under its original name, which Debian has changed.
        Path(folder, "libmpi.so.12").symlink_to(f"/usr/lib/{sysconfig.get_config_var('MULTIARCH')}/libmpich.so.12")
        env |= {"LD_LIBRARY_PATH": folder, "MPI4PY_MPIABI": "mpich", "UCX_TLS": "self,sm"}
        (script := Path(folder, "solve.py")).write_text(SCRIPT)
        command = [MPIEXEC, "-hosts", "127.0.0.1", "-n", "3", PYTHON, "-m", "mpi4py.futures", script]
        printed = subprocess.check_output(command, env=env, text=True, timeout=5 * HANGS_S)
        self.assertEqual(printed, "the same bytes on 2 workers\n")


if __name__ == "__main__":
    unittest.main()
