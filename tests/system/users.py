"""A broker with keys for the clients ann and bob, the admin root and a worker."""

import json

from house import House


def chart(name):
    """A job of four points."""
    return {"name": name, "equations": "z'' + (a + q*cos(2*t))*z = 0", "start": {"z": 1, "z'": 0}, "t": 3,
            "grid": {"q": [0.5, 1], "a": [1, 2]}, "output": {"F": "z(3)"}}


class Users(House):
    def setUp(self):
        super().setUp()
        for role, name in (("client", "ann"), ("client", "bob"), ("admin", "root"), ("worker", "lab")):
            self.client("keys", "new", role, name, "--keys", "keys", broker=False)
        self.server = self.broker("--keys", "keys")

    def work(self):
        return self.worker("--keys", "keys/lab.key")

    def ask(self, user, *args, code=0):
        return self.client(*args, "--keys", f"keys/{user}.key", code=code)

    def answer(self, user, *args, code=0):
        return json.loads(self.ask(user, *args, "--json", code=code).stdout)

    def queue(self, user, name, *options):
        return self.answer(user, "submit", self.write_job(chart(name)), *options)["id"]

    def states(self):
        return {job["id"]: job["state"] for job in self.answer("root", "list")["jobs"]}
