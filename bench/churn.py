#!/usr/bin/env python3
"""Compare a seed whose node has series churn with a seed under the same load without churn.

usage: bench/churn.py [--labels] [--days 30] [--hosts 20] [--rounds 3] [--no-publish | --built Release]

The node has 40 containers, of which one is replaced every 16 minutes. With --labels, it has 2,000 series, of which one gets a new label
every 15 seconds. Times are CPU times, and each figure is the median of several seed starts. The last step runs queries and a compaction for
several such hosts while the runtime is limited to 256 MiB, and fails on any error.
"""

import contextlib
import json
import os
import sqlite3
import statistics
import subprocess
import sys
import time
from collections.abc import Callable

from boards import BENCHMARKS, option
from cluster import BUILT, Cluster, cpu_seconds, free_port, private_mib, program, publish, until
from rival_queries import Server

HOUR = 3600
DAY = 24 * HOUR
REPETITIONS = 40
LIMIT_MIB = 256
WORKLOAD = "labels" if "--labels" in sys.argv else "containers"
METRIC = "worker_rss_bytes" if "--labels" in sys.argv else "container_memory_working_set"
DAYS = option("--days", 2 if "--labels" in sys.argv else 30)

# The archive ends at a full hour, and the journal covers the next half hour.
ARCHIVE_END = (int(time.time()) - HOUR // 2) // HOUR * HOUR
END = ARCHIVE_END + HOUR // 2


def generate(mode: str, *step: str) -> str:
    """Run a step of the generator, and return its output."""
    generator = os.path.join(BENCHMARKS, "bin", "Release", "net10.0", "Benchmarks")
    return subprocess.run([generator, "churn", WORKLOAD, mode, *step], check=True, stdout=subprocess.PIPE, text=True).stdout


def read_number(cluster: Cluster, sql: str) -> int:
    """Run a scalar query on the seed's database."""
    with contextlib.closing(sqlite3.connect(f"file:{cluster.data}/seed/journal.db?mode=ro", uri=True)) as database:
        return int(database.execute(sql).fetchone()[0])


def add_hosts(cluster: Cluster, mode: str, count: int, *, is_first: bool) -> None:
    """Register hosts, and give them a history."""
    cluster.seed("--no-agent")
    cluster.load("--nodes", str(count), "--prefix", "first" if is_first else "other", "--random-seed", "1" if is_first else "2")
    until(f"{count} nodes up", lambda: list(cluster.states().values()).count("up") == count, 120, 1)
    cluster.end()
    target = (f"{cluster.data}/seed/journal.db", str(ARCHIVE_END * 1000))
    if is_first:
        generate(mode, "template", *target, str(DAYS))
    generate(mode, "copy", *target)


def start_seed(cluster: Cluster) -> Server:
    """Start the seed, and wait until it has recovered the first host."""
    port = free_port()
    os.environ["MONITOR_SEED_WEB_PORT"] = str(port)
    command = [program("Seed"), "web", "token", f"benchmark-{port}", "--data", cluster.data]
    token = subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()
    seed = Server("ClusterMonitor", cluster.start_seed("--no-agent").pid, port, "/prometheus", {"Authorization": f"Bearer {token}"})
    seed.wait("/api/v1/nodes/first-0001/history?metric=system.cpu.utilization&since=1m")
    return seed


def query(seed: Server, expression: str, seconds: int, step: int, *, has_result: bool = True) -> None:
    """Run a range query, and verify that it is complete."""
    response = json.loads(seed.query(expression, END - seconds, END, step))
    points = [len(series["values"]) for series in response["data"]["result"]]
    if response.get("warnings") or (max(points, default=0) >= seconds // step - 2) != has_result:
        sys.exit(f"{expression}: unexpected response {str(response)[:300]} {response.get('warnings')}")


def request_absent_history(seed: Server) -> None:
    """Request the chart of a metric that the host never had."""
    try:
        seed.get("/api/v1/nodes/first-0001/history?metric=redis.up&since=1h")
    except ConnectionError as error:
        if "not found" in str(error):
            return
        raise
    sys.exit("an absent metric has a history")


def measure(cluster: Cluster) -> dict[str, float]:
    """Start the seed, and return its figures."""
    seed = start_seed(cluster)
    figures = {"start-up, ms": cpu_seconds(seed.pid) * 1000, "private memory after start-up, MiB": private_mib(seed.pid)}

    def record(name: str, request: Callable[[int], object], count: int = 1) -> None:
        before = cpu_seconds(seed.pid)
        for index in range(count):
            request(index)
        figures[f"{name}, ms"] = (cpu_seconds(seed.pid) - before) * 1000 / count

    names = "/prometheus/api/v1/label/__name__/values"
    record("first list of metric names", lambda _: seed.get(names))
    query(seed, f"sum({METRIC})", HOUR, 15)

    # A distinct matcher bypasses the query cache.
    record("last hour", lambda index: query(seed, f'sum({METRIC}{{run!="{index}"}})', HOUR, 15), REPETITIONS)
    record("absent metric", lambda index: query(seed, f"absent_{index}", HOUR, 15, has_result=False), REPETITIONS)
    record("absent metric in a chart", lambda _: request_absent_history(seed), REPETITIONS)
    figures["private memory after these queries, MiB"] = private_mib(seed.pid)
    record(f"first query over {DAYS} days", lambda _: query(seed, "avg_over_time(node_load1[1h])", DAYS * DAY, HOUR))
    record(f"metric names of {DAYS} days", lambda _: seed.get(f"{names}?start={END - DAYS * DAY}"))
    figures["private memory after all queries, MiB"] = private_mib(seed.pid)
    cluster.end()
    references = "SELECT hash FROM history_schema_ref WHERE node_id = 'template' AND tier = 3"
    sizes = {
        "schemas": f"SELECT SUM(LENGTH(data)) FROM history_schema WHERE hash IN ({references})",
        "rows": "SELECT SUM(LENGTH(data)) FROM history_row WHERE node_id = 'template' AND tier = 3",
    }
    return figures | {f"hourly {name} per day, KB": read_number(cluster, sql) / DAYS / 1000 for name, sql in sizes.items()}


def run_limited(cluster: Cluster, hosts: int) -> None:
    """Query and compact all hosts under the memory limit."""
    os.environ.update(
        DOTNET_GCTotalPhysicalMemory=hex(LIMIT_MIB << 20), MONITOR_SEED_HISTORY_COMPACT_EVERY="1m", MONITOR_SEED_HISTORY_COMPACT_AFTER="0s"
    )
    seed = start_seed(cluster)
    private = []

    def is_compacted() -> bool:
        private.append(private_mib(seed.pid))
        return read_number(cluster, "SELECT COUNT(*) FROM history_node") == hosts

    for _ in range(2):
        seed.get("/api/v1/boards")
        seed.get(f"/prometheus/api/v1/label/__name__/values?start={END - DAYS * DAY}")
        query(seed, f"sum({METRIC})", HOUR, 60)
        query(seed, "avg_over_time(node_load1[1h])", DAYS * DAY, HOUR)
        until("the compaction", is_compacted, 600, 0.2)
    with open(os.path.join(cluster.dir, "seed.log")) as log:
        errors = [line for line in log if " ERROR " in line or "OutOfMemory" in line]
    if errors or max(private) > LIMIT_MIB:
        sys.exit(f"failed with {max(private):.0f} MiB: {errors[:3]}")
    print(f"{hosts} hosts under {LIMIT_MIB} MiB: {max(private):.0f} MiB of private memory")


def main() -> None:
    """Print each figure without and with churn."""
    publish("Seed", "Tui", "Load")
    if not BUILT and "--no-publish" not in sys.argv:
        subprocess.run(["dotnet", "build", BENCHMARKS, "-c", "Release", "-v", "q", "--nologo"], check=True, stdout=sys.stderr)
    os.environ["MONITOR_SEED_HISTORY_COMPACT_AFTER"] = "3h"
    with Cluster() as steady, Cluster() as churning:
        add_hosts(steady, "steady", 1, is_first=True)
        add_hosts(churning, "churn", 1, is_first=True)
        rounds = [(measure(steady), measure(churning)) for _ in range(option("--rounds", 3))]
        for name in rounds[0][0]:
            base, value = (statistics.median(figures[side][name] for figures in rounds) for side in (0, 1))
            print(f"{name}: {base:.1f} without churn, {value:.1f} with churn ({value / base:.2f}x)", flush=True)
        print(f"agent heap after a day without a seed: +{int(generate('churn', 'outbox')) / 2**20:.1f} MiB", flush=True)
        if (hosts := option("--hosts", 20)) > 1:
            add_hosts(churning, "churn", hosts - 1, is_first=False)
        run_limited(churning, hosts)


if __name__ == "__main__":
    main()
