"""Brokers through pyzmq's Python interface, as on Windows and macOS."""

import _thread
import re
import signal
import sys
import threading
import unittest
from unittest import mock

import broker_test
import hillsweep as hs
import zmq
from broker_test import DRIVEN, ROOT

REPEATED = (
    "test_workers_solve_a_sampled_function",
    "test_a_broker_may_be_started_again",
    "test_close_releases_descriptors_and_threads",
    "test_refusals",
)


def setUpModule():
    unittest.enterModuleContext(
        mock.patch("hillsweep._remote.zeromq._find_library", lambda: "missing.so")
    )


class ThroughPyzmq(broker_test.Brokers):
    def test_ctrl_c_ends_a_request_and_the_next_one_works(self):
        broker = self.connect()
        job = broker.submit(DRIVEN)
        job.cancel()
        self.broker.send_signal(signal.SIGSTOP)
        self.addCleanup(self.broker.send_signal, signal.SIGCONT)
        waiting, poll = threading.Event(), zmq.Socket.poll
        threading.Thread(target=lambda: waiting.wait() and _thread.interrupt_main()).start()
        with (
            mock.patch.object(zmq.Socket, "poll", lambda *args: waiting.set() or poll(*args)),
            self.assertRaises(KeyboardInterrupt),
        ):
            broker.job(job.id)
        self.broker.send_signal(signal.SIGCONT)
        self.assertTrue(broker.job(job.id).cancelled())

    def test_the_interpreter_exits_with_open_connections(self):
        script = f"""
            from hillsweep._remote import zeromq
            zeromq._find_library = lambda: "missing.so"
            brokers = [hs.connect(), hs.connect()]
            print(brokers[0].submit({str(DRIVEN)!r}).id)
        """
        self.assertEqual(self.run_script(script), "1\n")


class Interface(unittest.TestCase):
    def test_our_header_has_the_constants_of_zeromq(self):
        header = (ROOT / "client/library/include/zmq.h").read_text()
        constants = re.findall(r"ZMQ_(\w+) = (\w+),", header)
        self.assertGreater(len(constants), 30)
        for name, value in constants:
            self.assertEqual(int(value, 0), getattr(zmq, name), name)

    def test_without_zeromq_the_remedy_is_named(self):
        with (
            mock.patch.dict(sys.modules, zmq=None),
            mock.patch("hillsweep._core.load_zmq", return_value=False),
            self.assertRaisesRegex(RuntimeError, "pip install pyzmq"),
        ):
            hs.connect("tcp://127.0.0.1:1")


for name in vars(broker_test.Brokers):
    if name.startswith("test_") and name not in REPEATED:
        setattr(ThroughPyzmq, name, None)

if __name__ == "__main__":
    unittest.main()
