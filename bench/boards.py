"""A board of 12 fleet-wide panels, for the benchmarks that keep one open."""

import json
import os
import subprocess
import sys
import time

from cluster import ROOT, Cluster, program, until
from rival_queries import Server

BENCHMARKS = os.path.join(ROOT, "tests", "Benchmarks")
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


def path_option(name: str, default: str) -> str:
    """Return the value of an option that names a file."""
    return sys.argv[sys.argv.index(name) + 1] if name in sys.argv else default


def start_fleet(cluster: Cluster, nodes: int) -> None:
    """Start the agents and wait until all are up."""
    cluster.load("--nodes", str(nodes), prefix=("chrt", "-i", "0"))
    until(f"{nodes} nodes up", lambda: list(cluster.states().values()).count("up") == nodes, 600, 3)


def save_board(cluster: Cluster) -> None:
    """Store the board as `benchmark`."""
    panels = [{"title": f"Panel {index}", "type": kind, "width": 8, "query": query} for index, (kind, query) in enumerate(PANELS)]
    command = [program("Tui"), "config", "set", "boards", "benchmark", "-"]
    command += ["--seed", f"{cluster.host}:{cluster.port}", "--data", cluster.data]
    subprocess.run(command, input=json.dumps({"panels": panels}), text=True, check=True, stdout=sys.stderr)


def open_board(seed: Server) -> float:
    """Request all panels, and return the seconds until the response is complete."""
    began = time.monotonic()
    body = seed.get("/api/v1/boards/benchmark?since=1h&" + "&".join(f"panel={index}" for index in range(len(PANELS))))
    elapsed = time.monotonic() - began
    for panel in json.loads(body)["panels"]:
        if not panel["data"]["series"] or panel["data"].get("error") or panel["data"].get("warnings"):
            sys.exit(f"{panel['title']} is incomplete: {str(panel['data'])[:300]}")
    return elapsed
