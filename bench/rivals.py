#!/usr/bin/env python3
"""Bytes at rest, processor time to take samples in, and latencies of queries: this history beside Prometheus and VictoriaMetrics, on the same samples, in one run.

usage: bench/rivals.py REC.csv [--nodes 20] [--seconds 7200] [--ingestion] [--no-publish | --built Release]
       bench/rivals.py REC.csv --queries [--nodes 100] [--block 10] compares PromQL queries on a fleet instead (see rival_queries.py).
REC.csv: `bench/record-node.py REC.csv 7200`. The two others are those of Debian: installed ones, or else their packages are fetched and unpacked
into a temporary folder (apt-get download; nothing is installed or started as a service).
Every system receives the samples over the network as a backlog, and only the server's processor time counts: a seed from agents over TLS, until
it has compacted them; Prometheus by remote write, until it has written blocks; VictoriaMetrics by each of two protocols, until it has flushed.
The samples are sent twice, as different nodes: to the freshly started server (cold), and again (warm).
All three are queried through their HTTP APIs by the same client, with a new connection for each request, unless --ingestion is given.
"""
import contextlib
import dataclasses
import glob
import gzip
import http.client
import json
import os
import random
import shutil
import sqlite3
import subprocess
import sys
import time
import urllib.parse
from collections.abc import Callable

import rival_queries
from cluster import BUILT, ROOT, Cluster, cpu_seconds, free_port, percentile, publish, until
from cluster import program as built_program

BENCHMARKS = os.path.join(ROOT, "tests", "Benchmarks", "bin", "Release", "net11.0", "Benchmarks")
ROUNDS = ("cold", "warm")


def option(name, default):
    return int(sys.argv[sys.argv.index(name) + 1]) if name in sys.argv else default


def program(folder, package, name):
    """The path of a program of a Debian package."""
    found = shutil.which(name)
    if not found:
        subprocess.run(["apt-get", "download", package], cwd=folder, check=True, stdout=subprocess.DEVNULL)
        subprocess.run(["dpkg", "-x", glob.glob(os.path.join(folder, package + "_*.deb"))[0], folder], check=True)
        found = os.path.join(folder, "usr", "bin", name)
    return found


def size(folder):
    return sum(os.path.getsize(os.path.join(d, f)) for d, _, files in os.walk(folder) for f in files)


def get(port, path, headers=None):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    connection.request("GET", path, headers=headers or {})
    answer = connection.getresponse()
    body = answer.read()
    connection.close()
    return answer.status, body


def ready(port, path):
    try:
        return get(port, path)[0] == 200
    except OSError:
        return False


@dataclasses.dataclass
class Server:
    """A running system under test."""

    name: str
    pid: int
    port: int
    start: int  # Unix seconds of its first sample
    format_path: Callable[[int, list[str], int, int, int], str]  # node, metrics, first second, length and step
    series_marker: bytes  # occurs once per series in a response
    headers: dict[str, str] = dataclasses.field(default_factory=dict)


def format_promql_path(node: int, metrics: list[str], begin: int, span: int, step: int) -> str:
    selector = '%s{node="n%03d"}' % (metrics[0], node) if len(metrics) == 1 else '{__name__=~"%s",node="n%03d"}' % ("|".join(metrics), node)
    return "/api/v1/query_range?" + urllib.parse.urlencode({"query": selector, "start": begin, "end": begin + span - 1, "step": step})


def compare_queries(servers: list[Server], names: list[str], seconds: int, nodes: int) -> None:
    """Sends each query to all servers in turn, so that they share the load of the machine. The first half of the rounds is a warm-up."""
    rng = random.Random(7)
    for label, count, span, step, encoding, rounds in (
            ("one metric, an hour at 1 s", 1, 3600, 1, "identity", 500),
            ("one metric, all of it at 1 min", 1, seconds, 60, "identity", 200),
            ("30 metrics, an hour at 1 s", 30, 3600, 1, "identity", 30),
            ("30 metrics, an hour at 1 s, gzip", 30, 3600, 1, "gzip", 20)):
        took: dict[str, list[float]] = {server.name: [] for server in servers}
        cpu: dict[str, float] = {}
        for round_ in range(-rounds, rounds):
            if round_ == 0:
                cpu = {server.name: cpu_seconds(server.pid) for server in servers}
            node, metrics, offset = rng.randrange(nodes), rng.sample(names, count), rng.randrange(max(1, seconds - span + 1))
            for server in rng.sample(servers, len(servers)):
                path = server.format_path(node, metrics, server.start + offset, span, step)
                t = time.perf_counter()
                status, body = get(server.port, path, {**server.headers, "Accept-Encoding": encoding})
                took[server.name].append((time.perf_counter() - t) * 1000)
                body = gzip.decompress(body) if body.startswith(b"\x1f\x8b") else body
                if status != 200 or body.count(server.series_marker) != count or body.count(b"],[") < count * (min(span, seconds) // step - 3):
                    sys.exit("%s gave an incomplete answer: %r" % (server.name, body[:300]))
        for server in servers:
            times = took[server.name][rounds:]
            print("%s: %s: median %.2f ms, p95 %.2f ms, %.2f ms of processor" % (
                server.name, label, percentile(times, 50), percentile(times, 95), (cpu_seconds(server.pid) - cpu[server.name]) * 1000 / rounds), flush=True)


def report(name: str, cpu: list[float], stored: int, samples: float, ours: list[float]) -> None:
    rates = {"%s_million_per_cpu_s" % label: round(samples / used / 1e6, 2) for label, used in zip(ROUNDS, cpu)}
    ratios = {"%s_seed_ratio" % label: round(used / seed, 2) for label, used, seed in zip(ROUNDS, cpu, ours)}
    print(json.dumps({"system": name, "bytes_per_sample": round(stored / samples / len(ROUNDS), 3), **rates, **ratios}), flush=True)


def cluster_monitor(cluster: Cluster, recording: str, nodes: int, seconds: int, start: int) -> tuple[Server, list[float]]:
    """Starts a seed, has agents deliver the recording, and returns the processor time of each round until it is in the archive."""
    port = free_port()
    os.environ["MONITOR_SEED_WEB_PORT"] = str(port)
    seed, started, cpu = cluster.seed("--no-agent"), time.monotonic(), []
    token = cluster.api_token()
    with contextlib.closing(sqlite3.connect("file:%s?mode=ro" % os.path.join(cluster.data, "seed", "journal.db"), uri=True)) as db:
        def scalar(sql: str) -> int:
            return db.execute(sql).fetchone()[0] or 0

        for number, label in enumerate(ROUNDS, 1):
            # The compactor runs after 20 s and then every minute, and it leaves a node alone for ten minutes afterward. Each round
            # therefore has its own nodes, and must deliver its backlog between two runs.
            until("a pause of the compactor", lambda: 2 < (time.monotonic() - started - 20) % 60 < 32, 60)
            before = cpu_seconds(seed.pid)
            load = cluster.load("--nodes", str(nodes), "--prefix", label, "--random-seed", str(number), "--backlog", str(seconds),
                                "--recording", recording, "--recording-start", str(start))
            delivered = "SELECT COUNT(*) FROM (SELECT 1 FROM journal GROUP BY persistence_id HAVING MAX(sequence_number) > %d)" % (seconds // 10 + 2)
            until("the backlog", lambda: scalar(delivered) >= number * nodes, 50, 1)
            load.terminate()
            until("the compaction", lambda: scalar("SELECT SUM(samples) FROM history_row WHERE tier = 1") == number * nodes * seconds
                  and scalar("SELECT COUNT(*) FROM journal WHERE deleted AND persistence_id LIKE 'node-%'") == number * nodes, 300, 1)
            cpu.append(cpu_seconds(seed.pid) - before)

    def format_path(node: int, metrics: list[str], begin: int, span: int, step: int) -> str:
        since, end = (time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(second)) for second in (begin, begin + span))
        query = urllib.parse.urlencode({"metric": metrics, "since": since, "until": end, "step": "%ds" % step}, doseq=True)
        return "/api/v1/nodes/warm-%04d/history?%s" % (node + 1, query)

    return Server("ClusterMonitor", seed.pid, port, start, format_path, b'"points"', {"Authorization": "Bearer " + token}), cpu


def post(connection: http.client.HTTPConnection, path: str, body: bytes = b"") -> None:
    connection.request("POST", path, body)
    answer = connection.getresponse()
    text = answer.read()
    if answer.status not in (200, 204):
        sys.exit("%s answered %d: %r" % (path, answer.status, text[:300]))


def send(server: subprocess.Popen, port: int, exports: list[list[str]], protocol: str, flush: str) -> list[float]:
    """Returns the processor time of each round. A request has 4 MiB (Influx) or ten seconds of all nodes (remote write)."""
    cpu = []
    for export in exports:
        before, connection = cpu_seconds(server.pid), http.client.HTTPConnection("127.0.0.1", port, timeout=120)
        with subprocess.Popen([*export, protocol], stdout=subprocess.PIPE) as exporter:
            while protocol == "influx" and (lines := exporter.stdout.readlines(4 << 20)):
                post(connection, "/write", b"".join(lines))
            while length := exporter.stdout.read(4):
                post(connection, "/api/v1/write", exporter.stdout.read(int.from_bytes(length, "little")))
        if exporter.returncode != 0:
            sys.exit("the export failed")
        post(connection, flush)
        cpu.append(cpu_seconds(server.pid) - before)
    return cpu


def victoria(cluster: Cluster, exports: list[list[str]], protocol: str, start: int) -> tuple[Server, list[float], int]:
    """Returns the running server, its processor time and its bytes at rest."""
    data, port = os.path.join(cluster.dir, protocol), free_port()
    server = cluster.start(program(cluster.dir, "victoria-metrics", "victoria-metrics"), "-storageDataPath", data, "-retentionPeriod", "100y",
                           "-httpListenAddr", "127.0.0.1:%d" % port, "-influxMeasurementFieldSeparator", "_", "-influxSkipMeasurement",
                           "-search.disableCache", "-search.latencyOffset", "0s")
    until("VictoriaMetrics", lambda: ready(port, "/health"))
    cpu = send(server, port, exports, protocol, "/internal/force_flush")
    get(port, "/internal/force_merge")
    last = [0, 0]

    def settled():
        last[:] = [last[1], size(data)]
        return last[0] == last[1]

    until("its parts to be merged", settled, 300, 5)
    return Server("VictoriaMetrics", server.pid, port, start, format_promql_path, b'"values"'), cpu, size(data)


def prometheus(cluster: Cluster, exports: list[list[str]], start: int) -> tuple[Server, list[float], int]:
    """Returns the running server, its processor time and its bytes at rest. A snapshot turns the head into a block."""
    data, port, config = os.path.join(cluster.dir, "prometheus"), free_port(), os.path.join(cluster.dir, "prometheus.yml")
    open(config, "w").close()
    server = cluster.start(program(cluster.dir, "prometheus", "prometheus"), "--config.file", config, "--storage.tsdb.path", data,
                           "--web.listen-address", "127.0.0.1:%d" % port, "--web.enable-remote-write-receiver", "--web.enable-admin-api")
    until("Prometheus", lambda: ready(port, "/-/ready"), 60)
    cpu = send(server, port, exports, "remote-write", "/api/v1/admin/tsdb/snapshot")
    return Server("Prometheus", server.pid, port, start, format_promql_path, b'"values"'), cpu, size(max(glob.glob(os.path.join(data, "snapshots", "*"))))


def main():
    recording, nodes, seconds = os.path.abspath(sys.argv[1]), option("--nodes", 20), option("--seconds", 7200)
    publish("Seed", "Tui", "Load")
    if "--no-publish" not in sys.argv and not BUILT:
        subprocess.run(["dotnet", "build", os.path.join(ROOT, "tests", "Benchmarks"), "-c", "Release", "-v", "q", "--nologo"], check=True, stdout=sys.stderr)
    if "--queries" in sys.argv:
        rival_queries.run(BENCHMARKS, recording, option("--nodes", 100), lambda folder, name: program(folder, name, name))
        return
    with open(recording) as f:
        names = [n.split(":")[0] for n in f.readline().strip().split(",")[1:]]
    samples = float(nodes * seconds * len(names))

    # A seed compacts an hour six minutes after its end.
    start = int(time.time() - 360) // 3600 * 3600 - seconds
    exports = [[BENCHMARKS, "series", recording, str(nodes), str(seconds), str(first), prefix] for first, prefix in ((start - seconds, "c"), (start, "n"))]
    with Cluster() as cluster:
        seed, ours = cluster_monitor(cluster, recording, nodes, seconds, start)
        first, *result = victoria(cluster, exports, "influx", start)
        report("VictoriaMetrics, Influx", *result, samples, ours)
        report("VictoriaMetrics, remote write", *victoria(cluster, exports, "remote-write", start)[1:], samples, ours)
        second, *result = prometheus(cluster, exports, start)
        report("Prometheus, remote write", *result, samples, ours)

        # The seed returns free pages and empties its write-ahead log a minute after a compaction.
        database = os.path.join(cluster.data, "seed", "journal.db")
        until("the seed to reclaim space", lambda: os.path.getsize(database + "-wal") < 1 << 19, 130, 1)
        report("ClusterMonitor", ours, sum(map(os.path.getsize, glob.glob(database + "*"))), samples, ours)

        if "--ingestion" not in sys.argv:
            # A seed stores the top processes as a table, not as metrics.
            compare_queries([seed, first, second], [n for n in names if not n.startswith("top")], seconds, nodes)


if __name__ == "__main__":
    main()
