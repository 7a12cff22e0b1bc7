#!/usr/bin/env python3
"""What one, two and three seeds with one PostgreSQL database carry. All are measured in the same minute, as the machine's speed varies.

usage: bench/seeds-cost.py [--each 200] [--counts 1,2,3] [--cores 0.25] [--warm 200] [--seconds 90] [--kill] [--no-publish]

--each   agents of 120 metrics for each seed
--cores  the limit of each seed while it is measured, by a control group; needs root. 0: none
--kill   at the end one seed of the last monitor is killed: blocks_again_s is the time until its nodes take blocks again
A line for each monitor. agents_per_core is its fleet divided by the processor time of its busiest seed; times_first is that divided by the
first monitor's.
"""
import contextlib
import json
import os
import re
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "faults"))
from cluster import Cluster, cpu_seconds, publish, rss_mib, until  # noqa: E402
from play import option  # noqa: E402
from seeds import Store  # noqa: E402
from truth import fields, iso  # noqa: E402

EACH, CORES = option("--each", 200), option("--cores", 0.25)
UNIX_EPOCH = 62135596800  # seconds since the year 1, from which the journal counts


class Limit:
    """Holds a process to a share of each second, in version 1 or 2 of control groups.

    It also lets the agents go first. On machines of their own they all send at the same moment, and a seed wakes once for many.
    """

    def __init__(self, pid):
        is_old = os.path.isdir("/sys/fs/cgroup/cpu")
        self.root, self.pid = "/sys/fs/cgroup/cpu" if is_old else "/sys/fs/cgroup", pid
        self.group = "%s/clustermonitor-bench-%d" % (self.root, pid)
        os.mkdir(self.group)
        quota = int(CORES * 1e6)
        for name, value in [("cpu.cfs_period_us", 1000000), ("cpu.cfs_quota_us", quota)] if is_old else [("cpu.max", "%d 1000000" % quota)]:
            write(self.group, name, value)
        write(self.group, *(("cpu.shares", 2) if is_old else ("cpu.weight", 1)))
        write(self.group, "cgroup.procs", pid)

    def end(self):
        write(self.root, "cgroup.procs", self.pid)
        os.rmdir(self.group)


def write(folder, name, value):
    with open(os.path.join(folder, name), "w") as f:
        f.write(str(value))


def sockets():
    """Of each connection on this machine: its process, own and other address, and bytes sent."""
    told = subprocess.run(["ss", "-tinpHO"], capture_output=True, text=True, check=True).stdout.replace("[::ffff:", "").replace("]:", ":")
    for line in told.splitlines():
        pid, sent = re.search(r"pid=(\d+)", line), re.search(r"bytes_sent:(\d+)", line)
        if pid and sent:
            yield int(pid[1]), *line.split()[3:5], int(sent[1])


def traffic(pids):
    """Bytes so far between each two seeds, both ways together; and the number of other links of each seed."""
    ends = {(own, other): (pid, sent) for pid, own, other, sent in sockets()}
    between, links = {}, dict.fromkeys(pids, 0)
    for (own, other), (pid, sent) in ends.items():
        peer = ends.get((other, own), (0, 0))[0]
        if pid in pids and peer in pids:
            between[frozenset((pid, peer))] = between.get(frozenset((pid, peer)), 0) + sent
        elif pid in pids:
            links[pid] += 1
    return between, list(links.values())


def database_seconds(store):
    first = open(store.postgres.folder + "/data/postmaster.pid").readline().strip()
    with open("/proc/%s/stat" % first) as f:
        ended = sum(map(int, f.read().split()[15:17])) / os.sysconf("SC_CLK_TCK")
    return ended + sum(cpu_seconds(int(pid)) for pid in open("/proc/%s/task/%s/children" % (first, first)).read().split())


def measure(store, nodes, seconds):
    pids = [process.pid for _, process in store.seeds.values()]
    limits = [Limit(pid) for pid in pids if CORES]
    try:
        (sent, _), cpu, database, began = traffic(pids), [cpu_seconds(pid) for pid in pids], database_seconds(store), time.time()
        time.sleep(seconds)
        cores = [(cpu_seconds(pid) - before) / (time.time() - began) for pid, before in zip(pids, cpu)]
        database = (database_seconds(store) - database) / (time.time() - began)
        between, links = traffic(pids)
        most = max([(total - sent[pair]) / (time.time() - began) for pair, total in between.items()], default=0)
    finally:
        for limit in limits:
            limit.end()
    doubted = [e for e in store.events() if e["to"] != "up" and e["time"] >= iso(began)]
    return {
        "seeds": len(pids), "agents": nodes, "links": links, "cores": [round(c, 3) for c in cores], "agents_per_core": round(nodes / max(cores)),
        "rss_mib": [round(rss_mib(pid)) for pid in pids], "database_cores": round(database, 3), "kb_per_s_between_two": round(most / 1000),
        "false_states": len(doubted),
    }


def blocks_again(store):
    """Kills the last seed. Seconds until the journal has all blocks that were sealed in the 3 s after that."""
    process = list(store.seeds.values())[-1][1]
    newest = store.postgres.rows("SELECT max(ordering) FROM journal")[0][0]
    process.kill()
    killed = time.time()
    time.sleep(60)
    rows = store.postgres.rows("SELECT created, encode(message, 'hex') FROM journal WHERE manifest = 'j8' AND ordering > " + newest)
    stored = [(int(ticks) / 1e7 - UNIX_EPOCH, fields(bytes.fromhex(message))) for ticks, message in rows]
    return round(max(at for at, block in stored if not block.get(3) and fields(block[1])[5] / 1000 < killed + 3) - killed, 1)


def links(store):
    return traffic([process.pid for _, process in store.seeds.values()])[1]


def main():
    publish("Seed", "Tui", "Load")
    with contextlib.ExitStack() as stack, ThreadPoolExecutor() as threads:
        stores = [stack.enter_context(Store(int(n))) for n in option("--counts", "1,2,3").split(",")]
        for store in reversed(stores):
            for n in range(len(store.seeds)):
                store.load("--nodes", str(EACH), "--prefix", "l%d" % n, "--random-seed", str(n + 1))
            until("all nodes up", lambda: list(store.states().values()).count("up") == len(store.seeds) * EACH, 600, 5)
        seen = [[]]
        until("the agents to spread", lambda: seen.append(links(stores[-1])) or seen[-1] == seen[-2], 600, 20)
        print("links of the last monitor, every 20 s: %s" % seen[1:], file=sys.stderr, flush=True)
        time.sleep(option("--warm", 200))
        lines = list(threads.map(lambda store: measure(store, len(store.seeds) * EACH, option("--seconds", 90)), stores))
        if "--kill" in sys.argv:
            lines[-1]["blocks_again_s"] = blocks_again(stores[-1])
        for line in lines:
            print(json.dumps({**line, "times_first": round(line["agents_per_core"] / lines[0]["agents_per_core"], 2)}), flush=True)


main()
