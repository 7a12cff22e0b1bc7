#!/usr/bin/env python3
"""Measures the build of the agent that a seed delivers from a clone, beside the build of another commit, and compares both agents' memory.

usage: bench/agent-build.py COMMIT

Build this clone with ./clustermonitor first. The build from COMMIT runs in a temporary clone.
"""
import ctypes
import json
import os
import platform
import resource
import shutil
import subprocess
import sys
import time

from cluster import ROOT, Cluster, private_mib, rss_mib, until

ARCHITECTURE = "arm64" if platform.machine() == "aarch64" else "amd64"
BUILD_DIRECTORY = os.path.join("artifacts", "build", f"agent-{ARCHITECTURE}")
ASSEMBLIES = os.path.join(ROOT, "Seed", "bin", "Release", "net11.0")
WARM_UP_SECONDS = 90
PR_SET_CHILD_SUBREAPER = 36


def wait_for_cpu_seconds() -> float:
    """Waits for all descendants, and returns the CPU time that they have used."""
    while True:
        try:
            os.wait()
        except ChildProcessError:
            usage = resource.getrusage(resource.RUSAGE_CHILDREN)
            return usage.ru_utime + usage.ru_stime


def build(name: str, clone: str, output: str, environment: dict[str, str]) -> float:
    shutil.rmtree(os.path.join(clone, BUILD_DIRECTORY), ignore_errors=True)
    cpu_before, started = wait_for_cpu_seconds(), time.monotonic()
    script = os.path.join(clone, "packaging", "build-agent.sh")
    subprocess.run([script, ARCHITECTURE, output], env=os.environ | environment, stdout=sys.stderr, check=True)
    elapsed = time.monotonic() - started
    cpu_seconds = wait_for_cpu_seconds() - cpu_before
    print(json.dumps({"build": name, "cpu_seconds": round(cpu_seconds), "elapsed_seconds": round(elapsed)}), flush=True)
    subprocess.run(["tar", "-xf", f"agent-{ARCHITECTURE}.tar.gz"], cwd=output, check=True)
    return cpu_seconds


def compare_memory(cluster: Cluster, outputs: dict[str, str]) -> None:
    cluster.start(os.path.join(ASSEMBLIES, "Seed"), "--headless", "--no-agent", "--port", str(cluster.port), "--data", cluster.data)
    until("the seed's certificates", lambda: os.path.exists(os.path.join(cluster.data, "seed", "journal.db")), timeout=120)
    options = ["--seed", f"{cluster.host}:{cluster.port}", "--data", cluster.data]
    agents = {
        name: cluster.start(os.path.join(output, "programs", "NodeAgent", "NodeAgent"), *options, "--name", f"agent-{number}")
        for number, (name, output) in enumerate(outputs.items())
    }
    list_nodes = [os.path.join(ASSEMBLIES, "Seed"), "node", "list", "--json", *options]
    until(
        "the agents to be up",
        lambda: subprocess.run(list_nodes, capture_output=True, text=True, check=False).stdout.count('"state":"up"') == len(agents),
        timeout=120,
    )
    time.sleep(WARM_UP_SECONDS)
    for name, agent in agents.items():
        print(json.dumps({"agent": name, "private_mib": round(private_mib(agent.pid), 1), "rss_mib": round(rss_mib(agent.pid), 1)}))


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    commit = sys.argv[1]
    # MSBuild does not wait for its worker processes, so their CPU time would not be counted.
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1)
    with Cluster() as cluster:
        other = os.path.join(cluster.dir, "clone")
        outputs = {"this clone": os.path.join(cluster.dir, "current"), commit: os.path.join(cluster.dir, "baseline")}
        subprocess.run(["git", "clone", "--quiet", "--no-checkout", ROOT, other], check=True)
        subprocess.run(["git", "-C", other, "checkout", "--quiet", commit], check=True)
        # The other commit may name an older SDK.
        shutil.copy(os.path.join(ROOT, "global.json"), other)
        current = build("this clone", ROOT, outputs["this clone"], {"CompiledAssemblies": ASSEMBLIES})
        baseline = build(commit, other, outputs[commit], {})
        print(json.dumps({"cpu_ratio": round(current / baseline, 2)}), flush=True)
        compare_memory(cluster, outputs)


main()
