#!/usr/bin/env python3
"""What an agent costs the machine that it watches, beside other builds of it and the agents of others, all in one run.

usage: bench/agent-cost.py [--seconds 60] [--processes 0] [--large 0] [--programs 0] [--users 0] [--containers 0]
                           [--beside PROGRAM]… [--baseline PROGRAM] [--no-publish | --built Release]

--processes N   starts so many idle processes first
--large N       starts N large processes whose memory changes every second, and five small ones that use more CPU time
--programs N    keeps N programs running, each of which is replaced by one with a new name after 10 to 120 s
--users N       runs those programs as N people; needs root
--containers N  measures once more with so many idle containers of Podman; needs root. A second agent sees no control groups: the difference
                between the two is the cost of the containers without that of their processes
--beside        another build of NodeAgent, such as that of the commit before a change
--baseline      like --beside, and prints how much more CPU time and memory the agent uses. The exit code is 1 if either grows by more than
                5%, 10% with programs, or 15% with containers
"""
import json
import os
import sqlite3
import statistics
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor, wait
from typing import Any

from cluster import ROOT, Cluster, cpu_seconds, private_mib, program, publish, until
from idle import measure, option, others

SETTLED = 75  # seconds: a container is measured when it has lived for a minute
MAX_IDLE_GROWTH, MAX_PROGRAM_GROWTH, MAX_CONTAINER_GROWTH = 0.05, 0.10, 0.15
ENGINE = os.path.join(ROOT, ".ci", "container-engine")
BUSY = """import time
while True:
    end = time.process_time() + 0.02
    while time.process_time() < end: pass
    time.sleep(0.9)"""
LARGE = """import mmap, random, time
memory = b"x" * (300 << 20)
while True:
    with mmap.mmap(-1, random.randint(1, 256) << 12, mmap.MAP_PRIVATE | mmap.MAP_POPULATE): time.sleep(1)"""
PROGRAMS = """import itertools, os, random, sys, time
parent = os.getpid()
for number in itertools.count():
    if number >= int(sys.argv[1]): os.wait()
    if os.fork() == 0:
        if users := int(sys.argv[2]): os.setuid(52000 + number % users)
        os.execvp("perl", [f"job-{number}", "-e", sys.argv[3], str(parent), str(int(2 ** random.uniform(20, 26))),
                           str(random.randint(10, 120)), str(300_000 if number % 20 == 0 else 0)])"""
JOB = """($parent, $bytes, $seconds, $steps) = @ARGV; $0 = (split /\\0/, `cat /proc/$$/cmdline`)[0]; $memory = "x"; $memory x= $bytes;
while ($seconds-- && getppid == $parent) { $sum += $_ for 1 .. $steps; sleep 1 }"""


def report_archive(c: Cluster, agents: dict[str, subprocess.Popen[bytes]]) -> None:
    """Stops the agents, compacts their samples and prints the size of each agent's raw archive rows."""
    ids = {node["name"]: node["id"] for node in c.status()["nodes"]}
    for process in (*agents.values(), c.seed_process):
        process.terminate()
        process.wait()
    config = os.path.join(c.dir, "compact.conf")
    with open(config, "w") as f:
        f.write("monitor.seed.history { compact-every = 1s, compact-after = 0s }\n")
    c.seed("--no-agent", "--config", config)
    database = sqlite3.connect(os.path.join(c.data, "seed", "journal.db"))
    query = "SELECT sum(length(data)) FROM history_row WHERE node_id = ? AND tier <= 1"
    for number, name in enumerate(agents):
        size = until("the compaction", lambda: database.execute(query, (ids["a%d" % number],)).fetchone()[0])
        print(json.dumps({"program": name, "archive_bytes": size}), flush=True)


def measure_growth(measured: dict[str, Any], seconds: int, limit: float) -> bool:
    """Measures all programs, and returns whether the agent's growth over the baseline, if there is one, is within the limit."""
    if "baseline" not in measured:
        measure(measured, seconds)
        return True
    pids = measured["agent"][0], measured["baseline"][0]
    before = [cpu_seconds(pid) for pid in pids]
    with ThreadPoolExecutor(1) as pool:
        measurement = pool.submit(measure, measured, seconds)
        # The heap grows and shrinks with each garbage collection, so a single reading would be arbitrary.
        samples = [[private_mib(pid) for pid in pids]]
        while wait([measurement], timeout=1).not_done:
            samples.append([private_mib(pid) for pid in pids])
        measurement.result()
    cpu, baseline_cpu = (cpu_seconds(pid) - start for pid, start in zip(pids, before, strict=True))
    memory, baseline_memory = (statistics.mean(column) for column in zip(*samples, strict=True))
    growth = {"cpu_growth": cpu / baseline_cpu - 1, "memory_growth": memory / baseline_memory - 1}
    passed = max(growth.values()) <= limit
    print(json.dumps({**{name: round(value, 3) for name, value in growth.items()}, "limit": limit, "passed": passed}), flush=True)
    return passed


def main():
    seconds, containers = option("--seconds", 60), option("--containers", 0)
    publish("Seed", "NodeAgent", "Tui")
    with Cluster() as c:
        for _ in range(option("--processes", 0)):
            c.start("sleep", "infinity")
        if large := option("--large", 0):
            for script in [BUSY] * 5 + [LARGE] * large:
                c.start(sys.executable, "-c", script)
        if programs := option("--programs", 0):
            c.start(sys.executable, "-c", PROGRAMS, str(programs), str(option("--users", 0)), JOB)
        c.seed("--no-agent")
        # With containers, each agent gets a private /run, in which it finds the API socket of the engine.
        run = os.path.join(c.dir, "run")
        os.makedirs(os.path.join(run, "podman"))
        with_engine = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /run && exec "$@"', run] if containers else []
        agents = {"agent": (program("NodeAgent"), with_engine)}
        agents.update({path: (path, with_engine) for flag, path in zip(sys.argv, sys.argv[1:]) if flag == "--beside"})
        if "--baseline" in sys.argv:
            agents["baseline"] = sys.argv[sys.argv.index("--baseline") + 1], with_engine
        if containers:
            agents["agent without control groups"] = program("NodeAgent"), ["unshare", "--mount", "sh", "-c", 'mount -t tmpfs none /sys/fs/cgroup && exec "$@"', "sh"]
        measured = dict(others(c))
        processes = {}
        for number, (name, (path, prefix)) in enumerate(agents.items()):
            process = c.start(path, "--seed", "%s:%d" % (c.host, c.port), "--data", c.data, "--name", "a%d" % number, prefix=prefix)
            processes[name] = process
            measured[name] = process.pid, path, lambda: 0
        until("the agents to be up", lambda: list(c.states().values()).count("up") == len(agents))
        time.sleep(SETTLED)
        passed = measure_growth(measured, seconds, MAX_PROGRAM_GROWTH if programs else MAX_IDLE_GROWTH)
        if not containers:
            report_archive(c, processes)
            return passed
        folder = os.path.join(c.dir, "engine")
        engine = subprocess.run([ENGINE, "start", folder], check=True, capture_output=True, text=True).stdout.split()
        try:
            for number in range(containers):
                subprocess.run([*engine, "run", "--detach", "--network", "none", "--ulimit", "nofile=1024:1024", "--ulimit", "nproc=1000:1000",
                                "--name", "c%d" % number, "tiny:1", "/bin/sleep", "3600"], check=True, stdout=subprocess.DEVNULL)
            c.start(*engine, "system", "service", "--time", "0", f"unix://{run}/podman/podman.sock")
            time.sleep(2 * SETTLED)
            print("with %d containers, of which %d have columns:" % (containers, c.tui("metric", "top", "container.cpu.time", "--since", "10s", "-k", "1000").stdout.count("a0")))
            return measure_growth(measured, seconds, MAX_CONTAINER_GROWTH) and passed
        finally:
            # The engine's folder cannot be removed while its API service is running.
            c.end()
            subprocess.run([ENGINE, "stop", folder], check=True)


sys.exit(0 if main() else 1)
