#!/usr/bin/env python3
"""Time each command, API route and dashboard view on a small and a large deployment, and list the worst first.

usage: bench/operations.py [--sizes small,large] [--cases restarted,receiving] [--only REGEX] [--random-seed 1] [--keep DIR]
                           [--baseline PROGRAMS] [--block 10] [--warm 60] [--json FILE] [--no-publish | --built Release]

The large deployment has 1,000 nodes, 2,000 checks, 250 extra rules and 32 days of history. The figures are milliseconds of CPU time of the
seed and the client, for the first and the second run of an operation. The seed's steady load is subtracted, and the work that it does
after the response is included. Its periodic work falls on whichever operation is running, so confirm an outlier with --only. That option
also makes an operation the very first, because operations share caches and compiled code. Requires gcc.

--cases     restarted: the seed has just started with 40 minutes of samples in its journal, and no agent is connected.
            receiving: the seed has received these samples, and the agents are connected. Runs only the operations that depend on this.
--only      Runs the operations whose name matches, and the writes that belong to them.
--keep      Generates the deployments in DIR unless they exist. Each run uses a copy.
--baseline  Also runs release 0.6.0, from a folder like artifacts/bench or a built clone, and prints the ratios. A kept deployment must have
            been generated with this option.
--block     The seconds per block of the samples in the case "receiving". At 60, they arrive sooner, but are also cheaper to read.
--warm      The seconds between the arrival of these samples and the first operation.
--json      Also writes the measurements to a file.

The exit code is 1 if an operation fails, or if operation_catalog.py lacks a command, route or view.
"""

import dataclasses
import http.client
import json
import os
import re
import shlex
import string
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import operation_catalog as catalog
from boards import BENCHMARKS, option, path_option
from clock_offset import HOUR
from cluster import BUILT, ROOT, program, publish
from deployment import BLOCK_SECONDS, RECEIVING, RESTARTED, SIZES, Build, Deployment, generate, log, start
from operation_catalog import Sequence, Step

RUNS = range(3)
MAX_INCREASE_MS = 300
USAGE_EXIT_CODE = 2
MAX_SETTLE_SECONDS = 60
WARM_SECONDS = 180  # The seed loads the last hour into memory in passes that are a minute apart.
NAME_WIDTH = 66


@dataclasses.dataclass
class Measurement:
    """One run of a step. Times are in milliseconds."""

    seed: float = 0
    client: float = 0
    elapsed: float = 0
    error: str = ""
    is_supported: bool = True


# The runs of each step, by its name.
Results = dict[str, list[Measurement]]


def install_launcher(deployment: Deployment) -> str:
    """Return the program that `clustermonitor` starts on a host with the seed's package."""
    if deployment.build.is_baseline:
        return deployment.build.seed
    prefix = Path(deployment.dir, "usr")
    folder = prefix / "lib/clustermonitor/Seed"
    (folder / "cli").mkdir(parents=True)
    (folder / "cli/clustermonitor").touch(0o755)
    (folder / "cli/client-commands").write_bytes(subprocess.check_output([deployment.build.seed, "client-commands"]))
    (folder / "Seed").symlink_to(deployment.build.seed)
    (folder / "client").symlink_to(Path(deployment.build.tui).parent)
    launcher = prefix / "clustermonitor"
    launcher.write_text(re.sub("@[A-Z_]+@", str(prefix), Path(ROOT, "packaging/launcher.sh").read_text()))
    launcher.chmod(0o755)
    return str(launcher)


class Runner:
    """Times steps on a running deployment."""

    def __init__(self, deployment: Deployment, case: str) -> None:
        self.deployment = deployment
        self.programs = {"Seed": deployment.build.seed, "Tui": deployment.build.tui, "launcher": install_launcher(deployment)}
        self.inputs = catalog.create_inputs(deployment.size, option("--random-seed", 1))
        self.inputs |= {"dir": deployment.dir, "mock": deployment.mock_url}
        self.inputs["current_week"] = time.strftime("%G-W%V", time.gmtime(deployment.clock.now()))
        catalog.write_input_files(deployment, RUNS)

        # Agents send their samples at the start of each second, so their load is steady only over whole seconds.
        self.window_seconds = 1.0 if case == RECEIVING else 0.05
        self.steady_load = self.measure_steady_load(10 if case == RECEIVING else 2)

    def measure_steady_load(self, seconds: int) -> float:
        """Wait until the seed's load no longer falls, and return it in CPU seconds per second."""
        previous, deadline = float("inf"), time.monotonic() + MAX_SETTLE_SECONDS
        while True:
            before = self.deployment.seed_cpu_seconds()
            time.sleep(seconds)
            load = (self.deployment.seed_cpu_seconds() - before) / seconds
            is_plausible = load < 0.05 or self.window_seconds == 1
            if (load > 0.85 * previous and is_plausible) or time.monotonic() > deadline:
                log(f"the seed has used {self.deployment.seed_cpu_seconds():.1f} s, and its steady load is {load * 1000:.0f} ms/s")
                return min(load, previous)
            previous = load

    def wait_until_steady(self, began: float) -> None:
        time.sleep(-(time.monotonic() - began) % self.window_seconds)
        deadline = time.monotonic() + MAX_SETTLE_SECONDS
        while time.monotonic() < deadline:
            before = self.deployment.seed_cpu_seconds()
            time.sleep(self.window_seconds)
            if self.deployment.seed_cpu_seconds() - before < (1.3 * self.steady_load + 0.05) * self.window_seconds:
                return

    def send_request(self, line: str, body: str | None, result: Measurement) -> str:
        method, path = line.split()
        status, response = self.deployment.request(method, path, body)
        output = response.decode(errors="replace")
        if status >= http.client.MULTIPLE_CHOICES:
            result.error = f"status {status}: {output[:200]}"
            result.is_supported = status not in (http.client.NOT_FOUND, http.client.METHOD_NOT_ALLOWED)
        return output

    def run_command(self, step: Step, line: str, result: Measurement) -> str:
        command = [self.programs[step.program], *self.deployment.build.options, *shlex.split(line), "--config", self.deployment.config]
        with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
            assert process.stdout
            output: str = process.stdout.read()
            _, status, usage = os.wait4(process.pid, 0)
            process.returncode = os.waitstatus_to_exitcode(status)
        result.client = (usage.ru_utime + usage.ru_stime) * 1000
        if process.returncode != step.exit_code:
            result.error = f"exit code {process.returncode}: {' '.join(output.split())[-200:]}"
            result.is_supported = process.returncode != USAGE_EXIT_CODE
        return output

    def run_step(self, step: Step, inputs: dict[str, str]) -> Measurement:
        """Time a step, and add what it captures to the inputs."""
        result = Measurement()
        line = string.Template(step.text).safe_substitute(inputs)
        body = step.body and string.Template(step.body).substitute(inputs)
        before, began = self.deployment.seed_cpu_seconds(), time.monotonic()
        output = self.send_request(line, body, result) if step.is_request else self.run_command(step, line, result)
        result.elapsed = (time.monotonic() - began) * 1000
        self.wait_until_steady(began)
        steady_seconds = self.steady_load * (time.monotonic() - began)
        result.seed = max(0.0, self.deployment.seed_cpu_seconds() - before - steady_seconds) * 1000
        if step.capture and not result.error:
            if match := re.search(step.capture, output):
                inputs["id"] = match[1]
            else:
                result.error = f"no ID in the output: {output[:200]!r}"
        return result

    def run_sequence(self, steps: Sequence) -> Results:
        results: Results = {step.name: [] for step in steps}
        now = int(self.deployment.clock.now()) // 15 * 15
        for run in RUNS:
            inputs = self.inputs | {"run": str(run), "now": str(now), "hour_ago": str(now - HOUR), "day_ago": str(now - 24 * HOUR)}
            for step in steps:
                results[step.name].append(self.run_step(step, inputs))

            # A third run is needed only if the seed's periodic work seems to have fallen on the second.
            if run == 1 and all(again.seed < first.seed + MAX_INCREASE_MS for first, again in results.values()):
                break
        for name, runs in results.items():
            runs[1:] = [min(runs[1:], key=lambda run: (not run.error, run.seed))]
            log(format_row(name, runs))
        return results


def find_error(runs: list[Measurement]) -> str:
    return next((run.error for run in runs if run.error), "")


def format_ratio(value: float, baseline: float) -> str:
    """Below 20 ms, the baseline's time is mostly noise."""
    return f"{value / baseline:7.2f}" if baseline >= 20 else f"{'-':>7}"


def format_row(name: str, runs: list[Measurement], baseline: list[Measurement] | None = None) -> str:
    first, again = runs
    row = f"{name[:NAME_WIDTH]:{NAME_WIDTH}}{first.seed:7.0f}{again.seed:7.0f}{again.client:7.0f}{again.elapsed:8.0f}"
    if error := find_error(runs):
        return f"{row}  FAILED: {error}"
    if not baseline or not baseline[0].is_supported:
        return row
    if error := find_error(baseline):
        return f"{row} | FAILED: {error}"
    pairs = [(first.seed, baseline[0].seed), (again.seed, baseline[1].seed), (again.client, baseline[1].client)]
    return f"{row} |{''.join(f'{old:7.0f}' for _, old in pairs)} |{''.join(format_ratio(new, old) for new, old in pairs)}"


def print_table(title: str, results: Results, baseline: Results) -> None:
    columns = f"{'first':>7}{'again':>7}{'client':>7}"
    if baseline:
        print(f"\n{'':{NAME_WIDTH + 29}} | {'0.6.0':20} | ratio", end="")
    print(f"\n{title:{NAME_WIDTH}}{columns}{'elapsed':>8}" + (f" |{columns} |{columns}" if baseline else ""))
    for name, runs in sorted(results.items(), key=lambda item: -sum(run.seed + run.client for run in item[1])):
        print(format_row(name, runs, baseline.get(name)), flush=True)


def select_sequences(size: str, case: str) -> list[Sequence]:
    if case == RECEIVING:
        sequences = catalog.RECEIVING_SEQUENCES
    else:
        sequences = catalog.RESTARTED_SEQUENCES + (catalog.SMALL_ONLY if size == "small" else [])
    return [steps for steps in sequences if any(re.search(path_option("--only", ""), step.name) for step in steps)]


def measure(folder: Path, build: Build, size: str, case: str, errors: set[str]) -> Results:
    """Time the selected operations, and collect the errors of the current build."""
    log(f"{size}, {case}: starting {build.seed}")
    results: Results = {}
    with start(folder, build, SIZES[size], case, option("--block", BLOCK_SECONDS)) as deployment:
        if case == RECEIVING:
            time.sleep(option("--warm", WARM_SECONDS))
        runner = Runner(deployment, case)
        log(f"the seed has {deployment.seed_private_mib():.0f} MiB of private memory")
        for steps in select_sequences(size, case):
            results |= runner.run_sequence(steps)
        if not build.is_baseline:
            errors.update(f"{name} failed" for name, runs in results.items() if find_error(runs))
            errors.update(catalog.find_catalog_errors(deployment))
    return results


def main() -> None:
    sizes, cases = path_option("--sizes", ",".join(SIZES)).split(","), path_option("--cases", f"{RESTARTED},{RECEIVING}").split(",")
    if unknown := (set(sizes) - set(SIZES)) | (set(cases) - {RESTARTED, RECEIVING}):
        sys.exit(f"unknown size or case: {', '.join(unknown)}")
    publish("Seed", "Tui", "Load")
    if not BUILT and "--no-publish" not in sys.argv:
        subprocess.run(["dotnet", "build", BENCHMARKS, "-c", "Release", "-v", "q", "--nologo"], check=True, stdout=sys.stderr)
    current = Build(program("Seed"), program("Tui"))
    baseline = Build.find_baseline(Path(path_option("--baseline", "")).resolve()) if "--baseline" in sys.argv else None
    errors: set[str] = set()
    tables = {}
    with tempfile.TemporaryDirectory(prefix="clustermonitor-operations-") as scratch:
        for size in sizes:
            folder = Path(path_option("--keep", scratch), size).resolve()
            generate(folder, baseline or current, SIZES[size])
            for case in cases:
                if select_sequences(size, case):
                    results = measure(folder, current, size, case, errors)
                    baseline_results = measure(folder, baseline, size, case, errors) if baseline else {}
                    print_table(f"{size}, {case}", results, baseline_results)
                    tables[f"{size}, {case}"] = {"current": results, "baseline": baseline_results}
    if "--json" in sys.argv:
        Path(path_option("--json", "")).write_text(json.dumps(tables, default=dataclasses.asdict, indent=1))
    if errors:
        sys.exit("\n".join(sorted(errors)))


if __name__ == "__main__":
    main()
