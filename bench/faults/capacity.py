#!/usr/bin/env python3
"""Shows that two seeds on PostgreSQL carry a fleet that one cannot, and that the survivor of a kill degrades without false outages.

usage: sudo bench/faults/capacity.py [--nodes 50] [--light 1550] [--cores 0.5] [--seconds 120] [--logs DIR] [--no-publish | --built Release]

Each seed is limited to --cores. The fleet of --nodes full agents and --light light agents joins both seeds. The first seed, which is the
leader, is then killed, and later restarted. The exit code is 1 if two seeds fall behind, one seed does not, a running node has an outage, a
kill is not notified, a sample of a full agent is lost, or a seed exits. It is 2 if the light agents were short of CPU time.
"""
import json
import os
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from cluster import cpu_seconds, publish, until
from overload import Scenario, Seed, start_seeds
from play import option

FULL_AGENTS: int = option("--nodes", 50)
LIGHT_AGENTS: int = option("--light", 1550)
CORES: float = option("--cores", 0.5)
SECONDS: int = option("--seconds", 120)
TIMEOUT_SECONDS = 900


class Capacity:
    def __init__(self, scenario: Scenario) -> None:
        self.scenario = scenario
        self.record = Path(scenario.cluster.dir, "light.json")

    def limit(self, cores: float | None) -> None:
        for seed in self.scenario.seeds:
            seed.group.limit(cores)

    def is_behind(self, seed: Seed) -> bool:
        log = self.read_log(seed)
        return log.rfind("The seed is behind") > log.rfind("The seed has caught up")

    def read_log(self, seed: Seed) -> str:
        return Path(self.scenario.cluster.dir, f"{seed.name}.log").read_text()

    def count_links(self, seed: Seed) -> int:
        return len(subprocess.check_output(["ss", "-tnH", "state", "established", f"sport = :{seed.port}"]).splitlines())

    def wait_until_up(self, phase: str, since: float) -> None:
        until("all nodes to be up", lambda: self.scenario.count_up("load") == FULL_AGENTS + LIGHT_AGENTS, TIMEOUT_SECONDS, 10)
        self.scenario.report(phase, up_after_s=round(time.time() - since))

    def wait_until_caught_up(self, seeds: list[Seed]) -> None:
        until("the seeds to catch up", lambda: not any(map(self.is_behind, seeds)), TIMEOUT_SECONDS, 1)

    def measure(self, phase: str, seeds: list[Seed]) -> int:
        """Returns the number of seconds in which a seed was behind."""
        before = [cpu_seconds(seed.process.pid) for seed in seeds]
        began = time.time()
        behind_seconds = 0
        for _ in range(SECONDS):
            time.sleep(1)
            behind_seconds += any(map(self.is_behind, seeds))

        cores = [round((cpu_seconds(seed.process.pid) - cpu) / (time.time() - began), 2) for seed, cpu in zip(seeds, before, strict=True)]
        self.scenario.report(phase, cores=cores, links=[self.count_links(seed) for seed in seeds], behind_s=behind_seconds)
        return behind_seconds

    def run_two_seeds(self) -> None:
        self.limit(CORES)
        began = time.time()
        self.scenario.start_fleet(FULL_AGENTS)
        if LIGHT_AGENTS:
            self.scenario.start_agents("load-light", LIGHT_AGENTS, "--light", "--random-seed", "100", "--samples", str(self.record))

        self.wait_until_up("start", began)
        self.wait_until_caught_up(self.scenario.seeds)

        # The agents join their clusters, and the JIT compiler optimizes the busiest code.
        self.measure("warm-up", self.scenario.seeds)
        behind_seconds = self.measure("two seeds", self.scenario.seeds)
        self.scenario.expect(behind_seconds == 0, f"two seeds were behind for {behind_seconds} s")
        self.scenario.expect(all(self.count_links(seed) > 1 for seed in self.scenario.seeds), "a seed has no agents")

    def run_survivor(self) -> None:
        scenario = self.scenario
        leader, survivor = scenario.seeds
        victim = scenario.start_victim("victim")
        scenario.mailbox.got.clear()
        leader.process.kill()
        leader.process.wait()
        scenario.cluster.data, scenario.cluster.port = str(survivor.data), survivor.port
        self.measure("failover", [survivor])
        victim.kill()
        killed = time.time()
        is_notified = False
        while not is_notified and time.time() - killed < SECONDS:
            time.sleep(0.5)
            is_notified = bool(scenario.find_titles("victim"))

        scenario.report("kill", notified_s=round(time.time() - killed) if is_notified else None)
        scenario.expect(bool(scenario.find_titles("seed-lag")), "no notification that the survivor is behind")

        # Reconnecting overloads any seed. Only a fleet that has settled shows whether one seed is enough.
        self.limit(None)
        self.wait_until_up("no limit", time.time())
        until("the notification of the kill", lambda: scenario.find_titles("victim"), TIMEOUT_SECONDS, 1)
        self.wait_until_caught_up([survivor])
        self.measure("one seed without a limit", [survivor])
        self.limit(CORES)
        scenario.expect(self.measure("one seed", [survivor]) > SECONDS / 2, "one seed carries this fleet")

    def restart_leader(self) -> None:
        began = time.time()
        self.scenario.seeds[0].start()
        until("agents to move", lambda: self.count_links(self.scenario.seeds[0]) > (FULL_AGENTS + LIGHT_AGENTS) / 4, TIMEOUT_SECONDS, 2)
        self.wait_until_caught_up(self.scenario.seeds)
        self.wait_until_up("second seed back", began)
        self.limit(None)


def main() -> int:
    publish("Seed", "Tui", "Load")
    with start_seeds(is_shared=True) as scenario:
        capacity = Capacity(scenario)
        capacity.run_two_seeds()
        capacity.run_survivor()
        capacity.restart_leader()
        scenario.verify()
        is_void = LIGHT_AGENTS > 0 and json.loads(capacity.record.read_text())["is_void"]

    exit_code = scenario.print_violations()
    if is_void:
        print("the run is void, because the light agents were short of CPU time")
        return 2

    return exit_code


if __name__ == "__main__":
    sys.exit(main())
