"""Programs that stop at a known place of a job until the test releases them; see hold.h."""

import json
import os
import shutil
import signal
from unittest import mock

from house import HANGS_S, program, said_by, until


def start_held_worker(house, tiles, *options):
    """Starts a worker that solves so many tiles, and then holds the next one."""
    with mock.patch.dict(house.env, FAULTY_HOLD_AFTER=str(tiles)):
        return house.worker(*options, name="faulty_worker")


def make_held_command(house, tiles):
    """Returns a copy of `hillsweep` whose `run` starts workers that hold after so many tiles."""
    house.env["FAULTY_HOLD_AFTER"] = str(tiles)
    os.makedirs(house.path("held"), exist_ok=True)
    for name, source in ("hillsweep",) * 2, ("hillsweep-broker",) * 2, ("hillsweep-worker", "faulty_worker"):
        if not os.path.exists(house.path(f"held/{name}")):
            shutil.copy(program(source), house.path(f"held/{name}"))
    return house.path("held/hillsweep")


def release_run(house, folder="./job"):
    """Releases all workers that have joined the run of a held command."""
    for worker in json.loads(house.client("workers", folder, "--json", broker=False).stdout)["workers"]:
        os.kill(worker["pid"], signal.SIGUSR1)


def await_hold(process):
    until(lambda: "is held" in said_by(process), "the program holds its work", 10 * HANGS_S)


def release(process):
    await_hold(process)
    process.send_signal(signal.SIGUSR1)


def advance(house, job, tiles):
    """Has a new worker solve further tiles of a job. Returns that worker once it holds the next tile,
    and some of its results are stored."""
    before = house.status(job)["tiles_done"]
    worker = start_held_worker(house, tiles)
    await_hold(worker)
    until(lambda: house.status(job)["tiles_done"] > before, "tiles are stored")
    return worker


def finish_despite_kills(house, broker, job, tiles=2):
    """Kills a worker and then the broker, each in the middle of the job, and waits for its end."""
    house.kill(advance(house, job, tiles))
    survivor = advance(house, job, tiles)
    stored = house.status(job)["points_done"]
    house.kill(broker)
    broker = house.broker()
    status = house.status(job)
    house.assertTrue(stored <= status["points_done"] < status["points_total"], status)
    until(lambda: " joined" in said_by(broker), "the surviving worker is back")
    release(survivor)
    house.worker(threads=2)
    house.client("wait", job, timeout=20 * HANGS_S)
