#!/usr/bin/env python3
"""Measures how long `clustermonitor import uptime-kuma` takes for a large database whose write-ahead log is in use.

usage: bench/kuma-import.py [--monitors 2000] [--heartbeat-mib 300] [--no-publish | --built Release]

The time includes the start of the command. No agent runs, so no target is contacted. Exit code 1 if an import takes 5 s or more.
"""
import contextlib
import json
import os
import sqlite3
import subprocess
import sys
import time

from cluster import Cluster, cpu_seconds, program, publish

MAX_SECONDS = 5.0

# A monitor of Uptime Kuma 2 has about 120 columns, most of which are unused.
UNUSED_COLUMNS = ", ".join(f"unused_{i} {'DEFAULT 0' if i % 4 == 0 else ''}" for i in range(110))
SCHEMA = f"""
    PRAGMA journal_mode = WAL;
    CREATE TABLE monitor (
      id INTEGER PRIMARY KEY, name, type, url, hostname, port, keyword, interval DEFAULT 60, maxretries DEFAULT 2,
      accepted_statuscodes_json DEFAULT '["200-299"]', {UNUSED_COLUMNS});
    CREATE TABLE notification (id INTEGER PRIMARY KEY, name, config);
    CREATE TABLE monitor_notification (id INTEGER PRIMARY KEY, monitor_id, notification_id);
    CREATE TABLE heartbeat (id INTEGER PRIMARY KEY, msg);
    INSERT INTO notification VALUES (1, 'Chat', '{{"type": "slack", "slackwebhookURL": "https://chat.example/hook"}}');
"""


def option(name: str, default: int) -> int:
    return int(sys.argv[sys.argv.index(name) + 1]) if name in sys.argv else default


def fill(database: sqlite3.Connection, monitors: int) -> None:
    database.executescript(SCHEMA)
    database.executemany("INSERT INTO heartbeat (msg) VALUES (zeroblob(?))", [(1 << 20,)] * option("--heartbeat-mib", 300))
    database.commit()
    database.execute("PRAGMA wal_checkpoint(TRUNCATE)")
    database.executemany(
        "INSERT INTO monitor (name, type, url, hostname, port, keyword) VALUES (?, ?, ?, ?, 443, 'Welcome')",
        [(f"Service {i}", ("http", "keyword", "port", "ping")[i % 4], f"https://service-{i}.example/health", f"service-{i}.example")
         for i in range(monitors)])
    database.execute("INSERT INTO monitor_notification SELECT id, id, 1 FROM monitor")
    database.commit()


def main() -> int:
    publish("Seed", "Tui")
    os.environ["MONITOR_SEED_AGENT"] = "off"
    monitors = option("--monitors", 2000)
    slowest = 0.0
    with Cluster() as cluster, contextlib.closing(sqlite3.connect(path := os.path.join(cluster.dir, "kuma.db"))) as database:
        fill(database, monitors)
        seed = cluster.seed()
        for change in ("created", "unchanged"):
            start, start_cpu = time.monotonic(), cpu_seconds(seed.pid)
            report = subprocess.run(
                [program("Seed"), "--unified-cli", "import", "uptime-kuma", path, "--json",
                 "--data", cluster.data, "--seed", f"{cluster.host}:{cluster.port}"],
                stdout=subprocess.PIPE, text=True, check=True).stdout
            seconds = time.monotonic() - start
            count = sum(entry["kind"] == "checks" and entry["change"] == change for entry in map(json.loads, report.splitlines()))
            print(f"{count} checks {change} in {seconds:.2f} s ({cpu_seconds(seed.pid) - start_cpu:.2f} s of CPU time in the seed)")
            if count != monitors:
                return 1
            slowest = max(slowest, seconds)
    return 0 if slowest < MAX_SECONDS else 1


if __name__ == "__main__":
    sys.exit(main())
