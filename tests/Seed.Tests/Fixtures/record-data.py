#!/usr/bin/env python3
"""Records the data folders of a seed and two agents, as a release leaves them on disk, for the tests that later releases open them.

usage: record-data.py PROGRAMS FILE.tar.gz

PROGRAMS has Seed/, NodeAgent/ and Tui/, published from the release. Takes five minutes. In the file:
  seed/      DATA of the seed and of agent db-1 on its machine: journal and archive with all tiers, an alert whose page nobody took, a silence
  web-1/     DATA of an agent that joined by token
  expected/  what the release itself answered about that data, and recorded.json: times, and what each outbox holds
"""
import json
import os
import re
import signal
import socket
import subprocess
import sys
import tarfile
import tempfile
import time

RULES = """receivers.ops { type = webhook, url = "http://127.0.0.1:%d/page" }
rules.worker { process = "fixture-worker", nodes { name = web-1 }, for = 1s, clear-for = 1s }
rules.importer { process = "fixture-importer", nodes { name = db-1 }, for = 1s, clear-for = 1s }
routes = [ { match { rule = [worker, importer] }, receivers = ops } ]
"""
COMPACT_AT_ONCE = """monitor.seed.history { compact-every = 1s, compact-after = 0s }
"""


def free_port():
    with socket.socket() as s:
        s.bind(("127.0.0.1", 0))
        return s.getsockname()[1]


def until(what, check, patience=60):
    end = time.time() + patience
    while time.time() < end:
        value = check()
        if value:
            return value
        time.sleep(0.2)
    raise TimeoutError("waited %d s for %s" % (patience, what))


def moment(seconds):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


class Recording:
    def __init__(self, programs, folder):
        self.programs, self.folder = programs, folder
        self.port = free_port()
        self.seed_data, self.web_data = os.path.join(folder, "seed"), os.path.join(folder, "web-1")
        self.logs = {}

    def command(self, name, *arguments):
        return [os.path.join(self.programs, name, name), *arguments]

    def start(self, log, name, *arguments):
        self.logs[log] = tempfile.TemporaryFile("w+")
        return subprocess.Popen(self.command(name, *arguments), stdin=subprocess.DEVNULL, stdout=self.logs[log], stderr=subprocess.STDOUT)

    def log(self, name):
        self.logs[name].seek(0)
        return self.logs[name].read()

    def run(self, name, *arguments):
        return subprocess.run(self.command(name, *arguments), capture_output=True, text=True, check=True, timeout=60).stdout

    def tui(self, *arguments):
        return self.run("Tui", *arguments, "--seed", "127.0.0.1:%d" % self.port, "--data", self.seed_data)

    def states(self):
        try:
            return {n["name"]: n["state"] for n in json.loads(self.tui("status", "--json"))["nodes"]}
        except subprocess.CalledProcessError:
            return {}


def end(process):
    process.send_signal(signal.SIGTERM)
    process.wait(30)


def alerts(recording):
    return [json.loads(line) for line in recording.tui("alerts", "--json").splitlines()]


def record(r, expected):
    at_once = os.path.join(r.folder, "at-once.conf")
    with open(at_once, "w") as f:
        f.write(COMPACT_AT_ONCE)
    seed = r.start("seed", "Seed", "--headless", "--no-agent", "--name", "seed-1", "--port", str(r.port), "--data", r.seed_data, "--config", at_once)
    until("the seed to answer", lambda: re.search("Listening on|Listens on", r.log("seed")))
    line = r.run("Seed", "token", "create", "--data", r.seed_data, "--port", str(r.port)).split()
    agents = {
        "db-1": r.start("db-1", "NodeAgent", "--seed", "127.0.0.1:%d" % r.port, "--data", r.seed_data, "--name", "db-1", "--label", "rack=r1"),
        "web-1": r.start("web-1", "NodeAgent", "join", "127.0.0.1:%d" % r.port, *line[3:], "--data", r.web_data, "--name", "web-1", "--label", "rack=r2"),
    }
    until("both agents to be up", lambda: sorted(r.states().values()) == ["up", "up"])
    began = time.time()

    # Before there is a rule that it fits: so nobody is ever called about that alert.
    r.tui("silence", "--rule", "importer", "--for", "30d", "--why", "moved to another machine")
    with open(os.path.join(r.seed_data, "rules.conf"), "w") as f:
        f.write(RULES % free_port())
    until("both alerts", lambda: sorted(a["rule"] for a in alerts(r) if a.get("state") == "firing" and a["rule"] in ("worker", "importer")) == ["importer", "worker"])

    # Two whole minutes, whose rows are compacted at once.
    time.sleep(max(0, (began // 60 + 3) * 60 + 15 - time.time()))
    end(seed)

    # The next life compacts hour by hour: the last blocks stay in the journal.
    seed = r.start("seed", "Seed", "--headless", "--no-agent", "--name", "seed-1", "--port", str(r.port), "--data", r.seed_data)
    until("both agents to be back", lambda: sorted(r.states().values()) == ["up", "up"])
    time.sleep(35)
    now = time.time()
    first, last = int(began) + 5, int(now) - 15
    whole = began // 60 * 60 + 60
    answers = {
        "status.json": ["status", "--json", "--at", moment(last)],
        "events.jsonl": ["events", "--json", "--from", moment(first - 60), "--to", moment(last)],
        "alerts.jsonl": ["alerts", "--json"],
        "seconds-db-1.json": ["history", "db-1", "system.memory.utilization", "--json", "--step", "1s", "--from", moment(first), "--to", moment(last)],
        "seconds-web-1.json": ["history", "web-1", "system.memory.utilization", "--json", "--step", "1s", "--from", moment(first), "--to", moment(last)],
        "minutes-web-1.json": ["history", "web-1", "system.cpu.utilization{state=user}", "--json", "--step", "1m", "--from", moment(whole), "--to", moment(whole + 120)],
    }
    for name, question in answers.items():
        with open(os.path.join(expected, name), "w") as f:
            f.write(r.tui(*question))
    end(seed)

    # What they sample from here on, no seed has.
    time.sleep(45)
    outboxes = {}
    for name, agent in agents.items():
        end(agent)
        # Older releases log the second form.
        saved = (re.search(r"Saved (\d+) undelivered samples? for the next start, from (\S+) to (\S+)", r.log(name))
                 or re.search(r"leaves to the next start what no seed has: (\d+) samples from (\S+) to (\S+)", r.log(name)))
        samples, since, to = saved.groups()
        outboxes[name] = {"samples": int(samples), "from": since, "to": to}
    with open(os.path.join(expected, "recorded.json"), "w") as f:
        json.dump({"ended": moment(time.time()), "questions": answers, "outboxes": outboxes, "check": r.run("Seed", "check", "--data", r.seed_data).strip()}, f, indent=1)
    os.remove(at_once)


def pack(folder, file):
    def plain(entry):
        entry.uid = entry.gid = 0
        entry.uname = entry.gname = ""
        return entry
    with tarfile.open(file, "w:gz", compresslevel=9) as tar:
        for name in ("seed", "web-1", "expected"):
            tar.add(os.path.join(folder, name), name, filter=plain)


def main():
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    with tempfile.TemporaryDirectory() as folder:
        expected = os.path.join(folder, "expected")
        os.mkdir(expected)
        record(Recording(os.path.abspath(sys.argv[1]), folder), expected)
        pack(folder, sys.argv[2])


main()
