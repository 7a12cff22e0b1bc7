#!/usr/bin/env python3
"""Run a large fleet through a seed restart, a locked database and a compaction with an open board, and verify its history.

usage: bench/large-fleet.py [--nodes 5000] [--minutes 75] [--lock 120] [--block 60] [--overload 10] [--logs DIR]
                            [--no-publish | --built Release]

Fifty of the nodes are full agents, and the others are light agents. The seed restarts after a fifth of the run, and its database is locked
after two fifths. Further agents are killed at random times. A run of at least an hour continues until the first, partial hour of all nodes
has been compacted, and for ten minutes into the compaction of the first whole hour. The fleet is then doubled for --overload minutes, and
the seed must report that it is behind. Either part is skipped if its length is 0.

The exit code is 1 if a running node is reported as failed, a kill is not notified, a sample is lost or wrong, or compaction is too slow to
finish in an hour. It is 2 if the agents were so short of CPU time that the run is void.
"""

import collections
import contextlib
import json
import os
import random
import shutil
import sqlite3
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path
from typing import Any

import dashboard
from boards import BENCHMARKS, PANELS, option, save_board
from cluster import BUILT, Cluster, cpu_seconds, percentile, private_mib, publish
from rival_queries import Server, start_seed

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "faults"))
from faults.seeds import Mailbox

FULL_AGENTS = 50  # Light agents have none of an agent's timeouts.
MEAN_KILL_INTERVAL_SECONDS = 240
NOTIFICATION_TIMEOUT_SECONDS = 300
MEMORY_WINDOW_MINUTES = 10
AGENT_GEN0_SIZE = "DOTNET_GCgen0size=0x8000000"  # Fewer collections leave more CPU time for the seed.
FAILED_STATES = {"unreachable", "down"}
# See "Capacity planning" in docs/dev/performance.md.
LARGE_FLEET_NODES = 2000
LARGE_FLEET_GC_SETTINGS = ["DOTNET_GCgen0size=0x8000000", "DOTNET_GCGen0MaxBudget=0x10000000", "DOTNET_gcConcurrent=1"]
HOUR = 3600
COMPACTION_DELAY_SECONDS = 360  # The default of history.compact-after.
COMPACTION_RATE_SECONDS = 600
LIST_RUNS = 5
RAW_TIER = 1
REFRESH_SECONDS = 5
START_TIMEOUT_SECONDS = 900
UNWATCHED_SECONDS = 120
MAX_SUM_ERROR = 0.5  # A logged value is at least 100.


def get_compaction_time(hour: int) -> int:
    """Return the time at which the compaction of an hour is due."""
    return (hour + 1) * HOUR + COMPACTION_DELAY_SECONDS


class Killer(threading.Thread):
    """Starts one more agent at a time, kills it at a random time, and waits for the notification."""

    def __init__(self, cluster: Cluster, mailbox: Mailbox, mean_interval: float) -> None:
        """Prepare the thread."""
        super().__init__(daemon=True)
        self.cluster = cluster
        self.mailbox = mailbox
        self.mean_interval = mean_interval
        self.stopping = threading.Event()
        self.delays: dict[str, float | None] = {}

    def run(self) -> None:
        """Kill agents until the run ends."""
        while not self.stopping.is_set():
            name = f"victim{len(self.delays)}"
            log = Path(self.cluster.dir, f"samples-{name}")
            log.touch()
            options = ["--nodes", "1", "--prefix", name, "--random-seed", str(100 + len(self.delays)), "--samples", str(log)]
            process = self.cluster.load(*options)

            # The first acknowledgment shows that the seed knows the node.
            while "\nA " not in log.read_text() and not self.stopping.wait(1):
                pass
            if self.stopping.wait(random.uniform(0, 2 * self.mean_interval)):
                return
            process.kill()
            self.delays[name] = self.wait_for_notification(f"{name}-0001")
            print(f"{name} was killed; notified after {self.delays[name]} s", flush=True)

    def wait_for_notification(self, node: str) -> float | None:
        """Return the seconds until a notification names the node, or None if none does."""
        began = time.monotonic()
        while (elapsed := time.monotonic() - began) < NOTIFICATION_TIMEOUT_SECONDS:
            if any(node in json.dumps(notification) for notification in self.mailbox.got):
                return round(elapsed, 1)
            time.sleep(0.5)
        return None

    def finish(self) -> list[str]:
        """Stop killing, and return the kills that were not notified."""
        self.stopping.set()
        self.join()
        return [f"the kill of {name} was not notified" for name, delay in self.delays.items() if delay is None]


class Run:
    """A seed with its agents, and the figures of each minute."""

    def __init__(self, cluster: Cluster, nodes: int) -> None:
        """Start the seed and the agents."""
        self.cluster = cluster
        self.nodes = nodes
        self.database = os.path.join(cluster.data, "seed", "journal.db")
        self.gc_log = os.path.join(cluster.dir, "gc.log")
        self.sample_log = os.path.join(cluster.dir, "samples")
        self.light_records: list[Path] = []
        self.memory_mib: list[float] = []
        self.slowest_board = 0.0
        self.failed_boards = 0
        self.incomplete_boards = 0
        self.mailbox = Mailbox()
        cluster.seed("--no-agent")
        save_board(cluster)
        cluster.end()
        Path(cluster.data, "rules.conf").write_text(f'receivers.ops {{ type = webhook, url = "{self.mailbox.address}" }}\n')
        hook = os.path.join(BENCHMARKS, "bin", "Release", "net10.0", "Benchmarks.dll")
        gc_settings = LARGE_FLEET_GC_SETTINGS if nodes > LARGE_FLEET_NODES else []
        # Linux divides CPU time evenly between sessions, so the many threads of the agents cannot starve the seed.
        self.seed_prefix = ["setsid", "env", *gc_settings, f"DOTNET_STARTUP_HOOKS={hook}", f"BENCH_GC_LOG={self.gc_log}"]
        with self.logging_collections():
            self.seed: Server = start_seed(cluster)
        cluster.load("--nodes", str(FULL_AGENTS), "--prefix", "full", "--samples", self.sample_log)
        self.add_light_agents(nodes - FULL_AGENTS)
        self.wait_until_up("start")
        self.up_time = time.time()

    @property
    def seed_process(self) -> subprocess.Popen[bytes]:
        """Return the process of the running seed."""
        process: subprocess.Popen[bytes] = next(process for process in self.cluster.started if process.pid == self.seed.pid)
        return process

    def add_light_agents(self, count: int) -> None:
        """Start a process of light agents."""
        number = len(self.light_records)
        self.light_records.append(Path(self.cluster.dir, f"light{number}.json"))
        options = ["--nodes", str(count), "--prefix", f"light{number}", "--random-seed", str(2 + number)]
        self.cluster.load("--light", *options, "--samples", str(self.light_records[-1]), prefix=("env", AGENT_GEN0_SIZE))

    def read_light_records(self) -> list[dict[str, Any]]:
        """Return the latest record of each process of light agents."""
        return [json.loads(path.read_text()) for path in self.light_records]

    def count_states(self) -> collections.Counter[str]:
        """Return the number of nodes in each state, without those that are killed."""
        return collections.Counter(state for name, state in self.cluster.states().items() if not name.startswith("victim"))

    @contextlib.contextmanager
    def logging_collections(self) -> Iterator[None]:
        """Make a seed that starts in this context log its garbage collections."""
        self.cluster.prefix = self.seed_prefix
        yield
        self.cluster.prefix = []

    def wait_until_up(self, event: str) -> None:
        """Wait until all nodes are up."""
        began = time.monotonic()
        while (states := self.count_states())["up"] < self.nodes:
            print(f"{time.monotonic() - began:.0f} s after the {event}: {dict(states)}", flush=True)
            if time.monotonic() - began > START_TIMEOUT_SECONDS:
                sys.exit("not all nodes are up")
            time.sleep(10)
        print(f"all nodes up {time.monotonic() - began:.0f} s after the {event}", flush=True)

    def restart(self) -> None:
        """Stop the seed gracefully, and start it again."""
        self.seed_process.terminate()
        self.seed_process.wait()
        with self.logging_collections():
            self.seed.pid = self.cluster.start_seed("--no-agent").pid
        self.wait_until_up("restart")

    def lock(self, seconds: int) -> None:
        """Hold the write lock of the database."""
        with contextlib.closing(sqlite3.connect(self.database, timeout=60, isolation_level=None)) as database:
            database.execute("BEGIN IMMEDIATE")
            print(f"locking the database for {seconds} s", flush=True)
            self.watch(time.time() + seconds)

    def refresh_board(self) -> None:
        """Request all panels, as a browser does."""
        began = time.monotonic()
        try:
            panels = "&".join(f"panel={index}" for index in range(len(PANELS)))
            body = self.seed.get(f"/api/v1/boards/benchmark?since=1h&skip_slow=true&{panels}")
            results = [panel["data"] for panel in json.loads(body)["panels"]]
            self.incomplete_boards += None in results
            errors = {result["error"] for result in results if result and result.get("error")}
        except OSError as error:
            errors = {str(error)}
        self.slowest_board = max(self.slowest_board, time.monotonic() - began)
        if errors:
            self.failed_boards += 1
            print(f"board errors: {errors}", flush=True)

    def watch(self, end: float) -> None:
        """Keep the board open until a time, and print the seed's usage every minute."""
        while (began := time.time()) < end:
            cpu = cpu_seconds(self.seed.pid)
            while time.time() < min(end, began + 60):
                self.refresh_board()
                time.sleep(REFRESH_SECONDS - time.time() % REFRESH_SECONDS)
            cores = (cpu_seconds(self.seed.pid) - cpu) / (time.time() - began)
            self.memory_mib.append(private_mib(self.seed.pid))
            compacted = self.count_compacted(int(time.time() - COMPACTION_DELAY_SECONDS) // HOUR - 1)
            usage = f"{cores:.2f} cores, {self.memory_mib[-1]:.0f} MiB, {compacted} nodes compacted"
            print(f"{time.strftime('%H:%M:%S')}: {usage}, load average {os.getloadavg()[0]:.1f}", flush=True)

    def measure_without_board(self) -> None:
        """Print the seed's usage while nobody is watching."""
        cpu = cpu_seconds(self.seed.pid)
        time.sleep(UNWATCHED_SECONDS)
        cores = (cpu_seconds(self.seed.pid) - cpu) / UNWATCHED_SECONDS
        print(f"without the board: {cores:.2f} cores, {private_mib(self.seed.pid):.0f} MiB", flush=True)

    def count_compacted(self, hour: int) -> int:
        """Return the number of nodes whose raw samples of an hour are in the archive. Hours are counted from the Unix epoch."""
        # The previous pass archives the first seconds of the hour, because blocks span the boundary.
        min_samples = min(HOUR, (hour + 1) * HOUR - self.up_time) // 2
        query = "SELECT COUNT(*) FROM history_row WHERE tier = ? AND start_ms = ? AND samples >= ?"
        with contextlib.closing(sqlite3.connect(f"file:{self.database}?mode=ro", uri=True)) as database:
            return int(database.execute(query, (RAW_TIER, hour * HOUR * 1000, min_samples)).fetchone()[0])

    def wait_for_compaction(self, hour: int) -> list[str]:
        """Wait until an hour of all nodes is archived, and return an error if the next pass is due first."""
        while (compacted := self.count_compacted(hour)) < self.nodes:
            if time.time() > get_compaction_time(hour + 1):
                return [f"only {compacted} nodes were compacted in an hour"]
            self.watch(time.time() + 60)
        return []

    def measure_compaction_rate(self, hour: int) -> list[str]:
        """Watch the start of an hour's compaction, and return an error if the pass is too slow to end before the next one."""
        due = get_compaction_time(hour)
        self.watch(due + COMPACTION_RATE_SECONDS)
        per_hour = self.count_compacted(hour) * HOUR / (time.time() - due)
        print(f"compaction of a whole hour: {per_hour / 60:.0f} nodes per minute", flush=True)
        return [] if per_hour >= self.nodes else [f"compaction manages only {per_hour:.0f} nodes per hour"]

    def read_sent_sums(self, end: int) -> dict[tuple[str, int], float]:
        """Return the sum of the values that each node sent in each minute. A minute is identified by its end."""
        sums: dict[tuple[str, int], float] = collections.defaultdict(float)
        with open(self.sample_log, encoding="utf-8") as file:
            for line in file:
                if line[0] == "S" and line[-1] == "\n":
                    _, node, second, value, _ = line.split()
                    if int(second) < end:
                        sums[node, int(second) // 60 * 60 + 60] += float(value)

        # See SharedSamples for the values of a light agent.
        for record in self.read_light_records():
            first = record["first_second"]
            for minute in range(first // 60 * 60 + 60, end + 1, 60):
                seconds = range(max(first, minute - 60), minute)
                base = sum(taken % 900 + 100 for taken in seconds)
                for agent in record["agents"]:
                    sums[agent["name"], minute] = base + len(seconds) * agent["feed"] / 100
        return sums

    def verify_samples(self) -> list[str]:
        """Compare the history with what the agents sent. The last minutes are excluded, because their blocks may still be open."""
        end = int(time.time()) // 60 * 60 - 120
        sent = self.read_sent_sums(end)
        start = min(minute for _, minute in sent)
        stored: dict[tuple[str, int], float] = {}

        # Each query selects up to 1,000 nodes.
        for prefix in sorted({node[:-3] for node, _ in sent}):
            body = json.loads(self.seed.query(f'sum_over_time(node_load1{{node=~"{prefix}.*"}}[1m])', start, end + 60, 60))
            for series in body["data"]["result"]:
                stored.update({(series["metric"]["node"], minute): float(value) for minute, value in series["values"] if minute <= end})
        print(f"compared {len(sent)} minutes of all nodes", flush=True)
        wrong = [key for key in sent.keys() | stored.keys() if abs(sent.get(key, 0) - stored.get(key, 0)) > MAX_SUM_ERROR]
        return [f"{key}: sent {sent.get(key)}, stored {stored.get(key)}" for key in sorted(wrong)]

    def verify_states(self) -> list[str]:
        """Return the events that report a running node as failed."""
        result = self.cluster.tui("events", "--json", "--since", "1d", timeout=300)
        result.check_returncode()
        events = [json.loads(line) for line in result.stdout.splitlines()]
        print(f"events: {dict(collections.Counter(event.get('to', 'other') for event in events))}", flush=True)
        return [json.dumps(event) for event in events if event.get("to") in FAILED_STATES and not event["node"].startswith("victim")]

    def read_backlog_periods(self) -> dict[str, int]:
        """Return the start and length of each period that the seed has logged as behind and caught up."""
        periods = {}
        start = None
        for line in Path(self.cluster.dir, "seed.log").read_text().splitlines():
            if "The seed is behind" in line:
                start = datetime.fromisoformat(line.split()[0])
            elif "The seed has caught up" in line and start:
                periods[f"{start:%H:%M:%S}"] = round((datetime.fromisoformat(line.split()[0]) - start).total_seconds())
                start = None
        return periods | ({f"{start:%H:%M:%S}": round(time.time() - start.timestamp())} if start else {})

    def measure_clients(self) -> None:
        """Print how long `node list` and the keys of the dashboard take."""
        durations = []
        for _ in range(LIST_RUNS):
            began = time.monotonic()
            self.cluster.tui("--unified-cli", "node", "list", timeout=300).check_returncode()
            durations.append(time.monotonic() - began)
        print(f"node list: median {percentile(durations, 50):.1f} s, slowest {max(durations):.1f} s", flush=True)

        screen, seconds = dashboard.start(self.cluster, 120, 40, "-0001")
        print(f"first screen of the dashboard: {seconds:.1f} s", flush=True)
        for name, keys in dashboard.KEY_SEQUENCES.items():
            times = dashboard.answers(screen, keys)
            print(f"{name}: median {percentile(times, 50) * 1e3:.0f} ms, p95 {percentile(times, 95) * 1e3:.0f} ms", flush=True)
        screen.send("q")
        while screen.read():
            pass

    def report(self) -> None:
        """Print the garbage collector's figures, and the most frequent warnings of the seed."""
        with open(self.gc_log, encoding="utf-8") as file:
            reports = [json.loads(line) for line in file]
        print(f"longest garbage collection pause: {max(report['longest_pause_ms'] for report in reports)} ms; last report: {reports[-1]}")
        first, last = max(self.memory_mib[:MEMORY_WINDOW_MINUTES]), max(self.memory_mib[-MEMORY_WINDOW_MINUTES:])
        print(f"peak private memory: {first:.0f} MiB in the first and {last:.0f} MiB in the last {MEMORY_WINDOW_MINUTES} minutes")
        for record in self.read_light_records():
            print(f"light agents: {record | {'agents': len(record['agents'])}}")
        print(f"seconds for which the seed was behind: {self.read_backlog_periods()}")
        print(f"slowest board: {self.slowest_board:.1f} s")
        print(f"{self.failed_boards} board refreshes had errors, and {self.incomplete_boards} lacked a slow panel")
        with open(os.path.join(self.cluster.dir, "seed.log"), encoding="utf-8") as file:
            warnings = collections.Counter(" ".join(line.split()[1:8]) for line in file if " INFO " not in line)
        for text, count in warnings.most_common(10):
            print(f"{count} times: {text}")


def run_faults(run: Run, seconds: int) -> list[str]:
    """Take the fleet through the faults, and return what went wrong."""
    run.measure_without_board()
    killer = Killer(run.cluster, run.mailbox, min(MEAN_KILL_INTERVAL_SECONDS, seconds / 10))
    killer.start()
    began = time.time()
    run.watch(began + seconds / 5)
    run.restart()
    run.watch(began + 2 * seconds / 5)
    run.lock(option("--lock", 120))
    run.watch(began + seconds)
    errors = []
    if seconds >= HOUR:
        first_hour = int(began) // HOUR
        errors += run.wait_for_compaction(first_hour)
        errors += run.measure_compaction_rate(first_hour + 1)
    errors += killer.finish() + run.verify_states() + run.verify_samples()
    print(f"{len(errors)} errors so far", flush=True)
    run.measure_clients()
    return errors


def run_overload(run: Run, seconds: int) -> list[str]:
    """Double the fleet, and return what went wrong."""
    run.mailbox.got.clear()
    run.add_light_agents(run.nodes)
    run.watch(time.time() + seconds)
    print(f"notifications: {[notification['title'] for notification in run.mailbox.got]}", flush=True)
    is_reported = any("seed-lag" in json.dumps(notification) for notification in run.mailbox.got)
    return run.verify_states() + ([] if is_reported else ["no notification that the seed is behind"])


def conclude(run: Run, errors: list[str]) -> int:
    """Print the figures and the result of a part, and return its exit code."""
    run.report()
    if run.seed_process.poll() is not None:
        errors.append("the seed exited")
    if errors:
        print(f"{len(errors)} errors:", *errors[:10], *errors[10:][-10:], sep="\n", flush=True)
    if any(record["is_void"] for record in run.read_light_records()):
        print("the run is void, because the light agents were short of CPU time", flush=True)
        return 2
    print("failed" if errors else "passed", flush=True)
    return 1 if errors else 0


def main() -> None:
    """Print the figures as they are measured."""
    publish("Seed", "Tui", "Load")
    if not BUILT and "--no-publish" not in sys.argv:
        subprocess.run(["dotnet", "build", BENCHMARKS, "-c", "Release", "-v", "q", "--nologo"], check=True, stdout=sys.stderr)
    os.environ["MONITOR_SEED_HISTORY_BLOCK_LENGTH"] = f"{option('--block', 60)}s"
    with Cluster() as cluster:
        try:
            run = Run(cluster, option("--nodes", 5000))
            parts = [(run_faults, option("--minutes", 75)), (run_overload, option("--overload", 10))]
            exit_codes = [conclude(run, part(run, minutes * 60)) for part, minutes in parts if minutes > 0]
        finally:
            if "--logs" in sys.argv:
                logs = sys.argv[sys.argv.index("--logs") + 1]
                os.makedirs(logs, exist_ok=True)
                for log in Path(cluster.dir).glob("*.log"):
                    shutil.copy(log, logs)
    sys.exit(max(exit_codes, default=0))


if __name__ == "__main__":
    main()
