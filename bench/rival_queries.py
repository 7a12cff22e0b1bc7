"""Server CPU time per PromQL query: a seed beside Prometheus and VictoriaMetrics, on the same samples. Run by `rivals.py --queries`.

The seed's journal holds 38 minutes of the current hour, so a run must not cross a full hour, when the journal is compacted.
"""

import dataclasses
import http.client
import json
import os
import random
import subprocess
import sys
import time
import urllib.parse
from collections.abc import Callable

from cluster import Cluster, cpu_seconds, free_port, until

HOUR = 3600
JOURNAL_SECONDS = 38 * 60
FLEET_QUERIES = {15: ("1 h", HOUR, "5m"), 120: ("24 h", 24 * HOUR, "5m"), HOUR: ("30 d", 30 * 24 * HOUR, "1h")}  # By step.


@dataclasses.dataclass
class Server:
    """A running system under test."""

    name: str
    pid: int
    port: int
    prefix: str = ""
    headers: dict[str, str] = dataclasses.field(default_factory=dict)

    def get(self, path: str) -> bytes:
        """Send a request on a new connection."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=120)
        connection.request("GET", path, headers=self.headers)
        response = connection.getresponse()
        body = response.read()
        connection.close()
        if response.status != http.client.OK:
            raise ConnectionError(f"{self.name}: {path}: {response.status} {body[:300]!r}")
        return body

    def wait(self, path: str) -> None:
        """Wait until a request succeeds."""

        def responds() -> bool:
            try:
                self.get(path)
            except OSError:
                return False
            return True

        until(self.name, responds, 120, 0.5)

    def query(self, expression: str, start: int, end: int, step: int) -> bytes:
        """Evaluate a range query."""
        parameters = urllib.parse.urlencode({"query": expression, "start": start, "end": end, "step": step})
        return self.get(f"{self.prefix}/api/v1/query_range?{parameters}")


Request = Callable[[Server, int], bytes]


def measure(label: str, servers: list[Server], request: Request, rounds: int, min_points: int) -> None:
    """Send each round to all servers in turn, so that they share the load of the machine. An equal number of rounds is a warm-up."""
    spent = dict.fromkeys((server.name for server in servers), 0.0)
    for index in range(2 * rounds):
        for server in servers:
            before = cpu_seconds(server.pid)
            points = request(server, index).count(b"],[")
            time.sleep(0.002)  # Includes the work after the last byte.
            spent[server.name] += (cpu_seconds(server.pid) - before) * 1000 / rounds if index >= rounds else 0
            if points < min_points:
                sys.exit(f"{server.name}: {label}: only {points} points")
    ours = spent[servers[0].name]
    others = "".join(f"; {server.name} {spent[server.name]:.2f} ms ({ours / spent[server.name]:.2f}x)" for server in servers[1:])
    print(f"{label}: {ours:.2f} ms{others}", flush=True)


def compare_one_series(servers: list[Server], names: list[str], node: str, end: int) -> None:
    """Query random metrics of one node."""

    def pick(index: int) -> tuple[str, int]:
        rng = random.Random(index)
        return rng.choice(names), end - 7200 + rng.randrange(3600)

    def first(server: Server, index: int) -> bytes:
        name, start = pick(index)
        return server.query(f'{name}{{node="{node}",round!="{index}"}}', start, start + 3599, 1)

    def history(server: Server, index: int) -> bytes:
        if server is not servers[0]:
            return first(server, index)
        name, start = pick(index)
        since, to = (time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(second)) for second in (start, start + 3600))
        return server.get(f"/api/v1/nodes/{node}/history?metric={name}&since={since}&until={to}&step=1s")

    def refresh(server: Server, index: int) -> bytes:
        last = end + JOURNAL_SECONDS - 1000 + index
        return server.query(f'{names[index % 10 * 9]}{{node="{node}"}}', last - 3599, last, 1)

    for request in (first, refresh, history, first):
        measure("warm-up", servers[:1], request, 200, 3590)
        time.sleep(1)  # Lets the JIT compiler finish.
    measure("one series, 1 h, repeated", servers, refresh, 400, 3590)
    measure("one series, 1 h, first time", servers, lambda server, index: first(server, 1000 + index), 400, 3590)
    measure("one series, 1 h, history route", servers, history, 400, 3590)


def compare_fleet(servers: list[Server], nodes: int, end: int, step: int, rounds: int) -> None:
    """Query the average of each node. A distinct matcher bypasses the cache, and a refresh is one step later where the journal allows."""
    seed, victoria = servers[0], servers[-1]
    label, span, window = FLEET_QUERIES[step]
    last = (end + JOURNAL_SECONDS) // step * step

    def query(server: Server, matchers: str, stop: int) -> bytes:
        name = "MemAvailable_15s" if step == HOUR and server is victoria else "MemAvailable"
        return server.query(f"avg by (node) (avg_over_time({name}{matchers}[{window}]))", stop - span, stop, step)

    def first(server: Server, index: int) -> bytes:
        return query(server, f'{{round!="{index}"}}', last)

    def refresh(server: Server, index: int) -> bytes:
        return query(server, "", max(end, last - (2 * rounds - 1 - index) * step))

    points = nodes * (span // step - 1)
    measure("warm-up", [seed], lambda server, index: first(server, 1000 + index), 10, points)
    measure(f"fleet, {label}, first time", servers, first, rounds, points)
    measure(f"fleet, {label}, repeated", [seed, victoria], refresh, rounds, points)


def compare_fleets(servers: list[Server], nodes: int, end: int) -> None:
    """Measure all fleet queries, and compare the values of one. Prometheus 2 includes the start of a window, so it gets 1 ms less."""
    seed, prometheus, victoria = servers
    compare_fleet(servers, nodes, end, 15, 15)
    compare_fleet(servers, nodes, end, 120, 5)
    compare_fleet([seed, victoria], nodes, end, HOUR, 8)
    ours, theirs = (read_values(server, window, end) for server, window in ((seed, "5m"), (prometheus, "299s999ms")))
    difference = max(abs(a / b - 1) for a, b in zip(ours, theirs, strict=True))
    print(f"largest relative difference from Prometheus in {len(ours)} points: {difference:.0e}", flush=True)


def read_values(server: Server, window: str, end: int) -> list[float]:
    """Return the fleet's averages for an hour that spans the archive and the journal."""
    body = server.query(f"avg by (node) (avg_over_time(MemAvailable[{window}]))", end - HOUR // 2, end + HOUR // 2, 15)
    return [float(value) for series in json.loads(body)["data"]["result"] for _, value in series["values"]]


def start_peers(cluster: Cluster, find: Callable[[str], str]) -> list[Server]:
    """Start Prometheus and VictoriaMetrics. The result cache of the latter is disabled."""
    config = os.path.join(cluster.dir, "prometheus.yml")
    with open(config, "w", encoding="utf-8"):
        ports = [free_port(), free_port()]
    prometheus = cluster.start(
        find("prometheus"), f"--config.file={config}", f"--storage.tsdb.path={cluster.dir}/prometheus",
        "--web.enable-remote-write-receiver",
        "--storage.tsdb.min-block-duration=24h", "--storage.tsdb.max-block-duration=24h", f"--web.listen-address=127.0.0.1:{ports[0]}",
    )  # fmt: skip
    victoria = cluster.start(
        find("victoria-metrics"), f"-storageDataPath={cluster.dir}/victoria", "-retentionPeriod=1y", "-search.disableCache",
        "-search.latencyOffset=0s", f"-httpListenAddr=127.0.0.1:{ports[1]}",
    )  # fmt: skip
    servers = [Server("Prometheus", prometheus.pid, ports[0]), Server("VictoriaMetrics", victoria.pid, ports[1])]
    for server, path in zip(servers, ("/-/ready", "/health"), strict=True):
        server.wait(path)
    return servers


def load(cluster: Cluster, benchmarks: str, recording: str, nodes: int, find: Callable[[str], str]) -> tuple[list[Server], str, int]:
    """Return the peers, the name of the first node and the end of the archive, after loading the samples into all systems."""
    cluster.seed("--no-agent")
    cluster.load("--nodes", str(nodes))
    until(f"{nodes} nodes up", lambda: list(cluster.states().values()).count("up") == nodes, 120, 1)
    fleet = sorted((node["name"], node["id"]) for node in cluster.status()["nodes"])
    cluster.end()
    peers = start_peers(cluster, find)
    end = int(time.time()) // 3600 * 3600
    database = os.path.join(cluster.data, "seed", "journal.db")
    urls = [f"http://127.0.0.1:{server.port}/api/v1/write" for server in peers]
    block_seconds = sys.argv[sys.argv.index("--block") + 1] if "--block" in sys.argv else "10"
    command = [benchmarks, "query-fleet", recording, database, f"{end}000", block_seconds, *urls]
    subprocess.run([*command, *(f"{i}={name}" for name, i in fleet)], check=True)
    peers[1].get("/internal/force_flush")
    peers[1].get("/internal/force_merge")
    return peers, fleet[0][0], end


def start_seed(cluster: Cluster) -> Server:
    """Start the seed with its web server."""
    port = free_port()
    os.environ["MONITOR_SEED_WEB_PORT"] = str(port)
    process = cluster.seed("--no-agent")
    seed = Server("ClusterMonitor", process.pid, port, "/prometheus", {"Authorization": f"Bearer {cluster.api_token()}"})
    seed.wait("/prometheus/api/v1/labels")
    return seed


def read_metric_names(recording: str) -> list[str]:
    """Return the metrics of a recording. A seed stores the top processes as a table, not as metrics."""
    with open(recording, encoding="utf-8") as file:
        return [column.split(":")[0] for column in file.readline().strip().split(",")[1:] if not column.startswith("top")]


def run(benchmarks: str, recording: str, nodes: int, find: Callable[[str, str], str]) -> None:
    """Print the figures. `find` returns the path of a program, and may unpack it into a folder."""
    with Cluster() as cluster:
        peers, node, end = load(cluster, benchmarks, recording, nodes, lambda name: find(cluster.dir, name))
        servers = [start_seed(cluster), *peers]
        compare_one_series(servers, read_metric_names(recording), node, end)
        compare_fleets(servers, nodes, end)
