"""Lets tests under Wine start hillsweep's Linux programs, which Wine can neither await nor signal.

The Linux side calls `serve`. In the Windows side `install` replaces subprocess.Popen for the
programs in HILLSWEEP_BIN. Wine's drive Z: is the Linux root.
"""

import contextlib
import os
import re
import secrets
import subprocess
from multiprocessing.managers import BaseManager
from pathlib import Path


class Manager(BaseManager):
    pass


Manager.register("spawn", subprocess.Popen)


@contextlib.contextmanager
def serve():
    """Yield the environment by which `install` finds the server."""
    key = secrets.token_hex()
    with Manager(("127.0.0.1", 0), key.encode()) as manager:
        yield {"LINUX_PROGRAMS": f"{manager.address[1]} {key}"}


def to_linux(word):
    text = os.fspath(word)
    return re.sub("(?i)z:", "", text).replace("\\", "/") if "z:" in text.lower() else text


class RemoteProcess:
    """The part of subprocess.Popen that the tests use."""

    def __init__(self, args, cwd=None, env=None, **options):
        port, key = os.environ["LINUX_PROGRAMS"].split()
        manager = Manager(("127.0.0.1", int(port)), key.encode())
        manager.connect()
        kept = {k: to_linux(v) for k, v in (env or {}).items() if re.match("HOME$|HILLSWEEP_", k)}
        self.args = [to_linux(word) for word in args]
        kept["PATH"] = f"{self.args[0].rpartition('/')[0]}:/usr/bin:/bin"
        self._process = manager.spawn(
            self.args, cwd=to_linux(cwd or Path.cwd()), env=kept, **options
        )

    def __getattr__(self, name):
        return getattr(self._process, name)

    @property
    def returncode(self):
        return self._process.poll()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._process.wait()


def install():
    native = subprocess.Popen
    programs = Path(os.environ["HILLSWEEP_BIN"])

    class Popen(native):
        def __new__(cls, args, *rest, **options):
            if isinstance(args, list) and Path(args[0]).parent == programs:
                return RemoteProcess(args, *rest, **options)
            return super().__new__(cls)

    subprocess.Popen = Popen
