"""Chooses the batch size and the stack position at which heyoka is fastest.

heyoka's time depends on the stack pointer modulo 64 bytes: by a factor of up to 1.7 if the equations
contain sin or cos, and otherwise by up to 1.3 in large batches. The stack is aligned to 16 bytes, so
there are four positions. The position of an ordinary call differs between processes and between call
sites, and the best position differs between equations. Positions are set on x86-64 only."""

import ctypes
import platform
import time
from collections.abc import Callable, Iterable
from typing import Any, NamedTuple

import numpy as np

ROUNDS_MIN, ROUNDS_MAX, TRIAL_SECONDS = 2, 12, 0.2  # before any candidate is dropped
LINE_BYTES = 64
POSITIONS = range(0, LINE_BYTES, 16) if platform.machine() == "x86_64" else range(1)
# Arguments after the sixth are passed on the stack. The first four types usually reach all positions.
CALLBACK_TYPES = {n: ctypes.PYFUNCTYPE(None, *[ctypes.c_long] * n) for n in range(6, 22, 2)}
Context = ctypes.c_uint64 * 256  # has room for a ucontext_t
STACK_POINTER_INDEX = 20  # in a ucontext_t
LIBC = ctypes.CDLL(None)


def read_position() -> int:
    context = Context()
    LIBC.getcontext(context)
    return int(context[STACK_POINTER_INDEX]) % LINE_BYTES


def call_at[T](position: int, function: Callable[..., T], *arguments: Any) -> T:
    """Calls the function at a stack position, whatever the position of the caller is."""
    if len(POSITIONS) == 1:
        return function(*arguments)
    results: list[T] = []
    errors: list[BaseException] = []

    def call_if_positioned(*_: int) -> None:
        try:
            if read_position() == position:
                results.append(function(*arguments))
        except BaseException as error:  # ctypes would only print it
            errors.append(error)

    for count, callback_type in CALLBACK_TYPES.items():
        callback_type(call_if_positioned)(*range(count))
        if errors:
            raise errors.pop()
        if results:
            return results.pop()  # the callback is freed later, by the garbage collector
    raise RuntimeError(f"no callback reaches the stack position {position}")


class Runner(NamedTuple):
    """A callable that computes run(integrator, *arguments) at a fixed stack position."""

    run: Callable[..., Any]
    integrator: Any
    position: int

    def __call__(self, *arguments: Any) -> Any:
        return call_at(self.position, self.run, self.integrator, *arguments)


def tune(run: Callable[..., Any], integrators: Iterable[Any], *trial: Any) -> Runner:
    """Returns the integrator and the position at which run(integrator, *trial) is fastest.

    The trial and the measurement share one function, because another path to heyoka could move the
    stack. After the first rounds, each round drops the slower half of the candidates."""

    def time_trial(runner: Runner) -> float:
        begin = time.process_time()
        runner(*trial)
        return time.process_time() - begin

    runners = [Runner(run, x, position) for x in integrators for position in POSITIONS]
    seconds = np.empty((0, len(runners)))  # by round and runner
    end = time.process_time() + TRIAL_SECONDS
    while len(runners) > 1:
        seconds = np.vstack([seconds, [time_trial(runner) for runner in runners]])
        if len(seconds) >= (ROUNDS_MAX if time.process_time() < end else ROUNDS_MIN):
            shares = seconds / seconds.sum(1, keepdims=True)  # the machine's speed varies between rounds
            kept = np.median(shares, axis=0).argsort()[: (len(runners) + 1) // 2]
            runners, seconds = [runners[i] for i in kept], seconds[:, kept]
    return runners[0]
