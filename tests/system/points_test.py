"""Jobs with a table of points: files, refusals, exports, and the way through a broker."""

import json
import struct
import unittest
from pathlib import Path

import numpy as np
from crashes import Crashes
from held import finish_despite_kills
from house import HANGS_S, House
from peer import REFUSED, UPLOAD, Peer, crc32c, read_key
from users import Users

C, K = [0.125, 0.25, 1.5], [3.0, 1.0, 2.5]
DECAY = {"equations": "x' = -c*x", "start": {"x": "k"}, "t": 1, "output": {"F": "x(1)"}}
EXACT = np.array(K) * np.exp(-np.array(C))
GET_INPUT = 12

VARIANTS = {
    "commas": "c,k\n0.125,3\n0.25,1\n1.5,2.5\n",
    "tabs, no last line end": "c\tk\n0.125\t3\n0.25\t1\n1.5\t2.5",
    "decimal commas": "\ufeffc;k\r\n0,125;3\r\n0,25;1\r\n1,5;2,5\r\n",
    "quoted decimal commas": '"c","k"\n"0,125",3\n"0,25",1\n"1,5","2,5"\n',
    "title, empty rows": "Values of k and c for x,\n,\nc,k\n,\n0.125,3\n\n\n0.25,1\n1.5,2.5\n,\n",
    "savetxt": "# k vs c\n# c k\n1.25e-01 3\n0.25   1\n# more\n1.5 2.5\n",
    "comment below the header": "c k\n# k c\n0.125 3\n0.25 1\n1.5 2.5\n",
    "pandas": ";c;k\n0;0.125;3\n1;0.25;1\n2;1.5;2.5\n",
    "labels, units": "device,c (1/s),k [m],F\nno #1,0.125,3,\nB 2,0.25,1,n/a\n,1.5,2.5,7\n",
    "numbered": "sep=;\n#;c;k;;\n1;0,125;3;;\n2;0,25;1;;\n3;1,5;2,5;;\n",
}
FAULTY_FILES = {
    "c,k\n1,2\n3,\n": 'p.csv:3: the value of "k" is missing',
    "c,k\n,2\n": 'p.csv:2: the value of "c" is missing',
    "c,k\n1,2\nNaN,2\n": 'p.csv:3: the value of "c" is missing',
    "c,k\n1,2\n#DIV/0!,2\n": 'p.csv:3: "#DIV/0!" is not',
    "c,k\n1,1e999\n": "p.csv:2: .* not a finite number",
    "c,k\n1,2\nmean,2\n": "p.csv:3: .*mean",
    "c,k\n0,5,2,5\n": "p.csv:2: this row has 4 columns(?s:.*)decimal commas",
    "n c k\n1 2 3\n2 3\n": "p.csv:3: this row has 2 columns",
    "c;k\n1,234;2\n": "p.csv:2: .*thousands separator",
    "c;k\n1.250;900\n": "p.csv:2: .*thousands separator",
    "id,c,k\n#1,1,2\nB,3,4\n": "p.csv:2: .*label begins with #",
    "c;k\n0,5;2\n0.5;2\n": "p.csv:3: .*decimal mark",
    "c,k,c\n1,2,3\n": 'two columns named "c"',
    "C,k\n1,2\n": 'unknown name "c"(?s:.*)unused columns of "points": "C"',
    "1,2\n3,4\n": "no header",
    "": "no header",
    "c,k\n": "no rows",
}
FAULTY_JOBS = [
    ({"points": {"c": [1, 2], "k": [1]}}, r'points.k: .*"k" has 1 values, but "c" has 2'),
    ({"points": {"c": [1, None], "k": [1, 2]}}, r"points.c\[1\]: .*must be a number"),
    ({"points": {"c": [], "k": []}}, "points.c: .*at least one number"),
    ({"points": {}}, "uses no column"),
    ({"points": "none.csv"}, "points: .*none.csv"),
    ({"points": "long.npy"}, "points: .*2 columns.* 0"),
    ({"points": {"file": "long.npy", "columns": ["c", "k"]}}, "long.npy: .*too many rows"),
    ({"grid": {"c": [1]}}, 'grid.c: .*"points".*"grid"'),
    ({"let": {"c": 1}}, 'points.c: .*"let".*"points"'),
    ({"output": {"point": "x(1)"}}, 'can be named "point"'),
    ({"t": [0, "k"], "output": ["x"]}, 'points: .*times.*column "k"'),
]


class Local(House):
    def local(self, *args, code=0):
        return self.client(*args, broker=False, code=code)

    def solve(self, job, code=0):
        self.local("run", self.write_job(job), "-o", "out", "--force", code=code)
        return np.load(self.path("out/F.npy"))

    def test_variants_of_a_file_are_the_same_job(self):
        found = self.solve(DECAY | {"points": {"c": C, "k": K}})
        np.testing.assert_allclose(found, EXACT, rtol=1e-9)
        self.write_job(DECAY | {"points": "p.csv"})
        files = {name: text.encode() for name, text in VARIANTS.items()}
        for name, data in (files | {"UTF-16": VARIANTS["commas"].encode("utf-16")}).items():
            with self.subTest(name):
                Path(self.path("p.csv")).write_bytes(data)
                said = self.local("run", "job.json", "-o", "out").stderr
                self.assertIn("already done", said)
                self.assertEqual('ignored: "F"' in said, name == "labels, units")
        np.save(self.path("p.npy"), np.array([C, [np.nan] * 3, K]).T)  # in Fortran order
        self.write_job(DECAY | {"points": {"file": "p.npy", "columns": ["c", "other", "k"]}})
        for job in "job.json", "out/job.json":
            self.assertIn("already done", self.local("run", job, "-o", "out").stderr)
        self.write_job(DECAY | {"points": {"c": C, "k": [3, 1, 2]}})
        self.assertIn("another job", self.local("run", "job.json", "-o", "out", code=8).stderr)
        self.local("run", "job.json", "-o", "out", "--force")

    def test_faults_are_named_with_their_place(self):
        self.write_job(DECAY | {"points": "p.csv"})
        for text, message in FAULTY_FILES.items():
            with self.subTest(text):
                Path(self.path("p.csv")).write_text(text)
                self.assertRegex(self.local("check", "job.json", code=8).stderr, message)
        np.lib.format.open_memmap(self.path("long.npy"), "w+", shape=(10**7 + 1, 2))  # sparse
        for keys, message in FAULTY_JOBS:
            with self.subTest(keys):
                self.write_job(DECAY | {"points": {"c": C, "k": K}} | keys)
                self.assertRegex(self.local("check", "job.json", code=8).stderr, message)

    def test_commands_with_points_a_grid_and_a_series(self):
        job = DECAY | {"points": {"c": C, "k": K}, "grid": {"T": [1, 2]}, "t": [0, "T"]}
        found = self.solve(job | {"output": {"F": "x(T)", "x": "x"}, "tiles": [2, 2]})
        np.testing.assert_allclose(found.T, [EXACT, EXACT**2 / K], rtol=1e-8)
        self.assertIn("3 point x 2 T", self.local("check", "job.json").stdout)
        self.local("results", "out", "-o", "out.csv")
        rows = np.genfromtxt(self.path("out.csv"), delimiter=",", names=True)
        self.assertEqual(rows.dtype.names, ("point", "c", "k", "T", "t", "F", "x"))
        np.testing.assert_allclose(rows["x"], rows["k"] * np.exp(-rows["c"] * rows["t"]), rtol=1e-8)
        self.assertEqual(self.local("crosscheck", "out").stdout.count("agrees"), 2)
        self.local("curve", "out", "c=1", "k=2")
        for words, shown in [
            ((), found),
            (("k", "T=2"), found[:, 1]),
            (("k", "c", "-f", "x"), found),
            (("point=1",), found[1]),
        ]:
            plot = json.loads(self.local("plot", "out", *words, "--json").stdout)
            self.assertEqual(plot["points"], shown.size)
            np.testing.assert_allclose([plot["least"], plot["greatest"]], [shown.min(), shown.max()])
        for words in ("plot", "out"), ("results", "out"), ("check", "job.json"):
            self.assertIn("c is a column", self.local(*words, "c=1", code=2).stderr)
        self.assertIn('with "points"', self.local("boundaries", "job.json", code=8).stderr)
        with self.subTest("Octave"):
            script = "run('out/load.m'); printf('%.17g ', data.k, data.x(3, 2, 2), data.F(2, 1))"
            numbers = [float(x) for x in self.octave(script).split()]
            np.testing.assert_allclose(numbers, [*K, found[2, 1], found[1, 0]])

    def test_hills_equation_agrees_with_its_grid(self):
        job = {"equations": "z'' = -(a - 2*q*cos(2*t))*z", "output": {"F": "trace"}}
        grid = self.solve(job | {"grid": {"q": C, "a": K}})
        for keys, expected in [
            ({"points": {"a": K, "q": C}}, np.diag(grid)),
            ({"points": {"a": K, "q": C}, "solver": "gsl"}, np.diag(grid)),
            ({"points": {"q": C}, "grid": {"a": K}}, grid),
            ({"points": {"a": K}, "grid": {"q": C}}, grid.T),
        ]:
            np.testing.assert_allclose(self.solve(job | keys), expected, atol=1e-7)
            self.local("check", "job.json")

    def test_a_point_fails_alone(self):
        job = DECAY | {"equations": "x' = -sqrt(c)*x", "points": {"c": [-1, 0, 4], "k": K}}
        np.testing.assert_allclose(self.solve(job, code=3), [np.nan, 1, 2.5 * np.exp(-2)])
        self.assertIn("c = -1", self.local("status", "./out").stdout)
        self.assertRegex(self.local("results", "out").stdout, r"^0 -1 3 nan\n1 0 1 1\n")

    def test_a_changed_table_is_noticed(self):
        self.solve(DECAY | {"points": {"c": C, "k": K}})
        self.local("verify", "out")
        np.load(self.path("out/point.npy"), mmap_mode="r+")[1, 1] = 7
        for command in "results", "verify":
            self.assertIn("point.npy", self.local(command, "out", code=11).stderr)


class LargeTable(House):
    def write_table(self, rows):
        """Write a job with eight parameters, and return its exact results."""
        table = np.random.default_rng(1).uniform(0.5, 1.5, (rows, 8))
        np.save(self.path("p.npy"), table)
        job = {"equations": "x' = a - b*x", "start": {"x": "c"}, "t": "d"}
        job["points"] = {"file": "p.npy", "columns": list("abcdmghk")}
        self.write_job(job | {"output": {"F": "m*x(d) + g*h^2 + k"}})
        a, b, c, d, m, g, h, k = table.T
        return m * (a / b + (c - a / b) * np.exp(-b * d)) + g * h**2 + k

    def check_results(self, job, exact):
        self.client("results", job, "-o", "F.npy")
        np.testing.assert_allclose(np.load(self.path("F.npy")), exact, rtol=1e-8)


class Figures(LargeTable):
    def test_many_rows_are_drawn_as_an_image(self):
        self.write_table(30_000)
        self.client("run", "job.json", "-o", "out", "--full", broker=False)
        self.client("plot", "./out", "k", "-o", "F.svg", broker=False)
        figure = Path(self.path("F.svg")).read_text()
        self.assertIn("<image", figure)
        self.assertLess(figure.count("M "), 3000)


class Pool(Crashes, LargeTable):
    def test_a_million_rows_with_a_worker_and_the_broker_killed(self):
        exact = self.write_table(10**6)
        broker = self.broker()
        self.client("submit", "job.json")
        Path(self.path("p.npy")).unlink()
        finish_despite_kills(self, broker, "1", tiles=1)
        self.check_results("1", exact)
        self.client("delete", "1")
        self.assertEqual(list(Path(self.data, "jobs").iterdir()), [])

    def test_a_kill_during_the_submission_leaves_no_half_job(self):
        exact = self.write_table(70_000)  # two chunks
        job = self.submit_with_kills("job.json")
        self.worker()
        self.check_results(job, exact)

    def test_an_upload_starts_again_after_a_restart(self):
        exact = self.write_table(140_000)
        broker = self.start_doomed_broker(writes=1)
        client = self.start(*self.command("submit", "job.json"))
        broker.wait(HANGS_S)
        self.broker()
        self.assertEqual(client.wait(HANGS_S), 0)
        self.worker()
        self.check_results("1", exact)

    def test_a_missing_table_fails_the_job_until_it_is_restored(self):
        exact = self.write_table(10)
        self.broker()
        self.client("submit", "job.json")
        table = Path(self.data, "jobs/1/point.npy")
        moved = table.rename(self.path("moved"))
        self.worker()
        self.client("wait", "1", code=1)
        self.assertIn("point.npy is missing", self.status()["reason"])
        moved.rename(table)
        self.client("resume", "1")
        self.check_results("1", exact)


class Permissions(Users):
    ROW = struct.pack("<dd", 1, 2)
    KEY = 77

    def connect(self, user):
        peer = Peer(self.endpoint, read_key(self.path(f"keys/{user}.key")))
        self.addCleanup(peer.close)
        return peer

    def send(self, peer, request, upload, data):
        peer.send(UPLOAD, struct.pack("<II", len(data), 0) + data, upload)
        return peer.ask(request, key=f"{self.KEY:016x}", bytes=len(data), crc32c=crc32c(data))

    def submit_row(self, peer):
        table = {"file": "point.npy", "columns": ["c", "k"], "rows": 1, "first_row": [1, 2]}
        text = json.dumps(DECAY | {"points": table | {"crc32c": crc32c(self.ROW)}}).encode()
        return self.send(peer, "submit", self.KEY, struct.pack("<II", len(text), 0) + text)[0]

    def test_an_attachment_belongs_to_its_user(self):
        ann, bob = self.connect("ann"), self.connect("bob")
        for _ in range(2):
            self.assertEqual(self.send(ann, "attach", self.KEY + 1, self.ROW), (0, {"received": 16}))
        self.assertEqual(self.submit_row(bob), 6)
        self.send(bob, "attach", self.KEY + 1, bytes(16))
        self.assertEqual(self.submit_row(bob), 11)  # the wrong checksum
        self.assertEqual(self.submit_row(ann), 0)
        self.assertEqual(list(self.states().values()), ["queued"])

    def test_roles(self):
        self.assertEqual(self.send(self.connect("lab"), "attach", self.KEY + 1, self.ROW)[0], 4)
        ann = self.connect("ann")
        ann.send(GET_INPUT, struct.pack("<III", 1, 0, 0))
        self.assertEqual(ann.receive()[0], REFUSED)


if __name__ == "__main__":
    unittest.main()
