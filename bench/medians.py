#!/usr/bin/env python3
"""Run a benchmark several times, and print the median and the range of each number in its JSON lines.

usage: bench/medians.py RUNS COMMAND...

The lines of different runs are matched by their string values. All output of the runs is copied to standard error.
"""

import json
import statistics
import subprocess
import sys
from collections import defaultdict


def main() -> None:
    """Print one line for each line of a run."""
    if len(sys.argv) < 3 or not sys.argv[1].isdigit():  # noqa: PLR2004
        sys.exit(__doc__)
    results: dict[str, dict[str, list[float]]] = defaultdict(lambda: defaultdict(list))
    for _ in range(int(sys.argv[1])):
        run = subprocess.run(sys.argv[2:], stdout=subprocess.PIPE, text=True, check=False)
        print(run.stdout, end="", file=sys.stderr, flush=True)
        if run.returncode != 0:
            sys.exit(f"the benchmark failed with exit code {run.returncode}")
        for row in (json.loads(line) for line in run.stdout.splitlines() if line.startswith("{")):
            name = ", ".join(value for value in row.values() if isinstance(value, str))
            for key, value in row.items():
                if isinstance(value, (int, float)):
                    results[name][key].append(value)
    for name, figures in results.items():
        cells = [f"{key} {statistics.median(values):g} ({min(values):g} to {max(values):g})" for key, values in figures.items()]
        print(f"{name or 'result'}: {', '.join(cells)}")


if __name__ == "__main__":
    main()
