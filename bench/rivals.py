#!/usr/bin/env python3
"""Bytes at rest, processor time to take samples in, and latencies of queries: this history beside Prometheus and VictoriaMetrics, on the same samples, in one run.

usage: bench/rivals.py REC.csv [--nodes 20] [--seconds 7200] [--no-publish | --built Release]
       bench/rivals.py REC.csv --queries [--nodes 100] compares PromQL queries on a fleet instead (see rival_queries.py).
REC.csv: `bench/record-node.py REC.csv 7200`. The two others are those of Debian: installed ones, or else their packages are fetched and unpacked
into a temporary folder (apt-get download; nothing is installed or started as a service).
Prometheus has no way to be given the past but whole files, so its processor time is that of `promtool tsdb create-blocks-from openmetrics`.
All three are queried through their HTTP APIs by the same client, with a new connection for each request.
"""
import contextlib
import dataclasses
import glob
import gzip
import http.client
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

BENCHMARKS = os.path.join(ROOT, "tests", "Benchmarks", "bin", "Release", "net10.0", "Benchmarks")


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


def cluster_monitor(cluster: Cluster, history: str, nodes: int) -> Server:
    """Starts a seed whose nodes have the archive of the history benchmark."""
    port = free_port()
    os.environ["MONITOR_SEED_WEB_PORT"] = str(port)
    cluster.seed("--no-agent")
    cluster.load("--nodes", str(nodes))
    until("%d nodes up" % nodes, lambda: list(cluster.states().values()).count("up") == nodes, 120, 1)
    fleet = cluster.status()["nodes"]
    cluster.end()
    with contextlib.closing(sqlite3.connect(os.path.join(cluster.data, "seed", "journal.db"))) as db, db:
        db.execute("ATTACH ? AS source", (history,))
        db.execute("INSERT OR IGNORE INTO history_schema SELECT * FROM source.history_schema")
        for index, node in enumerate(fleet):
            for table, columns in (("history_row", "tier, start_ms, samples, data"), ("history_node_schema", "hash, last_ms")):
                db.execute("INSERT INTO %s SELECT ?, %s FROM source.%s WHERE node_id = ?" % (table, columns, table), (node["id"], "%08x%024d" % (index, 0)))
        start = db.execute("SELECT MIN(start_ms) FROM source.history_row WHERE tier = 1").fetchone()[0] // 1000
    token = subprocess.run([built_program("Seed"), "web", "token", "benchmark", "--data", cluster.data], check=True, capture_output=True, text=True).stdout.strip()
    seed = cluster.seed("--no-agent")
    until("the web server", lambda: ready(port, "/signin"))

    def format_path(node: int, metrics: list[str], begin: int, span: int, step: int) -> str:
        since, end = (time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(second)) for second in (begin, begin + span))
        query = urllib.parse.urlencode({"metric": metrics, "since": since, "until": end, "step": "%ds" % step}, doseq=True)
        return "/api/v1/nodes/%s/history?%s" % (fleet[node]["name"], query)

    return Server("ClusterMonitor", seed.pid, port, start, format_path, b'"points"', {"Authorization": "Bearer " + token})


@contextlib.contextmanager
def victoria(folder, recording, nodes, seconds, samples, start):
    data, port = os.path.join(folder, "vm"), free_port()
    server = subprocess.Popen([program(folder, "victoria-metrics", "victoria-metrics"), "-storageDataPath", data, "-retentionPeriod", "100y",
                               "-httpListenAddr", "127.0.0.1:%d" % port, "-influxMeasurementFieldSeparator", "_", "-influxSkipMeasurement",
                               "-search.disableCache", "-search.latencyOffset", "0s"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        until("VictoriaMetrics", lambda: ready(port, "/health"))
        text = subprocess.Popen([BENCHMARKS, "series", recording, str(nodes), str(seconds), "influx"], stdout=subprocess.PIPE)
        before = cpu_seconds(server.pid)
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=120)
        while lines := text.stdout.readlines(4 << 20):
            connection.request("POST", "/write", b"".join(lines))
            answer = connection.getresponse()
            answer.read()
            if answer.status != 204:
                sys.exit("VictoriaMetrics answered %d" % answer.status)
        get(port, "/internal/force_flush")
        cpu = cpu_seconds(server.pid) - before
        get(port, "/internal/force_merge")
        last = [0, 0]

        def settled():
            last[:] = [last[1], size(data)]
            return last[0] == last[1]

        until("its parts to be merged", settled, 300, 5)
        print("VictoriaMetrics: %.3f B a sample at rest; %.1f s of processor, %.2f M samples per second of processor" % (size(data) / samples, cpu, samples / cpu / 1e6), flush=True)
        yield Server("VictoriaMetrics", server.pid, port, start, format_promql_path, b'"values"')
    finally:
        server.kill()
        server.wait()


@contextlib.contextmanager
def prometheus(folder, recording, nodes, seconds, samples, start):
    data, port, text = os.path.join(folder, "prometheus"), free_port(), os.path.join(folder, "samples.txt")
    promtool = program(folder, "prometheus", "promtool")
    with open(text, "w") as out:
        subprocess.run([BENCHMARKS, "series", recording, str(nodes), str(seconds), "openmetrics"], stdout=out, check=True)
    before = os.times()
    subprocess.run([promtool, "tsdb", "create-blocks-from", "openmetrics", text, data], check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    after = os.times()
    os.remove(text)
    cpu = after.children_user + after.children_system - before.children_user - before.children_system
    print("Prometheus: %.3f B a sample at rest; %.1f s of processor, %.2f M samples per second of processor" % (size(data) / samples, cpu, samples / cpu / 1e6), flush=True)
    config = os.path.join(folder, "prometheus.yml")
    open(config, "w").close()
    server = subprocess.Popen([program(folder, "prometheus", "prometheus"), "--config.file", config, "--storage.tsdb.path", data, "--storage.tsdb.retention.time", "100y",
                               "--web.listen-address", "127.0.0.1:%d" % port], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        until("Prometheus", lambda: ready(port, "/-/ready"), 60)
        yield Server("Prometheus", server.pid, port, start, format_promql_path, b'"values"')
    finally:
        server.kill()
        server.wait()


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
        start = int(f.readline().split(",")[0]) // 1000
    samples = float(nodes * seconds * len(names))
    with Cluster() as cluster:
        history = os.path.join(cluster.dir, "history.db")
        subprocess.run([BENCHMARKS, "history", recording, str(nodes), str(seconds), history], check=True)
        with victoria(cluster.dir, recording, nodes, seconds, samples, start) as first, prometheus(cluster.dir, recording, nodes, seconds, samples, start) as second:
            # A seed stores the top processes as a table, not as metrics.
            compare_queries([cluster_monitor(cluster, history, nodes), first, second], [n for n in names if not n.startswith("top")], seconds, nodes)


if __name__ == "__main__":
    main()
