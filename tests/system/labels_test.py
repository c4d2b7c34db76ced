#!/usr/bin/env python3
"""The labels of the rows of `points` in folders, on a broker and in exports."""

import csv
import io
import json
import shlex
import unittest
from pathlib import Path

import numpy as np
import xarray
from house import House

JOB = {"equations": "x' = -k*x", "start": {"x": 1}, "t": 1, "points": "p.csv", "output": "x(1)"}
PATIENTS = "ID,k,weight,site\nP07,1,70,Oslo\nP03,2,80,\nP11,3,90,Oslo\n"


class Labels(House):
    def local(self, *words, code=0):
        return self.client(*words, broker=False, code=code)

    def write(self, table, **changes):
        Path(self.path("p.csv")).write_text(table)
        return self.write_job(JOB | changes)

    def solve(self, table=PATIENTS, *options, **changes):
        return self.local("run", self.write(table, **changes), "-j", "1", "-o", "out", *options).stderr

    def export(self, *words, source="out"):
        text = self.client("results", source, "--format", "csv", *words, broker=source.isdigit()).stdout
        return list(csv.reader(io.StringIO(text)))

    def column(self, name, *words, source="out"):
        head, *rows = self.export("-f", name, *words, source=source)
        return [row[head.index(name)] for row in rows]

    def test_exports_add_the_columns_that_are_asked_for(self):
        said = self.solve(grid={"c": [0, 1]}, start={"x": "1 + c"})
        self.assertRegex(said, r'ignored: "weight"\n')
        self.assertEqual(self.export()[0], ["point", "k", "c", "F"])
        self.assertEqual(self.export("-f", "site", "-f", "ID")[0], ["point", "k", "c", "F", "site", "ID"])
        self.assertEqual(self.export("-f", "ID", "-f", "F.error", "-f", "site")[0][3:], ["ID", "F.error", "site"])
        self.assertEqual(self.column("ID"), ["P07", "P07", "P03", "P03", "P11", "P11"])
        self.assertEqual(self.column("site", "c=1"), ["Oslo", "", "Oslo"])
        self.assertIn("labels are: ID, site", self.local("results", "out", "-f", "id", code=2).stderr)
        self.assertIn("cannot hold labels", self.local("results", "out", "-f", "ID", "-o", "a.npy", code=2).stderr)
        self.local("results", "out", "-o", "out.nc")
        with xarray.open_dataset(self.path("out.nc")) as data:
            self.assertEqual(list(data["F"].coords["ID"].values), ["P07", "P03", "P11"])

    def test_a_label_selects_a_row_and_a_number_is_a_position(self):
        self.solve("ID,k\n2,1\nrun.dat,2\ntwin,3\ntwin,4\n")
        self.assertEqual(self.local("results", "out", "point=run.dat").stdout.split()[:2], ["1", "2"])
        self.assertEqual(self.column("ID", "point=2"), ["twin"])
        self.assertIn("2 rows", self.local("results", "out", "point=twin", code=2).stderr)
        self.assertIn("no row", self.local("results", "out", "point=P99", code=2).stderr)
        for source in "out", "job.json":
            by_label, by_number = (self.local("curve", source, x).stdout for x in ("point=run.dat", "point=1"))
            self.assertEqual(by_label, by_number)

    def test_a_simplified_label_selects_a_row_if_no_label_is_equal(self):
        self.solve("ID,k\n\U00020bb7田,1\n10\u201320 mg,2\n2\xd73,3\n2x3,4\n“A”,5\n[Ca] low,6\n")
        for text, k in {"\U00020bb7田": 1, "?田": 1, "??田": 1, "10-20 mg": 2, "2\xd73": 3, "2x3": 4, "A": 5, "Ca] low": 6}.items():
            self.assertEqual(self.local("results", "out", f"point={text}").stdout.split()[1], str(k), text)
        self.assertIn("no row", self.local("results", "out", "point=\U00020bb8田", code=2).stderr)

    def test_labels_stay_text(self):
        texts = ['a "b", c', "two words", "größe #3", "back\\slash", "", "x" * 5000]
        table = io.StringIO()
        csv.writer(table).writerows([("k", "ID"), *enumerate(texts)])
        self.solve(table.getvalue())
        self.assertEqual(self.column("ID"), texts)
        lines = self.local("results", "out", "-f", "ID").stdout.splitlines()
        self.assertEqual([shlex.split(line)[3] for line in lines[1:3]], texts[1:3])
        rows = json.loads(self.local("results", "out", "-f", "ID", "--json").stdout)["rows"]
        self.assertEqual([row[3] for row in rows], texts)

    def test_a_label_never_becomes_a_formula(self):
        texts = ["=1+1", "+A1", "-A1", "@SUM(A1)", "\t=1", " =1", "a;=1;", "a\n=1", "a-b"]
        self.solve(points={"=name": texts, "k": list(range(len(texts)))})
        head, *rows = self.export("-f", "=name")
        self.assertEqual(head[-1], "'=name")
        safe = ["'=1+1", "'+A1", "'-A1", "'@SUM(A1)", "' =1", "' =1", "a;'=1;", "a =1", "a-b"]
        self.assertEqual([row[-1] for row in rows], safe)

    def test_names_that_are_missing_or_taken(self):
        self.solve(",F,k,my note\nA,a,1,x\nB,b,2,y\n")
        self.assertEqual([self.column(x) for x in ("label", "F_", "my note")], [["A", "B"], ["a", "b"], ["x", "y"]])
        self.local("results", "out", "-o", "out.nc")
        with xarray.open_dataset(self.path("out.nc")) as data:
            self.assertEqual({*data.coords}, {"point", "k", "label", "F_", "my_note"})

    def test_labels_are_no_part_of_the_job(self):
        self.solve()
        stored = Path(self.path("out/job.json")).read_text()
        self.assertIn("already done", self.solve(PATIENTS.replace("P03", "P04")))
        self.assertEqual(self.column("ID"), ["P07", "P04", "P11"])
        self.assertEqual(Path(self.path("out/job.json")).read_text(), stored)
        self.solve("k\n5\n", "--force")
        self.assertEqual(list(Path(self.path("out")).glob("*labels*")), [])

    def test_an_edited_file_is_kept(self):
        self.solve()
        file = Path(self.path("out/point.labels.json"))
        file.write_text(edited := file.read_text().replace("P03", "mine"))
        self.assertIn("have been edited", self.solve())
        self.assertEqual(self.column("ID"), ["P07", "mine", "P11"])
        self.assertIn("have been edited", self.solve(PATIENTS.replace(",3,", ",4,"), "--force"))
        self.assertEqual(file.read_text(), edited)
        self.assertIn("another table", self.local("results", "out", "-o", "out.nc").stderr)

    def test_a_damaged_file_is_ignored(self):
        self.solve()
        file = Path(self.path("out/point.labels.json"))
        text = file.read_text()
        for damaged in text[:5], text[:30], text[:60], text[:-20], text.replace('"P03", ', ""), "[]", '{"levels": [[':
            file.write_text(damaged)
            self.assertIn("is ignored", self.local("results", "out", "-f", "ID", code=2).stderr)

    def test_a_broker_stores_them(self):
        broker = self.broker()
        names = [f"patient {i:0600}" for i in range(8000)]  # several chunks of the upload
        self.client("submit", self.write("ID,k\n" + "".join(f"{x},1\n" for x in names)))
        broker.kill()
        broker.wait()
        self.broker()
        self.worker()
        self.assertEqual(self.column("ID", source="1"), names)
        self.client("results", "1", "-o", "copy/")
        self.assertEqual(self.column("ID", f"point={names[7]}", source="copy"), [names[7]])
        self.client("delete", "1")
        self.assertFalse(Path(self.data, "jobs/1").exists())

    def test_rows_as_json(self):
        self.solve(output={"F": "x(1)", "never": "first(x > 2)"})
        answer = json.loads(self.local("results", "out", "point=P03", "-f", "ID", "--json").stdout)
        self.assertEqual(answer["columns"], ["point", "k", "F", "never", "ID"])
        self.assertEqual(answer["rows"], [[1, 2, np.load(self.path("out/F.npy"))[1], None, "P03"]])
        self.assertEqual(len(json.loads(self.local("results", "out", "--json").stdout)["rows"]), 3)
        self.assertEqual(self.local("results", "out", "--json", "-o", "-").stdout, self.local("results", "out").stdout)


if __name__ == "__main__":
    unittest.main()
