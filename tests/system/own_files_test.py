#!/usr/bin/env python3
"""`run` and the broker delete only files that hillsweep wrote and that are unchanged, and `run`
only once the new job has been accepted."""

import json
import os
import shutil
import signal
import subprocess
import tarfile
import unittest
import zlib
from pathlib import Path

import numpy as np
from house import HANGS_S, ROOT, House, driven, program, read_folder, unsolvable, until

SCRIPTS = {"load.py", "load.jl", "load.m", "load.wl"}


def job(output="F", count=3, **changes):
    sizes = {"grid__q__count": count, "grid__a__count": count}
    return driven(output={output: "z(7)"}, **sizes | changes)


def files_of(output):
    arrays = {f"{name}.npy" for name in (output, f"{output}.error", "q", "a", "status")}
    return arrays | SCRIPTS | {"job.json", "tiles.crc", "revisions.txt"}


def flip_last_byte(file):
    data = bytearray(file.read_bytes())
    data[-1] ^= 1
    file.write_bytes(data)
    return bytes(data)


class Folder(House):
    def setUp(self):
        super().setUp()
        self.out = Path(self.path("out"))

    def command_line(self, text):
        return ["run", self.write_job(text), "-o", "out", "-j", "1", "--full", "--force"]

    def solve(self, text, code=0):
        return self.client(*self.command_line(text), code=code, broker=False).stderr

    def files(self):
        return read_folder(self.out)

    def assert_refused(self, text, code, words):
        before = self.files()
        message = self.solve(text, code)
        self.assertEqual(self.files(), before)
        self.assertIn(words, message)

    def assert_no_stash(self):
        state = {path.name for path in (self.out / ".hillsweep").iterdir()}
        self.assertFalse(state & {"stashing", "stashed", "discarding"})


class UsersFiles(Folder):
    def test_files_of_the_user_inside_the_state_folder_stay(self):
        elsewhere = Path(self.path("elsewhere"))
        (elsewhere / "notes").mkdir(parents=True)
        mine = [elsewhere / "notes/a.txt", elsewhere / "hillsweep.db.backup"]
        for path in mine:
            path.write_text("mine")
        self.out.mkdir()
        (self.out / ".hillsweep").symlink_to(elsewhere)
        for output in "FG":
            self.solve(job(output))
            self.assertEqual([path.read_text() for path in mine], ["mine"] * 2)

    def test_the_copy_of_a_killed_run_deletes_nothing_in_the_original(self):
        self.solve(job())
        before = self.files()
        state = Path(self.path("copy/.hillsweep"))
        state.mkdir(parents=True)
        empty = self.broker()
        empty.terminate()
        empty.wait(HANGS_S)
        shutil.copy(Path(self.data, "hillsweep.db"), state)
        (state / "pending").write_text(f"1\n{self.out}\nF.npy\njob.json\n")
        self.client("run", "job.json", "-o", "copy", broker=False)
        self.assertEqual(self.files(), before)

    def test_scripts_of_the_user_survive_every_replacement(self):
        self.out.mkdir()
        (self.out / "load.py").write_text("# mine\n")
        self.solve(job())
        edited = flip_last_byte(self.out / "load.m")
        for output in "G", "H":
            self.solve(job(output))
            self.assertEqual(set(self.files()), files_of(output))
            self.assertEqual((self.out / "load.py").read_text(), "# mine\n")
            self.assertEqual((self.out / "load.m").read_bytes(), edited)
            self.assertIn(output, (self.out / "load.jl").read_text())

    def test_a_folder_where_nothing_ran_is_not_replaced(self):
        self.out.mkdir()
        (self.out / "job.json").write_text(json.dumps(job("mine")))
        self.solve(job("mine"), code=11)  # leaves a database behind, but no job
        np.save(self.out / "mine.npy", [1.0])
        self.assert_refused(job(), 8, "its file job.json cannot be replaced")

    def test_changed_files_stay(self):
        self.solve(job())
        stat = (self.out / "F.npy").stat()
        changed = flip_last_byte(self.out / "F.npy")
        os.utime(self.out / "F.npy", ns=(stat.st_atime_ns, stat.st_mtime_ns))
        self.assert_refused(job(count=4), 8, "its file F.npy cannot be replaced")
        self.solve(job("G"))
        self.assertEqual(set(self.files()), files_of("G") | {"F.npy"})
        self.assertEqual(self.files()["F.npy"], changed)
        with (self.out / "job.json").open("a") as f:
            f.write("\n")
        self.assert_refused(job("H"), 8, "its file job.json cannot be replaced")
        (self.out / "job.json").rename(self.out / "my job.json")  # as the hint says
        self.solve(job("H"))
        self.assertEqual(set(self.files()), files_of("H") | {"F.npy", "my job.json"})

    def test_large_arrays_with_a_new_time_are_checked_against_their_tiles(self):
        self.solve(job(count=200, tiles=[3, 2]))
        (self.out / "F.npy").touch()  # as by cp -r
        self.solve(job("G", count=200))
        self.assertEqual(set(self.files()), files_of("G"))
        changed = flip_last_byte(self.out / "G.npy")
        self.assertIn("were kept as G.npy.bak", self.solve(job("G")))
        self.assertEqual(set(self.files()), files_of("G") | {"G.npy.bak"})
        self.assertEqual(self.files()["G.npy.bak"], changed)

    def test_a_manifest_cannot_reach_outside_its_folder(self):
        self.solve(job())
        outside = Path(self.path("outside"))
        outside.write_text("mine")
        with (self.out / ".hillsweep/manifest").open("a") as f:
            f.write(f"4 {outside.stat().st_mtime_ns} - ../outside\nnonsense\n")
        self.solve(job("G"))
        self.assertEqual(outside.read_text(), "mine")

    def test_results_removed_by_hand_are_computed_again(self):
        self.solve(job())
        for name in self.files():
            (self.out / name).unlink()
        self.solve(job())
        self.assertEqual(set(self.files()), files_of("F"))

    def test_an_output_never_overwrites_an_axis_on_a_case_insensitive_disk(self):
        self.out.mkdir()
        (self.out / "JOB.JSON").symlink_to("job.json")  # how such a disk is recognised
        self.assert_refused(job("A", format=1), 11, "the files A.npy and a.npy would overwrite each other")
        (self.out / "JOB.JSON").unlink()
        self.solve(job("A", format=1))
        self.assertEqual(np.load(self.out / "a.npy").shape, (3,))

    def test_the_same_with_greek_letters(self):
        self.out.mkdir()
        (self.out / "JOB.JSON").symlink_to("job.json")
        (self.out / "Ω.npy").symlink_to("ω.npy")
        text = {"equations": "x' = -ω*x", "start": {"x": 1}, "t": 1, "grid": {"ω": [1]}, "output": {"Ω": "x(1)"}}
        self.assert_refused(text, 11, "the files Ω.npy and ω.npy would overwrite each other")


class Repairs(Folder):
    def setUp(self):
        super().setUp()
        self.solve(job())

    def test_verify_keeps_the_files_that_it_rewrites(self):
        before = self.files()
        (self.out / "job.json").write_text(json.dumps(job("G")))
        np.save(self.out / "q.npy", [1.0])
        backups = {f"{name}.bak": self.files()[name] for name in ("job.json", "q.npy")}
        said = self.client("verify", "out", broker=False).stdout
        self.assertIn("were kept as job.json.bak, q.npy.bak", said)
        self.assertEqual(self.files(), before | backups)

    def test_verify_does_not_write_into_an_array_of_the_user(self):
        for size in 1, 5000:
            np.save(self.out / "F.npy", np.ones(size))
            before = self.files()
            self.assertIn("F.npy is", self.client("verify", "out", code=11, broker=False).stderr)
            self.assertEqual(self.files(), before)


class OldResults(Folder):
    def test_they_survive_a_refusal(self):
        self.solve(job())
        (self.out / "G.npy").write_text("mine")
        self.assert_refused(job("G"), 8, "its file G.npy cannot be replaced")
        kept = "the previous results in out were kept"
        self.assert_refused(job(grid__q__count=1000000, grid__a__count=90000), 11, kept)
        self.assert_refused(unsolvable(), 1, kept)
        self.assert_no_stash()
        self.assertIn("all are intact", self.client("verify", "out", broker=False).stdout)

    def start_without_worker(self, text):
        """Starts a run that can never solve a point, and waits until its files are complete."""
        programs = Path(self.path("bin"))
        programs.mkdir(exist_ok=True)
        for name in "hillsweep", "hillsweep-broker":
            shutil.copy(program(name), programs)
        wait_for_lifeline = "#!/usr/bin/python3\nimport select\nselect.select([3], [], [])\n"
        (programs / "hillsweep-worker").write_text(wait_for_lifeline)
        (programs / "hillsweep-worker").chmod(0o755)
        run = self.start(programs / "hillsweep", *self.command_line(text), start_new_session=True)
        run.args = [str(word) for word in run.args]
        until((self.out / "G.partial.npy").exists, "the new job has its files")
        until((self.out / ".hillsweep/copies/1.job").exists, "the broker has the new job")
        return run

    def test_they_survive_an_interruption_before_the_first_point(self):
        self.solve(job())
        before = self.files()
        run = self.start_without_worker(job("G"))
        run.send_signal(signal.SIGINT)
        self.assertEqual(run.wait(HANGS_S), 130)
        self.assertEqual(self.files(), before)

    def test_they_survive_a_crash_before_the_first_point(self):
        self.solve(job())
        before = self.files()
        run = self.start_without_worker(job("G"))
        os.killpg(run.pid, signal.SIGKILL)
        self.kill(run)
        self.assertIn("is already done", self.solve(job()))
        self.assertEqual(self.files(), before)
        self.assert_no_stash()

    def test_a_file_saved_during_an_unfinished_run_is_renamed(self):
        run = self.start_without_worker(job("G"))
        run.send_signal(signal.SIGINT)
        run.wait(HANGS_S)
        (self.out / "G.npy").write_text("mine")
        self.solve(job("G"))
        self.assertEqual(self.files()["G.npy.bak"], b"mine")
        self.assertEqual(np.load(self.out / "G.npy").shape, (3, 3))

    def test_a_crash_while_they_are_moved_is_undone(self):
        self.solve(job())
        before = self.files()
        stash = self.out / ".hillsweep/stashing/ours"
        stash.mkdir(parents=True)
        for name in "job.json", "F.npy":
            (self.out / name).rename(stash / name)
        self.assertIn("is already done", self.solve(job()))
        self.assertEqual(self.files(), before)

    def test_a_crash_while_they_are_deleted_keeps_doubtful_files(self):
        self.solve(job())
        stash = self.out / ".hillsweep/discarding/doubtful"
        stash.mkdir(parents=True)
        (stash / "load.py").write_text("mine")
        self.solve(job())
        self.assertEqual(self.files()["load.py.bak"], b"mine")
        self.assert_no_stash()

    def test_a_stash_that_could_not_be_discarded_does_not_replace_newer_results(self):
        self.solve(job())
        before = self.files()
        stash = self.out / ".hillsweep/stashed/ours"
        stash.mkdir(parents=True)
        (stash / "old.npy").write_text("old")
        self.assertIn("is already done", self.solve(job()))
        self.assertEqual(self.files(), before)
        self.assert_no_stash()

    def test_they_make_room_if_the_disk_cannot_hold_both(self):
        isolate = ["unshare", "--map-root-user", "--mount"]
        if subprocess.run([*isolate, "true"], capture_output=True, check=False).returncode != 0:
            self.skipTest("a small disk needs a mount namespace")
        self.out.mkdir()
        for name in "FG":
            self.write_job(job(name, count=600), f"{name}.json")  # 4.7 MB
        self.write_job(unsolvable() | {"grid": {"q": {"from": 1e299, "to": 1e300, "count": 600}, "a": job(count=600)["grid"]["a"]}}, "H.json")
        script = """mount -t tmpfs -o size=8m none out
            for name in F G H; do "$0" run $name.json -o out -q -j 1 --full --force; done
            ls out"""
        listed = subprocess.check_output(
            [*isolate, "sh", "-c", script, program("hillsweep")],
            cwd=self.folder,
            env=self.env,
            text=True,
            stderr=subprocess.DEVNULL,
            timeout=HANGS_S,
        )
        self.assertEqual(set(listed.split()), files_of("G"))


class WithoutManifest(Folder):
    def test_a_folder_of_the_first_release(self):
        with tarfile.open(Path(ROOT) / "tests/fixtures/runs-0.1.0.tar.xz") as tar:
            wanted = [m for m in tar if m.name.split("/")[0] in ("tiles", "begun")]
            tar.extractall(self.folder, wanted)
        for name in "tiles", "begun":
            with self.subTest(name):
                Path(self.path(name)).rename(self.out)
                self.solve(job("G"))
                self.assertEqual(set(self.files()), files_of("G"))
                shutil.rmtree(self.out)

    def test_unchanged_files_are_deleted(self):
        self.solve(job(output__G="z", t__count=5))
        shutil.rmtree(self.out / ".hillsweep")
        self.solve(job("H"))
        self.assertEqual(set(self.files()), files_of("H"))

    def test_changed_files_are_renamed(self):
        self.solve(job())
        (self.out / ".hillsweep/manifest").unlink()
        changed = {name: flip_last_byte(self.out / name) for name in ("F.npy", "q.npy", "load.py")}
        (self.out / "load.jl").write_text("# mine\n")
        (self.out / "F.npy.bak").write_text("mine")
        self.assert_refused(unsolvable(), 1, "were kept")
        self.solve(job(count=4))
        files = self.files()
        backups = [files[name] for name in ("F.npy.bak2", "q.npy.bak", "load.py.bak")]
        self.assertEqual(backups, list(changed.values()))
        self.assertEqual((files["load.jl"], files["F.npy.bak"]), (b"# mine\n", b"mine"))


class DataFolder(House):
    """The folders DATA/jobs/N of a broker."""

    def setUp(self):
        super().setUp()
        self.running = self.broker()
        self.solver = self.worker()
        self.client("wait", self.submit(job()))
        self.jobs = Path(self.data, "jobs")

    def restart(self):
        self.running.terminate()
        self.running.wait(HANGS_S)
        self.running = self.broker()

    def add_files(self, number, names):
        for name in names:
            with (self.jobs / number / name).open("wb") as f:
                np.save(f, [1.0])
        return {name: self.results(number)[name] for name in names}

    def test_folders_with_unused_numbers_stay_and_their_numbers_are_skipped(self):
        for number in "2", "3", "5", "2024":
            shutil.copytree(self.jobs / "1", self.jobs / number)
            self.add_files(number, ["fit.npy"])
        before = self.results(2)
        self.restart()
        self.assertEqual([self.submit(job()) for _ in range(2)], ["4", "6"])
        self.assertEqual([self.results(number) for number in (2, 3, 5, 2024)], [before] * 4)

    def test_delete_keeps_files_that_were_added_or_replaced(self):
        mine = self.add_files("1", ["fit.npy", "F.npy", "F.partial.npy", "q.npy", "w.npy"])
        mine["job.json"] = flip_last_byte(self.jobs / "1/job.json")
        self.client("delete", "1")
        self.assertEqual(self.results(1), mine)

    def test_a_deletion_that_was_cut_off_keeps_them_too(self):
        mine = self.add_files("1", ["fit.npy", "F.npy", "load.py"])
        Path(self.data, "copies/1.job").rename(Path(self.data, "copies/1.del"))  # its first step
        self.restart()
        self.client("status", "1", code=5)
        self.assertEqual(self.results(1), mine)

    def test_a_file_called_lock_keeps_its_contents(self):
        Path(self.data, "lock").write_text("mine")
        self.restart()
        self.assertEqual(Path(self.data, "lock").read_text(), "mine")

    def test_without_a_readable_copy_no_file_is_deleted(self):
        before = self.results(1)
        Path(self.data, "copies/1.job").unlink()
        Path(self.data, "copies/1.del").touch()
        self.restart()
        self.client("status", "1", code=5)
        self.assertEqual(self.results(1), before)


class DefaultNames(Folder):
    def check_default_name(self, name, *command):
        file = Path(self.path(name))
        file.write_text("mine")
        self.assertIn(f"{name}.bak", self.client(*command, broker=False).stderr)
        self.client(*command, broker=False)  # replaces its own file
        changed = bytearray(file.read_bytes())
        changed[100] ^= 1
        file.write_bytes(changed)
        self.client(*command, broker=False)
        backups = sorted(Path(self.folder).glob(f"{name}.*"))
        self.assertEqual([path.read_bytes() for path in backups], [b"mine", changed])
        return file.read_bytes()

    def test_plot_keeps_a_figure_of_the_user(self):
        self.solve(job())
        image = self.check_default_name("chart.png", "plot", "out")
        at = 8
        while at < len(image):  # every chunk is intact, and the last one ends the image
            end = at + 8 + int.from_bytes(image[at : at + 4])
            self.assertEqual(zlib.crc32(image[at + 4 : end]), int.from_bytes(image[end : end + 4]))
            at = end + 4
        self.assertEqual(image[-8:-4], b"IEND")

    def test_explore_keeps_a_page_of_the_user(self):
        file = self.write_job(job())
        said = self.client("explore", file, "-o", "-", code=None, broker=False).stderr
        if "without support for web pages" in said:
            self.skipTest("built without support for web pages")
        self.check_default_name("job.html", "explore", file, "--no-open")


if __name__ == "__main__":
    unittest.main()
