"""A browser without a window, driven by WebDriver BiDi: Chromium by chromedriver, Firefox by itself.

    with Browser("firefox") as browser:
        browser.open("file:///tmp/strutt.html")
        browser.run("return hillsweep.at({q: 1.5, a: 0.5})")"""

import base64
import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import tempfile
import time
import urllib.request
from types import TracebackType
from typing import Any

import websocket

TIMEOUT = 60  # seconds for one answer, on a busy machine
PROGRAMS = {"chromium": ("chromium", "chromedriver"), "firefox": ("firefox-esr",)}

# Neither browser is to look for updates, or for anything else, in the network.
CHROMIUM = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
            "--disable-component-update", "--disable-sync", "--hide-scrollbars"]
FIREFOX = {
    "app.normandy.enabled": False, "app.update.auto": False, "browser.region.network.url": "",
    "browser.safebrowsing.malware.enabled": False, "browser.safebrowsing.phishing.enabled": False,
    "browser.shell.checkDefaultBrowser": False, "datareporting.policy.dataSubmissionEnabled": False,
    "extensions.update.enabled": False, "network.captive-portal-service.enabled": False,
    "network.connectivity-service.enabled": False, "services.settings.server": "",
    "toolkit.telemetry.enabled": False, "browser.tabs.remote.autostart": True,
}
# Ends the whole group when the test is gone, however it went: chromedriver alone leaves its browser behind.
GUARD = ["setpriv", "--pdeathsig", "TERM", "sh", "-c", "trap 'trap - TERM; kill 0' TERM; \"$@\" & wait", "sh"]
KEYS = {"Backspace": "\ue003", "Tab": "\ue004", "Enter": "\ue007", "Shift": "\ue008", "Control": "\ue009",
        "End": "\ue010", "Home": "\ue011", "ArrowLeft": "\ue012", "ArrowUp": "\ue013", "ArrowRight": "\ue014",
        "ArrowDown": "\ue015"}


def missing(name: str) -> list[str]:
    """The programs that a browser needs and that are not here."""
    return [program for program in PROGRAMS[name] if not shutil.which(program)]


class Browser:
    """One browser with one page, and a profile that goes with it."""

    def __init__(self, name: str, dark: bool = False) -> None:
        self.name = name
        self.calls = 0
        self.profile = tempfile.mkdtemp(prefix="hillsweep-browser-")
        try:
            start = self._start_chromium if name == "chromium" else self._start_firefox
            self.socket = websocket.create_connection(start(dark), timeout=TIMEOUT, suppress_origin=True)
            if name == "firefox":
                self.send("session.new", capabilities={})
            self.context = self.window = self.send("browsingContext.getTree")["contexts"][0]["context"]
        except BaseException:
            self.close()
            raise

    def __enter__(self) -> Browser:
        return self

    def __exit__(self, kind: type[BaseException] | None, value: BaseException | None, trace: TracebackType | None) -> None:
        self.close()

    # ---- the process

    def _launch(self, command: list[str], ready: str) -> str:
        """Starts a program in a group of its own, which ends when this process does, and waits until it says
        where it listens."""
        self.process = subprocess.Popen([*GUARD, *command], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                                        start_new_session=True, env={**os.environ, "HOME": self.profile, "TMPDIR": self.profile})
        assert self.process.stdout
        said = []
        for line in self.process.stdout:
            said.append(line)
            if found := re.search(ready, line):
                return found.group(1)
        raise RuntimeError(f"{command[0]} did not start:\n{''.join(said[-20:])}")

    def _start_chromium(self, dark: bool) -> str:
        port = self._launch(["chromedriver", "--port=0"], r"successfully on port (\d+)")
        arguments = [*CHROMIUM, f"--user-data-dir={self.profile}/chromium"]
        arguments += ["--no-sandbox"] * (os.geteuid() == 0) + ["--force-dark-mode"] * dark
        wanted = {"webSocketUrl": True, "goog:chromeOptions": {"args": arguments}}
        question = json.dumps({"capabilities": {"alwaysMatch": wanted}}).encode()
        request = urllib.request.Request(f"http://127.0.0.1:{port}/session", question, {"Content-Type": "application/json"})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=TIMEOUT) as answer:
            value = json.load(answer)["value"]
            self.session = value["sessionId"]
            return str(value["capabilities"]["webSocketUrl"])

    def _start_firefox(self, dark: bool) -> str:
        prefs = {**FIREFOX, "ui.systemUsesDarkTheme": int(dark), "layout.css.prefers-color-scheme.content-override": int(not dark)}
        with open(f"{self.profile}/user.js", "w") as f:
            f.writelines(f"user_pref({json.dumps(name)}, {json.dumps(value)});\n" for name, value in prefs.items())
        return self._launch(["firefox-esr", "--headless", "--no-remote", "--profile", self.profile, "--remote-debugging-port=0"],
                            r"BiDi listening on (ws://\S+)") + "/session"

    def close(self) -> None:
        process = getattr(self, "process", None)
        if process:
            for sign in (signal.SIGTERM, signal.SIGKILL):  # the second is for what the first has left of the group
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(process.pid, sign)
                with contextlib.suppress(subprocess.TimeoutExpired):
                    process.wait(10)
            process.stdout.close()
            end = time.monotonic() + 10
            with contextlib.suppress(ProcessLookupError):
                while time.monotonic() < end:  # until the last of the group has let go of the profile
                    os.killpg(process.pid, 0)
        shutil.rmtree(self.profile, ignore_errors=True)

    # ---- the page

    def send(self, method: str, **params: Any) -> Any:
        self.calls += 1
        self.socket.send(json.dumps({"id": self.calls, "method": method, "params": params}))
        while True:
            answer = json.loads(self.socket.recv())
            if answer.get("id") == self.calls:
                if answer["type"] == "error":
                    raise RuntimeError(f"{method}: {answer['error']}: {answer['message']}")
                return answer["result"]

    def open(self, url: str, width: int = 1280, height: int = 860) -> None:
        self.context = self.window
        self.send("browsingContext.setViewport", context=self.context, viewport={"width": width, "height": height})
        self.send("browsingContext.navigate", context=self.context, url=url, wait="complete")
        # Firefox takes it for the end when the page before rewrites its address at that moment.
        address = json.dumps(url.split("#")[0])
        self.wait_until(f"document.readyState === 'complete' && location.href.split('#')[0] === {address}")

    def wait_until(self, condition: str) -> None:
        """Waits until an expression is true, also while one page replaces another."""
        end = time.monotonic() + TIMEOUT
        while time.monotonic() < end:
            with contextlib.suppress(RuntimeError):  # the page before went while it was asked
                if self.run(f"return Boolean({condition})"):
                    return
        raise RuntimeError(f"never true: {condition}")

    def enter_frame(self) -> None:
        """What follows is about the first frame of the page, until another one is opened."""
        tree = self.send("browsingContext.getTree", root=self.window)["contexts"][0]
        self.context = tree["children"][0]["context"]

    def run(self, script: str) -> Any:
        """The value of the body of a function, as JSON has it; waits for promises."""
        wrapped = f"(async () => JSON.stringify(await (async () => {{ {script} }})()) ?? null)()"
        answer = self.send("script.evaluate", expression=wrapped, target={"context": self.context}, awaitPromise=True,
                           userActivation=True)
        if answer["type"] == "exception":
            raise RuntimeError(answer["exceptionDetails"]["text"])
        value = answer["result"].get("value")
        return json.loads(value) if value is not None else None

    def _act(self, kind: str, actions: list[dict[str, Any]], **source: Any) -> None:
        self.send("input.performActions", context=self.context, actions=[{"type": kind, "id": kind, "actions": actions, **source}])

    def press(self, *keys: str) -> None:
        """Types keys one after the other; "Shift+ArrowUp" holds the first ones."""
        actions = []
        for key in keys:
            *held, last = key.split("+") if len(key) > 1 else [key]
            codes = [KEYS[name] for name in held] + [KEYS.get(last, last)]
            actions += [{"type": "keyDown", "value": code} for code in codes]
            actions += [{"type": "keyUp", "value": code} for code in reversed(codes)]
        self._act("key", actions)

    def drag(self, *path: tuple[float, float], held: str = "") -> None:
        """Holds the button from the first place to the last; a single place is a click."""
        if held:
            self._act("key", [{"type": "keyDown", "value": KEYS[held]}])
        (x, y), *rest = path
        self._act("pointer", [{"type": "pointerMove", "x": round(x), "y": round(y)}, {"type": "pointerDown", "button": 0},
                              *({"type": "pointerMove", "x": round(x), "y": round(y), "duration": 20} for x, y in rest),
                              {"type": "pointerUp", "button": 0}])
        if held:
            self._act("key", [{"type": "keyUp", "value": KEYS[held]}])

    def wheel(self, x: float, y: float, by: int) -> None:
        self._act("wheel", [{"type": "scroll", "x": round(x), "y": round(y), "deltaX": 0, "deltaY": by}])

    def picture(self, path: str) -> None:
        data = self.send("browsingContext.captureScreenshot", context=self.context)["data"]
        with open(path, "wb") as f:
            f.write(base64.b64decode(data))
