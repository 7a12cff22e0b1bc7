#!/usr/bin/env python3
"""Measures the seed's CPU time and the traffic per open page of the web UI, optionally beside an earlier release. Requires Chromium.

A proxy duplicates the requests of a real page, because the cost of one page is smaller than the variation in the cost of ingestion.
"""
import argparse
import json
import os
import statistics
import subprocess
import time
from typing import Any

import cluster
from browser import Page
from cluster import Cluster, cpu_seconds, free_port, program, publish, rss_mib, until
from mirror import MirrorProxy

PAGES = {"overview": "", "node": "node?name=probe", "alerts": "alerts"}

# Covers the slowest frequent poll of a page, and the seed's periodic work.
WINDOW_SECONDS = 60

# Excludes the page load and most tiered compilation.
WARMUP_SECONDS = 15


def measure_cpu(pid: int) -> float:
    """Returns milliseconds of CPU time per second."""
    start = cpu_seconds(pid)
    time.sleep(WINDOW_SECONDS)
    return float(cpu_seconds(pid) - start) / WINDOW_SECONDS * 1000


def measure_page(pid: int, page: Page, proxy: MirrorProxy, path: str, viewers: int) -> dict[str, float]:
    page.send("Page.navigate", url=f"http://localhost:{proxy.port}/{path}")
    time.sleep(WARMUP_SECONDS)
    start_bytes, start_statuses = proxy.received_bytes, proxy.statuses.copy()
    cpu = measure_cpu(pid)
    statuses = proxy.statuses - start_statuses
    if proxy.open_websockets != viewers or set(statuses) - {200, 304}:
        raise RuntimeError(f"/{path}: {proxy.open_websockets} of {viewers} viewers are connected; HTTP statuses: {dict(statuses)}")
    return {
        "total_cpu_ms_per_s": round(cpu, 1),
        "rss_mib": round(rss_mib(pid)),
        "kb_per_s_each": round((proxy.received_bytes - start_bytes) / viewers / WINDOW_SECONDS / 1000, 2),
        "requests_each": round(statuses.total() / viewers),
    }


def measure_build(nodes: int, viewers: int) -> dict[str, Any]:
    with Cluster() as fleet:
        port, config = free_port(), os.path.join(fleet.dir, "web.conf")
        with open(config, "w") as file:
            file.write(f"monitor.seed.web.port = {port}")
        seed = fleet.seed("--no-agent", "--config", config)
        fleet.load("--nodes", str(nodes), "--metrics", "120", "--seconds", "1800", "--probe", prefix=("nice", "-n", "10"))
        until(f"{nodes} nodes to be up", lambda: list(fleet.states().values()).count("up") == nodes, 400, 5)
        # The seed admits ten cluster members per second.
        time.sleep(nodes / 10)
        page, proxy = Page(fleet), MirrorProxy(port, viewers)
        page.send("Emulation.setDeviceMetricsOverride", width=1440, height=900, deviceScaleFactor=1, mobile=False)
        invite = [program("Seed"), "web", "invite", "bench", "--role", "operator", "--data", fleet.data, "--config", config]
        page.sign_in(subprocess.check_output(invite, text=True).strip(), "!!document.querySelector('tbody tr')")

        def measure_idle() -> float:
            page.send("Page.navigate", url="about:blank")
            time.sleep(WARMUP_SECONDS)
            return round(measure_cpu(seed.pid), 1)

        idle, idle_rss = [measure_idle()], round(rss_mib(seed.pid))
        pages = {name: measure_page(seed.pid, page, proxy, path, viewers) for name, path in PAGES.items()}
        idle.append(measure_idle())
        for result in pages.values():
            result["cpu_ms_per_s_each"] = round((result["total_cpu_ms_per_s"] - statistics.mean(idle)) / viewers, 2)
        return {"idle_cpu_ms_per_s": idle, "idle_rss_mib": idle_rss, **pages}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=int, default=1000)
    parser.add_argument("--viewers", type=int, default=100)
    parser.add_argument("--baseline", metavar="DIR", help="the artifacts/bench directory of another checkout, with Seed, Tui and Load")
    parser.add_argument("--no-publish", action="store_true")
    args = parser.parse_args()
    publish("Seed", "Tui", "Load")
    current = measure_build(args.nodes, args.viewers)
    print(json.dumps({"current": current}), flush=True)
    if args.baseline:
        cluster.BIN = args.baseline
        baseline = measure_build(args.nodes, args.viewers)
        print(json.dumps({"baseline": baseline}))
        for key in ("cpu_ms_per_s_each", "kb_per_s_each"):
            ratios = {name: round(current[name][key] / baseline[name][key], 2) if baseline[name][key] > 0 else None for name in PAGES}
            print(json.dumps({f"{key}_ratio": ratios}))


if __name__ == "__main__":
    main()
