#!/usr/bin/env python3
"""How long answers about the past take while agents stream, and how soon a restarted seed serves.

usage: bench/past.py [--nodes 1000] [--metrics 120] [--days 30] [--count 200] [--settle 60] [--keep DIR] [--no-publish]
The fleet joins and ends; then each node gets a past, a day of seconds and a month of hours, made through the seed's own compaction (`Benchmarks past`).
The fleet comes back, and one dashboard asks, one question after the other (`Load ask`), each timed from its sending to its whole answer over TLS.
The questions are asked twice: of a seed that has just started, whose code is still being compiled, and of one that has answered some.
The seed is stopped and started again under its agents, and once more without them. The agents stand for a thousand other machines, so they have the
processor only when nobody else wants it (SCHED_IDLE).
Making the past takes some minutes and 4.4 GB: --keep makes it in a folder and ends there, or measures with what an earlier run made.
"""
import json
import os
import subprocess
import sys
import time

from cluster import ROOT, Cluster, cpu_seconds, program, publish, rss_mib, until

BENCHMARKS = os.path.join(ROOT, "tests", "Benchmarks", "bin", "Release", "net10.0", "Benchmarks")


def option(name, default):
    return int(sys.argv[sys.argv.index(name) + 1]) if name in sys.argv else default


def ask(cluster, *options):
    r = subprocess.run([program("Load"), "ask", "--seed", "%s:%d" % (cluster.host, cluster.port), "--data", cluster.data, *options],
                       capture_output=True, text=True, timeout=900)
    return json.loads(r.stdout) if r.returncode == 0 else r.stderr


def end(process):
    process.terminate()
    process.wait(120)


def told(cluster, then):
    """How many nodes' aggregates tell how their node was."""
    r = cluster.tui("status", "--at", then, "--json")
    return sum(n["metrics"]["cpu"] is not None for n in json.loads(r.stdout)["nodes"]) if r.returncode == 0 else -1


def restart(cluster, seed, nodes, load=None):
    """Seconds from the start of a new seed until it answers, until all aggregates do, and until all agents, if there are any, are up."""
    # The last seconds may be with the agents only, which send them when they are back.
    then = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - 60))
    known = told(cluster, then)
    end(seed)
    t = time.time()
    seed = cluster.start_seed("--no-agent")
    until("the seed to answer", cluster.status, 60, 0.05)
    report = {"served_s": round(time.time() - t, 2), "known": known}
    until("all aggregates to tell how their nodes were", lambda: told(cluster, then) == known, 120, 0.1)
    report["aggregates_s"] = round(time.time() - t, 2)
    if load:
        until("all up again", lambda: list(cluster.states().values()).count("up") == nodes, 120, 0.1)
        report["all_up_s"] = round(time.time() - t, 2)
    return seed, report


def make(cluster, database, nodes, metrics, days):
    seed = cluster.seed("--no-agent")
    load = cluster.load("--nodes", str(nodes), "--metrics", str(metrics))
    until("%d nodes up" % nodes, lambda: list(cluster.states().values()).count("up") == nodes, 600, 2)
    end(seed)
    end(load)
    subprocess.run([BENCHMARKS, "past", database, str(days)], check=True)


def main():
    if "--help" in sys.argv:
        sys.exit(__doc__)
    nodes, metrics, days = option("--nodes", 1000), option("--metrics", 120), option("--days", 30)
    count, settle = option("--count", 200), option("--settle", 60)
    if "--no-publish" not in sys.argv:
        publish("Seed", "Tui", "Load")
        subprocess.run(["dotnet", "build", os.path.join(ROOT, "tests", "Benchmarks"), "-c", "Release", "-v", "q", "--nologo"], check=True, stdout=sys.stderr)
    keep = os.path.abspath(sys.argv[sys.argv.index("--keep") + 1]) if "--keep" in sys.argv else None
    with Cluster() as c:
        c.data = keep or c.data
        database = os.path.join(c.data, "seed", "journal.db")
        if not os.path.exists(database):
            make(c, database, nodes, metrics, days)
            if keep:
                return
        seed = c.start_seed("--no-agent")
        load = c.load("--nodes", str(nodes), "--metrics", str(metrics), prefix=("chrt", "-i", "0"))
        until("%d nodes up" % nodes, lambda: list(c.states().values()).count("up") == nodes, 600, 2)
        time.sleep(settle)
        cpu, t = cpu_seconds(seed.pid), time.time()
        time.sleep(10)
        report = {
            "nodes": nodes, "metrics": metrics, "load_average": os.getloadavg()[0], "database_gb": round(os.path.getsize(database) / 1e9, 1),
            "seed_cores_before": round((cpu_seconds(seed.pid) - cpu) / (time.time() - t), 3), "seed_rss_mib": round(rss_mib(seed.pid)),
            "ask_at_first": ask(c, "--count", str(count), "--within", "86000"),
            "ask": ask(c, "--count", str(count), "--within", "86000"),
        }
        report["seed_rss_mib_after"] = round(rss_mib(seed.pid))
        seed, report["restart"] = restart(c, seed, nodes, load)
        time.sleep(10)
        end(load)
        seed, report["restart_without_agents"] = restart(c, seed, nodes)
        print(json.dumps(report))


main()
