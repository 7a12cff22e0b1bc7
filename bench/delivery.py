#!/usr/bin/env python3
"""Measure how notifications are delivered while some recipients fail.

usage: bench/delivery.py isolation|recovery|storm [--no-publish | --built Release]
  isolation  the delay that a failing address or webhook adds for the other recipients
  recovery   the time until an open alert arrives after its receiver has recovered [--seconds 300]
  storm      the cost of many alerts for five receivers, two of which fail [--alerts 3000] [--seconds 3600] [--baseline PROGRAM]

The exit code is 1 if a goal is missed.
"""

import contextlib
import http.server
import json
import os
import socketserver
import sqlite3
import statistics
import sys
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Callable

from boards import option
from cluster import Cluster, cpu_seconds, free_port, private_mib, program, publish, until

# Checks with the same token share their pushes, so one request changes all of them.
TOKEN = "token-of-the-benchmark"
HANG_SECONDS = 120
MAX_ADDED_DELAY_SECONDS = 2
MAX_RECOVERY_SECONDS = 75
MAX_COST_RATIO = 1.2
SMTP_FAULTS = {"none": "250 ok", "unknown address": "550 5.1.1 User unknown", "full mailbox": "452 4.2.2 Mailbox full", "hang": ""}
HTTP_FAULTS = {"none": 200, "unknown address": 400, "full mailbox": 503, "hang": 0}


def serve(server: socketserver.ThreadingTCPServer | http.server.ThreadingHTTPServer) -> None:
    """Answer requests in the background."""
    server.daemon_threads = True
    threading.Thread(target=server.serve_forever, daemon=True).start()


class Webhook:
    """A receiver that responds with a given status code, or hangs if the status is 0."""

    def __init__(self, status: int = 200, *, is_listening: bool = True) -> None:
        """Reserve a port, and listen on it unless connections are to be refused."""
        self.status = status
        self.attempts = 0
        self.arrivals: dict[str, float] = {}
        webhook = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                self.send_response(webhook.receive(self.rfile.read(int(self.headers["Content-Length"]))))
                self.send_header("Content-Length", "0")
                self.end_headers()

            def log_message(self, format: str, *args: object) -> None:
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler, bind_and_activate=False)
        self.server.server_bind()
        self.config = f'{{ type = webhook, url = "http://127.0.0.1:{self.server.server_port}/" }}'
        if is_listening:
            self.listen()

    def listen(self) -> None:
        """Start to accept connections."""
        self.server.server_activate()
        serve(self.server)

    def receive(self, body: bytes) -> int:
        """Record the first arrival of each failed check, and return the status of the response."""
        self.attempts += 1
        status = self.status
        if status == 0:
            time.sleep(HANG_SECONDS)
            return http.HTTPStatus.GATEWAY_TIMEOUT
        if status == http.HTTPStatus.OK:
            for alert in json.loads(body)["alerts"]:
                if alert["rule"] == "service-down":
                    self.arrivals.setdefault(f"{alert['id']} {alert['state']}", time.monotonic())
        return status


class MailServer:
    """An SMTP server that sends a fixed reply for the recipient former@, or hangs if the reply is empty."""

    def __init__(self, reply: str) -> None:
        """Start the server."""
        self.arrivals: list[float] = []
        arrivals = self.arrivals

        class Handler(socketserver.StreamRequestHandler):
            def handle(self) -> None:
                self.wfile.write(b"220 bench\r\n")
                is_for_oncall = False
                for line in self.rfile:
                    answer = "250 ok"
                    if line.startswith(b"RCPT"):
                        is_for_oncall |= b"oncall@" in line
                        answer = reply if b"former@" in line else answer
                    elif line.startswith(b"DATA"):
                        self.wfile.write(b"354 continue\r\n")
                        message = b"".join(iter(self.rfile.readline, b".\r\n"))
                        if is_for_oncall and b"receiver-broken" not in message:
                            arrivals.append(time.monotonic())
                    if answer:
                        self.wfile.write(f"{answer}\r\n".encode())

        server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler)
        serve(server)
        self.config = (
            f'{{ type = email, server = "127.0.0.1:{server.server_address[1]}", tls = none, from = "monitor@example.org", '
            'to = ["former@example.org", "oncall@example.org"] }'
        )


class JobSeed(Cluster):
    """A seed without agents whose checks fail and recover on request."""

    def __init__(self, receivers: list[str], checks: int = 1, group_by: str = "rule", seed_program: str | None = None) -> None:
        """Write the config files."""
        super().__init__()
        self.seed_program = seed_program or program("Seed")
        self.web_port = free_port()
        self.pid = 0
        os.makedirs(self.data, mode=0o750)
        rules = [f"receivers.r{index} {config}" for index, config in enumerate(receivers)]
        rules += [f"grouping.by = [{group_by}]", "flapping.fires = 100", "rules { seed-lag.enabled = off, seed-disk.enabled = off }"]
        self.write("rules.conf", rules)
        self.write("checks.conf", [f'job-{i} {{ push = on, every = 1d, token = "{TOKEN}" }}' for i in range(checks)])
        self.write("seed.conf", [f"monitor.seed {{ web.port = {self.web_port}, agent = off, mesh = off }}"])

    def write(self, name: str, lines: list[str]) -> None:
        """Write a file to the data directory."""
        with open(os.path.join(self.data, name), "w", encoding="utf-8") as file:
            file.write("\n".join(lines) + "\n")

    def run(self) -> None:
        """Start the seed, and wait until its checks are up."""
        self.pid = self.start_seed("--config", os.path.join(self.data, "seed.conf")).pid
        until("the seed to accept a push", lambda: self.push(0), 180, 1)

    def push(self, exit_code: int) -> bool:
        """Report the result of the job, and return whether the seed accepted it."""
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(f"http://127.0.0.1:{self.web_port}/api/push/{TOKEN}/{exit_code}", timeout=60):
                return True
        except urllib.error.URLError:
            return False

    def count_events(self) -> int:
        """Return the number of events that have been written to the alert journal."""
        with contextlib.closing(sqlite3.connect(f"file:{self.data}/seed/journal.db?mode=ro", uri=True)) as database:
            query = "select max(sequence_number) from journal where persistence_id = 'alerts'"
            return int(database.execute(query).fetchone()[0])


def wait_for_count(get_count: Callable[[], int], count: int) -> None:
    """Wait until a number of notifications have arrived."""
    until(f"notification {count}", lambda: get_count() >= count, 60, 0.01)


def measure_delays(fault: str) -> list[float]:
    """Return the time from each change of a check until both a healthy address and a healthy webhook are notified."""
    mail, working = MailServer(SMTP_FAULTS[fault]), Webhook()
    delays = []
    with JobSeed([mail.config, Webhook(HTTP_FAULTS[fault]).config, working.config]) as seed:
        seed.run()
        for count in range(1, 11):
            start = time.monotonic()
            seed.push(count % 2)
            wait_for_count(lambda: min(len(mail.arrivals), len(working.arrivals)), count)
            delays.append(max(mail.arrivals[-1], *working.arrivals.values()) - start)
            time.sleep(3)
    return delays


def run_isolation() -> bool:
    """Compare each fault with a run without one."""
    delays = {fault: measure_delays(fault) for fault in SMTP_FAULTS}
    is_met = True
    for fault, values in delays.items():
        added = max(value - usual for value, usual in zip(values, delays["none"], strict=True))
        is_met &= added <= MAX_ADDED_DELAY_SECONDS
        print(f"{fault}: median {statistics.median(values):.2f} s, at most {added:.2f} s later than without a fault")
    return is_met


def run_recovery() -> bool:
    """Let receivers recover 10 s apart, so that the recoveries are spread across the retry interval."""
    webhooks = [Webhook(503, is_listening=index % 2 == 0) for index in range(8)]
    recovered = []
    with JobSeed([webhook.config for webhook in webhooks]) as seed:
        seed.run()
        seed.push(1)
        time.sleep(option("--seconds", 300))
        for index, webhook in enumerate(webhooks):
            webhook.status = 200
            if index % 2 == 1:
                webhook.listen()
            recovered.append(time.monotonic())
            time.sleep(10)
        until("all receivers to get the alert", lambda: all(webhook.arrivals for webhook in webhooks), 900, 1)
    delays = [min(webhook.arrivals.values()) - start for webhook, start in zip(webhooks, recovered, strict=True)]
    print(f"after status 503: at most {max(delays[::2]):.0f} s; after refused connections: at most {max(delays[1::2]):.0f} s")
    return max(delays) <= MAX_RECOVERY_SECONDS


class StormRun:
    """One seed of the storm benchmark, with its receivers and measurements."""

    def __init__(self, group_by: str, seed_program: str | None) -> None:
        """Create three working receivers, one that returns 503 and one that refuses connections."""
        self.webhooks = [Webhook(), Webhook(), Webhook(), Webhook(503), Webhook(is_listening=False)]
        self.seed = JobSeed([webhook.config for webhook in self.webhooks], option("--alerts", 3000), group_by, seed_program)
        self.start_cpu = 0.0
        self.memory: list[float] = []
        self.progress: list[tuple[int, int]] = []

    def sample(self) -> None:
        """Record the memory, the number of journal events and the number of failed attempts."""
        self.memory.append(private_mib(self.seed.pid))
        self.progress.append((self.seed.count_events(), self.webhooks[3].attempts))

    def report(self, name: str) -> tuple[float, float]:
        """Print the results, and return the CPU time and the mean memory."""
        cpu = cpu_seconds(self.seed.pid) - self.start_cpu
        (middle_events, middle_attempts), (events, attempts) = self.progress[len(self.progress) // 2], self.progress[-1]
        print(
            f"{name}: {cpu:.1f} s CPU, mean {statistics.mean(self.memory):.0f} MiB, peak {max(self.memory):.0f} MiB, "
            f"{len(self.webhooks[0].arrivals)} alerts listed, {events} events; "
            f"second half: {attempts - middle_attempts} attempts, {events - middle_events} events"
        )
        return cpu, statistics.mean(self.memory)


def run_storm() -> bool:
    """Run all seeds at the same time, with one group for all alerts and with one group for each."""
    builds: dict[str, str | None] = {"this build": None}
    if "--baseline" in sys.argv:
        builds["baseline"] = sys.argv[sys.argv.index("--baseline") + 1]
    runs = {(group_by, build): StormRun(group_by, path) for group_by in ("rule", "node") for build, path in builds.items()}
    is_met = True
    with contextlib.ExitStack() as stack:
        for run in runs.values():
            stack.enter_context(run.seed)
            run.seed.run()
        time.sleep(30)
        for run in runs.values():
            run.start_cpu = cpu_seconds(run.seed.pid)
            run.seed.push(1)
        end = time.monotonic() + option("--seconds", 3600)
        while time.monotonic() < end:
            time.sleep(10)
            for run in runs.values():
                run.sample()
        for group_by in ("rule", "node"):
            costs = [runs[group_by, build].report(f"by {group_by}, {build}") for build in builds]
            if len(costs) > 1:
                cpu, memory = (ours / theirs for ours, theirs in zip(*costs, strict=True))
                is_met &= max(cpu, memory) <= MAX_COST_RATIO
                print(f"by {group_by}: {cpu:.2f}x CPU time, {memory:.2f}x memory")
    return is_met


def main() -> int:
    """Run the selected measurement."""
    measurements = {"isolation": run_isolation, "recovery": run_recovery, "storm": run_storm}
    if len(sys.argv) == 1 or sys.argv[1] not in measurements:
        print(__doc__)
        return 2
    publish("Seed")
    return 0 if measurements[sys.argv[1]]() else 1


if __name__ == "__main__":
    sys.exit(main())
