#!/usr/bin/env python3
"""Runs a dashboard, alert rules and histogram queries against a seed and against Prometheus with node_exporter, on this machine.

usage: bench/node-exporter.py DASHBOARD.json RULES.yml [--seconds 90] [--no-publish | --built Release]

Compares the panels that are not in a collapsed row. Requires Debian's prometheus and prometheus-node-exporter. The exit code is 1 if a
value differs by more than the sampling error.
"""

import argparse
import json
import math
import os
import re
import sys
import time
import urllib.parse
import urllib.request
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from cluster import ROOT, Cluster, free_port, publish, until

NODE = "bench"
WINDOW = "60s"
HISTOGRAM = "prometheus_http_request_duration_seconds"
TARGET_LABELS = {"__name__", "instance", "job", "node", "application"}

# The two systems sample up to a second apart, which is 1/60 of the window at each end.
RELATIVE_TOLERANCE = 0.05

Series = dict[str, float]


@dataclass
class Api:
    url: str
    job: str
    headers: dict[str, str] = field(default_factory=dict)

    def get(self, path: str, **parameters: str) -> Any:
        url = f"{self.url}/api/v1/{path}?{urllib.parse.urlencode(parameters)}"
        with urllib.request.urlopen(urllib.request.Request(url, headers=self.headers), timeout=30) as response:
            return json.load(response)["data"]

    def query(self, expression: str, at: int) -> Series:
        for variable, value in {"$__rate_interval": WINDOW, "$nodename": NODE, "$node": NODE, "$job": self.job}.items():
            expression = expression.replace(variable, value)
        data = self.get("query", query=expression, time=str(at))
        results = [{"metric": {}, "value": data["result"]}] if data["resultType"] == "scalar" else data["result"]
        return {
            ",".join(f"{k}={v}" for k, v in sorted(r["metric"].items()) if k not in TARGET_LABELS): float(r["value"][1]) for r in results
        }

    def is_ready(self) -> bool:
        try:
            return bool(self.query("node_load1", int(time.time())))
        except OSError:
            return False


def start(cluster: Cluster) -> tuple[Api, Api]:
    folder = Path(cluster.dir)
    exporter, prometheus, web = (f"127.0.0.1:{free_port()}" for _ in range(3))
    jobs = [
        {"job_name": job, "static_configs": [{"targets": [address], "labels": {"instance": NODE}}]}
        for job, address in {"node": exporter, "self": prometheus}.items()
    ]
    (folder / "prometheus.yml").write_text(json.dumps({"global": {"scrape_interval": "1s"}, "scrape_configs": jobs}))
    endpoint = f'prometheus = "http://{prometheus}", interval = 1s, keep = [{HISTOGRAM}]'
    (folder / "agent.conf").write_text(
        f"monitor.agent.applications {{ summed {{ {endpoint} }}, full {{ {endpoint}, histograms = full }} }}"
    )
    cluster.start("prometheus-node-exporter", f"--web.listen-address={exporter}")
    cluster.start(
        "prometheus", f"--config.file={folder}/prometheus.yml", f"--storage.tsdb.path={folder}/tsdb", f"--web.listen-address={prometheus}"
    )
    os.environ["MONITOR_SEED_WEB_PORT"] = web.split(":")[1]
    cluster.seed("--no-agent")
    token = cluster.api_token()
    theirs = Api(f"http://{prometheus}", "node")
    until("Prometheus to scrape node_exporter", theirs.is_ready, timeout=60, every=0.5)
    cluster.agent(NODE, "--config", str(folder / "agent.conf"))
    ours = Api(f"http://{web}/prometheus", "clustermonitor", {"Authorization": f"Bearer {token}"})
    until("the agent to report", ours.is_ready, timeout=60, every=0.5)
    return ours, theirs


def compare(title: str, ours: Series, theirs: Series, nearby: list[Series]) -> bool:
    """Prints both results. A value matches if it is close to the range that Prometheus reports within two seconds."""
    # The two collectors select different devices and mounts, so one common series is enough.
    is_match = bool(ours.keys() & theirs.keys()) or not (ours or theirs)
    if not ours and not theirs:
        print(f"  {title}: no data in either system")
    for labels in sorted(ours.keys() | theirs.keys()):
        value, expected = ours.get(labels), theirs.get(labels)
        if value is None or expected is None:
            verdict = "only in Prometheus" if value is None else "only in ClusterMonitor"
        else:
            values = [expected] + [result[labels] for result in nearby if labels in result]
            margin = RELATIVE_TOLERANCE * abs(expected) + 1e-4
            is_close = math.isnan(value) if math.isnan(expected) else min(values) - margin <= value <= max(values) + margin
            verdict = "ok" if is_close else "DIFFERENT"
            is_match &= is_close
        print(f"  {title} {{{labels}}}: {value} and {expected}, {verdict}")
    return is_match


def compare_query(title: str, ours: Api, theirs: Api, at: int, queries: tuple[str, str]) -> bool:
    nearby = [theirs.query(queries[1], at + offset) for offset in (-2, -1, 1, 2)]
    return compare(title, ours.query(queries[0], at), theirs.query(queries[1], at), nearby)


def compare_panels(path: Path, ours: Api, theirs: Api, at: int) -> bool:
    matches = []
    for panel in json.loads(path.read_text())["panels"]:
        queries = [target["expr"] for target in panel.get("targets", []) if target.get("expr") and not target.get("hide")]
        results = [compare_query(f"{panel['title']} #{i + 1}", ours, theirs, at, (q, q)) for i, q in enumerate(queries)]
        if results:
            matches.append(all(results))
    hosts = ours.get("label/instance/values", **{"match[]": f'node_uname_info{{job="{ours.job}",nodename="{NODE}"}}'})
    print(f"{sum(matches)} of {len(matches)} panels match; the host variable lists {hosts}")
    return all(matches) and hosts == [NODE]


def check_rules(path: Path, ours: Api, theirs: Api, at: int) -> bool:
    reference = Path(ROOT, "docs/reference/node-exporter.md").read_text()
    aliases = set(re.findall(r"`(node_\w+)`", reference.split("## Aliases")[1].split("\n## ")[0]))
    rules = re.findall(r"alert: (\w+)\s+expr: '(.*)'", path.read_text())
    supported = with_data = failed = 0
    for name, expression in rules:
        inputs = set(re.findall(r"\bnode_\w+", expression))
        absent = sorted(metric for metric in inputs if not ours.query(metric, at))
        # node_exporter reports an unknown link speed as a negative number.
        missing = [m for m in absent if theirs.query(m + (" > 0" if m == "node_network_speed_bytes" else ""), at)]
        if not inputs <= aliases:
            verdict = f"no alias for {', '.join(sorted(inputs - aliases))}"
        elif absent:
            verdict = f"MISSING {', '.join(missing)}" if missing else f"this machine does not provide {', '.join(absent)}"
        else:
            verdict = f"has its inputs; {len(ours.query(expression, at))} and {len(theirs.query(expression, at))} results"
        supported += inputs <= aliases and not missing
        failed += inputs <= aliases and bool(missing)
        with_data += not absent
        print(f"  {name}: {verdict}")
    print(f"{supported} of {len(rules)} rules have their inputs wherever the machine provides them; {with_data} have them here")
    return failed == 0


def compare_histograms(ours: Api, theirs: Api, at: int) -> bool:
    matches = []
    for job, labels in {"summed": "le", "full": "le, handler"}.items():
        for quantile in (0.5, 0.95, 0.99):
            query = f'histogram_quantile({quantile}, sum by ({labels}) (rate({HISTOGRAM}_bucket{{job="JOB"}}[{WINDOW}]))) > 0'
            matches.append(compare_query(f"{job} {quantile}", ours, theirs, at, (query.replace("JOB", job), query.replace("JOB", "self"))))
    print(f"{sum(matches)} of {len(matches)} histogram queries match")
    return all(matches)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("dashboard", type=Path)
    parser.add_argument("rules", type=Path)
    parser.add_argument("--seconds", type=int, default=90)
    parser.add_argument("--built")
    parser.add_argument("--no-publish", action="store_true")
    options = parser.parse_args()
    publish("Seed", "NodeAgent", "Tui")
    with Cluster() as cluster:
        ours, theirs = start(cluster)
        end = time.time() + options.seconds
        while time.time() < end:
            # Cheap and expensive queries spread the request durations of Prometheus over several buckets.
            for steps in ("1s:1s", "1s:1s", "1s:1s", "1h:5ms"):
                theirs.query(f"sum_over_time(vector(time())[{steps}])", int(time.time()))
                time.sleep(0.5)
        at = int(time.time()) - 5
        print("Each line has the value of ClusterMonitor and then that of Prometheus.")
        results = [
            compare_panels(options.dashboard, ours, theirs, at),
            check_rules(options.rules, ours, theirs, at),
            compare_histograms(ours, theirs, at),
        ]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
