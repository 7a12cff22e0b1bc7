#!/usr/bin/env python3
"""Run a large fleet through a seed restart, a locked database and a compaction with an open board, and verify its history.

usage: bench/large-fleet.py [--nodes 5000] [--minutes 50] [--compact-in 66] [--overload 10] [--lock 120] [--block 60] [--baseline PROGRAM]
                            [--logs DIR] [--no-publish | --built Release]

Fifty of the nodes are full agents with 200 series, and the others are light agents with 150 to 250. When all have joined, the boards, the
explorer and the label lists are requested. Three parts follow, each of which is skipped if its option is 0:

--minutes     The seed restarts after a fifth of this time, and its database is locked after two fifths. One agent is killed during the
              restart, and others at random times.
--compact-in  The clock of all programs is set so that the compaction of a whole hour is due this many minutes after the start. If that is
              less than 66, the light agents deliver the earlier samples as a backlog. The run waits for the end of the pass.
--overload    The fleet is doubled for this many minutes, and the seed must report that it is behind.

--baseline runs the seed of release 0.5.0 instead, with the garbage collector settings that its manual recommends.

The exit code is 1 if a running node is reported as failed, a node is not a cluster member within five minutes of being up, a kill is not
notified, a sample is lost or wrong, or compaction takes more than an hour. It is 2 if the agents were so short of CPU time that the run is
void.
"""

import collections
import contextlib
import json
import os
import shutil
import sqlite3
import subprocess
import sys
import time
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path
from typing import Any

import dashboard
from boards import BENCHMARKS, PANELS, option, path_option, save_board
from clock_offset import HOUR, OffsetClock, find_last_time
from cluster import BUILT, Cluster, percentile, publish
from kills import VICTIM_PREFIX, Killer, Victim
from rival_queries import Server, start_seed
from usage import UsageMeter

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "faults"))
from faults.seeds import Mailbox

FULL_AGENTS = 50  # Light agents have none of an agent's timeouts.
MEAN_SERIES = 200
MEAN_KILL_INTERVAL_SECONDS = 240
AGENT_GEN0_SIZE = "DOTNET_GCgen0size=0x8000000"  # Fewer collections leave more CPU time for the seed.
FAILED_STATES = {"unreachable", "down"}
# From "Capacity planning" in the manual of release 0.5.0.
BASELINE_GC_MIN_NODES = 2001
BASELINE_GC_SETTINGS = ["DOTNET_GCgen0size=0x8000000", "DOTNET_GCGen0MaxBudget=0x10000000", "DOTNET_gcConcurrent=1"]
COMPACTION_DELAY_SECONDS = 360  # The default of history.compact-after.
MAX_ACK_AGE_SECONDS = 90  # The longest block, and a margin for the age of the light agents' record.
LIST_RUNS = 5
RAW_TIER = 1
REFRESH_SECONDS = 5
POLL_SECONDS = 10
START_TIMEOUT_SECONDS = 900
JOIN_TIMEOUT_SECONDS = 300
MAX_SUM_ERROR = 0.5  # A logged value is at least 100.
LISTINGS = [
    "/api/v1/boards",
    "/api/v1/explorer/completions?field=metric",
    "/api/v1/explorer/completions?field=stored-metric",
    "/api/v1/explorer?metric=system.memory.utilization",
    "/prometheus/api/v1/labels",
    "/prometheus/api/v1/label/__name__/values",
    "/prometheus/api/v1/label/node/values",
]


class Run:
    """A seed with its agents."""

    def __init__(self, cluster: Cluster, nodes: int, compact_in_seconds: int) -> None:
        """Start the seed and the agents."""
        self.cluster = cluster
        self.nodes = nodes
        self.clock = OffsetClock(cluster.dir, find_last_time(COMPACTION_DELAY_SECONDS - compact_in_seconds))
        self.compacted_hour_start = round((self.clock.now() + compact_in_seconds - COMPACTION_DELAY_SECONDS) / HOUR - 1) * HOUR
        self.meter = UsageMeter(cluster.dir)
        self.database = os.path.join(cluster.data, "seed", "journal.db")
        self.sample_log = os.path.join(cluster.dir, "samples")
        self.light_records: list[Path] = []
        self.slowest_board = 0.0
        self.failed_boards = 0
        self.incomplete_boards = 0
        self.mailbox = Mailbox()
        baseline = path_option("--baseline", "")
        cluster.seed_program = baseline or cluster.seed_program
        self.gc_settings = BASELINE_GC_SETTINGS if baseline and nodes >= BASELINE_GC_MIN_NODES else []
        cluster.seed("--no-agent")
        cluster.end()
        Path(cluster.data, "rules.conf").write_text(f'receivers.ops {{ type = webhook, url = "{self.mailbox.address}" }}\n')
        with self.logging_collections():
            self.seed: Server = start_seed(cluster)
        self.meter.seed_pid = self.seed.pid
        self.start = self.meter.read()
        full = cluster.load("--nodes", str(FULL_AGENTS), "--metrics", str(MEAN_SERIES), "--prefix", "full", "--samples", self.sample_log)
        self.meter.agent_pids.append(full.pid)
        self.backlog_seconds = max(0, int(self.clock.now()) - self.compacted_hour_start) if compact_in_seconds else 0
        self.add_light_agents(nodes - FULL_AGENTS, self.backlog_seconds)

    @property
    def seed_process(self) -> subprocess.Popen[bytes]:
        """Return the process of the running seed."""
        process: subprocess.Popen[bytes] = next(process for process in self.cluster.started if process.pid == self.seed.pid)
        return process

    def add_light_agents(self, count: int, backlog_seconds: int = 0) -> None:
        """Start a process of light agents."""
        number = len(self.light_records)
        self.light_records.append(Path(self.cluster.dir, f"light{number}.json"))
        options = ["--nodes", str(count), "--metrics", str(MEAN_SERIES), "--prefix", f"light{number}", "--random-seed", str(2 + number)]
        options += ["--backlog", str(backlog_seconds), "--samples", str(self.light_records[-1])]
        self.meter.agent_pids.append(self.cluster.load("--light", *options, prefix=("env", AGENT_GEN0_SIZE)).pid)

    def read_light_records(self) -> list[dict[str, Any]]:
        """Return the latest record of each process of light agents."""
        return [json.loads(path.read_text()) for path in self.light_records]

    def read_up_nodes(self) -> set[str]:
        """Return the nodes that are up, without the victims."""
        return {name for name, state in self.cluster.states().items() if state == "up" and not name.startswith(VICTIM_PREFIX)}

    def read_members(self) -> set[str]:
        """Return the nodes that the seed lists as members of its clusters."""
        try:
            return {member.get("node") for member in json.loads(self.seed.get("/api/v1/members")) if member["status"] == "up"}
        except OSError as error:
            print(f"failed to list the members: {error}", flush=True)
            return set()

    @contextlib.contextmanager
    def logging_collections(self) -> Iterator[None]:
        """Make a seed that starts in this context log its garbage collections."""
        hook = os.path.join(BENCHMARKS, "bin", "Release", "net11.0", "Benchmarks.dll")
        variables = [*self.gc_settings, f"DOTNET_STARTUP_HOOKS={hook}", f"BENCH_GC_LOG={self.meter.create_gc_log()}"]
        # Linux divides CPU time evenly between sessions, so the many threads of the agents cannot starve the seed.
        self.cluster.prefix = ["setsid", "env", *variables]
        yield
        self.cluster.prefix = []

    def wait_until_joined(self, event: str) -> list[str]:
        """Wait until all nodes are up and are cluster members, and return an error if some take too long to become members."""
        began = time.monotonic()
        up_times: dict[str, float] = {}
        join_delays: dict[str, float] = {}
        while True:
            time.sleep(POLL_SECONDS)
            self.meter.sample_memory()
            up, members, elapsed = self.read_up_nodes(), self.read_members(), time.monotonic() - began
            for node in up:
                up_times.setdefault(node, elapsed)
            for node in up & members:
                join_delays.setdefault(node, elapsed - up_times[node])
            print(f"{elapsed:.0f} s after the {event}: {len(up)} nodes up, {len(up & members)} members", flush=True)
            delays = [join_delays.get(node, elapsed - up_time) for node, up_time in up_times.items()]
            late = sum(delay > JOIN_TIMEOUT_SECONDS for delay in delays)
            if len(up_times) == self.nodes and (len(join_delays) == self.nodes or late):
                break
            if len(up_times) < self.nodes and elapsed > START_TIMEOUT_SECONDS:
                sys.exit("not all nodes are up")
        print(f"all nodes up {max(up_times.values()):.0f} s after the {event}; longest wait for membership {max(delays):.0f} s", flush=True)
        return [f"after the {event}, {late} nodes were not members within {JOIN_TIMEOUT_SECONDS} s of being up"] if late else []

    def wait_for_backlog(self) -> None:
        """Wait until the seed has stored the earlier samples of the light agents."""
        deadline = time.monotonic() + START_TIMEOUT_SECONDS
        while min(agent["acked_second"] for agent in self.read_light_records()[0]["agents"]) < self.clock.now() - MAX_ACK_AGE_SECONDS:
            if time.monotonic() > deadline:
                sys.exit("the seed has not stored the backlog")
            time.sleep(REFRESH_SECONDS)
            self.meter.sample_memory()

    def request_listings(self) -> list[str]:
        """Save the board, request what a browser and Grafana list, and return the requests that failed."""
        save_board(self.cluster)
        errors = []
        for path in LISTINGS:
            began = time.monotonic()
            try:
                print(f"{path}: {len(self.seed.get(path))} bytes in {time.monotonic() - began:.1f} s", flush=True)
            except OSError as error:
                errors.append(f"{path}: {error}")
        return errors

    def restart(self, victim: Victim) -> list[str]:
        """Stop the seed gracefully, kill the victim, and start the seed again."""
        self.seed_process.terminate()
        os.waitid(os.P_PID, self.seed.pid, os.WEXITED | os.WNOWAIT)
        self.meter.record_seed_exit()
        print(f"killing {victim.node} while the seed is stopped", flush=True)
        victim.kill()
        with self.logging_collections():
            self.meter.seed_pid = self.seed.pid = self.cluster.start_seed("--no-agent").pid
        return self.wait_until_joined("restart")

    def lock(self, seconds: int) -> None:
        """Hold the write lock of the database."""
        with contextlib.closing(sqlite3.connect(self.database, timeout=60, isolation_level=None)) as database:
            database.execute("BEGIN IMMEDIATE")
            print(f"locking the database for {seconds} s", flush=True)
            self.watch(self.clock.now() + seconds)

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
        """Keep the board open until a time, and print the usage of every whole minute."""
        minute = self.meter.read()
        while self.clock.now() < end:
            self.refresh_board()
            self.meter.sample_memory()
            time.sleep(REFRESH_SECONDS - time.time() % REFRESH_SECONDS)
            if time.monotonic() - minute.seconds >= 60 - REFRESH_SECONDS / 2:
                print(f"{self.format_time()}: {self.meter.describe(minute)}", flush=True)
                minute = self.meter.read()

    def format_time(self) -> str:
        """Return the time of day in the seed's log."""
        return time.strftime("%H:%M:%S", time.gmtime(self.clock.now()))

    def read_compacted(self) -> tuple[int, float]:
        """Return the number of nodes that have most of the measured hour in the archive, and the node-hours of their samples."""
        # The previous pass archives the first seconds of the hour, because blocks span the boundary.
        query = "SELECT COUNT(*), TOTAL(samples) FROM history_row WHERE tier = ? AND start_ms = ? AND samples >= ?"
        with contextlib.closing(sqlite3.connect(f"file:{self.database}?mode=ro", uri=True)) as database:
            nodes, samples = database.execute(query, (RAW_TIER, self.compacted_hour_start * 1000, HOUR // 2)).fetchone()
        return nodes, samples / HOUR

    def measure_compaction(self) -> list[str]:
        """Watch the pass that compacts the whole hour, and return an error if the next pass is due before it ends."""
        due = self.compacted_hour_start + HOUR + COMPACTION_DELAY_SECONDS
        with self.meter.phase("before compaction"):
            self.watch(due)

        # Full agents have no backlog, so they may have missed most of the hour.
        expected = self.nodes if self.backlog_seconds < HOUR // 3 else self.nodes - FULL_AGENTS
        start, (compacted, start_hours) = self.meter.read(), self.read_compacted()
        if compacted >= expected:
            return ["the pass ended before it could be measured; increase --compact-in"]
        with self.meter.phase("compaction"):
            while compacted < expected and self.clock.now() < due + HOUR:
                previous = compacted
                self.watch(self.clock.now() + POLL_SECONDS - REFRESH_SECONDS / 2)
                compacted, hours = self.read_compacted()
                if compacted * 10 // expected > previous * 10 // expected:
                    print(f"{self.format_time()}: {compacted} nodes compacted; so far {self.meter.describe(start)}", flush=True)
        if compacted < expected:
            return [f"only {compacted} nodes were compacted in an hour"]
        end = self.meter.read()
        print(f"the pass ended at {self.format_time()}, {(self.clock.now() - due) / 60:.1f} minutes after it was due", flush=True)

        # The difference to the time after the pass includes the collections and database writes that compaction causes.
        with self.meter.phase("after compaction"):
            self.watch(self.clock.now() + max(60, (end.seconds - start.seconds) / 10))
        after = self.meter.read()
        other_cores = (after.seed_cpu_seconds - end.seed_cpu_seconds) / (after.seconds - end.seconds)
        seconds = end.seed_cpu_seconds - start.seed_cpu_seconds - other_cores * (end.seconds - start.seconds)
        print(f"compaction: {seconds * 1000 / (hours - start_hours):.0f} ms of CPU time per node-hour", flush=True)
        return []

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
        end = int(self.clock.now()) // 60 * 60 - 120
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
        result = self.cluster.tui("event", "list", "--json", "--since", "1d", timeout=300)
        result.check_returncode()
        events = [json.loads(line) for line in result.stdout.splitlines()]
        print(f"events: {dict(collections.Counter(event.get('to', 'other') for event in events))}", flush=True)
        return [json.dumps(event) for event in events if event.get("to") in FAILED_STATES and not event["node"].startswith(VICTIM_PREFIX)]

    def verify_members(self) -> list[str]:
        """Return an error unless all nodes are up and are cluster members."""
        up = self.read_up_nodes()
        if len(up) < self.nodes:
            return [f"only {len(up)} nodes are reported as up at the end"]
        missing = up - self.read_members()
        return [f"{len(missing)} nodes are not members at the end, such as {min(missing)}"] if missing else []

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
        return periods | ({f"{start:%H:%M:%S}": round(self.clock.now() - start.timestamp())} if start else {})

    def measure_clients(self) -> None:
        """Print how long `node list` and the keys of the dashboard take."""
        durations = []
        for _ in range(LIST_RUNS):
            began = time.monotonic()
            self.cluster.tui("node", "list", timeout=300).check_returncode()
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

    def report_usage(self) -> None:
        """Print the usage since the agents were started."""
        print(f"== total: {self.meter.describe(self.start)}")
        reports = self.meter.read_gc_reports()
        print(f"longest GC pause: {max(report['longest_pause_ms'] for report in reports)} ms; last report: {reports[-1]}", flush=True)

    def report(self) -> None:
        """Print the figures of the agents and the board, and the most frequent warnings of the seed."""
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
    """Take the fleet through the restart and the lock, and return what went wrong."""
    began = run.clock.now()
    victim = Victim(run.cluster, run.mailbox, 0)
    with run.meter.phase("before the restart"):
        run.watch(began + seconds / 5)
        while not victim.is_known():
            if run.clock.now() > began + seconds / 5 + START_TIMEOUT_SECONDS:
                sys.exit(f"the seed has not stored a block of {victim.node}")
            run.watch(run.clock.now() + REFRESH_SECONDS)
    with run.meter.phase("restart"):
        errors = run.restart(victim)
    errors += run.request_listings()
    run.watch(began + 2 * seconds / 5)
    with run.meter.phase("lock"):
        run.lock(option("--lock", 120))
    with run.meter.phase("after the lock"):
        run.watch(began + seconds)
    return errors + victim.verify()


def run_fleet(run: Run, fault_seconds: int, has_compaction: bool) -> list[str]:
    """Run the parts with a fleet of the normal size, and return what went wrong."""
    with run.meter.phase("start"):
        errors = run.wait_until_joined("start")
        if has_compaction:
            run.wait_for_backlog()
    with run.meter.phase("listings"):
        errors += run.request_listings()
    killer = Killer(run.cluster, run.mailbox, min(MEAN_KILL_INTERVAL_SECONDS, fault_seconds / 10))
    if fault_seconds:
        killer.start()
        errors += run_faults(run, fault_seconds)
    if has_compaction:
        errors += run.measure_compaction()
    run.report_usage()
    if fault_seconds:
        errors += killer.finish()
    errors += run.verify_members() + run.verify_states() + run.verify_samples()
    print(f"{len(errors)} errors so far", flush=True)
    if fault_seconds:
        run.measure_clients()
    return errors


def run_overload(run: Run, seconds: int) -> list[str]:
    """Double the fleet, and return what went wrong."""
    run.mailbox.got.clear()
    run.add_light_agents(run.nodes)
    with run.meter.phase("overload"):
        run.watch(run.clock.now() + seconds)
    run.report_usage()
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
            compact_in, overload = option("--compact-in", 66), option("--overload", 10)
            run = Run(cluster, option("--nodes", 5000), compact_in * 60)
            exit_code = conclude(run, run_fleet(run, option("--minutes", 50) * 60, compact_in > 0))
            if overload:
                exit_code = max(exit_code, conclude(run, run_overload(run, overload * 60)))
        finally:
            if "--logs" in sys.argv:
                logs = sys.argv[sys.argv.index("--logs") + 1]
                os.makedirs(logs, exist_ok=True)
                for log in Path(cluster.dir).glob("*.log"):
                    shutil.copy(log, logs)
    sys.exit(exit_code)


if __name__ == "__main__":
    main()
