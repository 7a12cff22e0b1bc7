#!/usr/bin/env python3
"""Limits the CPU time of a seed to a share of what it needs, and compares what it reports with what happened.

usage: sudo bench/faults/overload.py [--nodes 200] [--seconds 600] [--topology single|tunnel|shared] [--phases 100,75,50,20,restart,freeze]
                                     [--agents PATH] [--quick] [--logs DIR] [--no-publish | --built Release]

A numeric phase limits the seed to that percentage of the CPU time that it used at the start, then kills one agent and suspends another.
"restart" kills and restarts the seed, and "freeze" suspends it for 20 s. Both limit it to 200%. --agents is the Load program of another
release. --quick runs a short phase at 30%, and does not check notification or recovery times. The exit code is 1 if a running node has an
outage, a sample is lost, a seed exits, or a notification or recovery is late.
"""
import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from cluster import SEED_ENVIRONMENT, Cluster, cpu_seconds, free_port, program, publish, until
from play import option
from seeds import Mailbox, Postgres
from truth import METRIC, Truth, history

IS_QUICK = "--quick" in sys.argv
NODES: int = option("--nodes", 100 if IS_QUICK else 200)
SECONDS: int = option("--seconds", 30 if IS_QUICK else 600)
TOPOLOGY: str = option("--topology", "single")
PHASES: list[str] = option("--phases", "30" if IS_QUICK else "100,75,50,20,restart,freeze").split(",")

# The JIT compiler needs about a minute to optimize the busiest code.
WARM_UP_SECONDS = 25 if IS_QUICK else 60
MAX_NOTIFICATION_SECONDS = 30
MAX_RECOVERY_SECONDS = 60
MAX_READMISSION_SECONDS = 90
# Below this percentage, the seed only has to report that it is behind.
MIN_DETECTION_PERCENT = 50
CGROUP_V1 = Path("/sys/fs/cgroup/cpu")
PERIOD_US = 100_000


class ControlGroup:
    """A control group with a high weight, so that only its quota limits it and other work on the machine does not."""

    def __init__(self, name: str) -> None:
        self.is_v1 = CGROUP_V1.is_dir()
        self.path = (CGROUP_V1 if self.is_v1 else CGROUP_V1.parent) / f"clustermonitor-{os.getpid()}-{name}"
        self.path.mkdir()
        self.prefix = ["sh", "-c", f'echo $$ >{self.path}/cgroup.procs && exec "$@"', "-"]
        try:
            (self.path / ("cpu.shares" if self.is_v1 else "cpu.weight")).write_text("32768" if self.is_v1 else "3200")
        except OSError:
            self.path.rmdir()
            raise

    def limit(self, cores: float | None) -> None:
        quota_us = max(1000, int(cores * PERIOD_US)) if cores else None
        if self.is_v1:
            (self.path / "cpu.cfs_quota_us").write_text(str(quota_us or -1))
        else:
            (self.path / "cpu.max").write_text(f"{quota_us or 'max'} {PERIOD_US}")


class Seed:
    def __init__(self, cluster: Cluster, name: str, group: ControlGroup, store: str, receiver: str) -> None:
        self.cluster, self.name, self.group, self.store = cluster, name, group, store
        self.data = Path(cluster.dir, name)
        self.data.mkdir()
        (self.data / "rules.conf").write_text(f'receivers.ops {{ type = webhook, url = "{receiver}" }}\ngrouping.interval = 1s\n')
        self.port, self.web_port = free_port(), free_port()

        # A seed accepts tunnels only if it also accepts remote agents.
        host = "0.0.0.0" if TOPOLOGY == "tunnel" else cluster.host
        self.options = ["--name", name, "--data", str(self.data), "--host", host, "--port", str(self.port)]
        self.needed_cores = 0.0

    def join(self, first: "Seed") -> None:
        create = [program("Seed"), "join-token", "create", "--role", "seed", "--data", str(first.data)]
        words = subprocess.check_output(create, text=True).split()
        token = words[words.index("--token") + 1]
        subprocess.check_output(
            [program("Seed"), "seed", "join", f"{self.cluster.host}:{first.port}", "--token", token, *self.options, "--no-run"])

    def start(self) -> None:
        environment = [f"MONITOR_SEED_WEB_PORT={self.web_port}", f"MONITOR_SEED_STORE={self.store}", "MONITOR_SEED_MESH=off"]
        if TOPOLOGY == "tunnel":
            certificate, key = self.data / "web.pem", self.data / "web.key"
            create = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-subj", "/CN=seed"]
            subprocess.run([*create, "-out", certificate, "-keyout", key], check=True, capture_output=True)
            environment += [f"MONITOR_SEED_WEB_CERTIFICATE={certificate}", f"MONITOR_SEED_WEB_KEY={key}"]

        self.process = self.cluster.start(
            *SEED_ENVIRONMENT, *environment, program("Seed"), "--headless", "--no-agent", *self.options,
            prefix=self.group.prefix, log=f"{self.name}.log")


class Scenario:
    def __init__(self, cluster: Cluster, groups: dict[str, ControlGroup], store: str) -> None:
        self.cluster, self.agent_group = cluster, groups["agents"]
        self.mailbox = Mailbox()
        self.violations: list[str] = []
        self.victim_count = 0
        self.seeds = [Seed(cluster, name, groups[name], store, self.mailbox.address) for name in groups if name != "agents"]
        cluster.prefix = self.agent_group.prefix
        cluster.data, cluster.port = str(self.seeds[0].data), self.seeds[0].port
        for seed in self.seeds:
            if seed is not self.seeds[0]:
                seed.join(self.seeds[0])

            seed.start()
            until("the seed to answer", cluster.status, 60, 0.5)

        self.agent_options = self.create_fleet() if TOPOLOGY == "tunnel" else ["--data", cluster.data]

    def start_fleet(self, nodes: int) -> None:
        self.nodes = nodes
        samples = Path(self.cluster.dir, "samples")
        samples.touch()
        log_options = ["--log-agents"] if "--logs" in sys.argv and "--agents" not in sys.argv else []
        self.load = self.start_agents("load", nodes, "--samples", str(samples), *log_options)
        self.truth = Truth(str(samples))
        until("all nodes to be up", lambda: self.count_up("load") == nodes, 600, 2)
        self.started = time.time()

    def create_fleet(self) -> list[str]:
        """Returns the options with which agents enroll. The certificate for the seed's own host is not valid in a tunnel."""
        command = [program("Seed"), "node", "add", "--fleet", "--data", self.cluster.data]
        token = re.findall(r"cm1\.\S+", subprocess.check_output(command, text=True, stderr=subprocess.DEVNULL))[0]
        return ["--data", os.path.join(self.cluster.dir, "hosts"), "--token", token]

    def start_agents(self, prefix: str, count: int, *options: str) -> subprocess.Popen[bytes]:
        host = self.cluster.host
        addresses = [f"https://{host}:{seed.web_port}" if TOPOLOGY == "tunnel" else f"{host}:{seed.port}" for seed in self.seeds]

        # Only full agents learn the addresses of the other seeds.
        address = ",".join(addresses) if "--light" in options else addresses[0]
        process: subprocess.Popen[bytes] = self.cluster.start(
            "env", f"MONITOR_AGENT_SEEDS={address}", option("--agents", "") or program("Load"), *self.agent_options,
            "--nodes", str(count), "--prefix", prefix, *options, prefix=self.agent_group.prefix, log=f"{prefix}.log")
        return process

    def start_victim(self, name: str) -> subprocess.Popen[bytes]:
        self.victim_count += 1
        process = self.start_agents(name, 1, "--random-seed", str(1 + self.victim_count))
        until(f"{name} to be up", lambda: self.count_up(name), 60, 1)
        return process

    def count_up(self, prefix: str) -> int:
        nodes = (self.cluster.status() or {"nodes": []})["nodes"]
        return sum(node["name"].startswith(prefix) and node["state"] == "up" and node["metrics"]["cpu"] is not None for node in nodes)

    def measure_need(self) -> None:
        time.sleep(WARM_UP_SECONDS)
        rates: dict[Seed, list[float]] = {seed: [] for seed in self.seeds}
        for _ in range(1 if IS_QUICK else 3):
            before = {seed: cpu_seconds(seed.process.pid) for seed in self.seeds}
            time.sleep(10)
            for seed in self.seeds:
                rates[seed].append((cpu_seconds(seed.process.pid) - before[seed]) / 10)

        for seed in self.seeds:
            seed.needed_cores = min(rates[seed])

        self.report("need", cores=[round(seed.needed_cores, 3) for seed in self.seeds])

    def limit(self, percent: int | None) -> None:
        for seed in self.seeds:
            seed.group.limit(seed.needed_cores * percent / 100 if percent else None)

    def find_titles(self, text: str) -> list[str]:
        return [notification["title"] for notification in self.mailbox.got if text in json.dumps(notification)]

    def is_lag_reported(self) -> bool:
        titles = self.find_titles("seed-lag")
        return bool(titles) and not titles[-1].startswith("resolved")

    def get_event_times(self, prefix: str, states: tuple[str, ...], since: float) -> list[tuple[float, str]]:
        events = [event for event in self.cluster.events() if event.get("node", "").startswith(prefix) and event.get("to") in states]
        times = [(datetime.fromisoformat(event["time"]).timestamp(), f"{event['node']}: {event['reason']}") for event in events]
        return [(at - since, text) for at, text in times if at >= since]

    def wait_until_up(self, phase: str, since: float, max_seconds: int) -> float:
        """Returns the time until the last node was up. Polling is rare, because each command costs the seed a handshake."""
        until("all nodes to be up", lambda: self.count_up("load") == self.nodes, 600, 10)
        self.limit(None)
        seconds = max((at for at, _ in self.get_event_times("load", ("up",), since)), default=0.0)
        self.expect(IS_QUICK or seconds <= max_seconds, f"{phase}: the nodes were up after {seconds:.0f} s")
        return round(seconds, 1)

    def starve(self, percent: int) -> None:
        phase = f"{percent}%"
        killed, hung = f"killed{percent}", f"hung{percent}"
        victims = {killed: self.start_victim(killed), hung: self.start_victim(hung)}
        until("seed-lag to resolve", lambda: not self.is_lag_reported(), 180, 1)
        self.mailbox.got.clear()
        self.limit(percent if percent < 100 else None)
        seconds = SECONDS if IS_QUICK or MIN_DETECTION_PERCENT <= percent < 100 else 300 if percent < 100 else 60
        end = time.time() + seconds
        time.sleep(seconds / 2)

        victims[killed].kill()
        victims[hung].send_signal(signal.SIGSTOP)
        stopped = time.time()
        notified: dict[str, float] = {}
        while time.time() < end:
            time.sleep(0.2)
            for name in victims.keys() - notified.keys():
                if self.find_titles(name):
                    notified[name] = round(time.time() - stopped, 1)

        is_reported = self.is_lag_reported()
        titles = [notification["title"] for notification in self.mailbox.got]
        self.limit(None)
        recovered = self.wait_until_up(phase, time.time(), MAX_RECOVERY_SECONDS)
        until("the notifications", lambda: all(self.find_titles(name) for name in victims), 120, 0.5)
        victims[hung].kill()
        detected = {name: round(at, 1) for name in victims for at, _ in self.get_event_times(name, ("unreachable",), stopped)[:1]}
        if IS_QUICK:
            self.expect("The seed is behind" in Path(self.cluster.dir, "a.log").read_text(), f"{phase}: the seed never fell behind")
        elif percent >= MIN_DETECTION_PERCENT:
            late = [name for name in victims if notified.get(name, float("inf")) > MAX_NOTIFICATION_SECONDS]
            self.expect(not late, f"{phase}: no notification in time for {late}")
        else:
            self.expect(is_reported, f"{phase}: no notification that the seed is behind")

        self.report(phase, detected_s=detected, notified_s=notified, up_after_s=recovered, notifications=titles)

    def interrupt(self, phase: str) -> None:
        seed = self.seeds[0]
        self.limit(200)
        if phase == "restart":
            seed.process.kill()
            seed.process.wait()
            seed.start()
        else:
            seed.process.send_signal(signal.SIGSTOP)
            time.sleep(20)
            seed.process.send_signal(signal.SIGCONT)

        resumed = time.time()
        time.sleep(15)
        self.report(phase, up_after_s=self.wait_until_up(phase, resumed, MAX_READMISSION_SECONDS))

        # The next phase must not pay for the cluster joins and the compilation that follow.
        time.sleep(40)

    def verify(self) -> None:
        for seed in self.seeds:
            self.expect(seed.process.poll() is None, f"seed {seed.name} exited")

        outages = self.get_event_times("load", ("unreachable", "down"), self.started)
        self.expect(not outages, f"{len(outages)} false outages, such as {outages[:3]}")
        self.expect(not self.find_titles("has failed"), "the seed declared itself failed")
        now = int(time.time())
        until("the backlog", lambda: len(self.truth.complete(now)) == self.nodes, 120, 2)
        stored = history(self.cluster, int(self.started), now)
        taken = [(node, second) for node, samples in self.truth.samples.items() for second in samples if self.started <= second < now]
        lost = [(node, second) for node, second in taken if second not in stored.get(node, {})]
        self.expect(not lost, f"{len(lost)} values of {METRIC} are lost, such as {lost[:3]}")
        self.report("total", samples=len(taken), lost=len(lost), not_sampled=self.nodes * (now - int(self.started) - 1) - len(taken))

    def expect(self, condition: bool, violation: str) -> None:
        if not condition:
            self.violations.append(violation)

    def print_violations(self) -> int:
        """Returns the exit code."""
        for violation in self.violations:
            print(f"VIOLATED: {violation}")

        return 1 if self.violations else 0

    def report(self, phase: str, **figures: object) -> None:
        print(json.dumps({"phase": phase, **figures}), flush=True)


@contextlib.contextmanager
def create_groups(seed_names: str) -> Iterator[dict[str, ControlGroup]]:
    groups: dict[str, ControlGroup] = {}
    try:
        for name in (*seed_names, "agents"):
            groups[name] = ControlGroup(name)
    except OSError as error:
        print(f"overload was not run, because it needs root and the CPU controller: {error}")
        sys.exit(0 if IS_QUICK else 2)

    try:
        yield groups
    finally:
        for group in groups.values():
            group.path.rmdir()


@contextlib.contextmanager
def start_seeds(is_shared: bool) -> Iterator[Scenario]:
    """Starts one seed on SQLite, or two on PostgreSQL."""
    with create_groups("ab" if is_shared else "a") as groups, Cluster() as cluster:
        postgres = Postgres(os.path.join(cluster.dir, "postgres")) if is_shared else None
        try:
            if postgres:
                postmaster = Path(postgres.folder, "data", "postmaster.pid").read_text().split()[0]
                (groups["agents"].path / "cgroup.procs").write_text(postmaster)

            yield Scenario(cluster, groups, postgres.address if postgres else "")
        finally:
            for group in groups.values():
                group.limit(None)

            if logs := option("--logs", ""):
                os.makedirs(logs, exist_ok=True)
                for log in Path(cluster.dir).glob("*.log"):
                    shutil.copy(log, logs)

            cluster.end()
            if postgres:
                postgres.stop()


def main() -> int:
    if TOPOLOGY == "tunnel" and "OVERLOAD_NETWORK" not in os.environ:
        publish("Seed", "Tui", "Load")
        command = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "-", sys.executable, *sys.argv, "--no-publish"]
        os.execvpe(command[0], command, os.environ | {"OVERLOAD_NETWORK": "1"})

    publish("Seed", "Tui", "Load")
    with start_seeds(is_shared=TOPOLOGY == "shared") as scenario:
        scenario.start_fleet(NODES)
        scenario.measure_need()
        for phase in PHASES:
            if phase.isdigit():
                scenario.starve(int(phase))
            else:
                scenario.interrupt(phase)

        scenario.verify()

    return scenario.print_violations()


if __name__ == "__main__":
    sys.exit(main())
