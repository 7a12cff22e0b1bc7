#!/usr/bin/env python3
"""Measures the seed's CPU time for `config apply`, or kills the seed during it.

usage: bench/apply.py [--kind checks] [--counts 1000,2000,10000] [--no-publish | --built Release]
       bench/apply.py --kills 6 [--topology standby|shared] [--random-seed N] [--no-publish | --built Release]

Each count is applied to a new seed without agents, and then applied again. The time includes the reload that follows the change.
With --kills, the exit code is 1 if a seed ever lists entries of two versions. The shared topology needs PostgreSQL.
"""
import collections
import copy
import json
import os
import random
import re
import subprocess
import sys
import time
from pathlib import Path

from boards import option, path_option
from cluster import Cluster, cpu_seconds, free_port, program, publish, until

sys.path.insert(0, str(Path(__file__).parent / "faults"))
from faults.seeds import Postgres  # noqa: E402

BODIES = {
    "checks": 'http = "https://shop-{index}.example/health", every = 1m, group = "version {version}", labels.team = web',
    "node-labels": 'labels {{ site = fra, version = "{version}" }}',
    "rules": "metric = system.cpu.utilization, above = 9{version}%, nodes = web-{index}",
    "receivers": 'type = webhook, url = "https://hooks.example/{index}", timeout = 1{version}s',
    "routes": "match.node = web-{index}, receivers = [], order = {version}",
    "boards": 'title = "Version {version}", panels = [{{ query = up }}]',
    "maintenance": 'days = sunday, nodes = web-{index}, reason = "version {version}"',
    "users": "role = viewer, nodes = [web-{version}]",
}
KILL_COUNT = 3000
SETTLE_SECONDS = 3


def write_file(cluster: Cluster, kind: str, count: int, version: int) -> str:
    """Write the entries, and return the path."""
    path = Path(cluster.dir, f"{kind}-{version}.conf")
    path.write_text("".join(f"{kind}.entry-{i} {{ {BODIES[kind].format(index=i, version=version)} }}\n" for i in range(count)))
    return str(path)


def apply(cluster: Cluster, path: str) -> None:
    result = cluster.tui("config", "apply", path, timeout=180)
    if result.returncode:
        sys.exit(result.stderr)


def measure(kind: str, count: int) -> list[float]:
    """Return the CPU seconds for creating the entries, for applying them again, and for changing all of them."""
    with Cluster() as cluster:
        seed = cluster.seed("--no-agent")
        # The first request loads and compiles code that every later one uses.
        apply(cluster, write_file(cluster, kind, 1, 0))
        time.sleep(SETTLE_SECONDS)
        seconds = []
        for version in 1, 1, 2:
            path = write_file(cluster, kind, count, version)
            before = cpu_seconds(seed.pid)
            apply(cluster, path)
            time.sleep(SETTLE_SECONDS)
            seconds.append(cpu_seconds(seed.pid) - before)
        return seconds


def join_second_seed(cluster: Cluster) -> Cluster:
    second = copy.copy(cluster)
    second.data, second.port = os.path.join(cluster.dir, "second"), free_port()
    words = cluster.answer("join-token", "create", "--role", "seed").split()
    options = ["--name", "second", "--data", second.data, "--host", second.host, "--port", str(second.port)]
    address, token = f"{cluster.host}:{cluster.port}", words[words.index("--token") + 1]
    subprocess.run([program("Seed"), "seed", "join", address, "--token", token, *options, "--no-run"], check=True, capture_output=True)
    cluster.start(program("Seed"), "--headless", "--no-agent", *options, log="second.log")
    until("the second seed to answer", second.status, 120, 1)
    return second


def read_version(seed: Cluster) -> int | None:
    """Return the version of all checks, or None if the seed does not answer. Exits if they differ."""
    result = seed.tui("config", "export", "checks")
    if result.returncode:
        return None
    versions = collections.Counter(re.findall(r'"version (\d+)"', result.stdout))
    if versions and list(versions.values()) != [KILL_COUNT]:
        sys.exit(f"a seed has a part of a change: {json.dumps(versions)}")
    return int(next(iter(versions), 0))


def count_running_seeds(cluster: Cluster) -> int:
    return [json.loads(line)["state"] for line in cluster.tui("seed", "list", "--json").stdout.splitlines()].count("up")


def kill_during_apply(cluster: Cluster, kills: int) -> None:
    generator = random.Random(option("--random-seed", 1))
    seed = cluster.seed("--no-agent")
    second = join_second_seed(cluster)
    began = time.monotonic()
    apply(cluster, write_file(cluster, "checks", KILL_COUNT, 1))
    duration = time.monotonic() - began
    until("the second seed to have the checks", lambda: read_version(second) == 1, 60, 1)
    for version in range(2, kills + 2):
        path = write_file(cluster, "checks", KILL_COUNT, version)
        client = cluster.start(program("Tui"), "config", "apply", path, "--seed", f"{cluster.host}:{cluster.port}", "--data", cluster.data)
        time.sleep(generator.uniform(0.4, 1.2) * duration)
        seed.kill()
        seed.wait()
        client.kill()
        survivor = read_version(second)
        seed = cluster.start_seed("--no-agent")
        # A command would otherwise fail over to the second seed.
        until("the seed to restart", lambda: count_running_seeds(cluster) == 2, 180, 1)
        restarted = read_version(cluster)
        until("the seeds to agree", lambda: read_version(second) == read_version(cluster), 60, 1)
        print(f"killed during version {version}: the second seed had {survivor}, and the first one restarted with {restarted}", flush=True)


def main() -> None:
    publish("Seed", "Tui")
    os.environ["MONITOR_SEED_WEB_ENABLED"] = "off"
    if "--kills" not in sys.argv:
        kind = path_option("--kind", "checks")
        for count in path_option("--counts", "1000,2000,10000").split(","):
            created, unchanged, changed = measure(kind, int(count))
            print(f"{count} {kind}: {created:.2f} s to create, {unchanged:.2f} s unchanged, {changed:.2f} s to change", flush=True)
        return

    with Cluster() as cluster:
        postgres = Postgres(os.path.join(cluster.dir, "postgres")) if path_option("--topology", "standby") == "shared" else None
        if postgres:
            os.environ["MONITOR_SEED_STORE"] = postgres.address
        try:
            kill_during_apply(cluster, option("--kills", 0))
        finally:
            cluster.end()
            if postgres:
                postgres.stop()


if __name__ == "__main__":
    main()
