#!/usr/bin/env python3
"""Compare a seed that has retired many nodes with a seed that only knows the nodes that remain.

usage: bench/fleet.py [--retired 10000] [--burst 200] [--nodes 50] [--rounds 3] [--idle 60] [--no-publish | --built Release]

A burst of hosts joins with an ephemeral token, stops and is retired. The database rows of those nodes are then copied under new IDs and
names, because running every agent would take an hour. Both seeds run side by side, and times are medians.
"""

import contextlib
import json
import os
import re
import sqlite3
import statistics
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from boards import option
from cluster import Cluster, cpu_seconds, free_port, private_mib, program, publish, until
from rival_queries import Server

NODES = option("--nodes", 50)
BURST = option("--burst", 200)
RETIRED = option("--retired", 10_000)
ROUNDS = option("--rounds", 3)
IDLE_SECONDS = option("--idle", 60)
WARM_UP_SECONDS = 120
ARCHIVED_STAGE = 2
FAST_RETIREMENT = "monitor.cluster.retire-after = 1s\nmonitor.seed.history { compact-every = 5s, compact-after = 0s }\n"


class Fleet:
    """A seed with an ephemeral fleet token."""

    def __init__(self, cluster: Cluster) -> None:
        """Start the seed for the first time, and create its tokens."""
        self.cluster = cluster
        self.server = Server("seed", 0, free_port())
        self.figures: dict[str, list[float]] = {}
        self.start()
        self.server.headers["Authorization"] = "Bearer " + self.run("token", "create", "bench", "--role", "viewer").split()[-1]
        self.token = re.findall(r"cm1\.\S+", self.run("node", "add", "--fleet", "--ephemeral", "--name", "web-*"))[0]

    def run(self, *arguments: str) -> str:
        """Run a command against the seed."""
        command = [program("Seed"), "--unified-cli", *arguments, "--data", self.cluster.data]
        return subprocess.run(command, check=True, capture_output=True, text=True).stdout

    def start(self, settings: str = "") -> None:
        """Start the seed, and wait until it is ready."""
        config = os.path.join(self.cluster.dir, "seed.conf")
        with open(config, "w", encoding="utf-8") as file:
            file.write(f"monitor.seed.web.port = {self.server.port}\n{settings}")
        self.server.pid = self.cluster.start_seed("--no-agent", "--config", config).pid
        until("the seed to be ready", self.is_ready, 120)

    def is_ready(self) -> bool:
        """Return whether the seed accepts agents."""
        try:
            self.server.get("/ready")
        except OSError:
            return False
        return True

    def count_up(self, prefix: str) -> int:
        """Count the nodes with a name prefix that are up."""
        nodes = json.loads(self.server.get("/api/v1/nodes"))["nodes"]
        return sum(node["state"] == "up" and node["name"].startswith(prefix) for node in nodes)

    def boot(self, prefix: str, count: int) -> "subprocess.Popen[bytes]":
        """Start hosts that have only the token, and wait until all are up."""
        agents: subprocess.Popen[bytes] = self.cluster.start(
            program("Load"), "--seed", f"{self.cluster.host}:{self.cluster.port}", "--data", os.path.join(self.cluster.dir, "hosts"),
            "--token", self.token, "--prefix", prefix, "--nodes", str(count), log="load.log")
        until(f"{count} nodes up", lambda: self.count_up(prefix) == count, 300, 0.05 if count == 1 else 1)
        return agents

    def record(self, name: str, value: float) -> None:
        """Add a measurement."""
        self.figures.setdefault(name, []).append(value)

    def open_database(self) -> "contextlib.closing[sqlite3.Connection]":
        """Open the seed's database."""
        return contextlib.closing(sqlite3.connect(f"{self.cluster.data}/seed/journal.db"))

    def count_archived(self) -> int:
        """Count the nodes whose retirement is complete."""
        with self.open_database() as database:
            return int(database.execute("SELECT COUNT(*) FROM retired_node WHERE stage = ?", (ARCHIVED_STAGE,)).fetchone()[0])


def copy_node(database: sqlite3.Connection, node_id: str, name: str, number: int) -> None:
    """Copy all rows of a node. The new ID and name have the same lengths, so that serialized messages remain valid."""
    new_id, new_name = f"{number:08x}{node_id[8:]}", f"web-{number:0{len(name) - 4}d}"

    def rename(value: object) -> object:
        if isinstance(value, bytes):
            return value.replace(node_id.encode(), new_id.encode()).replace(name.encode(), new_name.encode())
        return value.replace(node_id, new_id).replace(name, new_name) if isinstance(value, str) else value

    for table in ("retired_node", "history_node", "history_row", "history_schema_ref", "snapshot", "journal"):
        column, key = ("persistence_id", f"node-{node_id}") if table in ("snapshot", "journal") else ("node_id", node_id)
        for row in database.execute(f"SELECT * FROM {table} WHERE {column} = ?", (key,)).fetchall():
            values = [rename(value) for value in row]
            if table == "journal":
                values[0] = None
            database.execute(f"INSERT INTO {table} VALUES ({','.join('?' * len(values))})", values)


def add_retired_nodes(fleet: Fleet) -> None:
    """Measure the burst, let its nodes retire, and copy them."""
    start, start_cpu = time.monotonic(), cpu_seconds(fleet.server.pid)
    agents = fleet.boot("web-burst", BURST)
    print(f"{BURST} hosts up after {time.monotonic() - start:.1f} s; CPU time: seed {cpu_seconds(fleet.server.pid) - start_cpu:.1f} s, "
          f"agents {cpu_seconds(agents.pid):.1f} s; load average {os.getloadavg()[0]:.1f}", flush=True)
    agents.terminate()
    agents.wait()
    fleet.cluster.end()
    fleet.start(FAST_RETIREMENT)
    fleet.run("node", "retire", "web-*", "--yes")  # A pool without a reporting node does not retire by itself.
    until("the nodes to retire", lambda: fleet.count_archived() == BURST, 300, 1)
    fleet.cluster.end()
    with fleet.open_database() as database:
        templates = database.execute("SELECT node_id, name FROM retired_node").fetchall()
        for number in range(RETIRED - BURST):
            node_id, name = templates[number % BURST]
            copy_node(database, node_id, name, number)
        database.commit()


def measure(fleets: list[Fleet]) -> None:
    """Measure start-up, idle usage and joins, alternating between the seeds."""
    for fleet in fleets:
        fleet.start()
        fleet.boot("web-kept", NODES)
        fleet.cluster.end()
    for fleet in fleets * ROUNDS:
        start = time.monotonic()
        fleet.start()
        fleet.record("start-up time (s)", time.monotonic() - start)
        fleet.record("start-up CPU time (s)", cpu_seconds(fleet.server.pid))
        fleet.cluster.end()
    # Tiered compilation continues for minutes, so both seeds must have the same age.
    with ThreadPoolExecutor() as executor:
        list(executor.map(Fleet.start, fleets))
        list(executor.map(lambda each: each.boot("web-kept", NODES), fleets))
    time.sleep(WARM_UP_SECONDS)
    before = [cpu_seconds(fleet.server.pid) for fleet in fleets]
    time.sleep(IDLE_SECONDS)
    for fleet, start_cpu in zip(fleets, before, strict=True):
        fleet.record("idle CPU time (ms/s)", (cpu_seconds(fleet.server.pid) - start_cpu) * 1000 / IDLE_SECONDS)
        fleet.record("private memory (MiB)", private_mib(fleet.server.pid))
    for number, fleet in enumerate(fleets * ROUNDS):
        start = time.monotonic()
        fleet.boot(f"web-join{number}-", 1)
        fleet.record("join time (s)", time.monotonic() - start)


def main() -> None:
    """Run the benchmark."""
    publish("Seed", "Load")
    with Cluster() as first, Cluster() as second:
        baseline = Fleet(first)
        first.end()
        churned = Fleet(second)
        add_retired_nodes(churned)
        measure([baseline, churned])
        print(f"retired nodes: {json.loads(churned.server.get('/api/v1/retired-nodes'))['total']}; load average {os.getloadavg()[0]:.1f}")
        for name, values in baseline.figures.items():
            before, after = statistics.median(values), statistics.median(churned.figures[name])
            print(f"{name:24} {before:8.2f} {after:8.2f} {after / before:6.2f}x")
        start_cpu = cpu_seconds(churned.server.pid)
        response = json.loads(churned.server.get("/prometheus/api/v1/query?query=count(max_over_time(up[1h]))"))
        count = response["data"]["result"][0]["value"][1]
        print(f"a query over {count} nodes takes {cpu_seconds(churned.server.pid) - start_cpu:.1f} s of CPU time")


if __name__ == "__main__":
    main()
