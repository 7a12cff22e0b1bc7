#!/usr/bin/env python3
"""How long seeds with one PostgreSQL database take to tell how a large fleet was at an instant.

usage: bench/fleet-at.py [--nodes 10000] [--seeds 3] [--count 20] [--keep DIR] [--no-publish]
The fleet joins a seed with SQLite, 500 at a time, and ends. Each node gets the seconds of the last full hour (`Benchmarks past`), and `Seed move`
takes all to PostgreSQL. One dashboard then asks for instants of that hour, each timed from its sending to its answer.
--keep keeps the SQLite seed's folder for the next run.
"""
import json
import os
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "faults"))
from cluster import ROOT, Cluster, program, publish, rss_mib, until  # noqa: E402
from play import option  # noqa: E402
from seeds import Store  # noqa: E402

NODES, WAVE = option("--nodes", 10000), 500
SPREAD = 300  # seconds until nodes have spread over new seeds, a hundredth of them each 5 s
BENCHMARKS = os.path.join(ROOT, "tests", "Benchmarks")


def make(cluster):
    seed = cluster.seed("--no-agent")
    for wave in range(NODES // WAVE):
        load = cluster.load("--nodes", str(WAVE), "--prefix", "w%d" % wave, "--random-seed", str(wave + 1))
        up = lambda: sum(name.startswith("w%d-" % wave) and state == "up" for name, state in cluster.states().items())  # noqa: E731
        until("wave %d" % wave, lambda: up() == WAVE, 150, 3)
        time.sleep(10)  # its first block
        load.kill()
    seed.terminate()
    seed.wait(120)
    subprocess.run([BENCHMARKS + "/bin/Release/net10.0/Benchmarks", "past", cluster.data + "/seed/journal.db", "1", "last-hour"], check=True)
    with open(cluster.data + "/hour-ends", "w") as f:
        f.write(str(int(time.time()) // 3600 * 3600))


def ask(store, ended):
    ago = int(time.time()) - ended + 600
    return json.loads(subprocess.run(
        [program("Load"), "ask", "--seed", "127.0.0.1:%d" % store.port, "--data", store.data, "--only", "fleet_at",
         "--count", str(option("--count", 20)), "--ago", str(ago), "--within", str(ago + 2400)], check=True, stdout=subprocess.PIPE).stdout)


def main():
    publish("Seed", "Tui", "Load")
    if "--no-publish" not in sys.argv:
        subprocess.run(["dotnet", "build", BENCHMARKS, "-c", "Release", "-v", "q", "--nologo"], check=True, stdout=sys.stderr)
    with Cluster() as old:
        old.data = os.path.abspath(option("--keep", old.data))
        if not os.path.exists(old.data + "/hour-ends"):
            make(old)
        ended = int(open(old.data + "/hour-ends").read())
        with Store(option("--seeds", 3), moves=old.data) as store:
            then = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(ended - 600))

            def has_numbers():
                told = store.tui("status", "--at", then, "--json")
                return told.returncode == 0 and sum(n["metrics"]["cpu"] is not None for n in json.loads(told.stdout)["nodes"]) == NODES

            until("the numbers of all nodes", has_numbers, 900, 10)
            began, spreading = time.time(), ask(store, ended)
            time.sleep(max(0, began + SPREAD - time.time()))
            report = {"while_nodes_move": spreading, "then": ask(store, ended), "whole": has_numbers()}
            print(json.dumps(report | {"rss_mib": [round(rss_mib(process.pid)) for _, process in store.seeds.values()]}))


main()
