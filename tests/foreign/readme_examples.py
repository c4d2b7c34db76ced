"""Runs the Python examples of both READMEs with the installed package, and saves a page.

    readme_examples.py PAGE.html

It also checks that ZeroMQ is there, by asking a socket that never answers for a job.
"""

import os
import re
import socket
import sys
from pathlib import Path

import hillsweep as hs

ROOT = Path(__file__).resolve().parents[2]
os.environ["MPLBACKEND"] = "agg"
os.chdir(ROOT / "client/examples")

for readme in "README.md", "client/python/README.md":
    blocks = re.findall(r"^```python\n(.*?)^```", (ROOT / readme).read_text(), re.S | re.M)
    assert blocks, f"{readme} has no example"
    exec("".join(blocks), {})

with socket.create_server(("127.0.0.1", 0)) as silent:
    try:
        hs.connect(f"tcp://127.0.0.1:{silent.getsockname()[1]}").job(1)
    except ConnectionError as e:
        assert "accepts connections but does not answer" in str(e), e
    else:
        raise AssertionError("a silent socket gave a job")

try:
    hs.solve("oscillators/strutt.json").explore().save(sys.argv[1])
except FileNotFoundError as e:
    assert "install a wheel" in str(e), e
    print(f"no page: {e}")
