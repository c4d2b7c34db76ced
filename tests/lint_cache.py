"""Remembers which runs of clang-tidy have passed, so that tests/lint need not repeat them.

A run is identified by a hash of its inputs: the linter, its arguments and configuration files, the
compiler flags, and the text of the source file and of every header that it includes. The includes
are resolved anew each time. Paths are hashed relative to the source tree, so clones share the
cache. Each pass is stored as an empty file named after its hash; failures are not stored."""

import contextlib
import hashlib
import json
import shutil
import subprocess
import tempfile
import time
from collections import defaultdict
from pathlib import Path

MAX_UNUSED_S = 30 * 24 * 3600


def hash_file(path):
    return hashlib.sha256(path.read_bytes()).hexdigest() if path.is_file() else None


def scan_includes(tools, entries):
    """Returns {source: [the files that it reads, for each entry that can be preprocessed]}."""
    compiler = [str(tools / "clang"), "-D__clang_analyzer__", "-w"]  # as within clang-tidy
    with tempfile.NamedTemporaryFile("w") as database:
        json.dump([x | {"arguments": compiler + x["arguments"][1:]} for x in entries], database)
        database.flush()
        options = ["-format=experimental-full", f"-compilation-database={database.name}"]
        done = subprocess.run([tools / "clang-scan-deps", *options], capture_output=True)
    includes = defaultdict(list)
    for unit in json.loads(done.stdout or "{}").get("translation-units", []):
        for command in unit["commands"][:1]:
            includes[command["input-file"]].append(command["file-deps"])
    return includes


class LintCache:
    def __init__(self, folder, root, linter, entries):
        """`entries` is the compilation database of the files to be checked."""
        program = Path(shutil.which(linter)).resolve()
        self.folder, self.root, self.entries = folder, root, entries
        self.linter = subprocess.check_output([program, "--version"], text=True), hash_file(program)
        self.includes = scan_includes(program.parent, entries)

    def hash_inputs(self, command):
        """Returns None if the inputs are unknown. The command must end with its source file."""
        source = self.root / command[-1]
        flags = [x["arguments"] for x in self.entries if x["file"] == str(source)]
        includes = self.includes[str(source)]
        if not flags or len(includes) != len(flags):
            return None
        files = {Path(name) for names in includes for name in names}
        files |= set(filter(Path.exists, (folder / ".clang-tidy" for folder in source.parents)))
        texts = sorted((self.make_relative(str(path)), hash_file(path)) for path in files)
        flags = [list(map(self.make_relative, arguments)) for arguments in flags]
        return hashlib.sha256(json.dumps([self.linter, command, flags, texts]).encode()).hexdigest()

    def make_relative(self, text):
        return text.replace(str(self.root), "<root>")

    def check(self, command, run):
        """Returns whether the command has passed before, or else the result of run(command)."""
        key = self.hash_inputs(command)
        if key is None:
            return run(command)
        if not (self.folder / key).exists():
            if not run(command):
                return False
            if self.hash_inputs(command) != key:  # a file was edited during the run
                return True
        with contextlib.suppress(OSError):  # the cache may be read-only
            self.folder.mkdir(parents=True, exist_ok=True)
            (self.folder / key).touch()
        return True

    def remove_unused(self):
        for path in self.folder.glob("*"):
            with contextlib.suppress(OSError):
                if path.stat().st_mtime < time.time() - MAX_UNUSED_S:
                    path.unlink()
