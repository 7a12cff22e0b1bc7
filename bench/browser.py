"""Controls a headless Chromium through the DevTools protocol."""
import json
import os
import time
import urllib.request
from typing import Any

from cluster import Cluster, free_port, until
from websocket import WebSocket

OVERVIEW_READY = "/%/.test(document.querySelector('#table td.gauge')?.textContent)"


class Page:
    """A browser tab. The browser exits together with the cluster."""

    def __init__(self, cluster: Cluster) -> None:
        self._port = free_port()
        self._request_id = 0
        cluster.start(
            "chromium", "--headless", "--no-sandbox", "--disable-gpu", "--no-first-run", "--disable-background-networking",
            "--disable-component-update", "--disable-sync", "--disable-features=BackForwardCache",
            "--user-data-dir=" + os.path.join(cluster.dir, "browser"),
            f"--remote-debugging-port={self._port}", "about:blank", log="browser.log")
        tab = until("Chromium to start", self._find_tab, 60)
        self._socket = WebSocket(self._port, "/" + tab["webSocketDebuggerUrl"].split("/", 3)[3])

    def _find_tab(self) -> Any:
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{self._port}/json") as response:
                return next((target for target in json.load(response) if target["type"] == "page"), None)
        except OSError:
            return None

    def send(self, method: str, **parameters: object) -> Any:
        self._request_id += 1
        self._socket.send(json.dumps({"id": self._request_id, "method": method, "params": parameters}))
        while True:
            message = json.loads(self._socket.receive())
            if message.get("id") == self._request_id:
                return message.get("result", {})

    def evaluate(self, expression: str) -> Any:
        return self.send("Runtime.evaluate", expression=expression, awaitPromise=True, returnByValue=True).get("result", {}).get("value")

    def load(self, url: str, ready: str = OVERVIEW_READY) -> float:
        """Navigates to the URL and returns the seconds until the `ready` expression is true."""
        self.send("Page.navigate", url="about:blank")
        # Chromium may never answer a navigation that starts before the previous one has committed.
        until("the blank page", lambda: self.evaluate("location.href === 'about:blank'"), 30, 0.01)
        start = time.time()
        self.send("Page.navigate", url=url)
        until(f"{url} to load", lambda: self.evaluate(ready), 30, 0.01)
        return time.time() - start

    def sign_in(self, invitation_url: str, ready: str = OVERVIEW_READY) -> None:
        self.load(invitation_url, "!!document.querySelector('button')")
        self.evaluate("document.querySelector('button').click()")
        until("the overview", lambda: self.evaluate(ready))
