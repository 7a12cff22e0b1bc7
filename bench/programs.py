#!/usr/bin/env python3
"""Measure what the history of 100 programs that come and go costs in storage and in the seed's memory.

usage: bench/programs.py day BASELINE | month

day    stores a day of one node with 120 host series, without people and with 20, beside the same programs in the checkout BASELINE. The
       exit code is 1 if the archive grows by more than 15% with people, or by more than 1% without
month  stores 30 days with one sample per minute, and compares the seed's live heap in the last week with that in the first. The exit code
       is 1 if it grows by more than 2%

Both run the production code in one process with a simulated clock. Use an idle machine, because raw samples expire during a slow
compaction. Requires a Release build of tests/Benchmarks, also in BASELINE. For CPU time, see --programs in agent-cost.py and seed-cost.py.
"""

import json
import os
import statistics
import subprocess
import sys

from cluster import ROOT

BENCHMARKS = os.path.join("tests", "Benchmarks", "bin", "Release", "net11.0", "Benchmarks")
MAX_RATIO_WITHOUT_PEOPLE, MAX_RATIO_WITH_PEOPLE, MAX_HEAP_RATIO = 1.01, 1.15, 1.02


def run(period: str, checkout: str = ROOT) -> list[dict[str, int]]:
    """Return the figures that the benchmark prints."""
    command = [os.path.join(checkout, BENCHMARKS), "programs", period]
    output = subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout
    return [json.loads(line) for line in output.splitlines() if line.startswith("{")]


def measure_day(baseline: str) -> bool:
    """Print the size of each part of the archive, and return whether the totals are within their limits."""
    before = run("day", baseline)[-1]
    without_people, with_people = run("day")
    for figures in before, without_people, with_people:
        figures["archive_bytes"] = figures["raw_bytes"] + figures["rollup_bytes"] + figures["schema_bytes"]
        print(json.dumps(figures))
    results = []
    for after, limit in (without_people, MAX_RATIO_WITHOUT_PEOPLE), (with_people, MAX_RATIO_WITH_PEOPLE):
        ratios = {name.replace("bytes", "ratio"): round(after[name] / before[name], 3) for name in after if name != "names"}
        results.append(ratios["archive_ratio"] <= limit)
        print(json.dumps({**ratios, "limit": limit, "passed": results[-1]}), flush=True)
    return all(results)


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
    match sys.argv[1:]:
        case ["day", checkout]:
            sys.exit(0 if measure_day(checkout) else 1)
        case ["month"]:
            sys.exit(0 if measure_month() else 1)
        case _:
            sys.exit(__doc__)
