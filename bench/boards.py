#!/usr/bin/env python3
"""Measure how soon a board of 12 fleet-wide panels appears, and what it costs the seed and a terminal while it stays open.

usage: bench/boards.py [--nodes 1000] [--seconds 330] [--long-blocks] [--baseline SEED] [--no-publish | --built Release]

The nodes get an hour of history and then send live samples. The agents run at idle priority, because they would run on other hosts. The
journal grows during the hour, so the report includes the minute. A run must not cross a full hour, when the journal is compacted.
With --baseline, another build of the seed first opens the board on the same samples, always in blocks of 10 s.
"""

import json
import os
import select
import shutil
import subprocess
import sys
import time
from collections.abc import Callable

from cluster import BUILT, ROOT, Cluster, cpu_seconds, program, publish, rss_mib, until
from rival_queries import Server, start_seed
from screen import Screen

BENCHMARKS = os.path.join(ROOT, "tests", "Benchmarks")
VIEWERS = 20
PANELS = [
    ("value", "sum(clustermonitor_node_up)"),
    ("value", "avg(avg_over_time(system_cpu_utilization_ratio[1m]))"),
    ("bars", "system_filesystem_utilization_ratio"),
    ("line", "avg_over_time(system_cpu_utilization_ratio[$__interval])"),
    ("line", "system_memory_utilization_ratio"),
    ("line", "node_load1"),
    ("line", "avg_over_time(system_network_io_bytes_per_second{direction='receive'}[$__interval])"),
    ("line", "avg_over_time(system_network_io_bytes_per_second{direction='transmit'}[$__interval])"),
    ("line", "avg_over_time(system_disk_io_bytes_per_second{direction='write'}[$__interval])"),
    ("line", "sum(rate(node_context_switches_total[$__rate_interval]))"),
    ("line", "sum(rate(node_forks_total[1m]))"),
    ("line", "max(system_paging_utilization)"),
]


def option(name: str, default: int) -> int:
    """Return the value of a numeric option."""
    return int(sys.argv[sys.argv.index(name) + 1]) if name in sys.argv else default


def start_fleet(cluster: Cluster, nodes: int) -> None:
    """Start the agents and wait until all are up."""
    cluster.load("--nodes", str(nodes), prefix=("chrt", "-i", "0"))
    until(f"{nodes} nodes up", lambda: list(cluster.states().values()).count("up") == nodes, 600, 3)


def save_board(cluster: Cluster) -> None:
    """Store the board as `benchmark`."""
    panels = [{"title": f"Panel {index}", "type": kind, "width": 8, "query": query} for index, (kind, query) in enumerate(PANELS)]
    command = [program("Seed"), "--unified-cli", "config", "set", "boards", "benchmark", "-"]
    command += ["--seed", f"{cluster.host}:{cluster.port}", "--data", cluster.data]
    subprocess.run(command, input=json.dumps({"panels": panels}), text=True, check=True, stdout=sys.stderr)


def open_board(seed: Server, since: str = "1h") -> float:
    """Request all panels, and return the seconds until the response is complete."""
    began = time.monotonic()
    body = seed.get(f"/api/v1/boards/benchmark?since={since}&" + "&".join(f"panel={index}" for index in range(len(PANELS))))
    elapsed = time.monotonic() - began
    for panel in json.loads(body)["panels"]:
        if not panel["data"]["series"] or panel["data"].get("error") or panel["data"].get("warnings"):
            sys.exit(f"{panel['title']} is incomplete: {str(panel['data'])[:300]}")
    return elapsed


def measure_cores(seed: Server, seconds: int, refresh: Callable[[], object]) -> float:
    """Return the seed's CPU usage while `refresh` is called as often as a browser refreshes a board."""
    began, before = time.monotonic(), cpu_seconds(seed.pid)
    while time.monotonic() - began < seconds:
        refresh()
        time.sleep(5 - time.time() % 5 + 0.5)
    return float(cpu_seconds(seed.pid) - before) / (time.monotonic() - began)


def measure_terminal(cluster: Cluster, seconds: int) -> float:
    """Return the bytes per second that the open board sends to a 120x40 terminal."""
    screen = Screen([program("Tui"), "--seed", f"{cluster.host}:{cluster.port}", "--data", cluster.data], 120, 40)
    for keys, text in (("", "load-"), ("6", "benchmark"), ("\r", "Panel 3")):
        screen.send(keys)
        while text not in screen.text():
            if not screen.read():
                sys.exit(f"the dashboard exited:\n{screen.text()}")
    total, end = 0, time.monotonic() + seconds
    while (left := end - time.monotonic()) > 0:
        if select.select([screen.fd], [], [], left)[0]:
            total += len(os.read(screen.fd, 1 << 16))
    screen.send("q")
    while screen.read():
        pass
    return total / seconds


def generate_history(cluster: Cluster, *, long_blocks: bool) -> None:
    """Give all nodes an archived hour, and the samples since then in the journal."""
    generator = os.path.join(BENCHMARKS, "bin", "Release", "net10.0", "Benchmarks")
    command = [generator, "past", os.path.join(cluster.data, "seed", "journal.db"), "1", "last-hour", "journal"]
    if long_blocks:
        command.append("long-blocks")
        os.environ["MONITOR_SEED_HISTORY_BLOCK_LENGTH"] = "60s"
    subprocess.run(command, check=True, stdout=sys.stderr)


def measure_first_view(cluster: Cluster, nodes: int, label: str) -> tuple[Server, float]:
    """Start a seed and its agents, and open the board. Return the seed and its CPU usage without viewers."""
    seed = start_seed(cluster)
    start_fleet(cluster, nodes)

    # A range with another step shares no cached data, but lets the JIT compiler finish.
    measure_cores(seed, 45, lambda: open_board(seed, "5m"))
    idle = measure_cores(seed, 20, lambda: None)
    print(f"{label} without viewers: {idle:.3f} cores, {rss_mib(seed.pid):.0f} MiB", flush=True)
    before = cpu_seconds(seed.pid)
    elapsed = open_board(seed)
    cpu = cpu_seconds(seed.pid) - before
    print(f"{label}, first time, at minute {time.gmtime().tm_min}: {elapsed:.2f} s, {cpu:.2f} s of CPU", flush=True)
    return seed, idle


def main() -> None:
    """Print the figures as they are measured."""
    nodes, seconds = option("--nodes", 1000), option("--seconds", 330)
    publish("Seed", "Tui", "Load")
    if not BUILT and "--no-publish" not in sys.argv:
        subprocess.run(["dotnet", "build", BENCHMARKS, "-c", "Release", "-v", "q", "--nologo"], check=True, stdout=sys.stderr)
    with Cluster() as cluster:
        cluster.seed("--no-agent")
        start_fleet(cluster, nodes)
        save_board(cluster)
        cluster.end()
        if "--baseline" in sys.argv:
            with Cluster() as baseline:
                shutil.copytree(cluster.data, baseline.data)
                baseline.seed_program = sys.argv[sys.argv.index("--baseline") + 1]
                generate_history(baseline, long_blocks=False)
                measure_first_view(baseline, nodes, "baseline")
        generate_history(cluster, long_blocks="--long-blocks" in sys.argv)
        seed, idle = measure_first_view(cluster, nodes, "seed")
        time.sleep(60)
        print(f"a minute later: {open_board(seed):.2f} s", flush=True)
        one = measure_cores(seed, seconds, lambda: open_board(seed))
        many = measure_cores(seed, seconds, lambda: [open_board(seed) for _ in range(VIEWERS)])
        memory = rss_mib(seed.pid)
        idle = (idle + measure_cores(seed, 45, lambda: None)) / 2
        print(f"one viewer: {one - idle:.3f} cores; {VIEWERS} viewers: {many - idle:.3f} cores; {memory:.0f} MiB", flush=True)
        print(f"terminal: {measure_terminal(cluster, 45) / 1000:.1f} KB/s", flush=True)


if __name__ == "__main__":
    main()
