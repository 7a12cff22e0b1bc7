#!/usr/bin/env python3
"""Measure what the history of 100 programs that come and go costs in storage and in the seed's memory.

usage: bench/programs.py [day] [month]

day    stores a day of one node with 120 host series, with and without the series of programs. Without them, a node has the series of
       release 0.6.0. The exit code is 1 if the archive grows by more than 10%
month  stores 30 days with one sample per minute, and compares the seed's live heap in the last week with that in the first. The exit code
       is 1 if it grows by more than 2%

Both run the production code in one process with a simulated clock, so other load on the machine does not affect the results. Requires a
Release build of tests/Benchmarks. For CPU time, see the option --programs of agent-cost.py and seed-cost.py.
"""

import json
import os
import statistics
import subprocess
import sys

from cluster import ROOT

BENCHMARKS = os.path.join(ROOT, "tests", "Benchmarks", "bin", "Release", "net11.0", "Benchmarks")
MAX_STORAGE_RATIO, MAX_HEAP_RATIO = 1.10, 1.02


def run(period: str) -> list[dict[str, int]]:
    """Return the figures that the benchmark prints."""
    output = subprocess.run([BENCHMARKS, "programs", period], check=True, stdout=subprocess.PIPE, text=True).stdout
    return [json.loads(line) for line in output.splitlines() if line.startswith("{")]


def measure_day() -> bool:
    """Print the size of each part of the archive, and return whether the total is within the limit."""
    before, after = run("day")
    for figures in before, after:
        figures["archive_bytes"] = figures["raw_bytes"] + figures["rollup_bytes"] + figures["schema_bytes"]
        print(json.dumps(figures))
    ratios = {name.replace("bytes", "ratio"): round(after[name] / before[name], 3) for name in after if name != "names"}
    passed = ratios["archive_ratio"] <= MAX_STORAGE_RATIO
    print(json.dumps({**ratios, "passed": passed}), flush=True)
    return passed


def measure_month() -> bool:
    """Print the median heap of each week, and return whether its growth is within the limit."""
    days = run("month")

    # The first two days fill the buffers and the raw retention period.
    weeks = [statistics.median(day["heap_bytes"] for day in days[first:first + 7]) for first in range(2, 30, 7)]
    ratio = weeks[-1] / weeks[0]
    passed = ratio <= MAX_HEAP_RATIO
    print(json.dumps({**days[-1], "weekly_heap_bytes": weeks, "heap_ratio": round(ratio, 3), "passed": passed}), flush=True)
    return passed


if __name__ == "__main__":
    MEASUREMENTS = {"day": measure_day, "month": measure_month}
    RESULTS = [MEASUREMENTS[name]() for name in sys.argv[1:] or MEASUREMENTS]
    sys.exit(0 if all(RESULTS) else 1)
