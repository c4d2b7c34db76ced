#!/usr/bin/env python3
"""Bugs put into the queue and the worker on purpose: the simulator has to find each one, and the
number of the seed alone has to bring it back.

    sim/mutants_test.py [NAME ...]      all of them, or some

Each is one exact replacement in one source file. The changed file is compiled as the build compiles
it and linked in front of the archives; nothing in the tree or in the build changes."""

import json
import os
import re
import subprocess
import sys
import tempfile

BIN = os.environ.get("HILLSWEEP_BIN", "build/release/bin")
BUILD = os.path.dirname(os.path.abspath(BIN))
ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
SEEDS = 40000  # some hide well; the search ends with the first that finds the bug

MUTANTS = {
    "acknowledged when it arrives": (
        "broker/scheduler/result.c",
        "        job_tile_event(q, j, tile, TILE_ARRIVE);\n    if (where == COMPLETE_STORE",
        "        job_tile_event(q, j, tile, TILE_ARRIVE),\n"
        "            ack_tile_again(q, w, j->id, tile);\n    if (where == COMPLETE_STORE"),
    "leased beyond the frontier": (
        "broker/scheduler/dispatch.c",
        "while (n < most && first + n < j->frontier &&",
        "while (n < most && first + n < t->count &&"),
    "a restart forgets what is durable": (
        "broker/scheduler/control.c",
        "if (all || (spec->tile_done && spec->tile_done[tile]))",
        "if (all || (spec->tile_done && spec->tile_done[tile] && tile % 7))"),
    "a lost LEASE stays lost": (
        "broker/scheduler/session.c",
        "return ++l->unnamed >= UNNAMED_MAX && l->pending > 0;",
        "return false;"),
    "workers that wait for a frontier are not asked when it is durable": (
        "broker/scheduler/control.c",
        "    j->frontier = frontier;\n    ready_note_work(q);\n",
        "    j->frontier = frontier;\n"),
    "what came back is not offered": (
        "broker/queue/job.c",
        "if ((state == TILE_OPEN || state == TILE_CUT) && job_is_live(j))",
        "if (state == TILE_CUT && job_is_live(j))"),
    "the lowest priority first": (
        "broker/queue/ready.c",
        "        return a->priority > b->priority;",
        "        return a->priority < b->priority;"),
    "a paused job goes on": (
        "broker/queue/job.c",
        "return j->state == JOB_QUEUED || j->state == JOB_RUNNING;",
        "return j->state == JOB_QUEUED || j->state == JOB_RUNNING || j->state == JOB_PAUSED;"),
    "others are not told that a tile is durable": (
        "broker/scheduler/result.c",
        "tile, 1);\n        lease_settle(q, l, tile);\n    }\n}",
        "tile, 1);\n    }\n}"),
    "pieces beside other work": (
        "broker/scheduler/dispatch.c",
        "if (worker_has_pending(w) || w->hold_bytes == 0)",
        "if (w->hold_bytes == 0)"),
    "the wrong machine is set aside": (
        "broker/scheduler/verify.c",
        "convict_host(q, j, was.tile, was.second, was.author, w->host_id);",
        "convict_host(q, j, was.tile, was.author, was.second, w->host_id);"),
    "what was damaged meanwhile is acknowledged": (
        "broker/scheduler/control.c",
        "    ack_revoke(q, j, tile);\n",
        ""),
    "WHO is said once": (
        "broker/scheduler/session.c",
        "if (lost || (w->who_ms > 0 && now_ms - w->who_ms >= WHO_AGAIN_MS))",
        "if (lost)"),
    "a worker forgets its answers at a new HELLO": (
        "worker/session/session.c",
        "    leases_send_again(s->leases);\n",
        ""),
    "a worker takes DROP for ACK": (
        "worker/session/leases.c",
        "    return remove_pieces(all, tiles, false);\n}\n\nsize_t leases_forget_job",
        "    return remove_pieces(all, tiles, true);\n}\n\nsize_t leases_forget_job"),
    "a restart forgets which worker was paused": (
        "broker/scheduler/session.c",
        "        recall_orders(w, hello);\n",
        ""),
    "whoever sent the last piece is blamed": (
        "broker/job/assembly.c",
        "from->parts[i].worker = from->worker;",
        "to->worker = from->worker;"),
    "slow: a worker trusts the number of a job": (
        "worker/session/jobs.c",
        "    if (e && e->uid != uid)\n        e->retired = true;\n",
        "    if (e)\n        e->uid = uid;\n"),
    "slow: the broker adopts the work of another job": (
        "broker/scheduler/session.c",
        "if (j && j->uid != h->token.hi) {",
        "if (false) {"),
    "slow: only a finished point is progress": (
        "broker/scheduler/session.c",
        " || p->milestones != l->milestones",
        ""),
    "slow: a job that is short of memory is not tried on fewer threads": (
        "worker/session/workspaces.c",
        "task->thread_limit / 2",
        "0"),
    "figures: a worker skips a lease whose job is not prepared": (
        "worker/session/leases.c",
        "struct piece *p = next_waiting(l);",
        "struct piece *p = l->open ? next_waiting(l) : NULL;"),
    "figures: a returning worker loses its tile": (
        "broker/scheduler/session.c",
        " || state == TILE_LEASED;",
        ";"),
    "figures: a returning worker loses its piece": (
        "broker/scheduler/session.c",
        "    recall_replacement(q, w, j, h);\n",
        ""),
    "figures: delays on a slow link are taken for losses": (
        "broker/scheduler/session.c",
        "w->inbound_ms = link_occupy(w->inbound_ms, now_ms, bytes, LINK_REPEAT_MS);",
        ""),
    "killers among stragglers are never cut": (
        "broker/scheduler/failure.c",
        "!tile_can(&j->tiles, tile, TILE_SPLIT))",
        "tile_get(&j->tiles, tile) != TILE_OPEN)"),
    "slow: a restart forgets the checkpoint": (
        "broker/workers/stored_pieces.c",
        "checkpointing_restore(s, job, list);",
        ""),
}


def read_link_command():
    """The command that links the simulator, and the folder in which it runs."""
    if os.path.exists(os.path.join(BUILD, "build.ninja")):
        commands = subprocess.check_output(["ninja", "-C", BUILD, "-t", "commands", "bin/sim"], text=True)
        return commands.splitlines()[-1], BUILD
    with open(os.path.join(BUILD, "tests/CMakeFiles/sim.dir/link.txt")) as f:
        return f.read(), os.path.join(BUILD, "tests")


def mutate(folder, name):
    """A simulator with the bug; its path."""
    path, old, new = MUTANTS[name]
    source = os.path.join(ROOT, path)
    with open(source) as f:
        text = f.read()
    if text.count(old) != 1:
        sys.exit(f"mutants: \"{name}\": what it replaces is there {text.count(old)} times in {path}")
    changed, obj = os.path.join(folder, "mutant.c"), os.path.join(folder, "mutant.o")
    with open(changed, "w") as f:
        f.write(text.replace(old, new))
    with open(os.path.join(BUILD, "compile_commands.json")) as f:
        entry = next(e for e in json.load(f) if e["file"] == source)
    command = re.sub(r" -o \S+", f" -o {obj}", entry["command"]).replace(source, changed)
    command = re.sub(r" -M[DFT]+( \S+)?(?= )", "", command) + " -w"
    subprocess.run(command, shell=True, check=True, cwd=entry["directory"])
    link, directory = read_link_command()
    sim = os.path.join(folder, "sim")
    link = re.sub(r"-o \S*bin/sim", f"-o {sim} {obj}", link)
    link = link.replace(" && :", "").replace(": && ", "")
    subprocess.run(link, shell=True, check=True, cwd=directory)
    return sim


def run(*command):
    return subprocess.run(command, capture_output=True, text=True, timeout=300)


def find(sim):
    """The first seed that finds the bug, and what it says; (None, "") when none does."""
    says = "an invariant"
    with subprocess.Popen([*sim, str(SEEDS)], text=True, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT) as process:
        for line in process.stdout:
            failed = re.match(r"seed (\d+) FAILED (.*) \(repeat", line)
            broke = re.match(r"sim: seed (\d+) broke an invariant", line)
            if failed or broke:
                process.kill()  # it would look for more
                return int((failed or broke).group(1)), failed.group(2) if failed else says
            if "Assertion" in line:
                says = re.sub(r"^sim: \S*/", "", line.strip())
    return None, ""


def misses_a_figure(sim, name):
    lines = re.findall(r"(?m)^.*MISSED$", run(sim, "figures", "1").stdout)
    print(f"{name}: {lines[0] if lines else 'NOT FOUND'}", flush=True)
    return bool(lines)


def main():
    names = sys.argv[1:] or list(MUTANTS)
    missed = 0
    for name in names:
        with tempfile.TemporaryDirectory(prefix="hs-mutant-") as folder:
            if name.startswith("figures:"):
                missed += not misses_a_figure(mutate(folder, name), name)
                continue
            mode = ["slow"] if name.startswith("slow:") else []
            sim = [mutate(folder, name), *mode]
            seed, says = find(sim)
            again = seed and run(*sim, "-v", str(seed)).returncode != 0
            clean = seed and run(os.path.join(BIN, "sim"), *mode, "-v", str(seed)).returncode == 0
        missed += not (seed and again and clean)
        print(f"{name}: " + (f"seed {seed}: {says}" if seed else "NOT FOUND")
              + ("" if not seed or (again and clean) else "  NOT REPEATED"), flush=True)
    print(f"mutants: {len(names) - missed} of {len(names)} found, each repeated by its seed alone")
    sys.exit(missed > 0)


main()
