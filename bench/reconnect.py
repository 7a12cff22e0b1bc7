#!/usr/bin/env python3
"""A seed restarts (kill -9) under many agents: how long until it has a live sample of each.

usage: bench/reconnect.py [--nodes 1000] [--metrics 120] [--rounds 3] [--limit 60] [--profile] [--no-publish]
The agents live in one process beside the seed's (tests/Load), each with an actor system, a key exchange and a link of its own, so on the same
cores: what agents on machines of their own would do there is part of the time. Counted from the start of the new seed process.
"""
import json
import os
import sys
import time
from datetime import datetime

from cluster import Cluster, cpu_seconds, percentile, publish, rss_mib, until
from shares import shares


def option(name, default):
    return int(sys.argv[sys.argv.index(name) + 1]) if name in sys.argv else default


def ms(text):
    return datetime.fromisoformat(text.replace("Z", "+00:00")).timestamp() if text else 0


def heard(cluster, since, limit):
    """How many nodes the seed has a sample of that was taken after an instant, as it goes: one program looks, so that looking costs little."""
    while time.time() - since < limit:
        feed = cluster.start_feed()
        try:
            for line in feed.stdout:
                yield sum(1 for n in json.loads(line)["nodes"] if ms(n["last_sample"]) > since)
                if time.time() - since > limit:
                    break
        finally:
            feed.kill()
            feed.wait()


def restart(cluster, nodes, load, limit):
    cluster.seed_process.kill()
    cluster.seed_process.wait()
    began, load_cpu = time.time(), cpu_seconds(load.pid)
    cluster.seed_process = cluster.start_seed("--no-agent")
    seen, halfway = 0, None
    for seen in heard(cluster, began, limit):
        halfway = halfway or (round(time.time() - began, 1) if seen * 2 >= nodes else None)
        if seen >= nodes:
            break
    took = time.time() - began
    events = [ms(e["time"]) - began for e in cluster.events() if e["to"] == "up" and ms(e["time"]) > began]
    return {"all_heard_s": round(took, 1) if seen >= nodes else None, "heard": seen, "half_heard_s": halfway,
            "up_p50_s": round(percentile(events, 50), 1) if events else None, "up_last_s": round(max(events), 1) if events else None,
            "seed_cpu_s": round(cpu_seconds(cluster.seed_process.pid), 1), "load_cpu_s": round(cpu_seconds(load.pid) - load_cpu, 1),
            "seed_rss_mib": round(rss_mib(cluster.seed_process.pid))}


def main():
    nodes, metrics, rounds = option("--nodes", 1000), option("--metrics", 120), option("--rounds", 3)
    publish("Seed", "Tui", "Load")
    with Cluster() as c:
        c.seed("--no-agent")
        load = c.load("--nodes", str(nodes), "--metrics", str(metrics))
        until("%d nodes up" % nodes, lambda: list(c.states().values()).count("up") == nodes, 300, 2)
        time.sleep(10)
        for n in range(rounds):
            report = {"round": n + 1, "nodes": nodes}
            with shares(lambda: {"seed": [c.seed_process.pid], "load": [load.pid]}, report):
                report.update(restart(c, nodes, load, option("--limit", 60)), load_average=os.getloadavg()[0])
            print(json.dumps(report), flush=True)
            until("%d nodes up" % nodes, lambda: list(c.states().values()).count("up") == nodes, 120, 2)
            time.sleep(10)


main()
