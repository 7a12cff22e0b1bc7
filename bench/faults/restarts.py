#!/usr/bin/env python3
"""One machine is down while three seeds with one database are killed and restarted: people must get one message, and one when it is back.

usage: bench/faults/restarts.py [--logs DIR] [--no-publish | --built Release]
Other products notify again, or form no cluster, after these steps: alertmanager #4008 and #2447, icinga2 #4420, akka #17200, akka.net #3455.
Exit code 1 when something did not hold.
"""
import os
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from cluster import publish, until  # noqa: E402
from seeds import Store  # noqa: E402

NODES = 12
QUIET = 8  # seconds in which a wrong message would come


def stop(store, names, how):
    for name in names:
        process = store.seeds[name][1]
        getattr(process, how)()
        process.wait(60)


def start(store, names):
    for name in names:
        store.run_seed(name)


def check(store, step, victim, told):
    """Waits until all other nodes are up with numbers; by then, and for a while, people have been told just this."""
    began = time.time()

    def messages():
        return [(m["kind"], a["node"]) for m in store.box.got for a in m["alerts"] if a["rule"] == "node-unreachable"]

    def is_well():
        nodes = {n["name"]: n for n in (store.status() or {"nodes": []})["nodes"]}
        others = [n for name, n in nodes.items() if name != "victim" and n["state"] == "up" and n["metrics"]["cpu"] is not None]
        return len(others) == NODES and nodes.get("victim", {}).get("state") in victim and len(messages()) >= len(told)

    until("the monitor after: " + step, is_well, 120, 1)
    time.sleep(QUIET)
    until("the monitor to stay well after: " + step, is_well, 120, 1)
    if messages() != [(kind, "victim") for kind in told]:
        sys.exit("%s: people were told %s" % (step, messages()))
    print("ok  %s (%.0f s)" % (step, time.time() - began), flush=True)


def main():
    publish("Seed", "Tui", "Load", "NodeAgent")
    away = ("unreachable", "down"), ["firing"]
    with Store(3) as store:
        store.load("--nodes", str(NODES))
        victim = store.agent("victim")
        check(store, "all started", ["up"], [])
        victim.kill()
        check(store, "a machine killed", *away)
        for step, names, how in ("the singleton's seed killed", "a", "kill"), ("the oldest seed stopped", "b", "terminate"), ("two of three killed", "bc", "kill"):
            stop(store, names, how)
            check(store, step, *away)
            start(store, names)
            check(store, "started again", *away)
        stop(store, "abc", "kill")
        store.postgres.stop()
        store.postgres.start()
        start(store, "cab")
        check(store, "all seeds and the database killed, and started again", *away)
        store.agent("victim")
        check(store, "the machine is back", ["up"], ["firing", "resolved"])


main()
