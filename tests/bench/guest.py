#!/usr/bin/python3
"""What a machine's owner feels while all of its cores sweep, in three tables:

    alone     how late a small task wakes up that a timer calls every millisecond, and how much longer
              loops, bursts and a build take, against the same machine without the sweep
    beside    loops want all cores all the time, too: the sweep's share of the cores, and what a third
              program feels of it
    minutes   the same without a break, minute by minute

For the first two the sweep is stopped and continued (SIGSTOP, SIGCONT) every second or so, so that
each measurement has its twin beside it: the medians of the twins' ratios are what is told, and of the
wake-up's p99 of each half second. Others may work on the machine at the same time, but the fewer the
better.

    tests/bench/guest.py [TABLE [CASE [ROUNDS]]]    all without words; CASE is a name, as "run --full"
"""

import glob
import json
import multiprocessing
import os
import signal
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../system"))
from house import BIN, ROOT, free_port, program  # noqa: E402

JOB = {"w": {"is": "cos(2*t + 1e-6*t^2)", "t": [0, 3000]}, "solver": "point",
       "z": {"start": [1, 0], "t": [0, 3000]}, "output": {"F": "z(3000)"}, "tolerance": 1e-9,
       "grid": {"q": {"from": 0, "to": 4, "count": 6000}, "a": {"from": 5, "to": 7, "count": 6000}}}
CORES = len(os.sched_getaffinity(0))
FILES = 16  # of a build
LENGTH = "20"  # of a loop: 0.7 s
BURSTS = 5  # of 35 ms
STRETCH_S = 3  # for shares: what comes to all who want the core for seconds
QUIET = dict(stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


def foreground(*args):
    out = subprocess.run([program("foreground"), *args], capture_output=True, text=True, check=True)
    return [float(x) for x in out.stdout.split()]


def build_s(folder):
    """Some files of this project, as many at once as there are cores, as a build does it."""
    sources = sorted(glob.glob(f"{ROOT}/common/**/*.c", recursive=True))[:FILES]
    command = ["xargs", "-P", str(CORES), "-I{}", "cc", "-O2", "-std=gnu17", "-D_GNU_SOURCE",
               '-DHILLSWEEP_VERSION="0"', f"-I{ROOT}", "-c", "{}"]
    began = time.monotonic()
    subprocess.run(command, input="\n".join(sources), text=True, check=True, cwd=folder)
    return time.monotonic() - began


def run_bursts(threads):
    """The seconds that some bursts take, each after a pause: a person at work."""
    sum_s = 0.0
    for _ in range(BURSTS):
        time.sleep(0.3)
        sum_s += foreground("spin", str(threads), "1")[0]
    return sum_s


def measure(folder, pids):
    _, p99, worst = foreground("cyclic", "500")
    loops, used = foreground("spin", str(CORES), LENGTH, *map(str, pids))
    return {"p99": p99, "max": worst, "loop": foreground("spin", "1", LENGTH)[0], "loops": loops,
            "bursts": run_bursts(CORES), "taken": used / loops / CORES, "build": build_s(folder)}


def quantile(values, q):
    return sorted(values)[int(q * (len(values) - 1))]


def compare(case, rounds, folder):
    """Lists of measurements, with the sweep stopped and with it at work; the cores that it used."""
    without, beside, cpu, wall = [], [], 0.0, 0.0
    for _ in range(rounds):
        case.signal(signal.SIGSTOP)
        without.append(measure(folder, case.pids()))
        case.signal(signal.SIGCONT)
        began, used = time.monotonic(), case.cpu_s()
        beside.append(measure(folder, case.pids()))
        cpu, wall = cpu + case.cpu_s() - used, wall + time.monotonic() - began
    lists = [{k: [m[k] for m in ms] for k in ms[0]} for ms in (without, beside)]
    return *lists, cpu / wall


def cpu_s(pid):
    with open(f"/proc/{pid}/stat") as f:
        fields = f.read().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def point():
    """A point of the sweep, in Python."""
    z, dz, t, h = 1.0, 0.0, 0.0, 1e-3
    for _ in range(2000):
        k = -(2.0 + 1.5 * (1.0 - 0.3 * t * t)) * z
        z, dz, t = z + h * dz, dz + h * k, t + h
    return z


def python_worker(connection):
    connection.send("working")
    while True:
        point()


class Pool:
    """Python's multiprocessing on all cores, as everyone writes it."""

    def __init__(self, _):
        context = multiprocessing.get_context("spawn")
        self.processes = []
        for _ in range(CORES):
            here, there = context.Pipe(False)
            p = context.Process(target=python_worker, args=(there,), daemon=True)
            p.start()
            here.recv()
            self.processes.append(p)

    def signal(self, number):
        for p in self.processes:
            os.kill(p.pid, number)

    def pids(self):
        return [p.pid for p in self.processes]

    def cpu_s(self):
        return sum(map(cpu_s, self.pids()))

    def end(self):
        for p in self.processes:
            p.terminate()
            p.join()


class Worker:
    """hillsweep-worker on all cores, in a session of its own as a unit, ssh or `run` starts it."""
    options, shell = ["--yield", "core"], False

    def __init__(self, endpoint):
        command = [program("hillsweep-worker"), "--broker", endpoint, "--threads", str(CORES)]
        command += self.options
        if self.shell:  # the shell leads the session
            command = ["sh", "-c", '"$@" & wait', "sh"] + command
        self.endpoint = endpoint
        self.p = subprocess.Popen(command, start_new_session=True, **QUIET)
        self.until(True)

    def until(self, working):
        end = time.monotonic() + 20
        while time.monotonic() < end:
            out = subprocess.run([program("hillsweep"), "--broker", self.endpoint, "workers"],
                                 capture_output=True).stdout
            if (b"working" in out) == working:
                return
            time.sleep(0.05)
        self.signal(signal.SIGKILL)
        sys.exit(f"the worker {'does not work' if working else 'works on'}")

    def signal(self, number):
        os.killpg(self.p.pid, number)

    def pids(self):
        return subprocess.run(["pgrep", "-g", str(self.p.pid)], capture_output=True,
                              text=True).stdout.split()

    def cpu_s(self):
        return sum(map(cpu_s, self.pids()))

    def end(self):
        self.signal(signal.SIGTERM)
        self.p.wait()
        self.until(False)


class ShellWorker(Worker):
    shell = True


class PlainWorker(Worker):
    options = ["--yield", "none"]


class Run:
    """`hillsweep run`, for which a person waits."""
    options = []

    def __init__(self, _):
        self.folder = tempfile.TemporaryDirectory(prefix="hs-bench-")
        path = f"{self.folder.name}/job.json"
        with open(path, "w") as f:
            json.dump(JOB, f)
        self.p = subprocess.Popen([program("hillsweep"), "run", path, "-o", f"{self.folder.name}/out",
                                   *self.options], cwd=self.folder.name, **QUIET)
        end = time.monotonic() + 60
        while time.monotonic() < end and self.cpu_s() < 0.5:
            time.sleep(0.05)

    def pids(self):
        """Of its worker; the broker and the client go on."""
        return subprocess.run(["pgrep", "-P", str(self.p.pid), "hillsweep-worke"],
                              capture_output=True, text=True).stdout.split()

    def signal(self, number):
        for pid in self.pids():
            os.kill(int(pid), number)

    def cpu_s(self):
        return sum(map(cpu_s, self.pids()))

    def end(self):
        self.signal(signal.SIGCONT)
        self.p.send_signal(signal.SIGINT)
        self.p.wait()
        self.folder.cleanup()


class FullRun(Run):
    options = ["--full"]


class Idle(Pool):
    """Bare loops, SCHED_IDLE, in a session of the least weight: what the kernel alone can do."""

    def __init__(self, _):
        self.p = subprocess.Popen([program("foreground"), "idle", str(CORES)],
                                  start_new_session=True, **QUIET)
        self.processes = [self.p]
        with open(f"/proc/{self.p.pid}/autogroup", "w") as f:
            f.write("19")

    def end(self):
        self.p.kill()
        self.p.wait()


class FullWorker(Worker):
    options = ["--full"]


CASES = {"run": Run, "run --full": FullRun, "worker": Worker, "worker, in a shell's session": ShellWorker,
         "worker --yield none": PlainWorker, "worker --full": FullWorker, "loops, SCHED_IDLE": Idle,
         "Python multiprocessing": Pool}


def feel():
    """What an interactive program feels: its wake-up's p99, and some bursts."""
    _, p99, _ = foreground("cyclic", "500")
    return {"p99": p99, "bursts": run_bursts(1)}


class Loops:
    """A program a core that wants all of it, each in a session of its own."""

    def __enter__(self):
        self.processes = [subprocess.Popen([program("foreground"), "spin", "1", "10000"],
                                           start_new_session=True, **QUIET) for _ in range(CORES)]
        return self

    def __exit__(self, *_):
        for p in self.processes:
            p.kill()
            p.wait()

    def cpu_s(self):
        return sum(cpu_s(p.pid) for p in self.processes)


def compete(case, rounds):
    """A row of `feel` with the sweep stopped and with it at work beside loops, and the share of the
    cores that it has of theirs."""
    without, beside, swept, looped = [], [], 0.0, 0.0
    with Loops() as loops:
        for _ in range(rounds):
            case.signal(signal.SIGSTOP)
            without.append(feel())
            case.signal(signal.SIGCONT)
            beside.append(feel())
            before = case.cpu_s(), loops.cpu_s()
            time.sleep(STRETCH_S)
            swept += case.cpu_s() - before[0]
            looped += loops.cpu_s() - before[1]
    return without, beside, swept / (swept + looped)


def last(case, minutes):
    """The sweep's share of the cores beside loops in each minute, and the wake-up's p99 in it."""
    with Loops() as loops:
        for _ in range(minutes):
            swept, looped, p99, end = case.cpu_s(), loops.cpu_s(), [], time.monotonic() + 60
            while time.monotonic() < end:
                p99.append(foreground("cyclic", "500")[1])
                time.sleep(2)
            swept, looped = case.cpu_s() - swept, loops.cpu_s() - looped
            yield swept / (swept + looped), quantile(p99, 0.5)


def report_share(name, without, beside, share):
    p99 = [quantile([m["p99"] for m in ms], 0.5) for ms in (without, beside)]
    bursts = quantile([b["bursts"] / w["bursts"] for b, w in zip(beside, without)], 0.5)
    print(f"{name:26} {100 * share:>6.1f}% {p99[1]:>9.0f} us {p99[0]:>9.0f} us "
          f"{100 * (bursts - 1):+7.1f}%", flush=True)


def report(name, without, beside, cores):
    slow = [100 * (quantile([b / w for b, w in zip(beside[k], without[k])], 0.5) - 1)
            for k in ("loop", "loops", "bursts", "build")]
    print(f"{name:26} {quantile(beside['p99'], 0.5):>9.0f} us {max(beside['max']) / 1000:>6.2f} ms " +
          " ".join(f"{x:+7.1f}%" for x in slow) +
          f" {100 * quantile(beside['taken'], 0.5):>6.1f}% {cores:>7.2f}")
    print(f"{'    stopped':26} {quantile(without['p99'], 0.5):>9.0f} us "
          f"{max(without['max']) / 1000:>6.2f} ms", flush=True)


def print_alone(name, case, rounds, folder):
    report(name, *compare(case, rounds, folder))


def print_beside(name, case, rounds, _):
    report_share(name, *compete(case, rounds))


def print_minutes(name, case, rounds, _):
    for minute, (share, p99) in enumerate(last(case, rounds), 1):
        print(f"{name:26} {minute:>6} {100 * share:>6.1f}% {p99:>9.0f} us", flush=True)


TABLES = {  # what prints a row, how often by default, the head, and what it means
    "alone": (print_alone, 12, f"{'wake-up p99':>12} {'max':>9} {'loop':>8} {'loops':>8} {'bursts':>8} "
              f"{'build':>8} {'taken':>7} {'cores':>7}",
              "loop: one busy thread for 0.7 s; loops: one on each core; bursts: 35 ms of that at a time;\n"
              "build: files compiled one after another on each core;\n"
              "taken: the share of the cores that the sweep had while the loops wanted all of them;\n"
              "cores: what the sweep had of the machine during all this"),
    "beside": (print_beside, 12, f"{'share':>7} {'wake-up p99':>12} {'stopped':>12} {'bursts':>8}",
               "share: what it had of the cores beside a loop on each; wake-up and bursts of a third program"),
    "minutes": (print_minutes, 3, f"{'minute':>6} {'share':>7} {'wake-up p99':>12}", "as above, without a break")}


def serve(folder):
    """A broker with the job, at work for workers. It is another machine's business: here it runs when
    nobody else wants to."""
    endpoint = f"tcp://127.0.0.1:{free_port()}"
    broker = subprocess.Popen(["chrt", "--idle", "0", os.path.join(BIN, "hillsweep-broker"),
                               "--listen", endpoint, "--data", f"{folder}/data"], **QUIET)
    with open(f"{folder}/job.json", "w") as f:
        json.dump(JOB, f)
    subprocess.run([program("hillsweep"), "--broker", endpoint, "submit", f"{folder}/job.json"],
                   check=True, **QUIET)
    return broker, endpoint


def print_table(table, cases, rounds, folder, endpoint):
    print_row, usual, head, notes = TABLES[table]
    print(f"{table:26} {head}")
    for name in cases:
        case = CASES[name](endpoint)
        try:
            print_row(name, case, rounds or usual, folder)
        finally:
            case.end()
    print(notes, end="\n\n")


def choose(words, names):
    """The name that is asked for, or all."""
    if words and words[0] not in names:
        sys.exit(f"{words[0]!r} is none of: {'; '.join(names)}")
    return words[:1] or list(names)


def main():
    words = sys.argv[1:]
    tables, cases = choose(words, TABLES), choose(words[1:], CASES)
    print(f"{CORES} cores, load of the machine {os.getloadavg()[0]:.1f}")
    with tempfile.TemporaryDirectory(prefix="hs-bench-") as folder:
        broker, endpoint = serve(folder)
        try:
            for table in tables:
                print_table(table, cases, int(words[2]) if len(words) > 2 else 0, folder, endpoint)
        finally:
            broker.terminate()
            broker.wait()


if __name__ == "__main__":
    main()
