#!/usr/bin/env python3
"""Measures the ranking quality, the noise in notifications and the latency of "what changed".

usage: bench/changes.py [DATA] [--nodes 100] [--built Release | --no-publish]

The latency is measured in process and over HTTP. For HTTP, a seed monitors one real agent and a synthetic fleet. Every node gets a copy of
the same history of 1,000 series, which takes about 5 MB of temporary disk space per node.

Without DATA, only the latency is measured. DATA contains NAME.csv.xz (one row per time, one column per metric) and NAME.labels (lines of
FROM-TO:COLUMN,... with columns counted from 1) for two data sets, both under the MIT license:

  machine-*  Server Machine Dataset, Su et al., KDD 2019, github.com/NetManAIOps/OmniAnomaly
  omi-*      Application Server Dataset, Li et al., KDD 2021, github.com/zhhlee/InterFusion

The data and labels are the work of those authors and their domain experts. No constant of the score was fitted to them.
"""
import argparse
import json
import lzma
import sqlite3
import subprocess
import tempfile
import time
import urllib.request
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from statistics import fmean, median
from typing import NamedTuple

from cluster import ROOT, Cluster, free_port, percentile, publish, until

BASELINE_ROWS = 240
MIN_BASELINE_ROWS = 30
REQUESTS = 60

# A notification has three lines. Its window starts ten rows before the incident, and its alert fires by the incident's third row.
SUMMARY_LINES = 3
WINDOW_ROWS = 10
DETECTION_ROWS = 3

# After a restart, the seed and the agents are busy with recovery and JIT compilation.
SETTLE_SECONDS = 20

# Tier 2 contains the per-minute rollups, and manifest j8 is a sample block.
COPY_HISTORY = """
CREATE TEMP TABLE node AS SELECT persistence_id, substr(persistence_id, 6) AS id, max(sequence_number) AS last
  FROM main.journal WHERE persistence_id LIKE 'node-%' GROUP BY 1;
INSERT INTO main.history_schema SELECT * FROM template.history_schema;
INSERT INTO main.history_schema_ref SELECT id, tier, hash, from_ms, to_ms, names_hash FROM node, template.history_schema_ref;
INSERT INTO main.history_row SELECT id, tier, start_ms, samples, data FROM node, template.history_row WHERE tier = 2;
INSERT INTO main.journal(created, deleted, persistence_id, sequence_number, message, manifest, identifier, writer_uuid)
  SELECT created, deleted, node.persistence_id, last + sequence_number - compacted_to, message, manifest, identifier, writer_uuid
  FROM template.history_node CROSS JOIN template.journal CROSS JOIN node WHERE manifest = 'j8' AND sequence_number > compacted_to;
"""


class Incident(NamedTuple):
    baseline_rows: int
    columns: list[list[float]]
    labelled: set[int]


class Score(NamedTuple):
    value: float
    is_significant: bool
    still_lasts: bool


class Recording(NamedTuple):
    rows: list[str]
    labels: list[tuple[int, int, set[int]]]

    def cut(self, start: int, end: int, labelled: set[int]) -> Incident:
        first = max(0, start - BASELINE_ROWS)
        values = [map(float, row.split(",")) for row in self.rows[first:max(end, start + 1)]]
        return Incident(start - first, [list(c) for c in zip(*values, strict=True)], labelled)


def read_recordings(folder: Path, prefix: str) -> Iterator[Recording]:
    for path in sorted(folder.glob(f"{prefix}-*.csv.xz")):
        labels = []
        for label in path.with_name(path.name.replace(".csv.xz", ".labels")).read_text(encoding="utf-8").split():
            period, labelled = label.split(":")
            start, end = map(int, period.split("-"))
            labels.append((start, end, {int(c) - 1 for c in labelled.split(",")}))
        yield Recording(lzma.decompress(path.read_bytes()).decode().splitlines(), labels)


def score(benchmark: Path, incidents: list[Incident]) -> list[list[Score]]:
    lines = "".join(f"{i.baseline_rows} {' '.join(map(str, column))}\n" for i in incidents for column in i.columns)
    output = map(str.split, subprocess.check_output([benchmark, "change-scores"], input=lines, text=True).splitlines())
    scores = (Score(float(value), significant == "True", lasts == "True") for value, significant, lasts in output)
    return [[next(scores) for _ in i.columns] for i in incidents]


def share_found(scores: list[float], labelled: set[int]) -> float:
    """Returns the share of the k labelled metrics among the top k. Tied metrics share the remaining places equally."""
    cutoff = sorted(scores, reverse=True)[len(labelled) - 1]
    tie_share = (len(labelled) - sum(value > cutoff for value in scores)) / scores.count(cutoff)
    return fmean(1 if scores[c] > cutoff else tie_share if scores[c] == cutoff else 0 for c in labelled)


def relative_change(values: list[float], baseline_rows: int) -> float:
    before = fmean(values[:baseline_rows])
    return abs(fmean(values[baseline_rows:]) - before) / (abs(before) + 1e-12)


def measure_ranking(benchmark: Path, name: str, recordings: list[Recording]) -> None:
    incidents = [r.cut(*label) for r in recordings for label in r.labels if label[0] >= MIN_BASELINE_ROWS]
    if not incidents:
        raise SystemExit(f"no incidents of {name} found; see --help for the expected files")
    scores = score(benchmark, incidents)
    product = fmean(share_found([s.value for s in columns], i.labelled) for i, columns in zip(incidents, scores, strict=True))
    percent = fmean(share_found([relative_change(c, i.baseline_rows) for c in i.columns], i.labelled) for i in incidents)
    chance = fmean(len(i.labelled) / len(i.columns) for i in incidents)
    print(f"{name}, {len(incidents)} incidents: found {product:.2f}; change of the mean {percent:.2f}; chance {chance:.2f}", flush=True)


def select_lines(scores: list[Score], only_lasting: bool) -> set[int]:
    changed = [column for column, s in enumerate(scores) if s.is_significant and (s.still_lasts or not only_lasting)]
    return set(sorted(changed, key=lambda column: -scores[column].value)[:SUMMARY_LINES])


def measure_notifications(benchmark: Path, name: str, recordings: list[Recording]) -> None:
    """Counts the labelled and unlabelled lines of a notification during each incident, and at regular times without an incident."""
    incidents, quiet = [], []
    for recording in recordings:
        for start, end, labelled in recording.labels:
            if start - WINDOW_ROWS >= MIN_BASELINE_ROWS:
                incidents.append(recording.cut(start - WINDOW_ROWS, min(max(end, start + 1), start + DETECTION_ROWS), labelled))
        for start in range(BASELINE_ROWS, len(recording.rows) - BASELINE_ROWS, BASELINE_ROWS):
            end = start + WINDOW_ROWS + DETECTION_ROWS
            if all(last < start or first > end for first, last, _ in recording.labels):
                quiet.append(recording.cut(start, end, set()))
    incident_scores, quiet_scores = score(benchmark, incidents), score(benchmark, quiet)
    for title, only_lasting in (("all changes", False), ("lasting changes", True)):
        results = [(select_lines(scores, only_lasting), i.labelled) for i, scores in zip(incidents, incident_scores, strict=True)]
        found = sum(bool(lines & labelled) for lines, labelled in results)
        noise = sum(len(lines - labelled) for lines, labelled in results)
        quiet_noise = sum(len(select_lines(scores, only_lasting)) for scores in quiet_scores)
        print(f"{name}, {title}: a cause in {found} of {len(incidents)} incidents, with {noise} other lines; "
              f"{quiet_noise} lines in {len(quiet)} quiet periods", flush=True)


def start_fleet(cluster: Cluster, config: Path, nodes: int) -> None:
    cluster.start_seed("--no-agent", "--config", str(config))
    until("the seed to start", cluster.status, 120, 1)
    cluster.agent("target")
    cluster.load("--nodes", str(nodes - 1))
    until("all nodes to be up", lambda: list(cluster.states().values()).count("up") == nodes, 400, 2)


def measure_http(template: Path, nodes: int) -> None:
    with Cluster() as cluster:
        port, config = free_port(), Path(cluster.dir, "seed.conf")

        # Delaying compaction keeps the last 65 minutes of the copied history in the journal.
        config.write_text(f"monitor.seed {{ history.compact-after = 4h, web {{ enabled = on, port = {port} }} }}", encoding="utf-8")
        start_fleet(cluster, config, nodes)
        until("a stored block from each node", lambda: len({node for node, _ in cluster.blocks()}) == nodes, 120, 1)
        cluster.end()
        with closing(sqlite3.connect(Path(cluster.data, "seed/journal.db"))) as database:
            database.execute("ATTACH ? AS template", [str(template)])
            database.executescript(COPY_HISTORY)
            last_archived_hour = database.execute("SELECT max(start_ms) / 1000 FROM template.history_row WHERE tier = 1").fetchone()[0]
        start_fleet(cluster, config, nodes)
        token = cluster.api_token()
        at = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(last_archived_hour + (60 + 65) * 60))
        request = urllib.request.Request(
            f"http://127.0.0.1:{port}/api/v1/nodes/target/changes?at={at}", headers={"Authorization": f"Bearer {token}"})
        time.sleep(SETTLE_SECONDS)
        elapsed_ms, compared = [], []
        for _ in range(REQUESTS):
            time.sleep(0.3)
            start = time.perf_counter()
            with urllib.request.urlopen(request, timeout=30) as response:
                changes = json.load(response)
            elapsed_ms.append((time.perf_counter() - start) * 1000)
            compared.append(changes["metrics"][0]["other_nodes"]["compared"])
        print(f"HTTP (baseline {changes['baseline_seconds']} s): median {median(elapsed_ms):.0f} ms, "
              f"p95 {percentile(elapsed_ms, 95):.0f} ms, first {elapsed_ms[0]:.0f} ms; "
              f"median {median(compared):.0f} of {nodes - 1} other nodes compared")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("data", nargs="?", type=Path)
    parser.add_argument("--built", metavar="CONFIGURATION")
    parser.add_argument("--no-publish", action="store_true")
    parser.add_argument("--nodes", type=int, default=100)
    arguments = parser.parse_args()
    publish()
    project = Path(ROOT, "tests/Benchmarks")
    if not arguments.built:
        subprocess.run(["dotnet", "build", project, "-c", "Release", "-v", "q", "--nologo"], check=True)
    benchmark = project / f"bin/{arguments.built or 'Release'}/net11.0/Benchmarks"
    if arguments.data:
        for name, prefix in (("SMD", "machine"), ("ASD", "omi")):
            recordings = list(read_recordings(arguments.data, prefix))
            measure_ranking(benchmark, name, recordings)
            measure_notifications(benchmark, name, recordings)
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run([benchmark, "changes", Path(folder, "journal.db")], check=True)
        measure_http(Path(folder, "journal.db"), arguments.nodes)


if __name__ == "__main__":
    main()
