"""Runs the Python examples of both READMEs with the installed package, and saves a page.

    readme_examples.py PAGE.html

The example that needs a broker is replaced by a check that ZeroMQ is there to look for one.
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
    names = {}
    for block in re.findall(r"^```python\n(.*?)^```", (ROOT / readme).read_text(), re.S | re.M):
        if "hs.connect" not in block:
            exec(re.sub(r"(?m)^chart\.explore\(\).*", "", block), names)
    assert "chart" in names, f"{readme} has no example"

with socket.create_server(("127.0.0.1", 0)) as silent:
    try:
        hs.connect(f"tcp://127.0.0.1:{silent.getsockname()[1]}").job(1)
    except ConnectionError as e:
        assert "no broker answers" in str(e), e

try:
    hs.solve("strutt.json").explore().save(sys.argv[1])
except FileNotFoundError as e:
    assert "install a wheel" in str(e), e
    print(f"no page: {e}")
