"""Compares the agent's values with those of the host's own tools."""

import json
import time
from collections.abc import Callable
from functools import partial
from typing import Any

from machine import Guest
from report import TestFailure, require, wait_until
from seed import Seed

MIB = 2**20
ENGINE_SOCKETS = {"docker": "/run/docker.sock", "podman": "/run/podman/podman.sock"}

# The engine of each container that serves /bin over HTTP.
SERVERS = {"web": "docker", "cache": "podman"}

# Longer than the interval at which the agent reads file systems and containers.
SETTLE_SECONDS = 12


def compare(name: str, actual: float | None, expected: float, tolerance: float) -> str:
    if actual is None:
        raise TestFailure(f"{name} is not reported")
    require(abs(actual - expected) <= tolerance, f"{name} is {actual:.0f}, but should be {expected:.0f} ± {tolerance:.0f}")
    return f"{name} {actual:.0f} (expected {expected:.0f})"


def retry(comparison: Callable[[], str]) -> str:
    """The agent and a tool do not read a gauge at the same instant, and memory usage changes with every process that starts."""
    for _ in range(4):
        try:
            return comparison()
        except TestFailure:
            time.sleep(SETTLE_SECONDS)
    return comparison()


def read_stats(guest: Guest, name: str) -> dict[str, Any]:
    """Returns the data that `docker stats` and `podman stats` show rounded."""
    url = f"http://localhost/containers/{name}/stats?stream=false&one-shot=true"
    stats: dict[str, Any] = json.loads(guest.run(f"curl --fail --unix-socket {ENGINE_SOCKETS[SERVERS[name]]} '{url}'"))
    return stats


def verify_memory(guest: Guest, seed: Seed) -> str:
    def compare_with_free() -> str:
        total, used = map(int, guest.run("free --bytes").splitlines()[1].split()[1:3])
        at = time.time()
        return ", ".join([
            compare("total", seed.query("system_memory_limit", at=at).get(""), total, 0),
            compare("used", seed.query("system_memory_usage", "state", at=at).get("used"), used, total / 100),
        ])

    return retry(compare_with_free)


def verify_file_systems(guest: Guest, seed: Seed) -> str:
    def compare_with_df() -> str:
        mountpoints = ["/", "/home", "/srv/data", "/srv/logs", "/srv/mirror", "/srv/pool"]
        lines = guest.run(f"df --block-size 1 --output=target,used,avail {' '.join(mountpoints)}").splitlines()[1:]
        usage = seed.query("system_filesystem_usage", "mountpoint", "state")
        for mountpoint, used, free in map(str.split, lines):
            # The journal and the agent keep writing to the root file system.
            tolerance = 4 * MIB if mountpoint == "/" else 0
            compare(f"the used space of {mountpoint}", usage.get(f"{mountpoint} used"), int(used), tolerance)
            compare(f"the free space of {mountpoint}", usage.get(f"{mountpoint} free"), int(free), tolerance)
        return f"{len(lines)} file systems match df"

    return retry(compare_with_df)


def verify_disk_rates(guest: Guest, seed: Seed) -> str:
    """The I/O occurs in the middle of the interval, so the result does not depend on its exact bounds."""
    seconds = 40
    output = guest.run(f"""
        sync
        iostat -dyx -o JSON $(findmnt -no SOURCE /srv/pool) {seconds} 1 &
        sleep 8
        dd if=/dev/zero of=/srv/pool/load bs=256k count=160 oflag=direct conv=fsync
        dd if=/srv/pool/load of=/dev/null bs=128k count=160 iflag=direct
        wait""")
    at = time.time()
    disk = json.loads(output)["sysstat"]["hosts"][0]["statistics"][0]["disk"][0]
    results = []
    for metric, unit, scale, column in (("io", "B/s", 1024, "kB/s"), ("operations", "per min", 60, "/s")):
        expression = f"rate(system_disk_{metric}_total{{device='{disk['disk_device']}'}}[{seconds}s])"
        rates = seed.query(expression if metric == "io" else f"60 * {expression}", "direction", at=at)
        for direction in ("read", "write"):
            expected = disk[direction[0] + column] * scale
            require(expected > 0, f"iostat saw no {direction}")
            results.append(compare(f"{direction} {unit}", rates.get(direction), expected, expected / 20))
    return ", ".join(results)


def verify_container_memory(guest: Guest, seed: Seed) -> str:
    def compare_with_engine(name: str) -> str:
        memory = read_stats(guest, name)["memory_stats"]
        expected = memory["usage"] - memory.get("stats", {}).get("inactive_file", 0)
        compare(f"the limit of {name}", seed.query("container_memory_limit", "container").get(name), memory["limit"], 0)
        return compare(name, seed.query("container_memory_working_set", "container").get(name), expected, expected / 20)

    # Podman 5.4 counts only anonymous memory, so each container gets a buffer that outweighs its cache and kernel memory.
    for name, engine in SERVERS.items():
        guest.run(f"{engine} exec --detach {name} sh -c 'dd if=/dev/zero bs=24M count=1 | sleep 300'")
    time.sleep(SETTLE_SECONDS)
    return ", ".join(retry(partial(compare_with_engine, name)) for name in SERVERS)


def verify_container_counters(guest: Guest, seed: Seed) -> str:
    """Compares the CPU time and the traffic that downloads from the containers cause."""

    def read_counters() -> tuple[dict[str, float], dict[str, float]]:
        time.sleep(SETTLE_SECONDS)
        at = time.time()
        expected: dict[str, float] = {}
        for name in SERVERS:
            stats = read_stats(guest, name)
            expected[f"{name} CPU ms"] = stats["cpu_stats"]["cpu_usage"]["total_usage"] / 1e6
            expected[f"{name} receive"] = sum(network["rx_bytes"] for network in stats["networks"].values())
            expected[f"{name} transmit"] = sum(network["tx_bytes"] for network in stats["networks"].values())
        cpu = seed.query("1000 * container_cpu_time_total", "container", at=at)
        actual = seed.query("container_network_io_total", "container", "direction", at=at)
        return actual | {f"{name} CPU ms": value for name, value in cpu.items()}, expected

    actual_before, expected_before = read_counters()
    for name, engine in SERVERS.items():
        guest.run(f"""
            address=$({engine} inspect --format '{{{{.NetworkSettings.IPAddress}}}}' {name})
            curl --fail --silent "http://$address/busybox?[1-10]" >/dev/null
            {engine} exec {name} sh -c 'ulimit -t 5; while :; do :; done' || true""")
    actual_after, expected_after = read_counters()

    results = []
    for key, total in expected_after.items():
        require(key in actual_before and key in actual_after, f"{key} is not reported")
        expected = total - expected_before[key]
        # A health check can run between the two readings of the CPU time.
        tolerance = expected / 5 if "CPU" in key else expected / 50
        results.append(compare(key, actual_after[key] - actual_before[key], expected, tolerance))
    require("sidecar receive" not in actual_after, "the traffic of web is also reported for sidecar, which shares its network")
    require("exporter receive" not in actual_after, "the traffic of the host is reported for exporter")
    return ", ".join(results)


def verify_names(guest: Guest, seed: Seed) -> str:
    controllers = guest.run("ls /sys/class/nvme").split()
    sensors = sorted(seed.query("hw_temperature", "sensor"))
    require(sensors == [f"{controller} Composite" for controller in controllers], f"the sensors of {controllers} are named {sensors}")
    expected = {"web", "sidecar", "exporter", "shop", "cache", "queue", "blog"}

    def find_containers() -> list[str] | None:
        names = sorted(seed.query("container_memory_working_set", "container"))
        return names if expected <= {name.split("/")[-1] for name in names} else None

    # A container is reported from one minute after it starts.
    containers = wait_until(f"the containers {sorted(expected)}", find_containers, 180, interval=10)
    return ", ".join([*sensors, *containers])
