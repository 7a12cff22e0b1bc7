#!/usr/bin/env python3
"""From the README's first command in a fresh clone to the first picture, beside an empty program, and what the build spends its time on.

usage: bench/first-build.py
Packages come from the machine's cache. Each build has a compiler server of its own, which has compiled nothing yet.
"""
import contextlib
import glob
import json
import os
import re
import signal
import subprocess
import tempfile
import time

from cluster import ROOT, free_port
from screen import Screen


def run(*command):
    began = time.time()
    printed = subprocess.run(command, check=True, capture_output=True, text=True).stdout
    return round(time.time() - began, 1), printed


def enter(folder, name):
    os.chdir(folder)
    os.environ["SharedCompilationId"] = "%s-%d" % (name, os.getpid())
    os.mkdir(name)
    os.chdir(name)


def end_compiler():
    """Its server would stay for ten minutes."""
    for path in glob.glob("/proc/[0-9]*/cmdline"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError), open(path, errors="replace") as f:
            if "-pipename:" + os.environ["SharedCompilationId"] in f.read().split("\0"):
                os.kill(int(path.split("/")[2]), signal.SIGTERM)


def first_picture():
    began = time.time()
    screen = Screen(["./clustermonitor", "seed", "run", "--port", str(free_port())], 120, 40)
    while "nodes" not in screen.text():
        if not screen.read():
            raise SystemExit("it ended without a picture:\n" + screen.text())
    took = time.time() - began
    screen.send("q")
    while screen.read():
        pass
    os.waitpid(screen.pid, 0)
    return round(took, 1)


def main():
    os.environ["MSBUILDDISABLENODEREUSE"] = "1"
    report = {}
    with tempfile.TemporaryDirectory() as folder:
        enter(folder, "empty")
        run("dotnet", "new", "console", "--no-restore")
        report["empty_program_s"], _ = run("dotnet", "run", "-c", "Release")
        end_compiler()

        enter(folder, "picture")
        run("git", "clone", "-q", ROOT, ".")
        report["first_picture_s"] = first_picture()
        end_compiler()

        enter(folder, "build")
        run("git", "clone", "-q", ROOT, ".")
        report["build_on_one_node_s"], summary = run("dotnet", "build", "-c", "Release", "Seed", "-m:1", "-tl:off", "-clp:PerformanceSummary")
        report["of_that_the_compiler_s"] = round(int(re.search(r"(\d+) ms\s+Csc ", summary)[1]) / 1000, 1)
        end_compiler()
        os.chdir(ROOT)
    print(json.dumps(report))


main()
