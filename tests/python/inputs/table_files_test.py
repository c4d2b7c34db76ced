"""Text files of points: headers, units, and rows that could be shifted or lost."""

import tempfile
import unittest
import warnings
from pathlib import Path

import hillsweep as hs
import numpy as np

DECAY = {"equations": "x' = -c*x", "start": {"x": "m"}, "t": 1, "output": "x(1)"}
TABLE = {"c": [0.5, 0.25], "m": [3, 7]}

READABLE = [
    "c,m\n1/s,kg\n0.5,3\n0.25,7\n",
    "c;m\n[1/s];[-]\n0,5;3\n0,25;7\n",
    "Study of c\n\nid,c,m\n,µmol/L,1\nA,0.5,3\nB,0.25,7\n",
    "c m\n1/day %\n0.5 3\n0.25 7\n",
    "c,m\nm,kg\n0.5,3\n0.25,7\n",  # a unit is named like a parameter
    "# c m\n# m kg\n0.5 3\n0.25 7\n",
    "c [W/(m K)],m (kg)\n0.5,3\n0.25,7\n",
    "c [W/(m K)] m (kg)\n0.5 3\n0.25 7\n",
    "# 1:c 2:m\n0.5 3\n0.25 7\n",
    "c,m,k\n-,-,cells/mL\n0.5,3,1\n0.25,7,1\n",
    "c,m\n-,-\n0.5,3\n0.25,7\n",
    "id,c,m\n,-,-\nA,0.5,3\nB,0.25,7\n",
    "c m\n- -\n0.5 3\n0.25 7\n",
    "c m\n0.5 3 % a remark\n0.25 7\n",
    "c,m,c/m\n0.5,3,1\n0.25,7,1\n",
    '"c" "m"\n"1" 0.5 3\n"2" 0.25 7\n',  # R
    '"c"\t"m"\t"note"\n"1"\t0.5\t3\t""\n"2"\t0.25\t7\t""\n',
    "c,m,note\n0.5,3\n0.25,7,late\n",
    ",c,m,note\n0,0.5,3\n1,0.25,7\n",
    "\tc\tm\tnote\n0\t0.5\t3\n1\t0.25\t7\tlate\n",
    "c\t\tm\t\tnote\n0.5\t\t3\n0.25\t\t7\n",
    "c\t\tm\t\n0.5\ts\t3\tkg\n0.25\ts\t7\tkg\n",
    "Run 3 of 2020\nid\tc\tm\nNew York\t0.5\t3\nRome\t0.25\t7\n",
    "c\tm\nA\t0.5\t3\nB\t0.25\t7\n",  # R without quotation marks
    "c m\n1 0.5 3\n2 0.25 7\n",
    "c m note\n0.5 3 \n0.25 7 late\n",
    "id,c,m\nA,0.5,3\n2,0.25,7\n",
    "colour,c,version,m\nred,0.5,1.2.3,3\nblue #4,0.25,2.1,7\n",
    "id,unit,c,m\nA,% of x,0.5,3\nB,//c,0.25,7\n",
    "c,m\nkg m/s,deg C\n0.5,3\n0.25,7\n",
    "c,tint,m\n0.5,#FF0000,3\n0.25,#00FF00,7\n",
    "c;share;m\n0,5;1.5;3\n0,25;5 %;7\n",
    "Temperature,25\nc,m\n0.5,3\nc,m\n0.25,7\n",
    'id,c,m\n"two\nlines",0.5,3\n"1,""2""\r\n\r\n3,4,5\n",0.25,7\n',
    '"c\n(1/s)","m\n(kg)"\n0.5,3\n0.25,7\n',
    'c,m,pipe\n0.5,3,5"\n0.25,7,8"\n',
    "id,c,m\nmean,0.5,3\nmedian,0.25,7\n",
    'id,c,m\n% a remark\n"% change",0.5,3\n# B,1,1\nC,0.25,7\n',
]
REFUSED = {
    "c\t\tm\t\tk\n0.5\t3\t9\n": "2: .*empty cell",
    "c\t\tm\tlong name\tk\n0.5\t3\t8\t\t9\n": "2: .*empty cell",
    "c\t\tm\n0.5\t3\n": "2: .*empty cell",
    "#\tc\tm\tk\n0.5\t3\t9\n": "2: .*empty cell",
    "#,c,m,k\n0.5,3,9\n": "2: .*empty cell",
    "c m\n1 0.5 3\n": "2: this row has 3 columns",
    "id,c,m\nA,1,2\n% change,3,4\n": "3: .*label begins with %",
    "id,c,m,note\n!x,1,2\nB,3,4\n": "2: .*label begins with !",
    "id c m\nA 1 2\n%B 3 4\n": "3: .*label begins with %",
    "c,m\nn/a,n/a\n1,2\n": "2: .*missing",
    "c,m\n1,2\n-,-\n3,4\n": "3: .*missing",
    "c,m\n-,1\n3,4\n": "2: .*missing",
    "id,c,m\nA,-,-\nB,1,2\n": "2: .*missing",
    "c,m\n5 s,2 kg\n1,2\n": "2: .*not a finite number",
    "c,m\nn.d.,not a number\n1,2\n": "2: .*n.d.",
    "C,M,axis\n1,2,x\n3,4,y\n": " .*no header(?s:.*)letter case",
    "c,m\npi/2,TBD\n1,2\n": "2: .*not a finite number",
    "c,m\n5 %,2\n1,2\n": "2: .*percent sign",
    "c m\n1 2\n3 90 %\n": "3: .*percent sign",
    "c;m\n5%;2%\n1%;2%\n": "2: .*percent sign",
    "c,m\n1 ± 0.1,2\n": "2: (?s:.*)uncertainty",
    'id,c,m\n"two\n\nlines",1,2\nB,1,x\n': '5: "x"',
    'c,m,id\n1,2,"open\n3,4,"B"\n': "2: .*quoted",
    'c,m,id\n1,2,"\n3,4,"\n': "2: .*quoted",
    "c in 1/s;m in kg\n1;2\n": ' .*"c in 1/s(?s:.*)unit in brackets',
    "id,c,m\nA,0.5,3\nTotal,0.25,7\n\n": "3: .*total",
    "id,c,m\nA,1,2\n\nMEAN:,1,2\nN,1,1\n": "4: .*mean",
    "c,m,note\n1,0.5,3,\n2,0.25,7,\n": "1: .*shifted",
    "c,m\n1,2\nTBD,TBD\n": "3: .*TBD",
    "c,m\n1,9.9E37\n": "2: .*overload",
    "1 2\n3 4\n": ' .*no header(?s:.*)"columns"',
}


class Files(unittest.TestCase):
    def setUp(self):
        self.file = Path(self.enterContext(tempfile.TemporaryDirectory()), "p.txt")
        self.enterContext(warnings.catch_warnings(action="error"))
        warnings.filterwarnings("ignore", '.*columns of "points"')

    def read(self, text, columns=None, **keys):
        self.file.write_text(text, encoding="utf-8")
        points = {"file": self.file, "columns": columns} if columns else self.file
        return {k: list(x) for k, x in hs.solve(DECAY | keys, points=points).points.items()}

    def test_readable_files(self):
        for text in READABLE:
            with self.subTest(text):
                self.assertEqual(self.read(text), TABLE)

    def test_a_row_of_units_is_not_the_header(self):
        self.assertEqual(self.read("L,m\nm,kg\n1,2\n", let={"c": 1}), {"m": [2]})
        self.assertEqual(self.read("m,\nk,m\n1,2\n", let={"c": 1}), {"m": [2]})

    def test_refusals_name_the_cause(self):
        for text, message in REFUSED.items():
            with self.subTest(text):
                self.assertRaisesRegex(hs.JobError, f"p.txt:{message}", self.read, text)

    def test_files_without_a_header(self):
        for text in "A 0.5 3\nB 0.25 7", "# m c\n1,0.5,3\n2,0.25,7\n", ";0,5;3\r\n;0,25;7\r\n":
            self.assertEqual(self.read(text, ["id", "c", "m"]), TABLE)
        text = "Devices\nName,Decay rate,m (kg)\n,1/s,kg\nA,0.5,3\nB,0.25,7\n"
        self.assertEqual(self.read(text, ["id", "c", "m"]), TABLE)
        for text, columns, message in [
            ("m,c\n1,2\n", "cm", 'header has "m" in column 1'),
            ("1,2,3\n", "cm", "3 columns.* 2"),
            ("1,2\n", "c", "2 columns.* 1"),
            ("1,2,3\n1,2\n", "cmk", "2: this row has 2 columns"),
            ("1,2\n", "ab", "uses no column"),
        ]:
            self.assertRaisesRegex(hs.JobError, message, self.read, text, list(columns))

    def test_only_text_that_is_used_must_be_utf8(self):
        def solve(text, **keys):
            self.file.write_bytes(text.encode("cp1252"))
            return hs.solve(DECAY | keys, points=self.file).points

        self.assertEqual(solve("c (µs);Höhe;m\n0,5;1;1\xa0200,5\n")["m"], [1200.5])
        for text, keys in ("id,c,m\nMüller,1,2\n", {}), ("µ,m\n1,2\n", {"equations": "x' = µ"}):
            self.assertRaisesRegex(hs.JobError, "CSV UTF-8", solve, text, **keys)

    def test_a_long_name(self):
        name = 60 * "c"
        with self.assertRaisesRegex(hs.JobError, "has 60 bytes; the limit is 32"):
            self.read(f"{name},m\n1,2\n", equations=f"x' = {name}")

    def test_the_size_of_a_table_is_checked_before_it_is_read(self):
        names = [f"p{k}" for k in range(64)]
        with self.file.open("wb") as f:
            header = {"descr": "<f8", "fortran_order": False, "shape": (5_000_001, 64)}
            np.lib.format.write_array_header_1_0(f, header)
        with self.assertRaisesRegex(hs.JobError, "limit for 64 columns is 5000000"):
            hs.solve(DECAY, m=1, c="+".join(names), points={"file": self.file, "columns": names})


if __name__ == "__main__":
    unittest.main()
