"""The seed that monitors the guest, and the notifications that it sends."""

import json
import os
import subprocess
import threading
import time
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

from report import log, require, wait_until

NODE = "guest-1"

# These rules keep an alert open for minutes after the repair. All thresholds, and the delays before an alert fires, are the defaults.
SHORTENED_RULES = ("container-out-of-memory", "container-restarts", "container-unhealthy", "out-of-memory", "unit-out-of-memory")


@dataclass(frozen=True)
class Notification:
    kind: str
    alert_id: str
    rule: str
    text: str
    received_at: float


class Seed:
    def __init__(self, program: Path, directory: Path) -> None:
        self.notifications: list[Notification] = []
        self._command = [str(program)]
        self._data = directory / "seed"
        self._environment = {**os.environ, "MONITOR_DATA": str(self._data)}
        self._process: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        receiver = {"type": "webhook", "url": f"http://127.0.0.1:{self._start_webhook()}/"}
        rules = dict.fromkeys(SHORTENED_RULES, {"clear-for": "1m"})
        self._data.mkdir()
        (self._data / "rules.conf").write_text(json.dumps({"receivers": {"test": receiver}, "rules": rules}))
        command = [*self._command, "seed", "run", "--headless", "--no-agent", "--host", "0.0.0.0"]
        with (self._data.parent / "seed.log").open("w") as output:
            self._process = subprocess.Popen(command, env=self._environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        wait_until("the seed to start", (self._data / "dashboard" / "address").exists, 120)

    def stop(self) -> None:
        if self._process:
            self._process.terminate()
            self._process.wait()

    def run(self, *arguments: str) -> str:
        result = subprocess.run([*self._command, *arguments], env=self._environment, capture_output=True, text=True, check=False)
        require(result.returncode == 0, f"`clustermonitor {' '.join(arguments)}` failed: {result.stderr.strip()}")
        return result.stdout

    def list_alerts(self, *options: str) -> list[str]:
        alerts = map(json.loads, self.run("alert", "list", "--json", *options).splitlines())
        return [alert["text"] for alert in alerts if alert["node"] == NODE]

    def query(self, expression: str, *labels: str, at: float | None = None) -> dict[str, float]:
        """Returns each value by the values of the given labels, separated by spaces."""
        moment = "now" if at is None else time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(at))
        series = json.loads(self.run("query", expression, "--at", moment, "--json"))["data"]["result"]
        return {" ".join(item["metric"].get(label, "") for label in labels): float(item["value"][1]) for item in series}

    def _start_webhook(self) -> int:
        notifications = self.notifications

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                for alert in body["alerts"]:
                    log(f"      {body['kind']} {alert['rule']}: {alert['text']}")
                    # Alerts about the seed describe the machine that runs the test.
                    if alert["node"] == NODE:
                        notifications.append(Notification(body["kind"], alert["id"], alert["rule"], alert["text"], time.monotonic()))
                self.send_response_only(204)
                self.end_headers()

        server = HTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        return server.server_port
