#!/usr/bin/env python3
"""Measure the memory that a seed needs to compact a node with 4,200 Kubernetes series, of which 200 are replaced per minute.

usage: sudo bench/compaction.py [--limit MIB] [--hours 1] [--steady] [--no-publish | --built Release]

The seed is restarted for each hour, and adds it to the archive of the previous ones. --limit runs it in a control group, and --steady
disables the churn. The exit code is 1 if an hour is not archived completely or the seed logs an error.
"""

import contextlib
import json
import os
import sqlite3
import subprocess
import sys
import time

from boards import BENCHMARKS, option
from cluster import BUILT, Cluster, cpu_seconds, private_mib, publish, until
from memory_limit import control_group, start_limited_seed

HOUR = 3600
RAW_DETAIL_TIER = 1


def read_number(cluster: Cluster, sql: str) -> int:
    """Run a scalar query on the seed's database."""
    with contextlib.closing(sqlite3.connect(f"file:{cluster.data}/seed/journal.db?mode=ro", uri=True)) as database:
        return int(database.execute(sql).fetchone()[0])


def measure(cluster: Cluster, pid: int, hour_ms: int) -> dict[str, float]:
    """Sample the seed from the recovery of the node until its blocks are deleted. Compaction begins 20 s after the start."""
    until("the recovery", lambda: cluster.tui("history", "load-0001", "system.cpu.utilization", "--since", "1m").returncode == 0, 120, 1)
    if read_number(cluster, "SELECT COUNT(*) FROM snapshot WHERE persistence_id LIKE 'node-%'"):
        sys.exit("the compaction began before the measurement; try again on a less busy machine")
    cpu = cpu_seconds(pid)
    memory = [private_mib(pid)]

    def is_compacted() -> bool:
        for _ in range(25):
            time.sleep(0.02)
            memory.append(private_mib(pid))
        with open(os.path.join(cluster.dir, "seed.log")) as log:
            if " ERROR " in (text := log.read()):
                sys.exit(text)
        blocks = "SELECT COUNT(*) FROM journal WHERE manifest = 'j8' AND NOT deleted"
        return read_number(cluster, blocks) == 0

    until("the compaction", is_compacted, 900, 0)
    row = f"FROM history_row WHERE tier = {RAW_DETAIL_TIER} AND start_ms = {hour_ms}"
    if (samples := read_number(cluster, f"SELECT TOTAL(samples) {row}")) != HOUR:
        sys.exit(f"{samples} of {HOUR} samples were archived")

    # The seed releases memory while it is idle, so the lowest value before the peak is the baseline.
    peak = max(memory)
    before = min(memory[: memory.index(peak) + 1])
    return {
        "before_mib": round(before),
        "peak_mib": round(peak),
        "added_mib": round(peak - before),
        "cpu_s": round(cpu_seconds(pid) - cpu, 1),
        "raw_row_kib": read_number(cluster, f"SELECT LENGTH(data) {row}") // 1024,
    }


def main() -> None:
    """Print a JSON line for each hour."""
    publish("Seed", "Tui", "Load")
    if not BUILT and "--no-publish" not in sys.argv:
        subprocess.run(["dotnet", "build", BENCHMARKS, "-c", "Release", "-v", "q", "--nologo"], check=True, stdout=sys.stderr)
    generator = os.path.join(BENCHMARKS, "bin", "Release", "net10.0", "Benchmarks")
    mode = "steady" if "--steady" in sys.argv else "churn"
    limit = option("--limit", 0)
    end = int(time.time()) // HOUR - 1
    with control_group(limit) if limit else contextlib.nullcontext("") as group, Cluster() as cluster:
        cluster.seed("--no-agent")
        cluster.load("--nodes", "1")
        until("the node to be up", lambda: "up" in cluster.states().values(), 120, 1)
        cluster.end()
        for hour in range(end - option("--hours", 1), end):
            hour_ms = hour * HOUR * 1000
            subprocess.run([generator, "churn", "deployments", mode, "hour", f"{cluster.data}/seed/journal.db", str(hour_ms)], check=True)
            pid = start_limited_seed(cluster, group, "--no-agent").pid if group else cluster.start_seed("--no-agent").pid
            print(json.dumps(measure(cluster, pid, hour_ms)), flush=True)
            cluster.end()


if __name__ == "__main__":
    main()
