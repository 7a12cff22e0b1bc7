#!/usr/bin/env python3
"""Crashes and stalls the monitoring actors of the leader, and measures how long alerting is interrupted.

usage: bench/faults/supervisor.py [--topology single|standby|shared] [--quick] [--logs DIR] [--no-publish | --built Release]

With each fault, a rule is added that is true for one agent. The time until its notification covers the agent's handshake, a new sample,
the evaluation and the delivery. The exit code is 1 if a notification is lost or repeated, a running node has an outage, or a stalled seed
reports good health. --quick crashes only one actor and stalls only one.
"""
import collections
import contextlib
import json
import os
import shutil
import socket
import sqlite3
import subprocess
import sys
import threading
import time
import urllib.request
from pathlib import Path

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from cluster import BUILT, ROOT, Cluster, free_port, program, publish, until
from play import option
from seeds import Mailbox, Postgres

TOPOLOGY: str = option("--topology", "single")
if TOPOLOGY not in ("single", "standby", "shared"):
    sys.exit(f"unknown topology {TOPOLOGY}; use single, standby or shared")

IS_QUICK = "--quick" in sys.argv
TIMEOUT = 180
INJECTOR = Path(ROOT, "tests", "FaultInjector")
SUPERVISOR = ("/user/singleton/singleton" if TOPOLOGY == "shared" else "/user") + "/monitoring/supervisor"
ACTORS = ["alerts", "membership", "nodes", "checks", "notifications", "reports", "fleet", "retired-nodes", "router"]
ACTORS += ["coordinator", "samples"] if TOPOLOGY == "shared" else ["seeds"]
MAX_RESTARTS = 5
STABLE_SECONDS = 120
# The seed reports a node without samples after 30 s, and seed-problem fires a minute later.
AGGREGATE_STALL_SECONDS = 120
LOG_TAIL_LINES = 40


class Seed:
    """A seed with the fault injector, and a socket that replaces the systemd watchdog."""

    def __init__(self, cluster: Cluster, name: str, store: str) -> None:
        self.cluster, self.name, self.store = cluster, name, store
        self.data = Path(cluster.dir, name)
        self.data.mkdir()
        self.port, self.web_port = free_port(), free_port()
        self.options = ["--name", name, "--data", str(self.data), "--host", cluster.host, "--port", str(self.port)]
        self.fault_file = Path(cluster.dir, f"{name}.fault")
        self.last_watchdog_ping = 0.0
        self.notify_socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.notify_socket.bind(f"{self.data}.notify")
        threading.Thread(target=self.receive_pings, daemon=True).start()

    def receive_pings(self) -> None:
        while True:
            if self.notify_socket.recv(4096) == b"WATCHDOG=1":
                self.last_watchdog_ping = time.time()

    def join(self, first: "Seed") -> None:
        create = [program("Seed"), "join-token", "create", "--role", "seed", "--data", str(first.data)]
        words = subprocess.check_output(create, text=True).split()
        token = words[words.index("--token") + 1]
        subprocess.check_output(
            [program("Seed"), "seed", "join", f"{self.cluster.host}:{first.port}", "--token", token, *self.options, "--no-run"])

    def start(self) -> None:
        config = Path(f"{self.data}.conf")
        config.write_text('akka.extensions = ["ClusterMonitor.FaultInjector.FaultExtension, FaultInjector"]\n')
        environment = [
            f"DOTNET_STARTUP_HOOKS={INJECTOR}/bin/{BUILT or 'Release'}/net11.0/FaultInjector.dll", f"FAULT_FILE={self.fault_file}",
            f"NOTIFY_SOCKET={self.data}.notify", "WATCHDOG_USEC=1000000",
            f"MONITOR_SEED_WEB_PORT={self.web_port}", f"MONITOR_SEED_STORE={self.store}",
        ]
        self.process = self.cluster.start(
            "env", *environment, program("Seed"), "--headless", "--no-agent", "--config", config, *self.options, log=f"{self.name}.log")
        until(f"seed {self.name} to be ready", self.is_ready, TIMEOUT, 0.5)

    def is_ready(self) -> bool:
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{self.web_port}/ready", timeout=10):
                return True
        except OSError:
            return False

    def inject(self, fault: str) -> None:
        self.fault_file.write_text(fault + "\n")
        until(f'"{fault}" to be injected', lambda: not self.fault_file.exists(), TIMEOUT)

    def read_log(self) -> str:
        return Path(self.cluster.dir, f"{self.name}.log").read_text()

    def crash(self, actor: str) -> None:
        message = f"Actor {actor} failed"
        count = self.read_log().count(message)
        self.inject(f"crash {SUPERVISOR}/{actor}")
        until(f"the crash of {actor} to be logged", lambda: self.read_log().count(message) > count, TIMEOUT)

    def expect_failure(self) -> None:
        if (code := self.process.wait(TIMEOUT)) != 1:
            sys.exit(f"seed {self.name} exited with code {code}, expected 1")


class Scenario:
    def __init__(self, cluster: Cluster, store: str) -> None:
        self.cluster = cluster
        self.mailbox = Mailbox()
        self.figures: dict[str, float] = {}
        self.seeds = [Seed(cluster, name, store) for name in ("a" if TOPOLOGY == "single" else "ab")]
        self.leader = self.seeds[0]
        self.rules = ""
        self.add_rules(f'receivers.ops {{ type = webhook, url = "{self.mailbox.address}" }}\ngrouping {{ by = [rule, node], wait = 0s }}')
        self.leader.start()
        for seed in self.seeds[1:]:
            seed.join(self.leader)
            seed.start()

        cluster.data, cluster.port = str(self.leader.data), self.leader.port
        self.agents = {name: cluster.joined(name, cluster.token()) for name in ("steady", "dies-in-crash", "dies-in-stall")}
        for seed in self.seeds:
            cluster.data, cluster.port = str(seed.data), seed.port
            until("the agents", lambda: list(cluster.states().values()).count("up") == len(self.agents), TIMEOUT, 1)

    def add_rules(self, text: str) -> None:
        self.rules += text + "\n"
        for seed in self.seeds:
            (seed.data / "rules.new").write_text(self.rules)
            (seed.data / "rules.new").replace(seed.data / "rules.conf")

    def count_notifications(self) -> collections.Counter[tuple[str, str, str]]:
        """Counts by kind, rule and node. The host may raise other alerts, and a crash raises a warning."""
        return collections.Counter(
            (message["kind"], alert["rule"], alert["node"]) for message in list(self.mailbox.got) for alert in message["alerts"]
            if alert["rule"].startswith(("after-", "node-")) or (alert["rule"], alert["severity"]) == ("seed-problem", "critical"))

    def has_alert(self, text: str) -> bool:
        return any(text in alert["text"] for message in list(self.mailbox.got) for alert in message["alerts"])

    def wait_for(self, rule: str, node: str, kind: str = "firing") -> None:
        until(f"{rule} on {node} to be {kind}", lambda: (kind, rule, node) in self.count_notifications(), TIMEOUT)

    def measure(self, fault: str, started: float) -> None:
        self.add_rules(f"rules.after-{fault} {{ metric = system.memory.utilization, above = 0%, for = 0s, nodes = steady }}")
        self.wait_for(f"after-{fault}", "steady")
        self.figures[f"{fault}_s"] = round(time.time() - started, 1)

    def crash_each_actor(self) -> None:
        self.measure("no-fault", time.time())
        self.agents["dies-in-crash"].kill()
        for index, actor in enumerate(ACTORS[:1] if IS_QUICK else ACTORS):
            if index == MAX_RESTARTS:
                time.sleep(STABLE_SECONDS + 5)  # One more crash would make the seed exit.
            started = time.time()
            self.leader.crash(actor)
            self.measure(f"crash-{actor}", started)

        self.wait_for("node-unreachable", "dies-in-crash")

    def crash_with_locked_database(self) -> None:
        with contextlib.closing(sqlite3.connect(self.leader.data / "seed" / "journal.db", timeout=TIMEOUT)) as database:
            database.execute("BEGIN IMMEDIATE")
            until("/ready to fail", lambda: not self.leader.is_ready(), TIMEOUT, 0.5)
            started = time.time()
            self.leader.crash("checks")
            self.measure("crash-locked", started)
            while time.time() < started + 30:
                if self.leader.is_ready():
                    sys.exit("/ready succeeded while the database was locked")

                time.sleep(0.5)

        until("the database to recover", self.leader.is_ready, TIMEOUT, 0.5)

    def stall(self) -> None:
        if TOPOLOGY != "standby":
            time.sleep(3)  # The next process repeats a notification whose delivery is not in the journal yet.

        started = time.time()
        self.leader.inject(f"hang {SUPERVISOR}/alerts 3600")
        self.agents["dies-in-stall"].kill()
        until("/ready to fail", lambda: not self.leader.is_ready(), TIMEOUT, 0.5)
        if self.leader.process.poll() is not None:
            sys.exit("/ready succeeded until the seed exited")

        self.figures["not_ready_s"] = round(time.time() - started, 1)
        if TOPOLOGY != "single":
            self.measure("stall", started)

        self.wait_for("seed-problem", "")
        self.leader.expect_failure()
        if not 10 < time.time() - self.leader.last_watchdog_ping < time.time() - started:
            sys.exit("the watchdog pings did not stop during the stall")

        if TOPOLOGY == "single":
            self.leader.start()

        self.wait_for("node-unreachable", "dies-in-stall")

    def stall_aggregate(self) -> None:
        """Requires that only the last seed is running, so that it hosts the aggregate."""
        node_id = Path(self.cluster.dir, "steady", "agents", "steady", "node-id").read_text().strip()
        path = f"/system/sharding/nodes/*/{node_id}/node" if TOPOLOGY == "shared" else f"{SUPERVISOR}/nodes/{node_id}"
        started = time.time()
        self.seeds[-1].inject(f"hang {path} {AGGREGATE_STALL_SECONDS}")
        until("the stalled aggregate to be reported", lambda: self.has_alert("no samples are arriving from steady"), TIMEOUT)
        self.figures["aggregate_reported_s"] = round(time.time() - started, 1)
        time.sleep(max(0, started + AGGREGATE_STALL_SECONDS - time.time()))
        self.measure("aggregate-recovery", time.time())

    def recover_from_stall(self) -> None:
        if TOPOLOGY != "single":
            self.leader.start()

        self.wait_for("seed-problem", "", "resolved")
        self.leader = self.seeds[-1]
        started = time.time()
        self.leader.inject(f"hang {SUPERVISOR}/notifications 15")
        self.measure("short-stall", started)
        until("the stalled seed to recover", self.leader.is_ready, TIMEOUT, 0.5)
        self.measure("recovery", time.time())

    def crash_repeatedly(self) -> None:
        self.mailbox.got.clear()
        for _ in range(MAX_RESTARTS + 1):
            self.leader.crash("alerts")

        self.leader.expect_failure()
        self.wait_for("seed-problem", "")

    def verify(self) -> None:
        for (kind, rule, node), count in self.count_notifications().items():
            if count > 1 or (kind != "firing" and rule != "seed-problem"):
                for message in self.mailbox.got:
                    print(message["time"], message["key"], message["text"], file=sys.stderr)

                sys.exit(f"{count} {kind} notifications for {rule} on {node}")

        events = until("the event list", self.cluster.events, TIMEOUT, 1)
        states = {event["to"] for event in events if event["node"] == "steady"}
        if "up" not in states or states & {"unreachable", "down"}:
            sys.exit(f"the running node had the states {sorted(states)}")


def print_log_tails(cluster: Cluster) -> None:
    for log in sorted(Path(cluster.dir).glob("[ab].log")):
        print(f"Last log lines of seed {log.stem}:", *log.read_text().splitlines()[-LOG_TAIL_LINES:], sep="\n", file=sys.stderr)


def save_logs(cluster: Cluster) -> None:
    if logs := option("--logs", ""):
        os.makedirs(logs, exist_ok=True)
        for log in Path(cluster.dir).glob("*.log"):
            shutil.copy(log, logs)


def build_injector() -> None:
    if not BUILT and "--no-publish" not in sys.argv:
        subprocess.run(["dotnet", "build", INJECTOR, "-c", "Release", "-v", "q", "--nologo"], check=True, stdout=sys.stderr)


def main() -> None:
    publish("Seed", "NodeAgent", "Tui")
    build_injector()
    with Cluster() as cluster:
        postgres = Postgres(os.path.join(cluster.dir, "postgres")) if TOPOLOGY == "shared" else None
        try:
            scenario = Scenario(cluster, postgres.address if postgres else "")
            scenario.crash_each_actor()
            if not IS_QUICK and not postgres:
                scenario.crash_with_locked_database()

            scenario.stall()
            scenario.verify()
            if not IS_QUICK:
                scenario.stall_aggregate()
                scenario.recover_from_stall()
                scenario.verify()
                scenario.crash_repeatedly()

            print(json.dumps({"topology": TOPOLOGY, **scenario.figures}))
        except BaseException:
            print_log_tails(cluster)
            raise
        finally:
            cluster.end()
            if postgres:
                postgres.stop()

            save_logs(cluster)


if __name__ == "__main__":
    main()
