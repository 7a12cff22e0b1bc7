#!/usr/bin/env python3
"""Run a seed under a memory limit through a compaction, a backup and its largest queries, with an open board and a dashboard.

usage: sudo bench/memory-cap.py [--limit 256] [--nodes 50] [--cores N] [--baseline PROGRAM] [--no-publish | --built Release]

The limit, in MiB, applies to a control group without swap, like MemoryMax= of a systemd service. The nodes have a day of history. The exit
code is 1 if the seed exits, a node's state changes, or a request fails for a reason other than a query limit.

--cores restricts the seed to that many cores. --baseline runs the seed of another build instead.
"""

import contextlib
import glob
import json
import os
import sqlite3
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from boards import BENCHMARKS, open_board, option, path_option, save_board, start_fleet
from cluster import BUILT, Cluster, private_mib, program, publish, until
from memory_limit import control_group, start_limited_seed
from rival_queries import Server
from screen import Screen

CONCURRENT_QUERIES = 4
HISTORY_CLIENTS = 30
DAY = 86400

# Each query takes a size, and is limited by the samples it reads or by the points it returns.
QUERIES: dict[str, Callable[[Server, int, int], bytes]] = {
    "samples": lambda seed, end, size: seed.query(f"quantile_over_time(0.5, system_cpu_utilization_ratio[{size}s])", end, end, 1),
    "points": lambda seed, end, size: seed.query("node_load1", end - size, end, 1),
}


def find_largest(run: Callable[[int], bytes]) -> int:
    """Return the largest size that the seed accepts, within 2%."""
    accepted, refused = 1, DAY
    while refused - accepted > max(1, accepted // 50):
        size = int((accepted * refused) ** 0.5) + 1
        try:
            run(size)
            accepted = size
        except ConnectionError as error:
            if "more than" not in str(error) and "11,000" not in str(error):
                raise
            refused = size - (size == refused)
    return accepted


def count_compacted(cluster: Cluster) -> int:
    """Return the number of nodes with compacted blocks."""
    with contextlib.closing(sqlite3.connect(f"file:{cluster.data}/seed/journal.db?mode=ro", uri=True)) as database:
        return int(database.execute("SELECT COUNT(*) FROM history_node WHERE compacted_to > 0").fetchone()[0])


def run_queries(seed: Server, report: dict[str, float]) -> None:
    """Run more of the largest PromQL and history queries together than the seed accepts at once."""
    end = int(time.time()) - 60
    for name, query in QUERIES.items():
        size = report[f"{name}_query_range_s"] = find_largest(lambda size, query=query: query(seed, end, size))  # type: ignore[misc]
        began = time.monotonic()
        with ThreadPoolExecutor(2 * CONCURRENT_QUERIES) as pool:
            for future in [pool.submit(query, seed, end - index, int(size * 0.98)) for index in range(2 * CONCURRENT_QUERIES)]:
                future.result()
        report[f"{name}_queries_s"] = round(time.monotonic() - began, 1)
    history = "/api/v1/nodes/load-0001/history?since=30m&step=1s" + "&metric=system.cpu.utilization" * 64
    with ThreadPoolExecutor(HISTORY_CLIENTS) as pool:
        list(pool.map(seed.get, [history] * HISTORY_CLIENTS))


def measure(cluster: Cluster, seed: Server, nodes: int) -> dict[str, float]:
    """Keep the board and the dashboard open until the queries, the compaction and a backup have completed."""
    cluster.load("--nodes", str(nodes), "--backlog", "3600")
    until("all nodes up", lambda: list(cluster.states().values()).count("up") == nodes + 1, 120, 1)
    events = len(cluster.events())
    screen = Screen([program("Tui"), "--seed", f"{cluster.host}:{cluster.port}", "--data", cluster.data], 120, 40)
    threading.Thread(target=lambda: all(iter(screen.read, None)), daemon=True).start()
    report: dict[str, float] = {"peak_private_mib": 0, "slowest_board_s": 0}
    is_done = threading.Event()

    def watch_memory() -> None:
        while not is_done.wait(0.05):
            report["peak_private_mib"] = max(report["peak_private_mib"], round(private_mib(seed.pid)))

    def watch_board() -> None:
        while not is_done.wait(5):
            report["slowest_board_s"] = max(report["slowest_board_s"], round(open_board(seed), 1))

    with ThreadPoolExecutor() as pool:
        watchers = [pool.submit(watch_memory), pool.submit(watch_board)]
        try:
            until("the compaction to start", lambda: count_compacted(cluster) > 0, 200, 1)
            backups = set(glob.glob(f"{cluster.dir}/backups/*.backup"))
            run_queries(seed, report)
            while count_compacted(cluster) < nodes or set(glob.glob(f"{cluster.dir}/backups/*.backup")) <= backups:
                time.sleep(15)  # Compaction has a low priority and barely advances while queries saturate the CPU.
                run_queries(seed, report)
        finally:
            is_done.set()
        for watcher in watchers:
            watcher.result()
    if "load-" not in screen.text() or cluster.events()[events:]:
        sys.exit(f"monitoring was interrupted: {cluster.events()[events:]}\n{screen.text()}")
    screen.send("q")
    return report


def main() -> None:
    """Print the result as a JSON line."""
    nodes = option("--nodes", 50)
    publish("Seed", "Tui", "Load")
    if not BUILT and "--no-publish" not in sys.argv:
        subprocess.run(["dotnet", "build", BENCHMARKS, "-c", "Release", "-v", "q", "--nologo"], check=True, stdout=sys.stderr)
    with control_group(option("--limit", 256)) as group, Cluster() as cluster:
        cluster.seed_program = path_option("--baseline", cluster.seed_program)
        cluster.seed("--no-agent")
        start_fleet(cluster, nodes)
        save_board(cluster)
        cluster.end()
        generator = os.path.join(BENCHMARKS, "bin", "Release", "net11.0", "Benchmarks")
        subprocess.run([generator, "past", f"{cluster.data}/seed/journal.db", "1"], check=True, stdout=sys.stderr)
        os.environ.update(
            MONITOR_SEED_HISTORY_COMPACT_EVERY="1m",
            MONITOR_SEED_HISTORY_COMPACT_AFTER="0s",
            MONITOR_SEED_BACKUP_DIRECTORY=f"{cluster.dir}/backups",
            MONITOR_SEED_BACKUP_EVERY="1m",
        )
        seed = start_limited_seed(cluster, group, cores=option("--cores", 0))
        try:
            print(json.dumps(measure(cluster, seed, nodes)))
        finally:
            with open(os.path.join(cluster.dir, "seed.log")) as log:
                sys.stderr.writelines(line for line in log if " INFO " not in line)


if __name__ == "__main__":
    main()
