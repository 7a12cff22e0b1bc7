#!/usr/bin/env python3
"""Tests a rolling upgrade of a two-seed cluster from an earlier release.

usage: tests/upgrade.py OLD_CLONE OLDEST_CLONE [sqlite|postgres]...    default: both

OLD_CLONE is a checkout of the previous release, and OLDEST_CLONE one of the oldest release whose agents are supported. Run
`dotnet build Seed -c Release` in each first. With sqlite, the second seed is a standby. With postgres, the seeds share a database. Seeds
and agents of all releases start with the arguments of the previous release's units. The output ends with `N passed, N failed`.

  PACKAGES  the output directory of packaging/build.sh, which has the new release    default: the Release build of this checkout
"""
import collections
import json
import os
import re
import socket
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
STEADY_AGENTS = ["steady", "oldest"]
TIMEOUT_SECONDS = 180


def find_built_program(clone, name):
    framework = ElementTree.parse(Path(clone, "Directory.Build.props")).findtext(".//TargetFramework")
    program = Path(clone, name, "bin", "Release", framework, name).resolve()
    if not program.exists():
        sys.exit(f"{program} not found; run `dotnet build Seed -c Release` in {clone}")

    return program


def extract_packaged_program(packages, directory, part, name):
    architecture = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
    files = sorted(Path(packages).glob(f"clustermonitor-{part}_*_{architecture}.deb"))
    if not files:
        sys.exit(f"no {part} package for {architecture} in {packages}; run packaging/build.sh")

    subprocess.run(["dpkg-deb", "--extract", files[-1], Path(directory, part)], check=True)
    return Path(directory, part, "usr", "lib", "clustermonitor", name, name)


def count_outages(messages):
    return collections.Counter(
        (message["kind"], alert["node"])
        for message in list(messages) for alert in message["alerts"] if alert["rule"] == "node-unreachable")


class Release:
    def __init__(self, seed, agent):
        self.seed, self.agent = str(seed), str(agent)
        self.version = re.search(r"\d+\.\d+\.\d+", subprocess.check_output([seed, "--version"], text=True))[0]
        # These releases have a second command line, which is their default.
        self.command = [self.seed, "--unified-cli"] if self.version in ("0.5.0", "0.6.0") else [self.seed]

    @classmethod
    def from_clone(cls, clone):
        return cls(find_built_program(clone, "Seed"), find_built_program(clone, "NodeAgent"))

    @classmethod
    def from_packages(cls, packages, directory):
        return cls(
            extract_packaged_program(packages, directory, "seed", "Seed"),
            extract_packaged_program(packages, directory, "agent", "NodeAgent"))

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
        config = Path(self.cluster.dir, f"{self.name}.conf")
        config.write_text(
            f"monitor.name = {self.name}\n"
            f'monitor.seed {{ host = "127.0.0.1", port = {self.port}, agent = off, web.enabled = off, store = "{self.store}" }}\n')
        self.process = self.cluster.start(release.seed, "--headless", "--data", self.data, "--config", config, log=f"{self.name}.log")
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
    def __init__(self, cluster, oldest, old, new, store):
        self.cluster, self.oldest, self.old, self.new = cluster, oldest, old, new
        self.mailbox, self.failing_mailbox = Mailbox(), Mailbox()
        self.failing_mailbox.is_failing = True
        self.first, self.second = Seed(cluster, "a", store), Seed(cluster, "b", store)
        self.agents = {}

    def join_agent(self, release, name):
        options = ["--token", self.first.create_token("agent"), "--name", name, "--data", str(Path(self.cluster.dir, name))]
        release.run("agent", "join", self.first.address, *options, "--no-run")
        Path(self.cluster.dir, f"{name}.conf").write_text(f"monitor.name = {name}\n")
        self.start_agent(release, name)

    def start_agent(self, release, name):
        data, config = Path(self.cluster.dir, name), Path(self.cluster.dir, f"{name}.conf")
        self.agents[name] = self.cluster.start(release.agent, "--data", data, "--config", config, log=f"{name}.log")

    def kill_agent(self, name):
        self.agents[name].kill()
        until(f"a notification about {name}", lambda: ("firing", name) in count_outages(self.mailbox.got), TIMEOUT_SECONDS)

    def wait_for_complete_history(self, seed):
        end = int(time.time())
        until(
            f"all samples on seed {seed.name}",
            lambda: all(len(seed.read_history(node, self.start_second, end)) >= end - self.start_second for node in STEADY_AGENTS),
            TIMEOUT_SECONDS, 2)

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

        self.join_agent(self.oldest, "oldest")
        self.first.wait_until_up(*names, "oldest")
        self.second.wait_until_up(*names, "oldest")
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
        self.first.wait_until_up(*STEADY_AGENTS, "dies-during")
        self.first.wait_for_check("before")
        assert self.first.read_history("steady", self.start_second, self.end_second - 1) == self.history
        events = {(event["time"], event.get("node"), event.get("to")) for event in self.first.read("event", "list", "--since", "1h")}
        assert events >= self.events, f"missing events: {self.events - events}"
        assert ("node-unreachable", "dies-before") in {(alert["rule"], alert["node"]) for alert in self.first.read("alert", "list")}

    def agents_of_all_releases_report_to_both_seeds(self):
        self.join_agent(self.new, "new")
        self.join_agent(self.old, "late")
        self.join_agent(self.oldest, "late-oldest")
        releases = {"steady": self.old, "late": self.old, "oldest": self.oldest, "late-oldest": self.oldest, "new": self.new}
        for seed in (self.first, self.second):
            seed.wait_until_up(*releases)
            versions = {node["name"]: node["agent_version"] for node in seed.read("node", "list")}
            assert all(versions[name] == release.version for name, release in releases.items()), versions

    def the_old_client_is_told_to_upgrade(self):
        arguments = ["node", "list", "--seed", self.first.address, "--data", self.first.data]
        result = subprocess.run([*self.old.command, *arguments], capture_output=True, text=True)
        assert result.returncode != 0 and "upgrade ClusterMonitor on that client" in result.stderr, result

    def the_new_dashboard_shows_both_seeds(self):
        client = self.new
        for seed in (self.first, self.second):
            seed.wait_until_up("steady", "new", client=client)
            assert seed.read_history("steady", self.start_second, self.end_second - 1, client=client) == self.history
            for view, text in (("nodes", "steady"), ("checks", "before"), ("alerts", "dies-before")):
                frame = seed.query("dashboard", "frame", "--view", view, "--size", "140x40", client=client)
                assert text in frame, frame

    def settings_reach_the_other_seed(self):
        for source, target in ((self.first, self.second), (self.second, self.first)):
            source.run("check", "add", self.mailbox.address.split("/")[2], "every=5s", "from=oldest", "--name", f"from-{source.name}")
            target.wait_for_check(f"from-{source.name}")

    def mixed_seeds_report_an_outage(self):
        self.kill_agent("dies-during")

    def the_upgraded_seed_takes_over(self):
        self.second.stop()
        self.first.wait_until_up(*STEADY_AGENTS, "late")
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
        self.start_agent(self.new, "dies-before")
        mailboxes = [self.mailbox, self.failing_mailbox]
        until("the recovery", lambda: all(("resolved", "dies-before") in count_outages(box.got) for box in mailboxes), TIMEOUT_SECONDS)

    def each_outage_was_reported_once(self):
        expected = [("firing", "dies-before"), ("firing", "dies-during"), ("firing", "late"), ("resolved", "dies-before")]
        for mailbox in (self.mailbox, self.failing_mailbox):
            assert count_outages(mailbox.got) == collections.Counter(expected), count_outages(mailbox.got)

    def the_oldest_agent_can_be_upgraded_directly(self):
        def read_node():
            return next((node["id"], node["agent_version"], node["state"]) for node in self.first.read("node", "list")
                        if node["name"] == "oldest")

        expected = (read_node()[0], self.new.version, "up")
        self.agents["oldest"].terminate()
        assert self.agents["oldest"].wait(TIMEOUT_SECONDS) == 0, "the agent did not stop cleanly"
        self.start_agent(self.new, "oldest")
        until("the upgraded agent", lambda: read_node() == expected, TIMEOUT_SECONDS, 1)

    def the_helper_starts_with_the_arguments_of_its_unit(self):
        # As with socket activation, the connection is the standard input. The helper ends when the agent disconnects.
        connection, agent = socket.socketpair()
        agent.close()
        with connection:
            command = [self.new.agent, "helper", "--config", Path(self.cluster.dir, "steady.conf")]
            result = subprocess.run(command, stdin=connection, capture_output=True, text=True, timeout=TIMEOUT_SECONDS)

        assert result.returncode == 0, result


STEPS = [
    Scenario.the_old_release_stores_data,
    Scenario.the_upgraded_seed_has_the_data,
    Scenario.agents_of_all_releases_report_to_both_seeds,
    Scenario.the_old_client_is_told_to_upgrade,
    Scenario.the_new_dashboard_shows_both_seeds,
    Scenario.settings_reach_the_other_seed,
    Scenario.mixed_seeds_report_an_outage,
    Scenario.the_upgraded_seed_takes_over,
    Scenario.no_sample_is_missing_after_the_upgrade,
    Scenario.pending_notifications_are_delivered,
    Scenario.an_upgraded_agent_keeps_its_identity,
    Scenario.each_outage_was_reported_once,
    Scenario.the_oldest_agent_can_be_upgraded_directly,
    Scenario.the_helper_starts_with_the_arguments_of_its_unit,
]


def run(database, oldest, old, new):
    """Returns the number of steps that passed. Each step depends on the previous ones, so the first failure ends the run."""
    with Cluster() as cluster:
        postgres = Postgres(str(Path(cluster.dir, "postgres"))) if database == "postgres" else None
        scenario = Scenario(cluster, oldest, old, new, postgres.address if postgres else "")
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
    databases = sys.argv[3:] or DATABASES
    if len(sys.argv) < 3 or sys.argv[1].startswith("-") or not set(databases) <= set(DATABASES):
        sys.exit(__doc__)

    old, oldest = Release.from_clone(sys.argv[1]), Release.from_clone(sys.argv[2])
    with tempfile.TemporaryDirectory() as directory:
        packages = os.environ.get("PACKAGES")
        new = Release.from_packages(packages, directory) if packages else Release.from_clone(ROOT)
        passed = sum(run(database, oldest, old, new) for database in databases)

    failed = len(STEPS) * len(databases) - passed
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
