"""Provides the core with ZeroMQ: a library that it loads, or else pyzmq's Python interface."""

import errno
import importlib
import importlib.util
import itertools
import struct
import sys
from pathlib import Path
from typing import Any

from hillsweep import _core


def load() -> None:
    """Choose the implementation. The first choice holds for the whole process."""
    if sys.platform == "linux" and _core.load_zmq(_find_library()):
        return
    try:
        backend = Backend()
    except ImportError as e:
        raise RuntimeError(
            f"connecting to a broker requires the library ZeroMQ: {e}\nhint: install it with "
            "pip install pyzmq"
        ) from None
    _core.use_pyzmq(backend.call)


def _find_library() -> str | None:
    """The ZeroMQ library that pyzmq bundles, if any; None selects the system's."""
    spec = importlib.util.find_spec("zmq")
    if spec is None or spec.origin is None:
        return None
    libraries = sorted((Path(spec.origin).parents[1] / "pyzmq.libs").glob("libzmq*"))
    return str(libraries[0]) if libraries else None


class Backend:
    """The calls that client/python/pyzmq.c makes. Contexts and sockets are known by handles."""

    def __init__(self) -> None:
        self._zmq = importlib.import_module("zmq")
        self._z85 = importlib.import_module("zmq.utils.z85")
        self._objects: dict[int, Any] = {}
        self._handles = itertools.count(1)

    def call(self, method: str, *arguments: object) -> tuple[int, int, bytes]:
        """Run a method. Returns the error number, and the number and bytes of its result."""
        try:
            result = getattr(self, f"_{method}")(*arguments)
        except self._zmq.ZMQError as e:
            return e.errno or errno.EIO, 0, b""
        number, data = result if isinstance(result, tuple) else (result or 0, b"")
        return 0, number, data

    def _keep(self, item: object) -> int:
        handle = next(self._handles)
        self._objects[handle] = item
        return handle

    def _create_context(self) -> int:
        return self._keep(self._zmq.Context())

    def _create_socket(self, context: int, kind: int) -> int:
        return self._keep(self._objects[context].socket(kind))

    def _close(self, handle: int) -> None:
        item = self._objects.pop(handle)
        if isinstance(item, self._zmq.Context):
            item.destroy(linger=0)
        else:
            item.close()

    def _connect(self, socket: int, endpoint: str) -> None:
        self._objects[socket].connect(endpoint)

    def _disconnect(self, socket: int, endpoint: str) -> None:
        self._objects[socket].disconnect(endpoint)

    def _monitor(self, socket: int, endpoint: str | None, events: int) -> None:
        self._objects[socket].monitor(endpoint, events)

    def _set(self, socket: int, option: int, value: int | bytes) -> None:
        self._objects[socket].set(option, value)

    def _get(self, socket: int, option: int) -> int:
        return int(self._objects[socket].get(option))

    def _poll(self, socket: int, milliseconds: int, events: int) -> int:
        return int(self._objects[socket].poll(milliseconds, events))

    def _send(self, socket: int, data: bytes, flags: int) -> None:
        self._objects[socket].send(data, flags)

    def _receive(self, socket: int, flags: int) -> tuple[int, bytes]:
        data = self._objects[socket].recv(flags)
        return self._get(socket, self._zmq.RCVMORE), data

    def _find_public_key(self, secret: bytes) -> tuple[int, bytes]:
        return 0, self._zmq.curve_public(secret) + b"\0"

    def _decode_z85(self, text: bytes) -> tuple[int, bytes]:
        try:
            return 0, self._z85.decode(text)
        except struct.error:  # five characters may exceed 32 bits
            raise self._zmq.ZMQError(errno.EINVAL) from None

    def _describe_error(self, number: int) -> tuple[int, bytes]:
        return 0, self._zmq.strerror(number).encode()
