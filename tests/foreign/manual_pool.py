"""Runs `hillsweep run` and the manual's commands for a pool with the programs in PATH.

tests/system/wheel runs this in a network namespace of its own, where the name "broker" means
127.0.0.1, and in a root without cairo and NetCDF.
"""

import contextlib
import os
import re
import shlex
import shutil
import socket
import subprocess
import tempfile
from pathlib import Path

import numpy as np

PAGE = Path(__file__).resolve().parents[2] / "client/docs/machines.md"
TIMEOUT_S = 600


def run(*words):
    subprocess.run(words, check=True, timeout=TIMEOUT_S)


def follow_manual(cleanup):
    blocks = re.findall(r"```sh\n(.*?)```", PAGE.read_text(), re.S)
    (block,) = (block for block in blocks if "hillsweep-broker" in block)
    for line in block.splitlines():
        words = shlex.split(line, comments=True)
        if words[0] == "export":
            os.environ.update(word.split("=") for word in words[1:])
        elif words[0] == "hillsweep":
            run(*words)
        else:
            cleanup.callback(cleanup.enter_context(subprocess.Popen(words)).terminate)
        if words[1:3] == ["keys", "new"]:
            shutil.copy(f"keys/{words[4]}.key", ".")


def check_declines(package, *words):
    done = subprocess.run(words, capture_output=True, text=True, timeout=TIMEOUT_S)
    assert done.returncode == 1 and f"apt install {package}" in done.stderr, done
    assert not Path(words[-1]).exists()


assert socket.gethostbyname("broker") == "127.0.0.1"
with contextlib.ExitStack() as stack:
    os.environ["HOME"] = stack.enter_context(tempfile.TemporaryDirectory())
    os.chdir(os.environ["HOME"])
    follow_manual(stack)
    run("hillsweep", "run", "job.json")
    check_declines("libcairo2", "hillsweep", "plot", "job", "-o", "chart.png")
    check_declines("netcdf-bin", "hillsweep", "results", "job", "-o", "chart.nc")
    assert np.load("mu.npy").tobytes() == np.load("job/mu.npy").tobytes()
    assert np.load("mu.npy").max() > 0
print("manual_pool: passed")
