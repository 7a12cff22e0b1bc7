#!/usr/bin/env python3
"""Measures the seed's CPU time and the traffic per open page of the web UI, optionally against a baseline build. Requires Chromium.

A proxy duplicates the requests of a real page, because the cost of one page is smaller than the variation in the cost of ingestion.
Measurement windows alternate between duplicated and single requests to cancel out drift in machine performance.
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

# The windows add up to one minute, so that they include requests that a page sends once a minute. Each window must be shorter than the
# seed's WebSocket ping interval.
WINDOWS = 12
WINDOW_SECONDS = 5

# The seed defers WebSocket responses until its next frame, so the start of a window includes load from the previous window.
SETTLE_SECONDS = 1

# Excludes the page load and most tiered compilation.
WARMUP_SECONDS = 15

# Every page requests at least one update per second.
MIN_REQUESTS_PER_SECOND = 0.9


def measure_window(pid: int, proxy: MirrorProxy, copies: int) -> tuple[float, float]:
    """Returns the seed's CPU time in ms/s and its traffic in KB/s."""
    proxy.copies = copies
    time.sleep(SETTLE_SECONDS)
    seconds = WINDOW_SECONDS - SETTLE_SECONDS
    start_cpu, start_bytes = cpu_seconds(pid), proxy.received_bytes
    time.sleep(seconds)
    return (cpu_seconds(pid) - start_cpu) * 1000 / seconds, (proxy.received_bytes - start_bytes) / 1000 / seconds


def measure_page(pid: int, page: Page, proxy: MirrorProxy, path: str, viewers: int) -> dict[str, float]:
    proxy.copies = viewers
    page.send("Page.navigate", url=f"http://localhost:{proxy.port}/{path}")
    time.sleep(WARMUP_SECONDS)
    start_messages, start_statuses = proxy.client_messages, proxy.statuses.copy()

    # The second pass swaps the window order so that the seed's periodic work is counted equally with and without duplicates.
    # Two consecutive windows without duplicates would cause the duplicated WebSockets to time out.
    first = [measure_window(pid, proxy, viewers if window % 2 else 1) for window in range(WINDOWS)]
    second = [measure_window(pid, proxy, 1 if window % 2 else viewers) for window in range(WINDOWS)]
    statuses = proxy.statuses - start_statuses
    if proxy.open_websockets != viewers or set(statuses) - {200, 304}:
        raise RuntimeError(f"/{path}: {proxy.open_websockets} of {viewers} viewers are connected; HTTP statuses: {dict(statuses)}")
    single, many = first[::2] + second[1::2], first[1::2] + second[::2]
    requests_per_s = (proxy.client_messages - start_messages) / (2 * WINDOWS * WINDOW_SECONDS)
    if requests_per_s < MIN_REQUESTS_PER_SECOND:
        raise RuntimeError(f"/{path}: the page stalled; it sent {requests_per_s:.2f} requests per second")
    cpu, traffic = ([(a[column] - b[column]) / (viewers - 1) for a, b in zip(many, single, strict=True)] for column in (0, 1))
    return {
        "cpu_ms_per_s_each": round(statistics.mean(cpu), 2),
        "cpu_standard_error": round(statistics.stdev(cpu) / len(cpu) ** 0.5, 2),
        "kb_per_s_each": round(statistics.mean(traffic), 2),
        "kb_per_s_without_duplicates": round(statistics.mean(traffic for _, traffic in single), 2),
        "requests_per_s_each": round(requests_per_s, 2),
        "rss_mib": round(rss_mib(pid)),
    }


def measure_build(nodes: int, viewers: int, pages: list[str]) -> dict[str, Any]:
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
        return {name: measure_page(seed.pid, page, proxy, PAGES[name], viewers) for name in pages}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=int, default=1000)
    parser.add_argument("--viewers", type=int, default=100)
    parser.add_argument("--pages", nargs="+", choices=PAGES, default=list(PAGES))
    parser.add_argument("--baseline", metavar="DIR", help="the artifacts/bench directory of another checkout, with Seed, Tui and Load")
    parser.add_argument("--no-publish", action="store_true")
    args = parser.parse_args()
    publish("Seed", "Tui", "Load")
    current = measure_build(args.nodes, args.viewers, args.pages)
    print(json.dumps({"current": current}), flush=True)
    if args.baseline:
        cluster.BIN = args.baseline
        baseline = measure_build(args.nodes, args.viewers, args.pages)
        print(json.dumps({"baseline": baseline}))
        for key in ("cpu_ms_per_s_each", "kb_per_s_each"):
            ratios = {name: round(current[name][key] / baseline[name][key], 2) for name in args.pages if baseline[name][key] > 0}
            print(json.dumps({f"{key}_ratio": ratios}))


if __name__ == "__main__":
    main()
