#!/usr/bin/env python3
"""Causes outages with real processes, and compares the history of each seed with the script's own record.

usage: sudo bench/faults/availability.py [--topology single|standby|shared] [--logs DIR] [--no-publish | --built Release]

Two agents run behind a network cable that can be cut. A reboot is emulated with a new boot ID and uptime. The exit code is 1 if an outage
is missing, unexpected or off by more than 5 s, if the API, the report and the status page disagree, or if a notification is missing.
"""
import contextlib
import csv
import json
import os
import signal
import socket
import subprocess
import sys
import threading
import time
import urllib.request
import uuid
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from cluster import Cluster, program, publish, until
from seeds import Mailbox, Postgres
from supervisor import TIMEOUT, TOPOLOGY, Seed, build_injector, save_logs
from wire import TO_AGENTS, TO_SEED, Wire

TOLERANCE_SECONDS = 5
OUTAGE_SECONDS = 25
# Incidents that are less than 10 s apart are attributed to the same cause.
CALM_SECONDS = 12
SITE = "shop"


class Host:
    """An agent whose /proc has its own boot ID and uptime."""

    def __init__(self, cluster: Cluster, wire: Wire, name: str) -> None:
        self.cluster, self.name = cluster, name
        self.proc = Path(cluster.dir, f"{name}-root", "proc")
        (self.proc / "sys/kernel/random").mkdir(parents=True)
        for entry in ("stat", "meminfo", "vmstat", "loadavg", "diskstats", "net"):
            (self.proc / entry).symlink_to(f"/proc/{entry}")

        config = self.proc.parent / "agent.conf"
        config.write_text(f'monitor.agent {{ root = "{self.proc.parent}", discovery = off, helper = off }}')
        self.agent = [*wire.prefix, program("NodeAgent")]
        self.options = ["--config", str(config), "--data", os.path.join(cluster.dir, name), "--name", name]
        subprocess.check_output(
            [*self.agent, "agent", "join", f"{cluster.host}:{cluster.port}", *cluster.token(), "--no-run", *self.options])
        self.uptime = os.open(self.proc / "uptime", os.O_WRONLY | os.O_CREAT)
        self.boot()
        threading.Thread(target=self.update_uptime, daemon=True).start()

    def update_uptime(self) -> None:
        while True:
            os.pwrite(self.uptime, f"{time.time() - self.booted:012.2f} 0\n".encode(), 0)
            time.sleep(0.1)

    def boot(self) -> None:
        self.booted = time.time()
        (self.proc / "sys/kernel/random/boot_id").write_text(str(uuid.uuid4()))
        self.process = self.cluster.start(*self.agent, *self.options, log=f"{self.name}.log")

    def boot_and_connect(self) -> None:
        """An observed outage lasts until the agent connects, however long it takes to start."""
        log = Path(self.cluster.dir, f"{self.name}.log")
        count = log.read_text().count("Connected to")
        self.boot()
        until(f"{self.name} to connect", lambda: log.read_text().count("Connected to") > count, TIMEOUT)


class Scenario:
    def __init__(self, cluster: Cluster, wire: Wire, store: str) -> None:
        self.wire = wire
        self.mailbox = Mailbox()
        self.outages: list[tuple[str, float, float]] = []
        self.site = socket.create_server((wire.host, 0), backlog=4096)
        self.site_address = self.site.getsockname()
        self.seeds = [Seed(cluster, name, store) for name in ("a" if TOPOLOGY == "single" else "ab")]
        first = self.seeds[0]
        for seed in self.seeds:
            receiver = f'receivers.ops {{ type = webhook, url = "{self.mailbox.address}" }}'
            (seed.data / "rules.conf").write_text(f"{receiver}\nrules.node-left.for = 15s")
            if seed is not first:
                seed.join(first)

            seed.start()

        cluster.data, cluster.port = str(first.data), first.port
        self.token = cluster.api_token("--role", "admin")
        self.hosts = [Host(cluster, wire, name) for name in ("web-1", "web-2")]
        self.names = [host.name for host in self.hosts]
        self.settle()

    def request(self, seed: Seed, path: str, body: object = None) -> str:
        request = urllib.request.Request(
            f"http://127.0.0.1:{seed.web_port}{path}", json.dumps(body).encode() if body else None,
            {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}, method="PUT" if body else "GET")
        with urllib.request.urlopen(request, timeout=30) as response:
            return str(response.read().decode("utf-8-sig"))

    def read(self, seed: Seed, name: str) -> str:
        return self.request(seed, f"/api/v1/{'checks' if name == SITE else 'nodes'}/{name}")

    def has_state(self, names: list[str], state: str) -> bool:
        try:
            return all(json.loads(self.read(seed, name))["state"] == state for seed in self.seeds for name in names)
        except OSError:
            return False

    def settle(self) -> None:
        until("everything to be up", lambda: self.has_state(self.names, "up"), TIMEOUT, 1)
        time.sleep(CALM_SECONDS)

    @contextlib.contextmanager
    def outage(self, *names: str) -> Iterator[None]:
        started = time.time()
        yield
        self.outages += [(name, started, time.time()) for name in names]

    @contextlib.contextmanager
    def without_seeds(self) -> Iterator[None]:
        for seed in self.seeds:
            seed.process.kill()

        yield
        for seed in self.seeds:
            seed.start()

    def expect_notification(self, text: str) -> None:
        until(f'a notification with "{text}"', lambda: any(text in message["title"] for message in self.mailbox.got), TIMEOUT, 1)

    def cut_off_seeds(self) -> None:
        self.wire.cut = {TO_AGENTS, TO_SEED}
        time.sleep(OUTAGE_SECONDS)
        self.expect_notification("lost contact with all its agents")
        self.wire.cut = set()

    def freeze_all_hosts(self) -> None:
        with self.outage(*self.names):
            for host in self.hosts:
                host.process.send_signal(signal.SIGSTOP)

            time.sleep(15)

        for host in self.hosts:
            host.process.send_signal(signal.SIGCONT)

    def crash_and_shut_down(self) -> None:
        crashed, stopped = self.hosts
        with self.outage(stopped.name):
            stopped.process.terminate()
            with self.outage(crashed.name):
                crashed.process.kill()
                time.sleep(OUTAGE_SECONDS)
                crashed.boot_and_connect()

            stopped.boot_and_connect()

    def cut_power(self) -> None:
        with self.without_seeds():
            with self.outage(*self.names):
                for host in self.hosts:
                    host.process.kill()

                time.sleep(OUTAGE_SECONDS)

            for host in self.hosts:
                host.boot()

        self.expect_notification("reboot")

    def fail_site_across_restart(self) -> None:
        """The check is added last, because the cut cable also separates the agents from the site."""
        check = {"tcp": f"{self.wire.host}:{self.site_address[1]}", "every": "3s", "timeout": "2s", "retries": 3}
        self.request(self.seeds[0], f"/api/v1/config/checks/{SITE}", check)
        self.names.append(SITE)
        self.settle()
        with self.outage(SITE):
            self.site.close()
            time.sleep(8)
            with self.without_seeds():
                time.sleep(5)

            until("the check to be down", lambda: self.has_state([SITE], "down"), TIMEOUT, 1)

        self.site = socket.create_server(self.site_address, backlog=4096)

    def compare_outages(self, seed: Seed, name: str) -> float:
        """Returns the largest error of a start or end in seconds, which is infinite if the number of outages differs."""
        outages = json.loads(self.read(seed, name))["outages"]
        recorded = sorted(datetime.fromisoformat(outage[key]).timestamp() for outage in outages for key in ("from", "to"))
        expected = sorted(moment for subject, start, end in self.outages if subject == name for moment in (start, end))
        error = max(abs(a - b) for a, b in zip(recorded, expected, strict=True)) if len(recorded) == len(expected) else float("inf")
        if error > TOLERANCE_SECONDS:
            times = [time.strftime("%T", time.gmtime(moment)) for moment in expected]
            print(f"{name} on seed {seed.name}: expected starts and ends at {times}, but found {outages}", file=sys.stderr)

        return error

    def compare_views(self) -> None:
        seed, name = self.seeds[0], self.names[1]
        groups = {"Servers": {"Web": {"node": name}}}
        self.request(seed, "/api/v1/config/status-pages/default", {"title": "Shop", "groups": groups})
        self.settle()

        # A status page is recalculated only once a minute, or when it changes.
        self.request(seed, "/api/v1/config/status-pages/default", {"title": "Renamed", "groups": groups})
        until("the status page to change", lambda: "Renamed" in self.request(seed, "/status.json"), TIMEOUT, 0.5)
        rows = csv.DictReader(self.request(seed, f"/report.csv?period={time.strftime('%Y-%m')}&table=nodes").splitlines())
        ratios = [
            float(next(row for row in rows if row["name"] == name)["availability %"]) / 100,
            json.loads(self.read(seed, name))["availability_24h"],
            json.loads(self.request(seed, "/status.json"))["groups"][0]["services"][0]["availability_90d"],
        ]
        # The views are refreshed up to 10 s apart, in a history of a few minutes.
        if max(ratios) - min(ratios) > 0.02:
            sys.exit(f"the report, the API and the status page give {ratios}")

    def run(self) -> None:
        for fault in (self.cut_off_seeds, self.freeze_all_hosts, self.crash_and_shut_down, self.cut_power, self.fail_site_across_restart):
            print(time.strftime("%T", time.gmtime()), fault.__name__, file=sys.stderr)
            fault()
            self.settle()

        error = max(self.compare_outages(seed, name) for seed in self.seeds for name in self.names)
        print(json.dumps({"topology": TOPOLOGY, "outages": len(self.outages), "max_error_s": round(error, 1)}))
        self.compare_views()
        if error > TOLERANCE_SECONDS:
            sys.exit("the history differs from what happened")


def main() -> None:
    publish("Seed", "NodeAgent", "Tui")
    build_injector()
    with Wire() as wire, Cluster(wire.host) as cluster:
        postgres = Postgres(os.path.join(cluster.dir, "postgres")) if TOPOLOGY == "shared" else None
        try:
            Scenario(cluster, wire, postgres.address if postgres else "").run()
        finally:
            cluster.end()
            if postgres:
                postgres.stop()

            save_logs(cluster)


if __name__ == "__main__":
    main()
