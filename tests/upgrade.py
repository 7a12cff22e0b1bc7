#!/usr/bin/env python3
"""Tests a rolling upgrade of a two-seed cluster from an earlier release.

usage: tests/upgrade.py OLD_CLONE [sqlite|postgres]...    default: both

OLD_CLONE is a checkout of release 0.3.0 or later. Run `dotnet build Seed -c Release` in that checkout first. With sqlite, the second seed
is a standby. With postgres, the seeds share a database. The output ends with `N passed, N failed`.

  PACKAGES  the output directory of packaging/build.sh, whose seed is the new release    default: the Release build of this checkout
"""
import collections
import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from xml.etree import ElementTree

ROOT = Path(__file__).resolve().parent.parent
sys.path[:0] = [str(ROOT / "bench"), str(ROOT / "bench" / "faults")]
from cluster import Cluster, free_port, until  # noqa: E402
from seeds import Mailbox, Postgres  # noqa: E402

DATABASES = ["sqlite", "postgres"]
TIMEOUT_SECONDS = 180


def find_built_seed(clone):
    framework = ElementTree.parse(Path(clone, "Directory.Build.props")).findtext(".//TargetFramework")
    program = Path(clone, "Seed", "bin", "Release", framework, "Seed").resolve()
    if not program.exists():
        sys.exit(f"{program} not found; run `dotnet build Seed -c Release` in {clone}")

    return program


def extract_packaged_seed(packages, directory):
    architecture = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
    files = sorted(Path(packages).glob(f"clustermonitor-seed_*_{architecture}.deb"))
    if not files:
        sys.exit(f"no seed package for {architecture} in {packages}; run packaging/build.sh")

    subprocess.run(["dpkg-deb", "--extract", files[-1], directory], check=True)
    return Path(directory, "usr", "lib", "clustermonitor", "Seed", "Seed")


def count_outages(messages):
    return collections.Counter(
        (message["kind"], alert["node"])
        for message in list(messages) for alert in message["alerts"] if alert["rule"] == "node-unreachable")


class Release:
    def __init__(self, program):
        self.command = [str(program), "--unified-cli"]

    def run(self, *arguments, allow_fallback=True):
        """Retries until the command succeeds. If a seed is starting or busy, the client falls back to the other seed."""
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while True:
            result = subprocess.run([*self.command, *map(str, arguments)], capture_output=True, text=True)
            is_from_other_seed = "is not responding; using" in result.stderr
            if result.returncode == 0 and (allow_fallback or not is_from_other_seed):
                return result.stdout

            assert result.returncode in (0, 1) and time.monotonic() < deadline, f"{arguments}: {result.stderr}"


class Seed:
    def __init__(self, cluster, name, store):
        self.cluster, self.name, self.store = cluster, name, store
        self.data = Path(cluster.dir, name)
        self.port = free_port()
        self.address = f"127.0.0.1:{self.port}"
        self.options = ["--name", name, "--data", str(self.data), "--host", "127.0.0.1", "--port", str(self.port)]

    def start(self, release):
        self.release = release
        environment = ["MONITOR_SEED_WEB_ENABLED=off", f"MONITOR_SEED_STORE={self.store}"]
        command = [*release.command, "seed", "run", "--headless", "--no-agent", *self.options]
        self.process = self.cluster.start("env", *environment, *command, log=f"{self.name}.log")
        self.query("node", "list")

    def stop(self):
        self.process.terminate()
        assert self.process.wait(TIMEOUT_SECONDS) == 0, f"seed {self.name} did not stop cleanly"

    def run(self, *arguments):
        return self.release.run(*arguments, "--seed", self.address, "--data", self.data)

    def query(self, *arguments, client=None):
        return (client or self.release).run(*arguments, "--seed", self.address, "--data", self.data, allow_fallback=False)

    def read(self, *arguments, client=None):
        return [json.loads(line) for line in self.query(*arguments, "--json", client=client).splitlines()]

    def create_token(self, role):
        words = self.run("join-token", "create", "--role", role).split()
        return words[words.index("--token") + 1]

    def wait_until_up(self, *names, client=None):
        def are_up():
            return {node["name"] for node in self.read("node", "list", client=client) if node["state"] == "up"} >= set(names)

        until(f"{names} to be up on seed {self.name}", are_up, TIMEOUT_SECONDS, 1)

    def wait_for_check(self, name):
        def is_up():
            return (name, "up") in {(check["name"], check["state"]) for check in self.read("check", "list")}

        until(f"the check {name} to be up on seed {self.name}", is_up, TIMEOUT_SECONDS, 1)

    def read_history(self, node, first, last, client=None):
        start, end = (time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(second)) for second in (first, last))
        series = self.read("metric", "history", node, "system.uptime", "--from", start, "--to", end, "--step", "1s", client=client)
        return [point for line in series for point in line["points"]]


class Scenario:
    def __init__(self, cluster, old, new, store):
        self.cluster, self.old, self.new = cluster, old, new
        self.mailbox, self.failing_mailbox = Mailbox(), Mailbox()
        self.failing_mailbox.is_failing = True
        self.first, self.second = Seed(cluster, "a", store), Seed(cluster, "b", store)
        self.agents = {}

    def join_agent(self, release, name):
        options = ["--token", self.first.create_token("agent"), "--name", name, "--data", str(Path(self.cluster.dir, name))]
        self.agents[name] = self.cluster.start(*release.command, "agent", "join", self.first.address, *options, log=f"{name}.log")

    def kill_agent(self, name):
        self.agents[name].kill()
        until(f"a notification about {name}", lambda: ("firing", name) in count_outages(self.mailbox.got), TIMEOUT_SECONDS)

    def wait_for_complete_history(self, seed):
        end = int(time.time())
        until(
            f"all samples on seed {seed.name}",
            lambda: len(seed.read_history("steady", self.start_second, end)) >= end - self.start_second, TIMEOUT_SECONDS, 2)

    def the_old_release_stores_data(self):
        self.first.start(self.old)
        token = self.first.create_token("seed")
        self.old.run("seed", "join", self.first.address, "--token", token, *self.second.options, "--no-run")
        self.second.start(self.old)
        self.first.run("receiver", "add", "webhook", "--no-test", "--url", self.mailbox.address)
        self.first.run("receiver", "add", "webhook", "--no-test", "--url", self.failing_mailbox.address, "--name", "failing")
        names = ["steady", "dies-before", "dies-during"]
        for name in names:
            self.join_agent(self.old, name)

        self.first.wait_until_up(*names)
        self.second.wait_until_up(*names)
        self.start_second = int(time.time())
        self.first.run("check", "add", self.mailbox.address.split("/")[2], "every=5s", "--name", "before")
        self.first.wait_for_check("before")
        self.kill_agent("dies-before")
        until("a failed delivery", lambda: ("firing", "dies-before") in count_outages(self.failing_mailbox.refused), TIMEOUT_SECONDS)
        self.end_second = int(time.time())
        self.wait_for_complete_history(self.first)
        self.history = self.first.read_history("steady", self.start_second, self.end_second - 1)
        self.events = {(event["time"], event["node"], event["to"]) for event in self.first.read("event", "list", "--since", "1h")
                       if event.get("to") in ("up", "unreachable")}
        assert self.history and self.events

    def the_upgraded_seed_has_the_data(self):
        self.first.stop()
        self.first.start(self.new)
        self.first.wait_until_up("steady", "dies-during")
        self.first.wait_for_check("before")
        assert self.first.read_history("steady", self.start_second, self.end_second - 1) == self.history
        events = {(event["time"], event.get("node"), event.get("to")) for event in self.first.read("event", "list", "--since", "1h")}
        assert events >= self.events, f"missing events: {self.events - events}"
        assert ("node-unreachable", "dies-before") in {(alert["rule"], alert["node"]) for alert in self.first.read("alert", "list")}

    def agents_of_both_releases_report_to_both_seeds(self):
        self.join_agent(self.new, "new")
        self.join_agent(self.old, "late")
        for seed in (self.first, self.second):
            seed.wait_until_up("steady", "new", "late")

    def dashboards_of_both_releases_show_both_seeds(self):
        for seed, client in ((self.first, self.old), (self.second, self.new)):
            seed.wait_until_up("steady", "new", client=client)
            assert seed.read_history("steady", self.start_second, self.end_second - 1, client=client) == self.history
            for view, text in (("nodes", "steady"), ("checks", "before"), ("alerts", "dies-before")):
                frame = seed.query("dashboard", "frame", "--view", view, "--size", "140x40", client=client)
                assert text in frame, frame

    def settings_reach_the_other_seed(self):
        for source, target in ((self.first, self.second), (self.second, self.first)):
            source.run("check", "add", self.mailbox.address.split("/")[2], "every=5s", "--name", f"from-{source.name}")
            target.wait_for_check(f"from-{source.name}")

    def mixed_seeds_report_an_outage(self):
        self.kill_agent("dies-during")

    def the_upgraded_seed_takes_over(self):
        self.second.stop()
        self.first.wait_until_up("steady", "late")
        self.kill_agent("late")

    def no_sample_is_missing_after_the_upgrade(self):
        self.second.start(self.new)
        for seed in (self.first, self.second):
            self.wait_for_complete_history(seed)

    def pending_notifications_are_delivered(self):
        self.failing_mailbox.is_failing = False
        expected = {("firing", "dies-before"), ("firing", "dies-during"), ("firing", "late")}
        until("the pending notifications", lambda: count_outages(self.failing_mailbox.got).keys() >= expected, TIMEOUT_SECONDS)

    def an_upgraded_agent_keeps_its_identity(self):
        data = str(Path(self.cluster.dir, "dies-before"))
        self.cluster.start(*self.new.command, "agent", "run", "--name", "dies-before", "--data", data, log="dies-before.log")
        mailboxes = [self.mailbox, self.failing_mailbox]
        until("the recovery", lambda: all(("resolved", "dies-before") in count_outages(box.got) for box in mailboxes), TIMEOUT_SECONDS)

    def each_outage_was_reported_once(self):
        expected = [("firing", "dies-before"), ("firing", "dies-during"), ("firing", "late"), ("resolved", "dies-before")]
        for mailbox in (self.mailbox, self.failing_mailbox):
            assert count_outages(mailbox.got) == collections.Counter(expected), count_outages(mailbox.got)


STEPS = [
    Scenario.the_old_release_stores_data,
    Scenario.the_upgraded_seed_has_the_data,
    Scenario.agents_of_both_releases_report_to_both_seeds,
    Scenario.dashboards_of_both_releases_show_both_seeds,
    Scenario.settings_reach_the_other_seed,
    Scenario.mixed_seeds_report_an_outage,
    Scenario.the_upgraded_seed_takes_over,
    Scenario.no_sample_is_missing_after_the_upgrade,
    Scenario.pending_notifications_are_delivered,
    Scenario.an_upgraded_agent_keeps_its_identity,
    Scenario.each_outage_was_reported_once,
]


def run(database, old, new):
    """Returns the number of steps that passed. Each step depends on the previous ones, so the first failure ends the run."""
    with Cluster() as cluster:
        postgres = Postgres(str(Path(cluster.dir, "postgres"))) if database == "postgres" else None
        scenario = Scenario(cluster, old, new, postgres.address if postgres else "")
        try:
            for index, step in enumerate(STEPS):
                name = f"{database}: {step.__name__.replace('_', ' ')}"
                try:
                    step(scenario)
                except (AssertionError, TimeoutError) as error:
                    print(f"FAIL  {name}: {error!r}")
                    for log in sorted(Path(cluster.dir).glob("*.log")):
                        print(f"Last lines of {log.name}:", *log.read_text().splitlines()[-20:], sep="\n")
                    return index

                print(f"ok    {name}", flush=True)
        finally:
            cluster.end()
            if postgres:
                postgres.stop()

    return len(STEPS)


def main():
    databases = sys.argv[2:] or DATABASES
    if len(sys.argv) < 2 or sys.argv[1].startswith("-") or not set(databases) <= set(DATABASES):
        sys.exit(__doc__)

    old = Release(find_built_seed(sys.argv[1]))
    with tempfile.TemporaryDirectory() as directory:
        packages = os.environ.get("PACKAGES")
        new = Release(extract_packaged_seed(packages, directory) if packages else find_built_seed(ROOT))
        passed = sum(run(database, old, new) for database in databases)

    failed = len(STEPS) * len(databases) - passed
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
