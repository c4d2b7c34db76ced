#!/usr/bin/env python3
"""What a wrong command line and a wrong job are told, word by word: tests/system/golden/*.txt.

  golden_test.py             compares
  GOLDEN=write golden_test.py   writes the files anew; then read what has changed
"""

import concurrent.futures
import json
import os
import re
import unittest

from house import HERE, House, driven, driven_by

GOLDEN = os.path.join(HERE, "golden")

# Each is typed in a folder that holds good.json, tables and an empty folder "empty",
# and one of results, "solved".
COMMANDS = """
hillsweep sumbit good.json
hillsweep stauts
hillsweep resluts
hillsweep frobnicate
hillsweep help frobnicate
hillsweep Submit good.json
hillsweep good.json
hillsweep --broker
hillsweep --borker tcp://127.0.0.1:1 list
hillsweep --json=yes list
hillsweep --connect-timeout soon list
hillsweep --connect-timeout -1s list
hillsweep --broker tcp://office list
hillsweep --broker office:7117 list
hillsweep --broker tcp://office:99999 list
hillsweep --broker http://office:80 list
hillsweep --broker ipc:// list
hillsweep --broker "" list
hillsweep --connect-timeout 20ms --broker ipc:///nonexistent/socket status
hillsweep --connect-timeout 20ms --broker ipc:///nonexistent/socket results last
hillsweep --connect-timeout 20ms --broker ipc:///nonexistent/socket submit good.json
hillsweep --keys missing.key list
hillsweep run
hillsweep run a.json b.json
hillsweep run missing.json
hillsweep run godo.json
hillsweep solve good.json
hillsweep run good.json --cores 2
hillsweep run good.json -jobs 2
hillsweep -json list
hillsweep-worker --cores 2
hillsweep-broker --port 7117
hillsweep --connect-timeout 20ms --broker ipc:///nonexistent/socket plot slved
hillsweep run empty
hillsweep run words.txt
hillsweep run -
hillsweep run good.json -j
hillsweep run good.json -j 0
hillsweep run good.json -j -3
hillsweep run good.json -j 1.5
hillsweep run good.json -j many
hillsweep run good.json -j 99999
hillsweep run good.json --limit 0
hillsweep run good.json --limit 101%
hillsweep run good.json --limit half
hillsweep run good.json --limit
hillsweep run good.json --ouptut x
hillsweep run good.json -x
hillsweep run good.json --watch=yes
hillsweep run good.json -o good.json
hillsweep check
hillsweep check good.json good.json
hillsweep check good.json --wait
hillsweep submit
hillsweep submit good.json -p
hillsweep submit good.json -p high
hillsweep submit good.json -p 1001
hillsweep submit good.json -p 1e3
hillsweep submit good.json --priority=
hillsweep status 1 2
hillsweep status --frobnicate
hillsweep wait
hillsweep wait last --timeout
hillsweep wait last --timeout tomorrow
hillsweep wait last --timeout 5parsecs
hillsweep wait last --timeout 1s1h
hillsweep wait last --timeout 99999999999999d
hillsweep watch 1 2
hillsweep watch last -f
hillsweep watch last --feild F
hillsweep why 1 2
hillsweep list all
hillsweep cancel
hillsweep pause
hillsweep resume
hillsweep delete
hillsweep --connect-timeout 20ms --broker ipc:///nonexistent/socket delete 1 2
hillsweep priority 7
hillsweep priority
hillsweep results
hillsweep --connect-timeout 20ms --broker ipc:///nonexistent/socket results empty
hillsweep results ./missing
hillsweep --connect-timeout 20ms --broker ipc:///nonexistent/socket plot good.json
hillsweep plot
hillsweep boundaries
hillsweep boundaries good.json
hillsweep boundaries missing.json
hillsweep boundaries empty -o curves
hillsweep boundaries good.json --format xml
hillsweep boundaries good.json --json --format csv
hillsweep boundaries good.json --q 0:1
hillsweep boundaries good.json --q 0:1:many
hillsweep boundaries good.json --q 1:1:5
hillsweep --connect-timeout 20ms --broker ipc:///nonexistent/socket boundaries empty
hillsweep curve
hillsweep curve missing.json
hillsweep curve good.json p=1
hillsweep curve good.json q
hillsweep curve good.json q=1 q=2
hillsweep curve good.json -o curve
hillsweep curve good.json --t 0:1
hillsweep explore
hillsweep explore missing.json
hillsweep workers pause
hillsweep workers limit 3
hillsweep workers halt 3
hillsweep workers limit 3 0%
hillsweep workers pause 1 2 3
hillsweep completion
hillsweep completion tcsh
hillsweep --completion tcsh
hillsweep version now
hillsweep-broker --listen
hillsweep-broker --listen nowhere
hillsweep-broker --log loud
hillsweep-broker --ready-fd x
hillsweep-broker here
hillsweep-broker --completion tcsh
hillsweep-worker --broker
hillsweep-worker --broker nowhere
hillsweep-worker --broker tcp://127.0.0.1:1 --threads 0
hillsweep-worker --broker tcp://127.0.0.1:1 --threads lots
hillsweep-worker --broker tcp://127.0.0.1:1 --limit 200%
hillsweep-worker --broker tcp://127.0.0.1:1 --lmit 5%
hillsweep-worker --broker tcp://127.0.0.1:1 --log loud
hillsweep-worker tcp://127.0.0.1:1
""".strip().splitlines()

TEXT = json.dumps(driven())


def jobs():
    """(name, text) of each wrong job; what is changed is the question's own job."""
    yield "nothing", ""
    yield "not JSON", "F = 1 + z(t[157])"
    yield "a list", "[1, 2]"
    yield "a number", "42"
    yield "cut off", TEXT[:200]
    yield "two documents", TEXT + TEXT
    yield "a comment", '{"name": "a" /* mine */}'
    yield "single quotes", "{'name': 'a'}"
    yield "a trailing comma", '{"name": "a",}'
    yield "a key twice", '{"name": "a",\n "name": "b"}'
    yield "typographic quotes", TEXT.replace('"', "\u201c")
    yield "a product without quotes", TEXT.replace("1e-09", "2*pi")
    yield "1e999", TEXT.replace("1e-09", "1e999")
    yield "NaN", TEXT.replace("1e-09", "NaN")
    yield "a number with a leading 0", TEXT.replace("1e-09", "01")
    yield "nested arrays", "[" * 40 + "]" * 40
    for name, changes in {
        "name is a number": dict(name=7),
        "name too long": dict(name="x" * 100),
        "name with a line end": dict(name="a\nb"),
        "unknown key": dict(tolerence=1e-9),
        "q beside the grid": dict(q=[1, 2]),
        "parameters": dict(parameters={"q": [1]}),
        "unknown variable in start": dict(start__zz=1),
        "name of an axis": dict(grid__2x=[1]),
        "axes of an equation that is not there": dict(grid__q=None, grid__b=[1, 2]),
        "no times": dict(t=None),
        "no w": dict(let__w=None),
        "no equations": dict(equations=None),
        "no grid": dict(grid=None),
        "no output and no times": dict(output=None, t=None),
        "no grid.q": dict(grid__q=None),
        "grid.q is text": dict(grid__q="0:4:100"),
        "grid.q is empty": dict(grid__q=[]),
        "grid.q has text": dict(grid__q=[1, "two"]),
        "no count": dict(grid__a={"from": 0, "to": 1}),
        "count 0": dict(grid__a__count=0),
        "count -5": dict(grid__a__count=-5),
        "count 2.5": dict(grid__a__count=2.5),
        "count as text": dict(grid__a__count="many"),
        "too many points": dict(grid__a__count=4000000, grid__q__count=4000000),
        "an axis too long": dict(grid__a__count=1000000000),
        "log from a negative number": dict(grid__a__scale="log"),
        "unknown scale": dict(grid__a__scale="cubic"),
        "f does not parse": dict(let__f="1 + 0.3*cos(1.7*t"),
        "f with an unknown function": dict(let__f="coss(t)"),
        "y missing": dict(equations=["z'' + (a + q*w)*z = 0"]),
        "w empty": dict(let__w=""),
        "w with a wrong name": dict(let__w="Y"),
        "w with a name of one's own": dict(let__w="cos(omega*t)"),
        "w with a power of a function": dict(let__w="sin^2(t)"),
        "w with an if": dict(let__w="1 if t < 2"),
        "w with an axis as a function": dict(let__w="q(t)"),
        "w ends with an operator": dict(let__w="0.1*"),
        "no start of z'": {"start__z'": None},
        "start as a list": dict(start=[1, 0, 0]),
        "start with z": dict(start__z="z"),
        "t as text": dict(t="0..20"),
        "t goes back": dict(t=[0, 2, 1], output="z"),
        "output empty": dict(output={}),
        "a field called q": dict(output={"q": "z(1)"}),
        "a field with a blank": dict(output={"F 1": "z(1)"}),
        "a time that is not there": dict(output={"F": "1 + z(t[201])"}),
        "a time that is no index": dict(output={"F": "1 + z(t[1.5])"}),
        "an array of another program": dict(output={"F": "1 + sol1[157]"}),
        "a quantity misspelt": dict(output=["stabel"]),
        "an unknown name": dict(output={"F": "1 + zz(t[157])"}),
        "parentheses open": dict(output={"F": "1 + z(t[157]"}),
        "an operator too many": dict(output={"F": "1 + * z(1)"}),
        "nested 1,000 deep": dict(output={"F": "(" * 1000 + "1" + ")" * 1000}),
        "tolerance 0": dict(tolerance=0),
        "tolerance 1": dict(tolerance=1),
        "tolerance as text": dict(tolerance="small"),
        "errors as text": dict(errors="yes"),
        "solver misspelt": dict(solver="points"),
        "solver removed": dict(solver="tile"),
    }.items():
        yield name, json.dumps(driven(**changes))
    table = {"t": [0, 4, 8, 12], "w": [0, 1, 2, 3]}
    for name, job in {
        "w without a period": driven_by("1/(1 + t)", output=["mu"]),
        "w that settles": driven_by("exp(-t)", output=["mu"]),
        "the period of another w": driven_by("cos(t)", period="pi", output=["mu"]),
        "a file and a table": driven_by({"file": "back.txt", "table": table}),
        "interpolation misspelt": driven_by({"table": table, "interpolation": "csplien"}),
        "too few samples": driven_by({"table": table, "interpolation": "akima"}),
        "no such file": driven_by({"file": "missing.txt"}),
        "a file of words": driven_by({"file": "words.txt"}),
        "a file that goes back": driven_by({"file": "back.txt"}),
        "a table of two lengths": driven_by({"table": table | {"w": [0, 1]}}),
        "a table that goes back": driven_by({"table": table | {"t": [0, 2, 1, 12]}}),
        "breaks that go back": driven_by({"table": table, "breaks": [8, 4]}),
        "breaks outside": driven_by({"table": table, "breaks": [13]}),
    }.items():
        yield name, json.dumps(job)


class Golden(House):
    def setUp(self):
        super().setUp()
        os.mkdir(self.path("empty"))
        os.mkdir(self.path("solved"))
        self.write_job(driven(), "solved/job.json")
        self.write_job(driven(), "good.json")
        with open(self.path("words.txt"), "w") as f:
            f.write("0 1\none 1\n")
        with open(self.path("back.txt"), "w") as f:
            f.write("0 1\n2 1\n1 1\n")

    def told(self, program, *args):
        """Standard error and the exit code; nothing else may be printed."""
        p = self.program(program, *args)
        self.assertEqual(p.stdout, "", args)
        self.assertNotEqual(p.returncode, 0, args)
        self.assertLess(len(p.stderr), 3000, args)
        text = p.stderr.replace(self.folder, "FOLDER")
        return f"{text}[{p.returncode}]\n"

    def each(self, function, cases):
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            return list(pool.map(function, cases))

    def compare(self, file, blocks):
        text = "\n".join(blocks)
        path = os.path.join(GOLDEN, file)
        if os.environ.get("GOLDEN") == "write":
            with open(path, "w") as f:
                f.write(text)
        with open(path) as f:
            golden = f.read()
        self.maxDiff = 4000
        self.assertEqual(text, golden)

    def typed(self, line):
        words = [w.strip('"') for w in line.split()]
        return f"$ {line}\n{self.told(*words)}"

    def checked(self, job):
        number, (name, text) = job
        self.write_job(text, f"{number}.json")
        told = self.told("hillsweep", "check", f"{number}.json")
        self.assertTrue(told.startswith("hillsweep: "), told)
        return f"== {name}\n" + re.sub(rf"\b{number}\.json", "job.json", told)

    def test_command_lines(self):
        self.env["HILLSWEEP_BROKER"] = self.endpoint  # a key is read only for tcp://
        self.compare("commands.txt", self.each(self.typed, COMMANDS))

    def test_jobs(self):
        self.compare("jobs.txt", self.each(self.checked, enumerate(jobs())))

    def test_there_are_many(self):
        self.assertGreaterEqual(len(COMMANDS) + len(list(jobs())), 100)


if __name__ == "__main__":
    unittest.main()
