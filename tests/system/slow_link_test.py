"""A client and a worker behind links of 0.5 Mbit/s with a round trip of 300 ms."""

import contextlib
import os
import queue
import socket
import threading
import time
import unittest

import numpy as np
from house import House, said_by

BYTES_PER_S, DELAY_S = 62_500, 0.15
ROWS = int(os.environ.get("LINK_ROWS", "40000"))  # so that each transfer outlasts all timeouts
TRAFFIC_MAX = 1.2  # times the payload


def spawn(target, *arguments):
    threading.Thread(target=target, args=arguments, daemon=True).start()


class Link:
    """A relay to the test's broker. Its buffer is unlimited, the worst case for timeouts."""

    def __init__(self, endpoint):
        self.port = int(endpoint.rpartition(":")[2])
        self.server = socket.create_server(("127.0.0.1", 0))
        self.address = f"tcp://127.0.0.1:{self.server.getsockname()[1]}"
        self.sockets, self.bytes = [], {"up": 0, "down": 0}
        spawn(self.accept)

    def close(self):
        for each in self.server, *self.sockets:
            each.close()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                near = self.server.accept()[0]
                far = socket.create_connection(("127.0.0.1", self.port))
                self.sockets += near, far
                spawn(self.receive, near, far, "up")
                spawn(self.receive, far, near, "down")

    def receive(self, source, sink, direction):
        packets, free_at = queue.SimpleQueue(), 0
        spawn(self.deliver, packets, sink)
        with contextlib.suppress(OSError):
            while data := source.recv(4096):
                self.bytes[direction] += len(data)
                free_at = max(free_at, time.monotonic()) + len(data) / BYTES_PER_S
                packets.put((free_at + DELAY_S, data))
        packets.put(None)

    def deliver(self, packets, sink):
        with contextlib.suppress(OSError):
            for due, data in iter(packets.get, None):
                time.sleep(max(0, due - time.monotonic()))
                sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)


class SlowLink(House):
    def solve(self, job):
        """Returns the output F, and the traffic of the client and of the worker."""
        broker = self.broker()
        links = [self.enterContext(contextlib.closing(Link(self.endpoint))) for _ in range(2)]
        self.endpoint = links[1].address
        worker = self.worker()
        self.endpoint = links[0].address
        self.client("submit", "--wait", self.write_job(job), timeout=600)
        self.client("results", "1", "-o", "F.npy", timeout=600)
        self.assertNotIn("lost", said_by(broker))
        self.assertEqual(said_by(worker).count("joined worker"), 1)
        return np.load(self.path("F.npy")), links[0].bytes, links[1].bytes

    def test_a_table_of_points_and_its_results(self):
        k = np.linspace(1, 2, ROWS)
        job = {"equations": "x' = -k*x^2", "start": {"x": 1}, "t": 1, "output": {"F": "x(1)"}}
        values, client, worker = self.solve(job | {"points": {"k": k.tolist()}})
        np.testing.assert_allclose(values, 1 / (1 + k))
        traffic = [client["up"], worker["down"], worker["up"], client["down"]]
        # `--wait` reads the statuses too, to report infinite errors.
        np.testing.assert_array_less(traffic, TRAFFIC_MAX * ROWS * np.array([8, 8, 12, 10]))

    def test_a_long_document(self):
        t = np.linspace(0, 1, ROWS // 2).tolist()
        job = {"equations": "x' = W(t)", "data": {"W": {"x": t, "values": t}}, "start": {"x": 0}}
        values, client, worker = self.solve(job | {"output": {"F": "x(1)"}})
        np.testing.assert_allclose(values, 0.5)
        np.testing.assert_array_less([client["up"], worker["down"]], TRAFFIC_MAX * ROWS * 8)


if __name__ == "__main__":
    unittest.main()
