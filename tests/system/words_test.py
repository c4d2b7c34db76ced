#!/usr/bin/env python3
"""What the user reads is true: examples of the documentation work as they stand, commands and options
that it names exist, and `run` answers alike whether it has just solved a job or finds it done."""

import glob
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest

from house import BIN, HANGS_S, ROOT, House, driven, program, said_by, until

# A program, the command of hillsweep, and what follows.
COMMAND = re.compile(r"(?<![\w/.-])(?<!-[unt] )(hillsweep(?:-broker|-worker)?)(?: ([a-z]+))?((?: [^\n&|;#]*)?)(?![\w.:/-])")
BROKER_ADDRESS = re.compile(r"tcp://[\w.]+:7117")

# The README's replacement of odeint agrees with SciPy's.
AGREEMENT = """
import scipy.integrate
expected = scipy.integrate.odeint(fun, [1, 0], np.linspace(0, 10, 20001), args=(7, 4))
np.testing.assert_allclose(values[-1, -1], abs(expected[10000:, 0]).max(), atol=1e-5)"""

NO_JOB_WARNINGS = "import warnings, hillsweep; warnings.simplefilter('error', hillsweep.JobWarning)\n"

# A reference chapter whose later blocks are fragments. package_test runs them.
FRAGMENTARY = ["client/docs/python.md"]
# recipes_test runs the blocks after this heading.
OTHER_PACKAGES = "## With other packages\n"


def pages():
    """{path: text} of the documentation."""
    found = {}
    for folder, inner, names in os.walk(ROOT):
        inner[:] = [d for d in inner if d not in ("build", ".git")]
        for name in (n for n in names if n.endswith(".md")):
            with open(os.path.join(folder, name)) as f:
                found[os.path.relpath(f.name, ROOT)] = f.read()
    return found


def examples(text):
    """[(language, text)] of the blocks that can be run."""
    return re.findall(r"^```(sh|json|python)\n(.*?)^```", text, re.S | re.M)


def anchors(text):
    """The fragments that GitHub derives from the headings of a page."""
    prose = re.sub(r"^```.*?^```", "", text, flags=re.S | re.M)
    return [re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")
            for heading in re.findall(r"^#+ (.*)$", prose, re.M)]


class Pages(House):
    """The examples of a page run in a folder of their own, which stands for the top folder of the source. Their
    addresses become the test's own, and solving does not stand back for other tests. readme_test.py changes nothing."""

    def begin_page(self, folder):
        self.folder = folder
        os.symlink(ROOT + "/client", self.path("client"))
        with open(self.path("scope.csv"), "w") as f:  # stands for the reader's own measurement
            f.write("Time,CH1,CH2\n" + "".join(f"{t},1,{t % 3}.5\n" for t in range(13)))

    def test_examples(self):
        """Every block of the README and the manual, and the first block of each other page."""
        os.mkdir(self.path("offline"))  # the machines that the examples name must not be contacted
        os.symlink(shutil.which("false"), self.path("offline/ssh"))
        self.env["PATH"] = f"{self.path('offline')}:{self.env['PATH']}"
        self.provide_python()
        texts, env, top = pages(), self.env, self.folder
        self.addCleanup(setattr, self, "folder", top)
        for page in sorted(texts.keys() - {"client/docs/cellml.md"}):  # cellml_test has Myokit
            self.env = dict(env)
            self.begin_page(tempfile.mkdtemp(dir=top))
            whole = page == "README.md" or page.startswith("client/docs/") and page not in FRAGMENTARY
            blocks = examples(texts[page].partition(OTHER_PACKAGES)[0])[:None if whole else 1]
            self.save_tables(texts[page])
            for language, text in blocks:
                with self.subTest(page, text=text):
                    if language == "json":
                        self.try_json(text, texts[page].partition(text)[0])
                    elif language == "sh":
                        self.try_sh(text)
            with self.subTest(page):
                self.try_python("".join(text for language, text in blocks if language == "python"),
                                AGREEMENT if page == "README.md" else "")
            self.end_services()

    def save_tables(self, page):
        """Saves each table under the last file name that the page has mentioned."""
        for block in re.finditer(r"^```csv\n(.*?)^```", page, re.S | re.M):
            with open(self.path(re.findall(r"`(\w+\.csv)`", page[:block.start()])[-1]), "w") as f:
                f.write(block[1])

    def try_json(self, text, before):
        """Saves the job under the last file name that the page has mentioned."""
        name = ["other.json", *re.findall(r"`(\w+\.json)`", before)][-1]
        p = self.client("check", self.write_job(text, name), broker=False)
        self.assertNotIn("warning:", p.stdout + p.stderr)

    def try_python(self, text, check):
        """The blocks of a page form one script. The comment after a `print` is what it prints."""
        if not text:
            return
        text = BROKER_ADDRESS.sub(self.endpoint, text)
        package = os.path.join(os.path.dirname(BIN), "python")
        p = subprocess.run([sys.executable, "-c", NO_JOB_WARNINGS + text + check], cwd=self.folder, timeout=HANGS_S, text=True,
                           capture_output=True,
                           env={**os.environ, "PATH": self.env["PATH"], "PYTHONPATH": package, "MPLBACKEND": "agg",
                                "HILLSWEEP_BROKER": self.env["HILLSWEEP_BROKER"]})
        self.assertEqual(p.returncode, 0, p.stderr)
        expected = re.findall(r"^print\(.*\) +# (.*)$", text, re.M)
        if expected:
            self.assertEqual(p.stdout.splitlines(), expected)

    def try_sh(self, text):
        for line in text.splitlines():
            line = BROKER_ADDRESS.sub(self.endpoint, line)
            words = shlex.split(line, comments=True)
            if words[0] in ("hillsweep-broker", "hillsweep-worker"):
                self.serve(*(word for word in words if word != "&"))
            elif words[0] == "export":
                self.env.update(v.split("=", 1) for v in self.shell(line + "\nenv -0").split("\0") if v)
            elif "hillsweep" in words or words[0] == "cp":
                self.shell(line.replace("hillsweep run", "hillsweep run --full"))
            else:
                self.look(words)

    def shell(self, line):
        p = subprocess.run(["sh", "-c", line], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                           cwd=self.folder, env=self.env, timeout=HANGS_S)
        self.assertEqual(p.returncode, 0, f"{line}\n{p.stdout}\n{p.stderr}")
        return p.stdout

    def serve(self, name, *options):
        if name == "hillsweep-worker" and not self.processes:  # the page is about a worker of somebody's pool
            self.client("keys", "new", "worker", "lab3", "--keys", "keys", "--address", self.endpoint, broker=False)
        for key in glob.glob(self.path("keys/*.key")):  # carried to where it is needed
            shutil.copy(key, self.folder)
        self.env["HILLSWEEP_BROKER"] = self.endpoint  # House's setting would override the address in a key
        if name == "hillsweep-broker" and "--listen" not in options:
            options += "--listen", self.endpoint
        p = self.start(program(name), *options, *(["--full"] if name == "hillsweep-worker" else []))
        until(lambda: said_by(p) or p.poll() is not None, f"{name} says something")

    def end_services(self):
        for p in self.processes:
            self.assertIsNone(p.poll(), said_by(p))
            p.terminate()
            p.wait(HANGS_S)
            p.log.close()
        self.processes.clear()

    def look(self, words):
        """What installs packages, builds, needs root or takes long is not run: files that it names are
        there, and ours know its options."""
        ours = [w for w in words if re.match(r"(client|deploy|tests)/", w)]
        self.assertTrue(all(os.path.exists(os.path.join(ROOT, w)) for w in ours), words)
        if words[:1] == ours[:1]:
            with open(os.path.join(ROOT, words[0])) as f:
                text = f.read()
            for option in re.findall(r"(?<!\S)--[a-z-]+", " ".join(words).split(" -- ")[0]):
                self.assertIn(option, text, words)

    def test_commands_and_options_exist(self):
        """In lines that are run and in `code`."""
        helps = {}
        for page, text in pages().items():
            code = "\n".join(t for language, t in examples(text) if language == "sh")
            code += "\n" + "\n".join(re.findall(r"`([^`\n]+)`", text))
            for name, command, rest in COMMAND.findall(code):
                key = (name, command) if name == "hillsweep" and command else (name,)
                with self.subTest(page, key=key, rest=rest):
                    if key not in helps:
                        p = self.program(*key, "--help")
                        self.assertEqual(p.returncode, 0, p.stderr)
                        helps[key] = p.stdout
                    for option in re.findall(r"(?<!\S)--[a-z-]+", rest):
                        self.assertIn(option, helps[key] + "--man --completion")

    def test_links_lead_somewhere(self):
        texts = pages()
        for page, text in texts.items():
            prose = re.sub(r"(?s)```.*?```|`[^`\n]*`", "", text)  # x[j](end) is no link
            for link, fragment in re.findall(r"\]\(([^)#:]*)(?:#([^)]*))?\)", prose):
                target = os.path.normpath(os.path.join(os.path.dirname(page), link)) if link else page
                with self.subTest(page, link=link, fragment=fragment):
                    self.assertTrue(os.path.exists(os.path.join(ROOT, target)))
                    if fragment:
                        self.assertIn(fragment, anchors(texts[target]))

    def test_table_rows_have_equally_many_cells(self):
        for page, text in pages().items():
            for table in re.findall(r"(?m)(?:^\|.*\n)+", text):
                rows = table.replace(r"\|", "").splitlines()
                with self.subTest(page, header=rows[0]):
                    self.assertEqual([row for row in rows if row.count("|") != rows[0].count("|")], [])

    def test_the_index_lists_every_chapter(self):
        linked = set(re.findall(r"\]\((\w[\w/-]+\.md)\)", pages()["client/docs/README.md"]))
        chapters = set(glob.glob("**/*.md", root_dir=ROOT + "/client/docs", recursive=True))
        self.assertEqual(linked, chapters - {"README.md"})

    def test_the_guide_is_short_and_leads_from_chapter_to_chapter(self):
        texts = pages()
        contents = texts["client/docs/README.md"].split("## Guide\n")[1].split("\n## ")[0]
        chapters = ["client/docs/" + link for link in re.findall(r"\]\((.*?)\)", contents)]
        self.assertLessEqual(sum(len(texts[chapter].split()) for chapter in chapters), 15_000)
        for chapter, following in zip(chapters, chapters[1:]):
            link = os.path.relpath(following, os.path.dirname(chapter))
            self.assertIn(f"]({link})", texts[chapter].splitlines()[-1], chapter)

    def test_the_way_to_a_first_change_and_the_terms(self):
        sections = dict(re.findall(r"(?ms)^## (.*?)\n(.*?)(?=^## |\Z)", pages()[".github/CONTRIBUTING.md"]))
        change, terms = sections["Your first change"], sections["Terms"]
        self.assertIn("deploy/install-deps", change)
        self.assertLessEqual(len(change.split()), 500)
        for word in "tile piece slice lane level margin monitor watch guard probe trial tally".split():
            self.assertRegex(terms, rf"\| {word} \||\*{word}\*")
        for path in re.findall(r"`(\w+/[\w/.]+)`", change + terms):
            self.assertTrue(any(os.path.exists(os.path.join(ROOT, x, path)) for x in ("", "common/solver")), path)
        with open(ROOT + "/common/expr/builtin.c") as f:
            self.assertNotIn("float_power", f.read(), "the exercise needs another function now")


class Words(House):
    def test_a_finished_run_answers_alike(self):
        path = self.write_job(driven(grid__q__count=8, grid__a__count=5))
        first = json.loads(self.client("run", path, "--json", broker=False).stdout)
        again = json.loads(self.client("run", path, "--json", broker=False).stdout)
        for key, value in again.items():
            if key != "rate":
                self.assertEqual(value, first[key], key)
        for key in ("id", "name", "state", "points_total", "points_failed", "fields", "shape"):
            self.assertIn(key, again)

    def test_wrong_options_are_refused_before_all_else(self):
        path = self.write_job(driven(grid__q__count=8, grid__a__count=5))
        for wrong in (["-j", "0"], ["-j", "many"], ["--limit", "0%"], ["--limit", "x"]):
            with self.subTest(wrong):
                self.client("run", path, *wrong, code=2, broker=False)
        self.assertFalse(os.path.exists(self.path("job")))
        self.client("run", path, broker=False)
        self.client("run", path, "-j", "0", code=2, broker=False)

    def test_a_word_that_is_no_folder_is_explained(self):
        for command in ("results", "plot", "verify"):
            p = self.client("--connect-timeout", "50ms", command, "jbo", code=7)
            self.assertIn("jbo is not a folder of results", p.stderr)

    def test_values_that_the_help_names_are_taken(self):
        """--log warn|info|debug: each of them, up to what comes after it on the command line."""
        for name in ("hillsweep-broker", "hillsweep-worker"):
            for option, values in re.findall(r"(--\S+) ([a-z]+(?:\|[a-z]+)+)",
                                             self.program(name, "--help").stdout):
                for value in values.split("|"):
                    p = self.program(name, option, value, "--no-such-option")
                    self.assertIn("unknown option --no-such-option", p.stderr)
                    where = "--listen" if name.endswith("broker") else "--broker"
                    p = self.program(name, option, value, where, "nonsense")
                    self.assertIn('"nonsense" is not a valid address for a broker', p.stderr, (option, value))


if __name__ == "__main__":
    unittest.main()
