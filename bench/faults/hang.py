#!/usr/bin/env python3
"""Suspends a tenth of the agents at once, starts new agents during the outage, and then resumes the suspended ones.

usage: bench/faults/hang.py [--nodes 1000] [--topology single|standby|shared] [--no-publish | --built Release]

The exit code is 1 unless every suspended agent is reported on time, the cluster marks its member unreachable and then down, the new agents
join, and no other node has an outage. The shared topology needs PostgreSQL's programs.
"""
import copy
import json
import os
import re
import signal
import subprocess
import sys
import time
from datetime import datetime
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from cluster import Cluster, free_port, program, publish, until
from play import option
from seeds import Store

NODES: int = option("--nodes", 1000)
TOPOLOGY: str = option("--topology", "single")
HUNG = NODES // 10
NEW = 10

# With a standby, the timeout restarts when the other seed stops receiving samples. With a shared database, a seed reports an agent as
# silent only after a second.
MAX_DETECTION_SECONDS = {"single": 3.5, "standby": 6.5, "shared": 4.5}


def start_standby(cluster: Cluster) -> Cluster:
    standby = copy.copy(cluster)
    standby.data, standby.port = os.path.join(cluster.dir, "standby"), free_port()
    words = subprocess.check_output(
        [program("Seed"), "join-token", "create", "--role", "seed", "--data", cluster.data], text=True).split()
    options = ["--name", "standby", "--data", standby.data, "--host", standby.host, "--port", str(standby.port)]
    token = words[words.index("--token") + 1]
    subprocess.check_output([program("Seed"), "seed", "join", f"{cluster.host}:{cluster.port}", "--token", token, *options, "--no-run"])
    cluster.start(program("Seed"), "--headless", "--no-agent", *options, log="standby.log")
    until("the standby to answer", standby.status, 60, 1)
    return standby


def get_members(cluster: Cluster, prefix: str, state: str) -> list[dict[str, Any]]:
    """Returns the cluster members of the nodes that have the name prefix and the state."""
    # Only the table has the members. Its rows start with the name and the state of a node.
    rows = re.finditer(
        rf"^{prefix}\S* +{state} .*?\b(?P<status>[a-z]+) agent(?P<unreachable>, unreachable)?", cluster.tui("node", "list").stdout, re.M)
    return [{"status": row["status"], "reachable": not row["unreachable"]} for row in rows]


def wait_until_joined(cluster: Cluster, prefix: str, count: int) -> None:
    def have_joined() -> bool:
        members = get_members(cluster, prefix, "up")
        return len([member for member in members if member["reachable"] and member["status"] != "down"]) == count

    until(f"{count} agents named {prefix}* to join", have_joined, 400, 2)


def run(cluster: Cluster) -> bool:
    standby = start_standby(cluster) if TOPOLOGY == "standby" else None
    # An agent on the seed's host reports only to the seeds that it is given.
    seeds = ["--seed", f"{standby.host}:{standby.port}"] if standby else []
    cluster.load(*seeds, "--nodes", str(NODES - HUNG), "--prefix", "steady", "--random-seed", "1")
    hung = cluster.load(*seeds, "--nodes", str(HUNG), "--prefix", "hung", "--random-seed", "2")
    wait_until_joined(cluster, "", NODES)
    if standby:
        wait_until_joined(standby, "", NODES)

    suspended = time.time()
    hung.send_signal(signal.SIGSTOP)
    cluster.load(*seeds, "--nodes", str(NEW), "--prefix", "new", "--random-seed", "3")
    until("unreachable members", lambda: sum(not m["reachable"] for m in get_members(cluster, "hung", "unreachable")) == HUNG, 15, 2)
    wait_until_joined(cluster, "new", NEW)
    joined_seconds = time.time() - suspended
    until("nodes to go down", lambda: list(cluster.states().values()).count("down") == HUNG, 40, 2)
    until("downed members", lambda: all(m["status"] == "down" for m in get_members(cluster, "hung", "down")), 15, 2)
    resumed = time.time()
    hung.send_signal(signal.SIGCONT)
    wait_until_joined(cluster, "", NODES + NEW)
    rejoined_seconds = time.time() - resumed

    outages = [event for event in cluster.events() if event["to"] == "unreachable"]
    detected: dict[str, float] = {}
    for event in outages:
        seconds = datetime.fromisoformat(event["time"]).timestamp() - suspended
        if event["node"].startswith("hung") and seconds > 0:
            detected.setdefault(event["node"], round(seconds, 2))

    false_outages = len(outages) - len(detected)
    print(json.dumps({
        "topology": TOPOLOGY, "nodes": NODES, "reported": len(detected), "first_s": min(detected.values()),
        "last_s": max(detected.values()), "new_agents_joined_s": round(joined_seconds, 1), "rejoined_s": round(rejoined_seconds, 1),
        "false_outages": false_outages,
    }))
    return len(detected) == HUNG and max(detected.values()) <= MAX_DETECTION_SECONDS[TOPOLOGY] and false_outages == 0


def main() -> int:
    if TOPOLOGY not in MAX_DETECTION_SECONDS:
        sys.exit(f"unknown topology {TOPOLOGY}; use single, standby or shared")

    publish("Seed", "Tui", "Load")
    os.environ["MONITOR_SEED_WEB_ENABLED"] = "off"
    with Store(seeds=2) if TOPOLOGY == "shared" else Cluster() as cluster:
        if TOPOLOGY != "shared":
            cluster.seed("--no-agent")
        return 0 if run(cluster) else 1


if __name__ == "__main__":
    sys.exit(main())
