#!/usr/bin/env python3
"""Compare the CPU time and memory of seeds that run at the same time.

usage: bench/seed-cost.py [--nodes 100] [--warm 120] [--seconds 120] [--copies 1] [--seed PROGRAM] [--baseline PROGRAM]
                          [--programs] [--no-publish | --built Release]

One seed is idle and monitors its own host. Two others receive samples from agents, one with the system's TLS implementation and one with
the managed implementation that is used on Windows. --baseline replaces the latter with an idle and a live seed of another build. Requires a
Release build of tests/Benchmarks, whose startup hook selects the implementation.

--programs compares only the live seed with that of the baseline. The agents of the former also report the main programs of 100 that come
and go. The exit code is 1 if its CPU time is more than 10% higher.

Two seeds of one build differ by about 2%. To resolve smaller differences, --copies runs several of each kind and reports their mean with
its standard error.
"""

import contextlib
import json
import os
import statistics
import sys
import time

from boards import option, path_option
from cluster import ROOT, Cluster, cpu_seconds, free_port, private_mib, program, publish, until

HOOK = os.path.join(ROOT, "tests", "Benchmarks", "bin", "Release", "net11.0", "Benchmarks.dll")
PROGRAMS_VARIANT, MAX_PROGRAMS_RATIO = "live, with programs", 1.10


def start(cluster: Cluster, seed_program: str, nodes: int, has_programs: bool, *variables: str) -> int:
    """Start a seed and its agents, and return its process ID when all nodes are up."""
    cluster.seed_program = seed_program
    cluster.prefix = ["env", f"MONITOR_SEED_WEB_PORT={free_port()}", *variables]
    cluster.seed_process = cluster.start_seed(*(["--no-agent"] if nodes else []))
    cluster.prefix = []
    until("the seed to answer", cluster.status, 120, 1)
    if nodes:
        cluster.load("--nodes", str(nodes), *(["--programs"] if has_programs else []))
    until("all nodes to be up", lambda: list(cluster.states().values()).count("up") == max(nodes, 1), 300, 2)
    return int(cluster.seed_process.pid)


def summarize(name: str, values: list[float]) -> dict[str, float]:
    """Return the mean of the values, and its standard error if there are several."""
    error = {f"{name}_error": round(statistics.stdev(values) / len(values) ** 0.5, 2)} if len(values) > 1 else {}
    return {name: round(statistics.mean(values), 2), **error}


def main() -> None:
    """Print a JSON line for each kind of seed."""
    nodes, seconds = option("--nodes", 100), option("--seconds", 120)
    publish("Seed", "Tui", "Load")
    current, baseline = path_option("--seed", program("Seed")), path_option("--baseline", "")
    variants: dict[str, tuple[str, int, list[str]]] = {"idle": (current, 0, []), "live": (current, nodes, [])}
    if "--programs" in sys.argv:
        # The baseline starts first, so that remaining JIT compilation cannot lower the ratio.
        variants = {"live, baseline": (baseline or current, nodes, []), PROGRAMS_VARIANT: (current, nodes, [])}
    elif baseline:
        variants |= {"live, baseline": (baseline, nodes, []), "idle, baseline": (baseline, 0, [])}
    else:
        variants["live, managed TLS"] = (current, nodes, [f"DOTNET_STARTUP_HOOKS={HOOK}", "BENCH_CRYPTO=managed"])
    with contextlib.ExitStack() as stack:
        seeds: dict[int, str] = {}
        order = list(variants)
        for _ in range(option("--copies", 1)):
            for name in order:
                path, count, variables = variants[name]
                seeds[start(stack.enter_context(Cluster()), path, count, name == PROGRAMS_VARIANT, *variables)] = name

            # Garbage accumulates between collections, so the order alternates to give each kind the same mean age.
            order.reverse()
        time.sleep(option("--warm", 120))
        before = {pid: cpu_seconds(pid) for pid in seeds}

        # Memory follows the cycle of the garbage collector, so it is averaged.
        memory = dict.fromkeys(seeds, 0.0)
        started = time.monotonic()
        for _ in range(seconds):
            time.sleep(1)
            for pid in seeds:
                memory[pid] += private_mib(pid) / seconds
        elapsed = time.monotonic() - started
        cpu = {pid: (cpu_seconds(pid) - before[pid]) * 1000 / elapsed for pid in seeds}
        for name in sorted(variants):
            pids = [pid for pid in seeds if seeds[pid] == name]
            figures = summarize("cpu_ms_per_s", [cpu[pid] for pid in pids]) | summarize("private_mib", [memory[pid] for pid in pids])
            print(json.dumps({"seed": name, **figures}), flush=True)
        if PROGRAMS_VARIANT in variants:
            with_programs = sum(cpu[pid] for pid in seeds if seeds[pid] == PROGRAMS_VARIANT)
            ratio = with_programs / (sum(cpu.values()) - with_programs)
            print(json.dumps({"cpu_ratio": round(ratio, 3), "passed": ratio <= MAX_PROGRAMS_RATIO}), flush=True)
            sys.exit(ratio > MAX_PROGRAMS_RATIO)


if __name__ == "__main__":
    main()
