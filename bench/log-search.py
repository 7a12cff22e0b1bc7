#!/usr/bin/env python3
"""Compares a log search on real agents with `journalctl --grep` on the same journals.

Each agent has its own root directory and a helper that is started per request, as in the package. The CPU time includes the seed, the
agents, the helpers and journalctl, but not the unit that systemd creates for each helper. With --built, the helper is compiled just in
time on every start, so the goals apply only to the default, NativeAOT build. Requires root and systemd-journal-remote.

usage: bench/log-search.py [--nodes 20] [--entries 21000] [--rounds 21] [--no-publish | --built Release]
"""
import argparse
import http.client
import json
import os
import queue
import socket
import statistics
import subprocess
import threading
import time
from pathlib import Path

from cluster import Cluster, cpu_seconds, free_port, program, publish, until

JOURNALCTL = "/usr/bin/journalctl"
UNITS = [f"app-{number}.service" for number in range(20)]
MATCHES_PER_NODE = 5

# The journal sources that `agent join --allow-logs` allows.
ALLOWED_SOURCES = ["*", "kernel", "journald"]


def write_journal(path: Path, entries_per_hour: int, end: int) -> None:
    """Writes two hours of entries, of which the second hour is searched."""
    entries = []
    for index in range(2 * entries_per_hour):
        micros = int((end - 7200 + (index + 0.5) * 3600 / entries_per_hour) * 1e6)
        is_match = index * MATCHES_PER_NODE % entries_per_hour < MATCHES_PER_NODE
        entries.append(f"__REALTIME_TIMESTAMP={micros}\n__MONOTONIC_TIMESTAMP={index + 1}\n_BOOT_ID={'b' * 32}\nPRIORITY=6\n"
                       f"_TRANSPORT=stdout\n_SYSTEMD_UNIT={UNITS[index % len(UNITS)]}\n"
                       f"MESSAGE=GET /orders/{index} {'upstream timed out' if is_match else 'completed'} after {index % 997} ms\n\n")
    subprocess.run(["/lib/systemd/systemd-journal-remote", f"--output={path}", "-"], input="".join(entries).encode(),
                   capture_output=True, check=True)


def wait_for_cpu(process: subprocess.Popen[bytes]) -> float:
    """Returns the CPU seconds of a process and its children."""
    _, process.returncode, usage = os.wait4(process.pid, 0)
    return usage.ru_utime + usage.ru_stime


def serve_helper(listener: socket.socket, config: Path, helper_cpu: queue.Queue[float]) -> None:
    while True:
        with listener.accept()[0] as connection:
            is_search = connection.recv(64, socket.MSG_PEEK).startswith(b"search-logs")
            helper = subprocess.Popen([program("NodeAgent"), "helper", "--config", config], stdin=connection.fileno(),
                                      stderr=subprocess.DEVNULL)
        cpu = wait_for_cpu(helper)
        if is_search:
            helper_cpu.put(cpu)


def create_root(root: Path, journal: Path, helper_cpu: queue.Queue[float]) -> Path:
    """Returns the agent's config file."""
    journals = f"var/log/journal/{'a' * 32}"
    for directory in (journals, "usr/bin", "run"):
        (root / directory).mkdir(parents=True)
    (root / journals / "system.journal").hardlink_to(journal)
    for path in (JOURNALCTL, "/proc", "/sys"):
        (root / path[1:]).symlink_to(path)
    config = root / "agent.conf"
    config.write_text(f'monitor.agent {{ root = "{root}", helper = off, metrics-socket = "", jobs-socket = "", '
                      f"actions.log = {json.dumps(ALLOWED_SOURCES)} }}")
    listener = socket.create_server(str(root / "run/clustermonitor-helper"), family=socket.AF_UNIX)
    threading.Thread(target=serve_helper, args=(listener, config, helper_cpu), daemon=True).start()
    return config


def run_journalctl(roots: list[Path], end: int) -> float:
    processes = [subprocess.Popen([JOURNALCTL, f"--root={root}", "--quiet", "--reverse", "--lines=200", f"--since=@{end - 3600}",
                                   "--case-sensitive=false", "--grep=timed out"], stdout=subprocess.PIPE) for root in roots]
    if any(not process.stdout or len(process.stdout.readlines()) != MATCHES_PER_NODE for process in processes):
        raise RuntimeError("journalctl returned an unexpected number of lines")
    return sum(map(wait_for_cpu, processes))


def search(port: int, token: str, end: int, node_count: int) -> None:
    connection = http.client.HTTPConnection("127.0.0.1", port)
    since = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(end - 3600))
    connection.request("GET", f"/api/v1/logs?text=timed+out&limit=2000&since={since}", headers={"Authorization": f"Bearer {token}"})
    results = json.load(connection.getresponse())
    connection.close()
    if len(results.get("lines", [])) != node_count * MATCHES_PER_NODE or results["warnings"]:
        raise RuntimeError(f"incomplete results: {results}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=int, default=20)
    parser.add_argument("--entries", type=int, default=21_000, help="journal entries per node and hour")
    parser.add_argument("--rounds", type=int, default=21)
    parser.add_argument("--built")
    parser.add_argument("--no-publish", action="store_true")
    options = parser.parse_args()
    publish("Seed", "NodeAgent", "Tui")
    with Cluster() as cluster:
        folder, port, end = Path(cluster.dir), free_port(), int(time.time())
        write_journal(folder / "source.journal", options.entries, end)
        (folder / "seed.conf").write_text(f"monitor.seed.web.port = {port}")
        cluster.seed("--no-agent", "--config", folder / "seed.conf")
        token = subprocess.check_output([program("Seed"), "web", "token", "bench", "--role", "operator", "--data", cluster.data], text=True)
        helper_cpu: queue.Queue[float] = queue.Queue()
        roots = [folder / f"node-{number}" for number in range(options.nodes)]
        for root in roots:
            cluster.agent(root.name, "--config", create_root(root, folder / "source.journal", helper_cpu))
        until("all agents to be up", lambda: list(cluster.states().values()).count("up") == len(roots), timeout=180, every=1)

        rounds = []
        for _ in range(options.rounds + 1):
            start, cpu_before = time.monotonic(), sum(cpu_seconds(process.pid) for process in cluster.started)
            search(port, token.strip(), end, len(roots))
            elapsed, services = time.monotonic() - start, sum(cpu_seconds(process.pid) for process in cluster.started) - cpu_before
            helpers = sum(helper_cpu.get(timeout=30) for _ in roots)
            rounds.append((elapsed, services, helpers, run_journalctl(roots, end)))

    elapsed, services, helpers, journalctl = map(statistics.median, zip(*rounds[1:], strict=True))
    total = services + helpers
    print(f"{len(roots)} nodes, {options.entries} entries per node and hour, median of {options.rounds} rounds")
    print(f"search time: {elapsed:.2f} s, first search {rounds[0][0]:.2f} s (goal: under 2 s)")
    print(f"search CPU: {total:.3f} s (helpers with journalctl {helpers:.3f} s, seed and agents {services:.3f} s)")
    print(f"journalctl --grep CPU: {journalctl:.3f} s, ratio {total / journalctl:.2f} (goal: at most 1.5)")


if __name__ == "__main__":
    main()
