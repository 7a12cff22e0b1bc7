#!/usr/bin/env python3
"""Records the data that a release leaves on disk, so that RecordedDataTests can verify that later releases open it whole.

usage: sudo record-data.py SEED FILE.tar.gz

SEED is the seed program of a release from 0.3.0 to 0.6.0. The recording takes five minutes. It runs in its own namespaces, so it contains
neither the name nor the processes, mounts or network addresses of this machine. The archive contains:

  seed/        The data directory of the seed and of the agent db-1: history in all tiers, a pending notification, a mute, an
               acknowledgment, maintenance, renamed nodes, and former keys in rules.conf, checks.conf and stored entries
  web-1/       The data directory of an agent that joined with a token. Both agents have undelivered samples in their outbox
  seed.backup  A backup of the running seed
  expected/    The output of the release for some commands, and recorded.json with those commands and the contents of the outboxes
"""

import contextlib
import http.server
import json
import os
import re
import shutil
import sqlite3
import subprocess
import sys
import tarfile
import tempfile
import threading
import time
from collections.abc import Callable
from pathlib import Path

TIMEOUT_SECONDS = 300
SEED_ADDRESS = "127.0.0.1:4053"
WEBSITE_PORT = 8080
ROOT_DIRECTORY = "/media"
PROGRAM_DIRECTORY = Path("/opt")
DATA_DIRECTORY = Path("/srv")

# No node matches spare-*, so the entries that select it are loaded but have no effect.
RULES = """\
receivers.ops { type = webhook, url = "http://127.0.0.1:8080/notify" }
rules.worker { process = "fixture-worker", nodes.labels.rack = r2, for = 1s, clear-for = 1s }
rules.importer { process = "fixture-importer", nodes.labels.rack = r1, for = 1s, clear-for = 1s }
rules.exporter { process = "fixture-exporter", nodes.labels.rack = r1, for = 1s, clear-for = 1s }
routes = [ { match { rule = [worker, importer] }, receivers = ops }, { receivers = [] } ]

sign-of-life { url = "http://127.0.0.1:8080/heartbeat", every = 2m }
flapping.calm = 3m
rules.file-rule { process = nginx, nodes { name = "spare-*" }, repair = restart nginx.service, repair-wait = 5s, repair-limit = 7 }
maintenance.file-schedule { nodes { name = "spare-*" }, days = sunday, from = "02:00", to = "04:00", zone = UTC, why = updates }
receivers.file-chat { type = irc, server = "127.0.0.1:8080", to = "#ops", stay = 1m }
"""
CHECKS = """\
shop { http = "http://127.0.0.1:8080/", every = 10s }
file-site {
  http = "https://127.0.0.1:8080/", from = "spare-*", places = 5, agree = 4
  any-chain = on, days = 30, answer-headers { Server = nginx }, at-least = 10B, at-most = 20B
}
file-version { version = "http://127.0.0.1:8080/", from = "spare-*", runs = "1.2.3" }
"""
STORED_ENTRIES = {
    ("checks", "stored-site"): {
        "http": "https://127.0.0.1:8080/",
        "from": "spare-*",
        "places": 5,
        "agree": 4,
        "any-chain": True,
        "days": 30,
        "answer-headers": {"Server": "nginx"},
        "at-least": "10B",
        "at-most": "20B",
    },
    ("checks", "stored-version"): {"version": "http://127.0.0.1:8080/", "from": "spare-*", "runs": "1.2.3"},
    ("rules", "stored-rule"): {
        "process": "nginx",
        "nodes": {"name": "spare-*"},
        "repair": "restart nginx.service",
        "repair-wait": "5s",
        "repair-limit": 7,
    },
    ("maintenance", "stored-schedule"): {
        "nodes": {"name": "spare-*"},
        "days": "sunday",
        "from": "02:00",
        "to": "04:00",
        "zone": "UTC",
        "why": "updates",
    },
    ("receivers", "stored-chat"): {"type": "irc", "server": "127.0.0.1:8080", "to": "#ops", "stay": "1m"},
}
COMPACT_AT_ONCE = {"MONITOR_SEED_HISTORY_COMPACT_EVERY": "1s", "MONITOR_SEED_HISTORY_COMPACT_AFTER": "0s"}


class Website(http.server.BaseHTTPRequestHandler):
    """Passes checks and heartbeats, and refuses notifications."""

    def do_GET(self) -> None:
        self.send_response(503 if self.path == "/notify" else 200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.do_GET()

    def log_message(self, *_: object) -> None:
        pass


def wait_until(description: str, condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited {TIMEOUT_SECONDS} s for {description}")
        time.sleep(2)


def format_time(seconds: float) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


class Recording:
    def __init__(self, program: Path, logs: Path) -> None:
        self.command = ["/usr/sbin/chroot", ROOT_DIRECTORY, str(program), "--unified-cli"]
        self.logs = logs
        self.seed_data = DATA_DIRECTORY / "seed"
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.environment = {
            "PATH": "/usr/bin:/bin",
            "USER": "ann",
            "HOME": "/home",
            "MONITOR_DATA": str(self.seed_data),
            "MONITOR_SEED_WEB_ENABLED": "off",
            "MONITOR_AGENT_DISCOVERY": "off",
            "MONITOR_AGENT_HELPER": "off",
            **{name: value for name, value in os.environ.items() if name.startswith("DOTNET_")},
        }

    def run(self, *arguments: str) -> str:
        result = subprocess.run([*self.command, *arguments], env=self.environment, capture_output=True, text=True, check=False)
        if result.returncode != 0:
            sys.exit(f"{' '.join(arguments)}: {result.stderr}")
        return result.stdout

    def read(self, *arguments: str) -> list[dict[str, str]]:
        return [json.loads(line) for line in self.run(*arguments, "--json").splitlines()]

    def start(self, name: str, *arguments: str, environment: dict[str, str] | None = None) -> None:
        with (self.logs / name).open("w") as log:
            self.processes[name] = subprocess.Popen(
                [*self.command, *arguments, "--name", name],
                env=self.environment | (environment or {}),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=subprocess.STDOUT,
            )

    def stop(self, name: str) -> None:
        self.processes[name].terminate()
        self.processes[name].wait(TIMEOUT_SECONDS)

    def start_seed(self, environment: dict[str, str] | None = None) -> None:
        self.start("seed-1", "seed", "run", "--headless", "--no-agent", environment=environment)
        wait_until("the seed to listen", lambda: "Listening on" in (self.logs / "seed-1").read_text())

    def start_local_agent(self, name: str) -> None:
        self.start(name, "agent", "run", "--seed", SEED_ADDRESS, "--label", "rack=r1")

    def wait_for_nodes(self, *names: str) -> None:
        expected = dict.fromkeys(names, "up")
        wait_until(f"{names} to be up", lambda: {node["name"]: node["state"] for node in self.read("node", "list")} == expected)

    def find_firing_alerts(self) -> dict[str, str]:
        return {alert["rule"]: alert["id"] for alert in self.read("alert", "list") if alert.get("state") == "firing"}

    def read_outbox(self, name: str) -> dict[str, object]:
        saved = re.search(r"Saved (\d+) undelivered samples? for the next start, from (\S+) to (\S+)", (self.logs / name).read_text())
        if saved is None:
            sys.exit(f"the agent {name} saved no samples")
        return {"samples": int(saved[1]), "from": saved[2], "to": saved[3]}


def rename_nodes(recording: Recording, has_rename_command: bool) -> str:
    """Renames db-0 on its host, and web-1 on the seed if the release can. Returns the name of the latter."""
    recording.stop("db-0")
    (recording.seed_data / "agents/db-0").rename(recording.seed_data / "agents/db-1")
    recording.start_local_agent("db-1")
    if not has_rename_command:
        return "web-1"

    recording.run("node", "rename", "web-1", "shop-1")
    return "shop-1"


def raise_alerts(recording: Recording, mute_command: str) -> None:
    # The mutes precede their alerts, so no notification is ever planned for these.
    recording.run("alert", mute_command, "--rule", "importer", "--for", "30d", "--reason", "moved to another machine")
    recording.run("alert", mute_command, "--rule", "receiver-broken", "--for", "30d", "--reason", "must not reach the IRC receivers")
    (recording.seed_data / "rules.conf").write_text(RULES)
    (recording.seed_data / "checks.conf").write_text(CHECKS)
    wait_until("the alerts to fire", lambda: recording.find_firing_alerts().keys() >= {"worker", "importer", "exporter"})
    recording.run("alert", "ack", recording.find_firing_alerts()["exporter"], "--reason", "being replaced")


def store_entries(recording: Recording) -> None:
    for (kind, name), body in STORED_ENTRIES.items():
        recording.run("config", "set", kind, name, json.dumps(body))
    recording.run("node", "label", "db-1", "team=storage")
    recording.run("token", "create", "grafana")


def restore_former_keys(recording: Recording) -> None:
    """The releases save current keys, but also read former ones in stored rules and receivers. The seed must be stopped."""
    with contextlib.closing(sqlite3.connect(recording.seed_data / "seed/config.db")) as database, database:
        for (kind, name), body in STORED_ENTRIES.items():
            if kind in ("rules", "receivers"):
                database.execute("UPDATE config_entry SET body = ? WHERE kind = ? AND name = ?", (json.dumps(body), kind, name))


def create_queries(start: float, end: float, web_node: str) -> dict[str, list[str]]:
    def history(node: str, metric: str, step: str, first: float, last: float) -> list[str]:
        return ["metric", "history", node, metric, "--step", step, "--from", format_time(first), "--to", format_time(last), "--json"]

    first_minute = start // 60 * 60 + 60
    return {
        "nodes.jsonl": ["node", "list", "--at", format_time(end), "--json"],
        "events.jsonl": ["event", "list", "--from", format_time(start - 600), "--to", format_time(end), "--json"],
        "audit.jsonl": ["audit", "list", "--since", format_time(start - 600), "--until", format_time(end), "--json"],
        "maintenance.jsonl": ["maintenance", "list", "--json"],
        "tokens.jsonl": ["token", "list", "--json"],
        "certificates.jsonl": ["cert", "list", "--json"],
        "seconds-db-1.json": history("db-1", "system.memory.utilization", "1s", start, end),
        "seconds-web-1.json": history(web_node, "system.memory.utilization", "1s", start, end),
        "minutes-web-1.json": history(web_node, "system.cpu.utilization{state=user}", "1m", first_minute, first_minute + 120),
    }


def record(recording: Recording) -> None:
    is_at_least_0_5 = re.search(r"\b0\.[34]\.0\b", recording.run("--version")) is None
    recording.start_seed(COMPACT_AT_ONCE)
    words = recording.run("join-token", "create").split()
    token = words[words.index("--token") + 1]
    recording.start_local_agent("db-0")
    recording.start("web-1", "agent", "join", SEED_ADDRESS, "--token", token, "--data", str(DATA_DIRECTORY / "web-1"), "--label", "rack=r2")
    recording.wait_for_nodes("db-0", "web-1")
    start = time.time()

    raise_alerts(recording, "mute" if is_at_least_0_5 else "silence")
    web_node = rename_nodes(recording, is_at_least_0_5)
    recording.wait_for_nodes("db-1", web_node)
    store_entries(recording)
    recording.run("maintenance", "start", "shop", "--for", "7d", "--reason", "new design")

    # Two whole minutes are compacted into the archive. After the restart, compaction is hourly, so the last blocks stay in the journal.
    time.sleep(max(0, (start // 60 + 3) * 60 + 15 - time.time()))
    recording.stop("seed-1")
    restore_former_keys(recording)
    recording.start_seed()
    recording.wait_for_nodes("db-1", web_node)
    time.sleep(35)

    if any(alert["rule"] == "seed-config" for alert in recording.read("alert", "list")):
        sys.exit("the release does not accept its configuration")

    expected = DATA_DIRECTORY / "expected"
    expected.mkdir()
    queries = create_queries(start, time.time() - 15, web_node)
    for name, arguments in {**queries, "alerts.jsonl": ["alert", "list", "--json"]}.items():
        (expected / name).write_text(recording.run(*arguments))
    recording.run("backup", str(DATA_DIRECTORY / "seed.backup"))
    recording.stop("seed-1")

    # No seed receives the samples from here on.
    time.sleep(30)
    outboxes = {}
    for agent, node in (("db-1", "db-1"), ("web-1", web_node)):
        recording.stop(agent)
        outboxes[node] = recording.read_outbox(agent)

    summary = recording.run("db", "verify").strip()
    metadata = {"ended": format_time(time.time()), "questions": queries, "outboxes": outboxes, "check": summary}
    (expected / "recorded.json").write_text(json.dumps(metadata, indent=1))


def isolate(program: Path) -> Path:
    """Prepares a root directory without the other mounts of this machine. Returns the path of the program in it."""
    for command in (
        ["hostname", "seed-1"],
        ["ip", "link", "set", "lo", "up"],
        ["mount", "-t", "tmpfs", "tmpfs", str(DATA_DIRECTORY)],
        *(["mount", "--bind", path, f"{ROOT_DIRECTORY}{path}"] for path in ("/", "/dev", "/proc", "/sys", str(DATA_DIRECTORY))),
        ["mount", "--bind", str(program.parent), f"{ROOT_DIRECTORY}{PROGRAM_DIRECTORY}"],
    ):
        subprocess.run(command, check=True)
    return PROGRAM_DIRECTORY / program.name


def remove_owner(entry: tarfile.TarInfo) -> tarfile.TarInfo:
    entry.uid = entry.gid = 0
    entry.uname = entry.gname = ""
    return entry


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    if os.getpid() != 1:
        # When the first process of the namespace ends, the kernel ends all others.
        options = ["--uts", "--net", "--mount", "--pid", "--mount-proc", "--kill-child"]
        sys.exit(subprocess.run(["unshare", *options, sys.executable, *sys.argv], check=False).returncode)

    program = isolate(Path(sys.argv[1]).resolve())
    website = http.server.ThreadingHTTPServer(("127.0.0.1", WEBSITE_PORT), Website)
    threading.Thread(target=website.serve_forever, daemon=True).start()

    logs = Path(tempfile.mkdtemp(prefix="record-data-"))
    print(f"The logs are in {logs} until the recording succeeds.", flush=True)
    record(Recording(program, logs))

    # The seed recreates this file, which is 1 MiB of random data.
    (DATA_DIRECTORY / "seed/seed/journal.db.reserve").unlink()
    with tarfile.open(sys.argv[2], "w:gz", compresslevel=9) as archive:
        for path in sorted(DATA_DIRECTORY.iterdir()):
            archive.add(path, path.name, filter=remove_owner)
    shutil.rmtree(logs)


main()
