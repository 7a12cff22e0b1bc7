#!/usr/bin/env python3
"""Lock the database of a seed with a memory limit, and then compare its history with the samples that the agents logged.

usage: sudo bench/locked-database.py [--limit 256] [--nodes 20] [--series 2000] [--seconds 900] [--no-publish | --built Release]

The exit code is 1 if the seed exits, stalls or runs out of memory, a node's state changes, a sample is lost or wrong, or a query during the
outage returns an incomplete result without a warning.
"""

import contextlib
import json
import os
import sqlite3
import sys
import time

from boards import option
from cluster import Cluster, private_mib, publish, until
from faults import truth
from memory_limit import control_group, start_limited_seed
from rival_queries import Server

QUERY_INTERVAL = 60
BACKLOG_TIMEOUT = 300


def check_queries(seed: Server, log: truth.Truth, start: int) -> None:
    """Check that no node appears down since the start, and that a count is either exact or marked as incomplete."""
    end = int(time.time()) - 5
    selector = f'{{node=~"load-.*"}}[{end - start}s]'
    up = json.loads(seed.query(f"min(min_over_time(up{selector}))", end, end, 1))
    if up["data"]["result"][0]["values"][0][1] != "1":
        sys.exit(f"a running node appears down: {up}")
    count = json.loads(seed.query(f"sum(count_over_time(node_load1{selector}))", end, end, 1))
    expected = sum(start < second <= end for samples in log.read().samples.values() for second in samples)
    is_marked = any("incomplete" in warning for warning in count.get("warnings", []))
    if int(count["data"]["result"][0]["values"][0][1]) != expected and not is_marked:
        sys.exit(f"expected {expected} samples or a warning: {count}")


def hold_lock(cluster: Cluster, seed: Server, log: truth.Truth) -> float:
    """Hold the write lock while querying the seed, and return its peak private memory."""
    peak = 0.0
    start = int(time.time())
    next_query = start + QUERY_INTERVAL
    with contextlib.closing(sqlite3.connect(f"{cluster.data}/seed/journal.db", timeout=30, isolation_level=None)) as database:
        database.execute("BEGIN IMMEDIATE")
        while time.time() < start + option("--seconds", 900):
            time.sleep(0.1)
            peak = max(peak, private_mib(seed.pid))
            if time.time() >= next_query:
                check_queries(seed, log, start)
                print(f"locked for {next_query - start} s: {private_mib(seed.pid):.0f} MiB", file=sys.stderr)
                next_query += QUERY_INTERVAL
    return peak


def measure(cluster: Cluster, seed: Server, nodes: int) -> dict[str, float]:
    """Run the outage and the delivery of the backlog."""
    path = os.path.join(cluster.dir, "samples")
    load = cluster.load("--nodes", str(nodes), "--metrics", str(option("--series", 2000)), "--samples", path)
    until("all nodes up", lambda: list(cluster.states().values()).count("up") == nodes + 1, 180, 5)
    log = truth.Truth(path, killed=True)

    def wait_until_stored(second: float) -> float:
        peak = 0.0
        while time.time() < second or len(log.complete(second)) < nodes:
            if time.time() > second + BACKLOG_TIMEOUT:
                sys.exit("the agents' blocks are not being stored")
            peak = max(peak, private_mib(seed.pid))
            time.sleep(0.2)
        return peak

    report = {"before_mib": wait_until_stored(time.time() + 20)}
    events = cluster.events()
    report["locked_peak_mib"] = hold_lock(cluster, seed, log)
    unlocked = time.time()
    report["backlog_peak_mib"] = wait_until_stored(unlocked)
    report["backlog_s"] = time.time() - unlocked
    changes = [event for event in cluster.events() if event not in events]
    states = cluster.states()
    load.kill()
    load.wait()

    # Only the blocks that were open at the kill may be missing. All samples of the outage have been acknowledged.
    verdict = truth.compare(cluster, [log.read()], may_lose=10)
    if verdict.wrong or changes or set(states.values()) != {"up"}:
        sys.exit(f"{report}\n{verdict}\nstate changes: {changes}\nstates: {states}")
    return {**report, "samples_compared": verdict.samples}


def main() -> None:
    """Print the result as a JSON line."""
    publish("Seed", "Tui", "Load")
    with control_group(option("--limit", 256)) as group, Cluster() as cluster:
        cluster.seed("--no-agent")
        cluster.end()
        seed = start_limited_seed(cluster, group)
        try:
            report = measure(cluster, seed, option("--nodes", 20))
        finally:
            with open(os.path.join(cluster.dir, "seed.log")) as log:
                problems = "".join(line for line in log if " INFO " not in line)
            sys.stderr.write(problems)
        if "OutOfMemory" in problems or "out of memory" in problems:
            sys.exit("the seed ran out of memory")
        if "heartbeat was delayed" in problems:
            sys.exit("the seed's timers stalled")
        print(json.dumps({name: round(value) for name, value in report.items()}))


if __name__ == "__main__":
    main()
