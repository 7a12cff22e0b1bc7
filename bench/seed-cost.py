#!/usr/bin/env python3
"""What a seed costs while many agents stream to it.

usage: bench/seed-cost.py [--nodes 200] [--metrics 120] [--seconds 60] [--warm 20] [--profile] [--no-publish]
CPU is the kernel's clock of the seed's process; the load runs in a process for each 1,500 agents, over TLS on loopback.
--profile: where the time goes until all are up.
"""
import json
import sys
import time

from cluster import Cluster, cpu_seconds, private_mib, publish, rss_mib, until
from shares import shares

PER_LOAD = 1500  # the actors of a process share one thread


def option(name, default):
    return int(sys.argv[sys.argv.index(name) + 1]) if name in sys.argv else default


def main():
    nodes, metrics = option("--nodes", 200), option("--metrics", 120)
    seconds, warm = option("--seconds", 60), option("--warm", 20)
    publish("Seed", "Tui", "Load")
    with Cluster() as c:
        seed = c.seed("--no-agent")
        report, started = {"nodes": nodes, "metrics": metrics}, time.time()
        with shares(lambda: {"seed": [seed.pid], "load": [load.pid for load in loads]}, report):
            loads = [c.load("--nodes", str(min(PER_LOAD, nodes - first)), "--metrics", str(metrics), "--prefix", "l%d" % first, "--random-seed", str(first + 1))
                     for first in range(0, nodes, PER_LOAD)]
            until("%d nodes up" % nodes, lambda: list(c.states().values()).count("up") == nodes, 300, 2)
            report["all_up_s"] = round(time.time() - started, 1)
        time.sleep(warm)
        cpu, t, load_cpu = cpu_seconds(seed.pid), time.time(), sum(cpu_seconds(load.pid) for load in loads)
        time.sleep(seconds)
        dt = time.time() - t
        print(json.dumps({
            **report, "seconds": round(dt, 1),
            "seed_cores": round((cpu_seconds(seed.pid) - cpu) / dt, 3), "seed_rss_mib": round(rss_mib(seed.pid)),
            "seed_private_mib": round(private_mib(seed.pid)),
            "load_cores": round((sum(cpu_seconds(load.pid) for load in loads) - load_cpu) / dt, 3),
            "states": {s: list(c.states().values()).count(s) for s in set(c.states().values())},
        }))


main()
