#!/usr/bin/env python3
"""Measure the live heap that each read-only route, command and dashboard view leaves behind in a seed.

usage: bench/retained-heap.py [--nodes 250] [--baseline PROGRAM] [--no-publish | --built Release]

The nodes are light agents with distinct schemas of 150 to 250 series. Each step runs once and is followed by a full garbage collection. Its
figure is the growth of the live heap divided by the number of nodes, so it includes fixed costs, and a cache counts toward the first step
that fills it. --baseline first measures another build of the seed. The exit code is 1 if a listing of this build leaves more than 15 KB per
node.
"""

import functools
import json
import os
import signal
import subprocess
import sys
import time
import urllib.parse
from collections.abc import Callable
from pathlib import Path

from boards import BENCHMARKS, open_board, option, save_board
from cluster import BUILT, Cluster, program, publish, until
from rival_queries import Server, start_seed

MAX_LISTING_KB = 15
MEAN_SERIES = 200
SETTLE_SECONDS = 80  # Live tails and rule windows fill, and the seed trims its heap after 30 s.
READINGS = 3
NODE = "light-0001"

LISTINGS = [
    "/api/v1/boards",
    "/api/v1/explorer/completions?field=metric&prefix=cp",
    "/prometheus/api/v1/labels",
    "/prometheus/api/v1/label/__name__/values",
    "/prometheus/api/v1/label/node/values",
    "/prometheus/api/v1/label/device/values",
    "/prometheus/api/v1/metadata",
]
# The API routes that have required parameters. None skips a route that has a step of its own, or that needs a check,
# an action, a full agent or the operator role.
API_ARGUMENTS = {
    "boards/{name}": None,
    "checks/{name}": None,
    "checks/{name}/changes": None,
    "config/{kind}": "config/boards",
    "config/{kind}/{name}": "config/boards/benchmark",
    "explorer": "explorer?metric=cpu",
    "explorer/completions": None,
    "explorer/export": "explorer/export?metric=cpu",
    "join-tokens": None,
    "logs": None,
    "logs/follow": None,
    "nodes/{name}/actions": None,
    "nodes/{name}/actions/{id}": None,
    "nodes/{name}/disk-usage": None,
    "nodes/{name}/history": "nodes/{name}/history?metric=system.cpu.utilization",
    "rollouts/{id}": None,
    "rule-form/clear": "rule-form/clear?threshold=90&clear=87&new-threshold=95",
    "rule-form/error-ratio": "rule-form/error-ratio?requests=requests_total&errors=status%3D500",
    "rule-form/metric": "rule-form/metric?name=system.cpu.utilization",
    "status-pages/preview": "status-pages/preview?nodes=light-*",
    "top": "top?metric=system.cpu.utilization",
}
OTHER_ROUTES = [
    "/api/v1/nodes?at=10s",
    "/metrics",
    "/status",
    "/report",
    "/report.csv",
    "/prometheus/api/v1/series?match[]=node_load1",
    "/prometheus/api/v1/query?query=sum(rate(node_cpu_seconds_total[1m]))",
]
COMMANDS = ["node list", "node mesh", f"node changes {NODE}", "metric top cpu", "board list", "rule list", "event list", "report"]
COMMANDS += ["metric history light-* cpu", "board show benchmark"]
VIEWS = (
    "nodes map mesh checks alerts muted applications containers units jobs kubernetes explorer top boards events rules receivers routes "
    "maintenance targets users seeds node retired board walls processes changes"
).split()
ALL_SERIES = "/prometheus/api/v1/query?query=" + urllib.parse.quote('count({__name__=~"system_.+|node_.+"})')


def list_api_routes(seed: Server) -> list[str]:
    """Return the GET routes of the OpenAPI document with their arguments."""
    paths = json.loads(seed.get("/api/v1/openapi.json"))["paths"]
    documented = sorted(path.removeprefix("/api/v1").lstrip("/") for path, methods in paths.items() if "get" in methods)
    routes = ["/api/v1/" + path.replace("{name}", NODE) for route in documented if (path := API_ARGUMENTS.get(route, route))]
    return [route for route in routes if route not in LISTINGS]


def run_command(cluster: Cluster, command: str) -> None:
    """Run a command of `clustermonitor`."""
    address = ["--seed", f"{cluster.host}:{cluster.port}", "--data", cluster.data]
    subprocess.run([program("Seed"), *command.split(), *address], check=True, stdout=subprocess.DEVNULL)


def list_steps(cluster: Cluster, seed: Server) -> dict[str, Callable[[], object]]:
    """Return the steps by name. The first one shows how much the heap changes by itself."""
    steps: dict[str, Callable[[], object]] = {"nothing for 10 s": functools.partial(time.sleep, 10)}
    steps |= {route: functools.partial(seed.get, route) for route in LISTINGS + list_api_routes(seed) + OTHER_ROUTES}
    steps["save a board"] = functools.partial(save_board, cluster)
    steps["open the board"] = functools.partial(open_board, seed)
    # The entry exists only after the board is saved.
    steps["/api/v1/config/boards/benchmark"] = steps.pop("/api/v1/config/boards/benchmark")
    steps |= {command: functools.partial(run_command, cluster, command) for command in COMMANDS}
    steps |= {f"dashboard: {view}": functools.partial(run_command, cluster, f"dashboard frame --view {view}") for view in VIEWS}
    steps["query all series"] = functools.partial(seed.get, ALL_SERIES)
    return steps


def read_live_bytes(seed: Server, log: Path) -> int:
    """Make the startup hook collect all garbage, and return the size of the heap. The lowest reading has the fewest queued samples."""
    readings = []
    for _ in range(READINGS):
        log.write_text("")
        os.kill(seed.pid, signal.SIGWINCH)
        until("the size of the heap", lambda: log.read_text().endswith("\n"), 120, 0.3)
        readings.append(int(log.read_text()))
    return min(readings)


def measure(seed_program: str, nodes: int) -> dict[str, float]:
    """Print and return the KB per node that each step leaves behind."""
    with Cluster() as cluster:
        log = Path(cluster.dir, "heap.log")
        hook = os.path.join(BENCHMARKS, "bin", "Release", "net11.0", "Benchmarks.dll")
        cluster.seed_program = seed_program
        cluster.seed("--no-agent")  # Creates the data folder, so that the first start is not measured.
        cluster.end()
        cluster.prefix = ["env", f"DOTNET_STARTUP_HOOKS={hook}", f"BENCH_HEAP_LOG={log}"]
        seed = start_seed(cluster)
        cluster.prefix = []
        cluster.load("--light", "--nodes", str(nodes), "--metrics", str(MEAN_SERIES), "--prefix", "light")
        until(f"{nodes} nodes up", lambda: list(cluster.states().values()).count("up") == nodes, 600, 3)
        time.sleep(SETTLE_SECONDS)
        before = read_live_bytes(seed, log)
        print(f"{seed_program}: live heap of {before / 2**20:.1f} MiB with {nodes} nodes", flush=True)
        results = {}
        for name, step in list_steps(cluster, seed).items():
            step()
            after = read_live_bytes(seed, log)
            results[name] = (after - before) / 1000 / nodes
            before = after
            print(f"{results[name]:7.1f} KB per node  {name}", flush=True)
        print(f"live heap of {before / 2**20:.1f} MiB after all steps", flush=True)
        return results


def main() -> None:
    """Print the figures as they are measured."""
    publish("Seed", "Tui", "Load")
    if not BUILT and "--no-publish" not in sys.argv:
        subprocess.run(["dotnet", "build", BENCHMARKS, "-c", "Release", "-v", "q", "--nologo"], check=True, stdout=sys.stderr)
    os.environ["MONITOR_SEED_WEB_STATUS_PAGE_ENABLED"] = "on"
    nodes = option("--nodes", 250)
    if "--baseline" in sys.argv:
        measure(sys.argv[sys.argv.index("--baseline") + 1], nodes)
    results = measure(program("Seed"), nodes)
    if failed := [route for route in LISTINGS if results[route] > MAX_LISTING_KB]:
        sys.exit(f"more than {MAX_LISTING_KB} KB per node: {', '.join(failed)}")


if __name__ == "__main__":
    main()
