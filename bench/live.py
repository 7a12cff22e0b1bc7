#!/usr/bin/env python3
"""Compare the cost of live monitoring: seeds with 10 s and 60 s blocks beside Prometheus and VictoriaMetrics, in one run.

usage: bench/live.py [--nodes 300] [--warm 120] [--seconds 180] [--baseline SEED | --prometheus-only] [--no-publish | --built Release]

Each system stores 120 series per node and second. A seed receives them and the history of programs over TLS from agents with distinct
schemas, and evaluates the default rules. The peers scrape mock targets without TLS, compression or rules. No system compacts during the
run. --baseline adds the seed program of another release, without programs. --prometheus-only runs nothing else, which is enough to compare
the speed of two machines.
"""

import asyncio
import contextlib
import json
import multiprocessing
import os
import random
import socket
import sys
import time
import urllib.parse

from boards import option
from cluster import Cluster, cpu_seconds, free_port, private_mib, publish, until
from rival_queries import Server, start_seed

SERIES = 120
COUNTERS = 60
MIN_STORED_FRACTION = 0.97
NAMES = [f'node_metric_{i // 4}{"_total" if i < COUNTERS else ""}{{device="d{i % 4}"}}' for i in range(SERIES)]


class Target(asyncio.Protocol):
    """A scrape target whose values all change between scrapes."""

    transport: asyncio.Transport

    def __init__(self) -> None:
        """Start with values of realistic magnitude."""
        self.values = [random.randrange(10**6, 10**8) for _ in NAMES]

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        """Keep the connection for the responses."""
        if isinstance(transport, asyncio.Transport):
            self.transport = transport

    def data_received(self, _: bytes) -> None:
        """Answer a request. On loopback, a request arrives in one piece."""
        steps = random.randbytes(SERIES)
        self.values = [value + steps[i] + (1 if i < COUNTERS else -128) for i, value in enumerate(self.values)]
        body = "".join(f"{name} {value}\n" for name, value in zip(NAMES, self.values, strict=True))
        header = f"HTTP/1.1 200 OK\r\nContent-Type: text/plain; version=0.0.4\r\nContent-Length: {len(body)}\r\n\r\n"
        self.transport.write((header + body).encode())


def serve(listeners: list[socket.socket]) -> None:
    """Serve the targets until the process is terminated."""
    loop = asyncio.new_event_loop()
    for listener in listeners:
        loop.run_until_complete(loop.create_server(Target, sock=listener))
    loop.run_forever()


def start_peers(cluster: Cluster, ports: list[int], prometheus_only: bool) -> list[Server]:
    """Start Prometheus and VictoriaMetrics with the same scrape configuration."""
    config = os.path.join(cluster.dir, "prometheus.yml")
    job = {"job_name": "node", "scrape_interval": "1s", "static_configs": [{"targets": [f"127.0.0.1:{port}" for port in ports]}]}
    with open(config, "w", encoding="utf-8") as file:
        json.dump({"scrape_configs": [job]}, file)
    first, second = free_port(), free_port()
    prometheus = cluster.start(
        "prometheus", f"--config.file={config}", f"--storage.tsdb.path={cluster.dir}/prometheus", f"--web.listen-address=127.0.0.1:{first}"
    )
    if prometheus_only:
        return [Server("Prometheus", prometheus.pid, first)]
    victoria = cluster.start(
        "victoria-metrics", f"-promscrape.config={config}", f"-storageDataPath={cluster.dir}/vm", f"-httpListenAddr=127.0.0.1:{second}"
    )
    return [Server("Prometheus", prometheus.pid, first), Server("VictoriaMetrics", victoria.pid, second)]


def start_fleet(cluster: Cluster, nodes: int, block_seconds: int, baseline: str = "") -> Server:
    """Start a seed and its agents, and wait until all are up."""
    os.environ["MONITOR_SEED_HISTORY_BLOCK_LENGTH"] = f"{block_seconds}s"
    cluster.seed_program = baseline or cluster.seed_program
    cluster.seed("--no-agent")
    cluster.end()
    seed = start_seed(cluster)
    seed.name = f"{'Baseline' if baseline else 'ClusterMonitor'}, {block_seconds} s blocks"
    cluster.load("--nodes", str(nodes), "--metrics", str(SERIES), *([] if baseline else ["--programs"]))
    until(f"{nodes} nodes up", lambda: list(cluster.states().values()).count("up") == nodes, 300, 2)
    return seed


def written_kib(pid: int) -> float:
    """Return the amount of data that a process has sent to the storage layer."""
    with open(f"/proc/{pid}/io", encoding="utf-8") as file:
        return next(int(line.split()[1]) for line in file if line.startswith("write_bytes:")) / 1024


def count_samples(server: Server, end: int) -> float:
    """Return the number of samples of one series per node in the minute before a time."""
    series = "node_load1" if server.prefix else NAMES[0]
    parameters = urllib.parse.urlencode({"query": f"sum(count_over_time({series}[1m]))", "time": end})
    return float(json.loads(server.get(f"{server.prefix}/api/v1/query?{parameters}"))["data"]["result"][0]["value"][1])


def measure(servers: list[Server], nodes: int, seconds: int) -> None:
    """Print a JSON line for each system, and fail if one did not store its samples."""
    before = {server.name: (cpu_seconds(server.pid), written_kib(server.pid)) for server in servers}
    time.sleep(seconds)
    cpu = {server.name: cpu_seconds(server.pid) - before[server.name][0] for server in servers}
    for server in servers:
        report = {
            "system": server.name,
            "cpu_ms_per_s": round(cpu[server.name] * 1000 / seconds, 1),
            "cpu_ratio": round(cpu[server.name] / cpu["Prometheus"], 2),
            "private_mib": round(private_mib(server.pid)),
            "written_kib_per_s": round((written_kib(server.pid) - before[server.name][1]) / seconds),
        }
        print(json.dumps(report), flush=True)
    for server in servers:
        # VictoriaMetrics hides the newest 30 seconds.
        count = count_samples(server, int(time.time()) - 40)
        if count < MIN_STORED_FRACTION * 60 * nodes:
            sys.exit(f"{server.name} stored {count:.0f} of {60 * nodes} samples")


def main() -> None:
    """Run all systems at the same time, so that they share the load of the machine."""
    nodes = option("--nodes", 300)
    prometheus_only = "--prometheus-only" in sys.argv
    block_lengths = [] if prometheus_only else [10, 60]
    if not prometheus_only:
        publish("Seed", "Tui", "Load")
    listeners = [socket.create_server(("127.0.0.1", 0)) for _ in range(nodes)]
    multiprocessing.Process(target=serve, args=(listeners,), daemon=True).start()
    with contextlib.ExitStack() as stack:
        servers = [start_fleet(stack.enter_context(Cluster()), nodes, block_seconds) for block_seconds in block_lengths]
        if "--baseline" in sys.argv:
            servers.append(start_fleet(stack.enter_context(Cluster()), nodes, 10, sys.argv[sys.argv.index("--baseline") + 1]))
        servers += start_peers(stack.enter_context(Cluster()), [listener.getsockname()[1] for listener in listeners], prometheus_only)
        time.sleep(option("--warm", 120))
        measure(servers, nodes, option("--seconds", 180))


if __name__ == "__main__":
    main()
