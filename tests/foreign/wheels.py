"""The steps by which tests/platforms tests a wheel on this Linux machine.

Each wheel is built and inspected. The Windows wheel then runs under Wine, and the Linux wheels on
glibc 2.28, that for aarch64 under qemu. The macOS wheel cannot be run.
"""

import contextlib
import functools
import json
import os
import re
import signal
import subprocess
import traceback
import unittest
import zipfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

from foreign import linux_programs

ROOT = Path(__file__).resolve().parents[2]
HERE = ROOT / "tests/foreign"
CACHE = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache"), "hillsweep")
RELEASE = ROOT / "build/release"
TIMEOUT_S = 3600
ENDLESS = """
import hillsweep as hs, numpy as np
axis = np.linspace(0.1, 1, 2000)
try:
    hs.solve("x'' + a*x' + q*sin(x) = cos(t)", start={"x": 1, "x'": 0}, t=2e3, output="x(2e3)",
             q=axis, a=axis, threads=3, progress=lambda *_: print("running", flush=True))
except KeyboardInterrupt:
    print("interrupted")
"""


class Target(NamedTuple):
    name: str
    tag: str
    module: str
    format: str  # as llvm-readobj names it
    libraries: str  # a pattern for those that the module may link
    library: str  # the file of libhillsweep, where it is built in another way than on Linux


GLIBC = r"lib(c|m|dl|pthread)\.so\.\d|ld-linux-.*"
TARGETS = {
    "windows": Target(
        "windows-x86_64",
        "win_amd64",
        "_core.pyd",
        "COFF-x86-64",
        r"(?i)(python3|kernel32|ws2_32|bcrypt|api-ms-win-crt-.*)\.dll",
        "bin/libhillsweep.dll",
    ),
    "macos": Target(
        "macos-arm64",
        "macosx_11_0_arm64",
        "_core.abi3.so",
        "Mach-O arm64",
        r"/usr/lib/lib(System\.B|iconv\.2)\.dylib"
        r"|@rpath/(_core\.abi3\.so|libhillsweep\..*)",  # or itself
        "client/library/libhillsweep.dylib",
    ),
    "linux-x86_64": Target(
        "linux-x86_64", "manylinux_2_28_x86_64", "_core.abi3.so", "elf64-x86-64", GLIBC, ""
    ),
    "linux-aarch64": Target(
        "linux-aarch64", "manylinux_2_28_aarch64", "_core.abi3.so", "elf64-littleaarch64", GLIBC, ""
    ),
}


class Trial:
    """What the steps for one wheel share."""

    def __init__(self, name, folder, log, cleanup):
        self.target = TARGETS[name]
        self.folder = Path(folder)
        self.site = self.folder / "site é"
        self.log = log
        self.cleanup = cleanup

    def run(self, *command, env=None, check=True):
        """Return the standard output of a command, and log all that it prints."""
        done = subprocess.run(  # under Wine, Python cannot write to an inherited file, but to pipes
            command,
            cwd=ROOT,
            env={**os.environ, **(env or {})},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            encoding="utf-8",
            errors="replace",
            timeout=TIMEOUT_S,
        )
        # A single write keeps the output of concurrent commands apart.
        self.log.write(f"$ {' '.join(map(str, command))}\n{done.stderr}{done.stdout}\n")
        self.log.flush()
        if check:
            done.check_returncode()
        return done.stdout

    @functools.cached_property
    def wine(self):
        """Wine's environment. Its server runs until the end of the step."""
        return self.cleanup.enter_context(start_wine())

    @property
    def wheel(self):
        (file,) = self.folder.glob("*.whl")
        return file

    def prepare_python(self):
        """Return the command and the environment of the target's Python, which sees the wheel."""
        home = CACHE / self.target.name
        env = {"PYTHONPATH": str(self.site), "OPENBLAS_NUM_THREADS": "1"}
        if self.target.name == "windows-x86_64":
            if not (home / "python.exe").exists():
                raise unittest.SkipTest("conda-forge has no Python 3.15 for Windows")
            return ["wine", home / "python.exe"], env | self.wine | {"PYTHONPATH": f"Z:{self.site}"}
        (system,) = home.glob("*-conda-linux-gnu/sysroot")
        (loader,) = system.glob("lib64/ld-linux-*")
        command = [loader, "--library-path", f"{system}/lib64:{system}/usr/lib64:{home}/lib"]
        if self.target.name == "linux-aarch64":
            command = ["qemu-aarch64", "-cpu", "cortex-a72", *command]
        return [*command, home / "bin/python3.15"], env | {"PYTHONHOME": str(home)}

    def run_python(self, *arguments, env=None, check=True):
        command, base = self.prepare_python()
        return self.run(*command, *arguments, env=base | (env or {}), check=check)


@contextlib.contextmanager
def start_wine():
    """Yield Wine's environment, and end the server of its prefix afterwards."""
    env = {
        "WINEPREFIX": str(CACHE / "wine"),
        "WINEDEBUG": "-all",
        # Microsoft's C library. No add-ons; no debugger, which turns a crash into exit code 0;
        # no WMI, in which Wine 8 crashes when Python's `platform` asks for the version;
        # no desktop, which would outlive the suite that starts it and keep that suite's pipes open.
        "WINEDLLOVERRIDES": "ucrtbase=n,b;mscoree,mshtml,winedbg.exe,wbemprox,explorer.exe=",
        # This disables HDF5's plugins. Those of netCDF4 fail to load, again for each variable, and
        # Wine 8 leaks their memory mappings until the process crashes at the kernel's limit.
        "HDF5_PLUGIN_PRELOAD": "::",
        "LC_ALL": "C.UTF-8",
        "PYTHONIOENCODING": "utf-8",
        "PYTHONDONTWRITEBYTECODE": "",  # else every suite compiles NumPy and SciPy again
    }

    def control(*command):  # what stays in the background must not inherit our pipes
        null = subprocess.DEVNULL
        subprocess.run(command, env=os.environ | env, stdout=null, stderr=null, check=False)

    Path(env["WINEPREFIX"]).mkdir(exist_ok=True)
    control("wineserver", "--persistent")
    try:
        control("wine", "winecfg", "-v", "win10")  # also creates the prefix
        yield env
    finally:
        control("wineserver", "--kill")
        control("wineserver", "--wait")


def build(trial):
    trial.run("deploy/install-deps", "--foreign")
    trial.run("deploy/packages/wheel", "--target", trial.target.name, trial.folder)
    if trial.target.library:
        folder = ROOT / f"build/wheel-{trial.target.name}"
        trial.run(CACHE / "wheel/bin/cmake", "--build", folder, "--target", "hillsweep_shared")
    return trial.wheel.name


def list_exports(trial, file):
    if trial.target.format.startswith("COFF"):
        return set(re.findall(r"Name: (\w+)", trial.run("llvm-readobj", "--coff-exports", file)))
    if trial.target.format.startswith("Mach-O"):
        text = trial.run("llvm-objdump", "--macho", "--exports-trie", file)
        names = set(re.findall(r"^0x\w+ +_(\w+)", text, re.MULTILINE))
        return names - {"_mh_dylib_header", "__dso_handle"}
    text = trial.run("llvm-nm", "--dynamic", "--defined-only", "--just-symbol-name", file)
    return set(text.split()) - {"_init", "_fini"}


def inspect_binary(trial, file, exports, tolerated=frozenset()):
    text = trial.run("llvm-readobj", "--needed-libs", file)
    assert f"Format: {trial.target.format}\n" in text, text
    libraries = text.partition("NeededLibraries [")[2].partition("]")[0].split()
    foreign = [name for name in libraries if not re.fullmatch(trial.target.libraries, name)]
    assert libraries and not foreign, f"{file.name} links {foreign}"
    found = list_exports(trial, file) - tolerated
    assert found == exports, f"the exports of {file.name} differ by {found ^ exports}"


def check_unbound(names):
    """The linker lets any undefined symbol pass, but only Python's can be found at run time."""
    others = [name for name in names if not re.match("_*Py", name)]
    assert names and not others, f"no library defines {others}"


def inspect_macos(trial, module):
    text = trial.run("llvm-objdump", "--macho", "--private-headers", module)
    assert re.search(r"minos 11\.0\b", text) and "LC_CODE_SIGNATURE" in text
    text = trial.run("llvm-objdump", "--macho", "--bind", "--lazy-bind", module)
    check_unbound(re.findall(r"flat-namespace +(\S+)", text))


def inspect_linux(trial, module):
    text = trial.run("llvm-nm", "--dynamic", "--undefined-only", module)
    newest = max(map(int, re.findall(r"@GLIBC_2\.(\d+)", text)))
    assert newest <= 28, f"the module needs glibc 2.{newest}"
    check_unbound(re.findall(r" U (\w+)$", text, re.MULTILINE))


def start_programs(trial):
    """Bind all symbols of the three programs on glibc 2.28."""
    *loader, _ = trial.prepare_python()[0]
    for name in "hillsweep", "hillsweep-broker", "hillsweep-worker":
        text = trial.run(*loader, trial.site / "bin" / name, "--version", env={"LD_BIND_NOW": "1"})
        assert text.startswith(f"{name} "), text


def inspect(trial):
    """Check the tags, and install the wheel as pip would on its platform."""
    tag = f"cp315-abi3-{trial.target.tag}"
    assert trial.wheel.name.endswith(f"-{tag}.whl"), trial.wheel.name
    with zipfile.ZipFile(trial.wheel) as archive:
        (name,) = (name for name in archive.namelist() if name.endswith("/WHEEL"))
        assert re.findall(r"Tag: (\S+)", archive.read(name).decode()) == [tag]
    options = ["--platform", trial.target.tag, "--python-version", "3.15", "--only-binary", ":all:"]
    pip = CACHE / "wheel/bin/pip"
    trial.run(pip, "install", "--no-deps", *options, "--target", trial.site, trial.wheel)
    package = trial.site / "hillsweep"
    assert "@JOB@" in (package / "page.html").read_text()
    header = (ROOT / "client/library/hillsweep.h").read_text()
    api = set(re.findall(r"^HILLSWEEP_API[^(;]*\b(hillsweep_\w+)\(", header, re.MULTILINE))
    module = package / trial.target.module
    inspect_binary(trial, module, {"PyInit__core"}, tolerated=api)
    if trial.target.library:
        inspect_binary(trial, ROOT / f"build/wheel-{trial.target.name}" / trial.target.library, api)
    if trial.target.format.startswith("Mach-O"):
        inspect_macos(trial, module)
    if trial.target.format.startswith("elf"):
        inspect_linux(trial, module)
        start_programs(trial)
    return "tags, exports and linked libraries"


def build_reference(trial):
    """Build this machine's programs and Python module."""
    cmake = "sh", "-c", '. deploy/tools.sh && exec cmake "$@"', "sh"
    if not (RELEASE / "build.ninja").exists():
        trial.run(*cmake, "--preset", "release", "-D", "HILLSWEEP_TESTS=OFF")
    targets = ["hillsweep", "hillsweep-broker", "hillsweep-worker", "python_core"]
    trial.run(*cmake, "--build", RELEASE, "--target", *targets)


def compare_examples(trial):
    build_reference(trial)
    command = [HERE / "digests.py", *(["--coarse"] if "aarch64" in trial.target.name else [])]
    env = {"PYTHONPATH": str(RELEASE / "python")}
    wanted = json.loads(trial.run(CACHE / "python/bin/python", *command, env=env))
    found = json.loads(trial.run_python(*command))
    different = [name for name in wanted if found.get(name) != wanted[name]]
    assert wanted and not different, f"other bytes than on this machine: {different}"
    return f"{len(wanted)} jobs have the bytes of the gcc build"


def check_truth(trial):
    summary = trial.run_python(HERE / "truth_tables.py").strip()
    assert re.fullmatch(r"\d+ tables, \d+ points, on .*", summary), summary
    return summary


def press_ctrl_c(trial):
    """Wine turns SIGINT into the event that a console sends for Ctrl-C."""
    command, env = trial.prepare_python()
    pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    with subprocess.Popen([*command, "-c", ENDLESS], env=os.environ | env, **pipes) as python:
        try:
            first = python.stdout.readline()
            python.send_signal(signal.SIGINT)
            text = (first + python.communicate(timeout=300)[0]).decode()
        finally:
            python.kill()
    print(text, file=trial.log)
    assert text.split()[-1:] == ["interrupted"], text
    return "it stops a job on three threads"


def run_suites(trial):
    """Run every file of tests/python, each in a process of its own, and one on each core."""
    build_reference(trial)
    files = sorted((ROOT / "tests/python").rglob("*_test.py"))
    passed, skipped, failed = 0, 0, []
    with linux_programs.serve() as env, ThreadPoolExecutor(len(os.sched_getaffinity(0))) as threads:
        python, base = trial.prepare_python()
        env |= base | {"HILLSWEEP_BIN": f"Z:{RELEASE}/bin", "MPLBACKEND": "agg"}
        env["SHARED_TMPDIR"] = f"Z:{trial.folder}"

        def run_suite(file):
            return trial.run(*python, HERE / "wine_unittest.py", f"Z:{file}", env=env, check=False)

        for file, text in zip(files, threads.map(run_suite, files), strict=True):
            counts = re.search(r"^passed (\d+), skipped (\d+), failed (\d+)", text, re.MULTILINE)
            if not counts or int(counts[3]):
                failed.append(file.name)
            if counts:
                passed, skipped = passed + int(counts[1]), skipped + int(counts[2])
    assert not failed, f"failed: {' '.join(failed)}"
    return f"{passed} cases passed, {skipped} need Linux"


BUILD = [("build", build), ("inspect", inspect)]
RUN = [("truth tables", check_truth), ("same bytes", compare_examples)]
STEPS = {
    "windows": [*BUILD, *RUN, ("Ctrl-C", press_ctrl_c), ("package tests", run_suites)],
    "macos": BUILD,
    "linux-x86_64": BUILD + RUN,
    "linux-aarch64": BUILD + RUN,
}


def run_step(step, name, folder, log_path):
    """Return the verdict of a step, and its summary."""
    with open(log_path, "w") as log, contextlib.ExitStack() as cleanup:
        try:
            return "passed", step(Trial(name, folder, log, cleanup))
        except unittest.SkipTest as e:
            return "skipped", str(e)
        except (AssertionError, OSError, ValueError, subprocess.SubprocessError) as e:
            traceback.print_exc(file=log)
            return "FAILED", str(e).partition("\n")[0][:200]
