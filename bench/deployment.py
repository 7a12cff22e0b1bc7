"""Generates an aged deployment for operations.py, and runs a seed on a copy of it.

A deployment has its own clock, which is set back for each run, so that a kept deployment does not age. It has two data folders:
`empty-hour` has no samples for the last 40 minutes, and `full-hour` has them in its journal.
"""

import concurrent.futures
import contextlib
import dataclasses
import datetime
import http.client
import http.server
import json
import os
import shutil
import sqlite3
import subprocess
import sys
import threading
import time
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Self

from boards import BENCHMARKS, PANELS
from clock_offset import HOUR, OffsetClock
from cluster import Cluster, cpu_seconds, free_port, private_mib, until

HISTORY_DAYS = 32
RAW_HOURS = 2  # No operation reads older raw samples, which would add 4 GB.
JOURNAL_SECONDS = 2400
BLOCK_SECONDS = 10
MEAN_SERIES = 200
FULL_AGENTS = 2  # Light agents do not report programs.
TEAMS = 4
OUTAGES_PER_CHECK = 2
TIMEOUT_SECONDS = 1800
MINUTE_TIER = 2
RESTARTED, RECEIVING = "restarted", "receiving"


@dataclasses.dataclass(frozen=True)
class Size:
    """The number of entries of each kind. `others` applies to each of rules, mutes, users and marks."""

    nodes: int
    checks: int
    others: int


SIZES = {"small": Size(nodes=10, checks=8, others=3), "large": Size(nodes=1000, checks=2000, others=200)}


@dataclasses.dataclass(frozen=True)
class Build:
    """The programs of one release."""

    seed: str
    tui: str
    is_baseline: bool = False

    @classmethod
    def find_baseline(cls, folder: Path) -> Self:
        """Find the programs in a folder like artifacts/bench, or in a built clone."""
        subfolder = "." if (folder / "Seed/Seed").exists() else "bin/Release/net11.0"
        return cls(str(folder / "Seed" / subfolder / "Seed"), str(folder / "Tui" / subfolder / "Tui"), is_baseline=True)

    @property
    def options(self) -> list[str]:
        """The arguments that precede a command."""
        return ["--unified-cli"] if self.is_baseline else []


class MockHandler(http.server.BaseHTTPRequestHandler):
    """Accepts notifications and check requests."""

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length") or 0))
        self.send_response(http.client.NO_CONTENT)
        self.end_headers()

    do_GET = do_POST

    def log_message(self, format: str, *args: object) -> None:
        """Keep requests out of the benchmark's output."""


def log(message: str) -> None:
    print(time.strftime("%H:%M:%S"), message, file=sys.stderr, flush=True)


def stop(processes: Iterable[subprocess.Popen[bytes]]) -> None:
    """Unlike Cluster.end, wait as long as a large seed needs to store its state."""
    for process in processes:
        process.terminate()
        process.wait(TIMEOUT_SECONDS)


class Deployment(Cluster):
    """A seed with a web server, an admin token and a mock receiver."""

    def __init__(self, build: Build, size: Size, unix_time: int) -> None:
        super().__init__()
        self.build, self.size, self.seed_program = build, size, build.seed
        self.clock = OffsetClock(self.dir, unix_time)
        self.web_port, self.secret = free_port(), ""
        self.mock = http.server.ThreadingHTTPServer((self.host, 0), MockHandler)
        self.mock_url = f"http://{self.host}:{self.mock.server_port}"
        threading.Thread(target=self.mock.serve_forever, daemon=True).start()
        self.config = os.path.join(self.dir, "seed.conf")
        settings = f"host = {self.host}, port = {self.port}, web.port = {self.web_port}, agent = off, mesh = off"
        settings += ", history.compact-after = 30m"  # Runs start late in an hour, and must end before it is compacted.
        Path(self.config).write_text(f'monitor.data = "{self.data}"\nmonitor.seed {{ {settings} }}\n')

    def __exit__(self, *details: object) -> None:
        self.mock.shutdown()
        self.mock.server_close()
        os.environ.pop("LD_PRELOAD", None)
        super().__exit__(*details)

    def run_seed(self) -> subprocess.Popen[bytes]:
        """Start the seed, and wait until it is ready."""
        seed: subprocess.Popen[bytes] = self.start_seed("--config", self.config)
        self.seed_process = seed
        until("the seed to be ready", lambda: seed.poll() is not None or self.is_ready(), TIMEOUT_SECONDS, 0.5)
        if seed.poll() is not None:
            sys.exit(Path(self.dir, "seed.log").read_text())
        token_file = Path(self.data, "benchmark-token")
        if not token_file.exists():
            command = [self.build.tui, *self.build.options, "token", "create", "benchmark", "--role", "admin", "--config", self.config]
            token_file.write_text(subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip())
        self.secret = token_file.read_text()
        self.send("PUT", "/api/v1/config/receivers/hook", {"type": "webhook", "url": self.mock_url})
        return seed

    def is_ready(self) -> bool:
        try:
            return self.request("GET", "/ready")[0] == http.client.OK
        except OSError:
            return False

    def seed_cpu_seconds(self) -> float:
        assert self.seed_process
        return float(cpu_seconds(self.seed_process.pid))

    def seed_private_mib(self) -> float:
        assert self.seed_process
        return float(private_mib(self.seed_process.pid))

    def request(self, method: str, path: str, body: str | None = None) -> tuple[int, bytes]:
        """Return the status and the body of the response."""
        headers = {"Content-Type": "application/json"}
        if self.secret:
            headers["Authorization"] = f"Bearer {self.secret}"
        with contextlib.closing(http.client.HTTPConnection(self.host, self.web_port, timeout=TIMEOUT_SECONDS)) as connection:
            connection.request(method, path, body, headers)
            response = connection.getresponse()
            return response.status, response.read()

    def send(self, method: str, path: str, body: object = None) -> bytes:
        """Send a request that must succeed, and retry while the seed is busy."""
        for _ in range(60):
            status, response = self.request(method, path, None if body is None else json.dumps(body))
            if status < http.client.MULTIPLE_CHOICES:
                return response
            if status not in (http.client.TOO_MANY_REQUESTS, http.client.SERVICE_UNAVAILABLE):
                break
            time.sleep(1)
        sys.exit(f"{method} {path}: {status} {response[:300]!r}")

    def send_all(self, method: str, requests: Iterable[tuple[str, object]]) -> None:
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda request: self.send(method, *request), requests))

    def connect_agents(self, backlog_seconds: int, block_seconds: int = BLOCK_SECONDS) -> list[subprocess.Popen[bytes]]:
        """Start the agents, and wait until the seed has stored their backlog and a block of live samples."""
        began, record = self.clock.now(), Path(self.dir, "agents.json")
        backlog = ["--metrics", str(MEAN_SERIES), "--backlog", str(backlog_seconds)]
        light = ["--light", "--nodes", str(self.size.nodes - FULL_AGENTS), "--prefix", "light", "--backlog-block", str(block_seconds)]
        full = ["--programs", "--nodes", str(FULL_AGENTS), "--prefix", "full", "--random-seed", "2"]
        agents = [self.load(*light, *backlog, "--samples", str(record)), self.load(*full, *backlog)]

        def is_stored() -> bool:
            if any(agent.poll() is not None for agent in agents):
                sys.exit(Path(self.dir, "load.log").read_text())
            return record.exists() and all(agent["acked_second"] > began for agent in json.loads(record.read_text())["agents"])

        until("the samples of all agents", is_stored, TIMEOUT_SECONDS, 2)
        until("all nodes to be up", lambda: self.count_nodes_up() == self.size.nodes, TIMEOUT_SECONDS, 5)
        return agents

    def count_nodes_up(self) -> int:
        return [node["state"] for node in json.loads(self.send("GET", "/api/v1/nodes"))["nodes"]].count("up")


def generate_history(deployment: Deployment) -> None:
    """Add rollups and raw samples for the time before the current hour."""
    path = os.path.join(deployment.data, "seed", "journal.db")
    hour = int(deployment.clock.now()) // HOUR * HOUR
    is_old_raw_row = f"NEW.tier < {MINUTE_TIER} AND NEW.start_ms < {(hour - RAW_HOURS * HOUR) * 1000}"
    with contextlib.closing(sqlite3.connect(path)) as database:
        database.execute(f"CREATE TRIGGER skip_raw BEFORE INSERT ON history_row WHEN {is_old_raw_row} BEGIN SELECT RAISE(IGNORE); END")
    generator = os.path.join(BENCHMARKS, "bin", "Release", "net11.0", "Benchmarks")

    # The generator fills the journal up to its current time, which would overlap with the samples of the agents.
    now = int(deployment.clock.now())
    OffsetClock(deployment.dir, hour)
    subprocess.run([generator, "past", path, str(HISTORY_DAYS)], check=True, stdout=sys.stderr)
    deployment.clock = OffsetClock(deployment.dir, now)
    with contextlib.closing(sqlite3.connect(path)) as database:
        database.execute("DROP TRIGGER skip_raw")


def generate_entries(deployment: Deployment) -> None:
    """Store checks with their outages, and the other kinds of entries."""
    checks, others = range(1, deployment.size.checks + 1), range(1, deployment.size.others + 1)
    entries: dict[str, object] = {}
    for i in checks:
        entries[f"checks/job-{i:04}"] = {"push": True, "every": "30d", "token": f"token-{i:04}", "labels": {"team": f"t{i % TEAMS}"}}
    for i in others:
        entries[f"rules/rule-{i:03}"] = {"metric": "system.cpu.utilization", "above": "99.9%", "for": "1h", "nodes": f"light-*{i % 100:02}"}
        if i % 4 == 0:
            entries[f"rules/no-data-{i:03}"] = {"metric": f"shop.queue_{i}.length", "above": 100}
    panels = [{"title": f"Panel {i}", "type": kind, "query": query} for i, (kind, query) in enumerate(PANELS)]
    entries["boards/benchmark"] = {"panels": panels}
    components = {f"Job {i}": {"check": f"job-{i:04}"} for i in checks[:30]} | {"Hosts": {"nodes": "light-*"}}
    entries["status-pages/default"] = {"title": "Status", "groups": {"Services": components}}
    deployment.send_all("PUT", ((f"/api/v1/config/{name}", body) for name, body in entries.items()))
    deployment.send_all("POST", (("/api/v1/silences", {"node": f"old-{i}-*", "for": "7d", "why": "benchmark"}) for i in others))
    deployment.send_all("POST", (("/api/v1/invitations", {"name": f"user-{i}", "role": "viewer"}) for i in others))

    def push(numbers: range, signal: str, state: str) -> None:
        deployment.send_all("POST", ((f"/api/push/token-{i:04}{signal}", {}) for i in numbers))
        until(f"the checks to be {state}", lambda: count_checks(state) >= len(numbers), TIMEOUT_SECONDS, 3)

    def count_checks(state: str) -> int:
        return [check["state"] for check in json.loads(deployment.send("GET", "/api/v1/checks"))["services"]].count(state)

    push(checks, "", "up")
    for _ in range(OUTAGES_PER_CHECK):
        push(checks, "/fail", "down")
        push(checks, "", "up")
    push(checks[::40], "/fail", "down")


def find_start_time() -> int:
    """Return a full hour early in the current month, so that the history covers the month of the default report."""
    yesterday = datetime.datetime.now(datetime.UTC) - datetime.timedelta(days=1)
    return int(datetime.datetime(yesterday.year, yesterday.month, 1, 12, tzinfo=datetime.UTC).timestamp())


def generate(folder: Path, build: Build, size: Size) -> None:
    """Generate both data folders, unless they exist. Use the oldest build that must open them."""
    if not (folder / "empty-hour.time").exists():
        with Deployment(build, size, find_start_time()) as deployment:
            log(f"{folder}: joining the nodes")
            seed = deployment.run_seed()
            stop([*deployment.connect_agents(0), seed])
            last_sample_time = int(deployment.clock.now())
            log(f"{folder}: generating the history")
            generate_history(deployment)
            log(f"{folder}: storing the entries")
            seed = deployment.run_seed()
            generate_entries(deployment)
            stop([seed])
            save(deployment, folder / "empty-hour", last_sample_time + JOURNAL_SECONDS)
    if not (folder / "full-hour.time").exists():
        log(f"{folder}: filling the journal")
        with start(folder, build, size, RECEIVING) as deployment:
            stop(reversed(deployment.started))
            save(deployment, folder / "full-hour", int(deployment.clock.now()))


def save(deployment: Deployment, data: Path, unix_time: int) -> None:
    """Keep the data of a stopped seed, and the time at which runs start."""
    shutil.rmtree(data, ignore_errors=True)
    data.parent.mkdir(parents=True, exist_ok=True)
    shutil.move(deployment.data, data)
    data.with_suffix(".time").write_text(str(unix_time))


@contextlib.contextmanager
def start(folder: Path, build: Build, size: Size, case: str, block_seconds: int = BLOCK_SECONDS) -> Iterator[Deployment]:
    """Run a seed that either finds the last 40 minutes in its journal, or has received them from agents that are still connected."""
    data = folder / ("full-hour" if case == RESTARTED else "empty-hour")
    with Deployment(build, size, int(data.with_suffix(".time").read_text())) as deployment:
        shutil.copytree(data, deployment.data)
        deployment.run_seed()
        if case == RECEIVING:
            deployment.connect_agents(JOURNAL_SECONDS, block_seconds)
        yield deployment
