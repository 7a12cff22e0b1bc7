#!/usr/bin/env python3
"""Bytes at rest, processor time to take samples in, and latencies of queries: this history beside Prometheus and VictoriaMetrics, on the same samples, in one run.

usage: bench/rivals.py REC.csv [--nodes 20] [--seconds 7200]
REC.csv: `bench/record-node.py REC.csv 7200`. The two others are those of Debian: installed ones, or else their packages are fetched and unpacked
into a temporary folder (apt-get download; nothing is installed or started as a service).
Prometheus has no way to be given the past but whole files, so its processor time is that of `promtool tsdb create-blocks-from openmetrics`.
"""
import glob
import http.client
import os
import random
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.parse

from cluster import ROOT, cpu_seconds, free_port, percentile, until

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


def get(port, path):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    connection.request("GET", path)
    answer = connection.getresponse()
    body = answer.read()
    connection.close()
    return answer.status, body


def ready(port, path):
    try:
        return get(port, path)[0] == 200
    except OSError:
        return False


def queries(what, port, names, start, seconds, nodes):
    """One metric of one node, as dashboards ask for it."""
    rng = random.Random(7)
    for label, span, step in (("an hour at 1 s", 3600, 1), ("all of it at 1 min", seconds, 60)):
        took = []
        for round_ in range(-5, 200):
            begin = start + rng.randrange(max(1, seconds - span + 1))
            ask = urllib.parse.urlencode({"query": '%s{node="n%03d"}' % (rng.choice(names), rng.randrange(nodes)), "start": begin, "end": begin + span - 1, "step": step})
            t = time.perf_counter()
            status, body = get(port, "/api/v1/query_range?" + ask)
            if status != 200 or b'"values"' not in body:
                sys.exit("%s gave no answer: %s" % (what, body[:300]))
            if round_ >= 0:
                took.append((time.perf_counter() - t) * 1000)
        print("%s: one metric of one node, %s: median %.1f ms, p95 %.1f ms" % (what, label, percentile(took, 50), percentile(took, 95)), flush=True)


def victoria(folder, recording, nodes, seconds, samples, names, start):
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
        queries("VictoriaMetrics", port, names, start, seconds, nodes)
    finally:
        server.kill()
        server.wait()


def prometheus(folder, recording, nodes, seconds, samples, names, start):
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
        queries("Prometheus", port, names, start, seconds, nodes)
    finally:
        server.kill()
        server.wait()


def main():
    recording, nodes, seconds = os.path.abspath(sys.argv[1]), option("--nodes", 20), option("--seconds", 7200)
    if "--no-publish" not in sys.argv:
        subprocess.run(["dotnet", "build", os.path.join(ROOT, "tests", "Benchmarks"), "-c", "Release", "-v", "q", "--nologo"], check=True, stdout=sys.stderr)
    with open(recording) as f:
        names = [n.split(":")[0] for n in f.readline().strip().split(",")[1:]]
        start = int(f.readline().split(",")[0]) // 1000
    samples = float(nodes * seconds * len(names))
    subprocess.run([BENCHMARKS, "history", recording, str(nodes), str(seconds)], check=True)
    folder = tempfile.mkdtemp(prefix="rivals-")
    try:
        victoria(folder, recording, nodes, seconds, samples, names, start)
        prometheus(folder, recording, nodes, seconds, samples, names, start)
    finally:
        shutil.rmtree(folder, ignore_errors=True)


main()
