#!/usr/bin/env python3
"""What an agent costs the machine that it watches, beside other builds of it and the agents of others, all in one run.

usage: bench/agent-cost.py [--seconds 60] [--processes 0] [--containers 0] [--beside PROGRAM]… [--no-publish]

--processes N   starts so many idle processes first
--containers N  measures once more with so many idle containers of Podman; needs root. A second agent sees no control groups: the difference
                between the two is the cost of the containers without that of their processes
--beside        another build of NodeAgent, such as that of the commit before a change
"""
import os
import subprocess
import sys
import time

from cluster import ROOT, Cluster, program, publish, until
from idle import measure, option, others

SETTLED = 75  # seconds: a container is measured when it has lived for a minute
ENGINE = os.path.join(ROOT, ".ci", "container-engine")


def main():
    seconds, containers = option("--seconds", 60), option("--containers", 0)
    publish("Seed", "NodeAgent", "Tui")
    with Cluster() as c:
        for _ in range(option("--processes", 0)):
            c.start("sleep", "infinity")
        c.seed("--no-agent")
        agents = {"agent": (program("NodeAgent"), [])}
        agents.update({path: (path, []) for flag, path in zip(sys.argv, sys.argv[1:]) if flag == "--beside"})
        if containers:
            agents["agent without control groups"] = program("NodeAgent"), ["unshare", "--mount", "sh", "-c", 'mount -t tmpfs none /sys/fs/cgroup && exec "$@"', "sh"]
        measured = dict(others(c))
        for number, (name, (path, prefix)) in enumerate(agents.items()):
            process = c.start(path, "--seed", "%s:%d" % (c.host, c.port), "--data", c.data, "--name", "a%d" % number, prefix=prefix)
            measured[name] = process.pid, path, lambda: 0
        until("the agents to be up", lambda: list(c.states().values()).count("up") == len(agents))
        time.sleep(SETTLED)
        measure(measured, seconds)
        if not containers:
            return
        folder = os.path.join(c.dir, "engine")
        engine = subprocess.run([ENGINE, "start", folder], check=True, capture_output=True, text=True).stdout.split()
        try:
            for number in range(containers):
                subprocess.run([*engine, "run", "--detach", "--network", "none", "--ulimit", "nofile=1024:1024", "--ulimit", "nproc=1000:1000",
                                "--name", "c%d" % number, "tiny:1", "/bin/sleep", "3600"], check=True, stdout=subprocess.DEVNULL)
            time.sleep(2 * SETTLED)
            print("with %d containers, of which %d have columns:" % (containers, c.tui("top", "container.cpu.time", "--since", "10s", "-k", "1000").stdout.count("a0")))
            measure(measured, seconds)
        finally:
            subprocess.run([ENGINE, "stop", folder], check=True)


main()
