#!/usr/bin/env python3
"""Replays device recordings with snmpsim and prints the metrics that a seed receives, for comparison with the vendors' MIBs.

Each device is polled once by `check add` and then by the check. The exit code is 1 if a device is not polled.
Requires the Debian package snmpsim. docs/dev/snmp.md lists public recordings.
"""
import argparse
import http.client
import json
import os
import shutil
import subprocess
import sys
from collections import defaultdict
from functools import partial
from pathlib import Path
from typing import Any

from cluster import Cluster, free_port, program, publish, until

MAX_LISTED = 3
SHOWN_METRICS = ("system.cpu.utilization", "system.memory.utilization", "system.memory.limit", "system.filesystem.utilization",
                 "hw.temperature", "hw.status", "hw.battery.charge", "hw.battery.time_left", "hw.ups.utilization")


def run_cli(cluster: Cluster, *arguments: str) -> str:
    command = [program("Seed"), *arguments, "--data", cluster.data]
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False).stdout


def start_simulator(cluster: Cluster, recordings: list[Path]) -> str:
    """Serves each recording under a community that is its position in the list, and returns the address."""
    folder = Path(cluster.dir, "recordings")
    (folder / "cache").mkdir(parents=True)
    for index, recording in enumerate(recordings):
        shutil.copyfile(recording, folder / f"{index}.snmprec")

    # snmpsim refuses to run as root.
    os.chmod(cluster.dir, 0o755)
    os.chmod(folder / "cache", 0o777)
    user = ["--process-user=nobody", "--process-group=nogroup"] if os.geteuid() == 0 else []
    address = f"127.0.0.1:{free_port()}"
    cluster.start("snmpsimd", "--v2c-arch", f"--data-dir={folder}", f"--cache-dir={folder / 'cache'}", f"--agent-udpv4-endpoint={address}",
                  *user, log="snmpsim.log")
    until("snmpsim to start", lambda: b"Listening at" in Path(cluster.dir, "snmpsim.log").read_bytes(), timeout=600)
    return address


def get_sampled_node(web_port: int, token: str, name: str) -> dict[str, Any] | None:
    connection = http.client.HTTPConnection("127.0.0.1", web_port, timeout=30)
    connection.request("GET", f"/api/v1/nodes/{name}", headers={"Authorization": f"Bearer {token}"})
    node: dict[str, Any] = json.load(connection.getresponse())
    return node if node.get("coverage") and node["metrics"] else None


def print_device(name: str, node: dict[str, Any]) -> None:
    print(f"{name}: {node['coverage']}")
    for message in node["collector_errors"] + node["collector_warnings"]:
        print(f"  warning: {message}")
    series: dict[str, list[tuple[float, str]]] = defaultdict(list)
    for metric in node["metrics"]:
        attributes = metric["attributes"]
        if metric["name"] in SHOWN_METRICS and metric["value"] is not None and attributes.get("state") != "idle":
            series[metric["name"]].append((metric["value"], "/".join(dict.fromkeys(attributes.values()))))
    for metric_name, values in series.items():
        highest = ", ".join(f"{value:g} {label}" for value, label in sorted(values, reverse=True)[:MAX_LISTED])
        print(f"  {metric_name} ({len(values)}): {highest}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("recordings", nargs="+", type=Path, metavar="FILE.snmprec")
    parser.add_argument("--built", metavar="CONFIGURATION", help="use the output of dotnet build instead of publishing")
    recordings: list[Path] = parser.parse_args().recordings
    publish("Seed", "Tui")
    failures = 0
    with Cluster() as cluster:
        address = start_simulator(cluster, recordings)
        web_port = free_port()
        config = Path(cluster.dir, "seed.conf")
        config.write_text(f"monitor.seed.web.port = {web_port}\n")
        cluster.seed("--config", str(config))
        token = cluster.api_token()
        until("the embedded agent", lambda: "up" in cluster.states().values())
        for index, recording in enumerate(recordings):
            name = f"device-{index}"
            output = run_cli(cluster, "check", "add", address, f"community={index}", "every=5s", "--name", name)
            if "polled" not in output or "not been polled" in output:
                print(f"{recording.stem}: {output}")
                failures += 1
            else:
                print_device(recording.stem, until("a sample", partial(get_sampled_node, web_port, token, name), timeout=60, every=0.3))
            run_cli(cluster, "check", "remove", name)
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
