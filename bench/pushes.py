#!/usr/bin/env python3
"""Measure the seed's CPU usage while 1,000 push checks report, each push on a new connection as from curl.

usage: bench/pushes.py [--no-publish | --built Release]

Requests to /ready are measured in the same run, and show the cost of the web server alone.
"""

import os
import time
from collections.abc import Callable

from cluster import Cluster, cpu_seconds, publish, until
from rival_queries import Server, start_seed

CHECKS = 1000
RATE = 200  # Requests per second.
SECONDS = 30


def measure_cores(seed: Server, get_path: Callable[[int], str]) -> float:
    """Send requests at a fixed rate."""
    began, before = time.monotonic(), cpu_seconds(seed.pid)
    for index in range(RATE * SECONDS):
        time.sleep(max(0, began + index / RATE - time.monotonic()))
        seed.get(get_path(index))
    return float(cpu_seconds(seed.pid) - before) / SECONDS


def get_push_path(index: int) -> str:
    """Return a push in the format of Uptime Kuma."""
    return f"/api/push/token-{index % CHECKS:06}?status=up&msg=OK&ping={index}"


def main() -> None:
    """Print the figures after a warm-up."""
    publish("Seed", "Tui")
    with Cluster() as cluster:
        cluster.seed("--no-agent")
        cluster.end()
        with open(os.path.join(cluster.data, "checks.conf"), "w", encoding="utf-8") as file:
            file.writelines(f"job-{index} {{ push = on, every = 1h, token = token-{index:06} }}\n" for index in range(CHECKS))
        seed = start_seed(cluster)
        seed.wait(get_push_path(0))
        measure_cores(seed, get_push_path)
        until("all checks to be up", lambda: cluster.tui("checks", "--json").stdout.count('"state":"up"') == CHECKS)
        pushes, baseline = measure_cores(seed, get_push_path), measure_cores(seed, lambda _: "/ready")
        print(f"{RATE} pushes per second: {pushes:.3f} cores, {pushes / baseline:.1f} times the cost of /ready")


if __name__ == "__main__":
    main()
