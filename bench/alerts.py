#!/usr/bin/env python3
"""Plays alerts with real processes, and measures them.

usage: bench/alerts.py together|kills|many|replay [--rounds N] [--no-publish | --built Release]
  together  three agents killed at once, and a process missing on three nodes: one page each
  kills     a seed killed -9 about the time when an alert fires and its page is sent, 20 times: one page and one end after each
  many      a rule that matches everything, on 1,000 nodes: one page, and the seed goes on showing what is live
  replay    `rule test` over 24 h of 1,000 nodes. [--folder DIR] keeps the day that was made, which takes some minutes, for the next time

Exit code 1 when something did not hold.
"""
import json
import os
import sqlite3
import subprocess
import sys
import time

from cluster import Cluster, cpu_seconds, program, publish, rss_mib, until

MISSING = "sleep 86399"


def option(name, default):
    return int(sys.argv[sys.argv.index(name) + 1]) if name in sys.argv else default


class Alerts(Cluster):
    """A cluster whose receiver `ops` appends to a file what it is told."""

    def __init__(self, rules):
        super().__init__()
        self.pages_file = os.path.join(self.dir, "pages")
        script = os.path.join(self.dir, "receive.sh")
        with open(script, "w") as f:
            f.write('#!/bin/sh\nprintf "%%s|%%s|%%s\\n" "$PAGE_KEY" "$PAGE_KIND" "$PAGE_TITLE" >> %s\n' % self.pages_file)
        os.chmod(script, 0o755)
        os.makedirs(self.data, mode=0o750)
        self.rules(rules.replace("SCRIPT", script))
        self.sleeper = None

    def __exit__(self, *reason):
        self.condition_ends(None)
        super().__exit__(*reason)

    def rules(self, text):
        """The file is replaced whole: the seed may look at any time."""
        path = os.path.join(self.data, "rules.conf")
        with open(path + ".new", "w") as f:
            f.write(text)
        os.rename(path + ".new", path)

    def pages(self):
        if not os.path.exists(self.pages_file):
            return []
        with open(self.pages_file) as f:
            return [line.rstrip("\n").split("|", 2) for line in f]

    def condition_begins(self):
        """The process that the rule watches is gone from now on."""
        self.sleeper.kill()
        self.sleeper.wait()

    def condition_ends(self, _=True):
        if self.sleeper and self.sleeper.poll() is None:
            self.sleeper.kill()
            self.sleeper.wait()
        if _:
            self.sleeper = subprocess.Popen(MISSING.split())


RULES = """
receivers.ops { type = command, command = ["SCRIPT"] }
# A fault that is played again and again would count as flapping.
flapping.fires = 1000
rules {
  node-unreachable.for = 3s
  worker-missing { process = "%s", for = 2s, clear-for = 1s, severity = critical }
}
""" % MISSING


def play_together():
    with Alerts(RULES) as c:
        c.seed("--no-agent")
        agents = [c.agent(name) for name in ("n1", "n2", "n3")]
        until("one page for a process that is missing on three nodes", lambda: any("worker-missing on 3 nodes" in p[2] for p in c.pages()))
        c.condition_ends()
        until("one end of it", lambda: [p for p in c.pages() if p[1] == "resolved"])
        before = len(c.pages())
        for agent in agents:
            agent.kill()
        until("a page for three dead agents", lambda: len(c.pages()) > before)
        time.sleep(8)
        new = c.pages()[before:]
        print("three agents killed at once: pages: %d, first: %s" % (len(new), new[0][2]))
        return len(new) == 1 and "3 nodes" in new[0][2]


def play_kills():
    with Alerts(RULES) as c:
        seed = c.seed("--no-agent")
        c.agent("n1")
        until("a first page", c.pages)
        c.condition_ends()
        until("its end", lambda: any(p[1] == "resolved" for p in c.pages()))
        rounds, held = option("--rounds", 20), 0
        for i in range(rounds):
            before = len(c.pages())
            c.condition_begins()
            # True after 2 s and the second until it is sampled; gathered for 0.3 s; sent: somewhere about here.
            time.sleep(2.0 + 3.0 * i / rounds)
            seed.kill()
            seed.wait()
            at_death = len(c.pages()) - before
            seed = c.start_seed("--no-agent")
            until("a page after kill %d" % (i + 1), lambda: any(p[1] == "firing" for p in c.pages()[before:]), 60)
            c.condition_ends()
            until("its end after kill %d" % (i + 1), lambda: any(p[1] == "resolved" for p in c.pages()[before:]), 60)
            new = c.pages()[before:]
            keys = [{p[0] for p in new if p[1] == kind} for kind in ("firing", "resolved")]
            held += len(keys[0]) == 1 and len(keys[1]) == 1
            print("kill %d: %s; then pages: %d (keys: %d), resolutions: %d (keys: %d)" % (
                i + 1, "sent before" if at_death else "not sent yet", sum(p[1] == "firing" for p in new), len(keys[0]),
                sum(p[1] == "resolved" for p in new), len(keys[1])), flush=True)
        print("%d of %d kills held" % (held, rounds))
        return held == rounds


def parsed(iso):
    from datetime import datetime
    return datetime.fromisoformat(iso.replace("Z", "+00:00")).timestamp()


def play_many():
    nodes = option("--nodes", 1000)
    with Alerts(RULES) as c:
        seed = c.seed("--no-agent")
        c.load("--nodes", str(nodes), "--metrics", "120")
        until("%d nodes up" % nodes, lambda: list(c.states().values()).count("up") == nodes, 180, 1)
        c.condition_ends()
        time.sleep(5)
        before, began, cpu = len(c.pages()), time.time(), cpu_seconds(seed.pid)
        c.rules(RULES.replace("SCRIPT", os.path.join(c.dir, "receive.sh")) + 'rules.everything { metric = "system.cpu.utilization", above = -1 }')
        until("a page", lambda: any("everything" in p[2] for p in c.pages()[before:]), 60)
        paged = time.time() - began
        time.sleep(20)
        pages = [p for p in c.pages()[before:] if "everything" in p[2]]
        status = c.status()
        late = [time.time() - parsed(n["last_sample"]) for n in status["nodes"] if n["last_sample"]]
        r = c.tui("alert", "list", "--json")
        print("%s after %.1f s, pages: %d; %d alerts listed; live samples at most %.1f s old; %.2f cores, %d MiB; load average %.1f" % (
            pages[0][2], paged, len(pages), len(r.stdout.splitlines()), max(late), (cpu_seconds(seed.pid) - cpu) / (time.time() - began), rss_mib(seed.pid), os.getloadavg()[0]))
        return len(pages) == 1 and max(late) < 5


def make_day(c, nodes):
    """A day of a few nodes, streamed by agents and archived by the seed, is given to all: what the archive has of a node lies under its id alone."""
    few = option("--donors", 4)
    quick = os.path.join(c.dir, "quick.conf")
    with open(quick, "w") as f:
        f.write("monitor.seed.history { compact-every = 20s, compact-after = 0s }\n")
    seed = c.seed("--no-agent", "--config", quick)
    donors = c.load("--nodes", str(few), "--metrics", "120", "--backlog", "86000", "--prefix", "day", "--random-seed", "2")
    until("their day in the archive", lambda: count(c, "SELECT COUNT(*) FROM history_row WHERE tier = 1") >= few * 22, 900, 2)
    for p in (donors, seed):
        p.terminate()
        p.wait(60)
    seed = c.seed("--no-agent")
    load = c.load("--nodes", str(nodes), "--metrics", "120", "--backlog", str(option("--backlog", 1800)))
    until("%d nodes up" % nodes, lambda: list(c.states().values()).count("up") == nodes, 300, 2)
    ids = {n["name"]: n["id"] for n in c.status()["nodes"]}
    time.sleep(60)
    for p in (load, seed):
        p.terminate()
        p.wait(60)
    hour = int(time.time()) // 3600 * 3600_000
    with sqlite3.connect(os.path.join(c.data, "seed", "journal.db")) as db:
        db.execute("PRAGMA synchronous = OFF")

        # An hour is archived as a whole, when it is over; until then its blocks are in the journal, as those of the thousand are.
        db.execute("DELETE FROM history_row WHERE tier < 2 AND start_ms >= ?", (hour,))
        for i, node in enumerate(sorted(n for n in ids if n.startswith("load"))):
            donor = ids["day-%04d" % (i % few + 1)]
            for table, columns in (("history_row", "tier, start_ms, samples, data"), ("history_schema_ref", "tier, hash, from_ms, to_ms, names_hash")):
                db.execute("INSERT OR IGNORE INTO %s (node_id, %s) SELECT ?, %s FROM %s WHERE node_id = ?" % (table, columns, columns, table), (ids[node], donor))


def count(c, sql):
    with sqlite3.connect("file:%s?mode=ro" % os.path.join(c.data, "seed", "journal.db"), uri=True) as db:
        try:
            return db.execute(sql).fetchone()[0]
        except sqlite3.OperationalError:
            return 0


def play_replay():
    nodes, folder = option("--nodes", 1000), sys.argv[sys.argv.index("--folder") + 1] if "--folder" in sys.argv else None
    with Cluster() as c:
        c.data = folder or c.data
        if not os.path.exists(os.path.join(c.data, "seed", "journal.db")):
            make_day(c, nodes)
        c.seed("--no-agent")

        # It reads what its nodes were at first.
        time.sleep(option("--settle", 40))
        held = True
        for rule in ("filesystem-nearly-full", "cpu-sustained", "interface-errors", "filesystem-full-soon", "node-unreachable"):
            began = time.time()
            r = subprocess.run([program("Seed"), "rule", "test", rule, "--since", "24h", "--data", c.data], capture_output=True, text=True)
            took = time.time() - began
            held &= r.returncode == 0 and took < 10
            print("%-24s %5.1f s  %s%s" % (rule, took, r.stdout.strip().split("\n")[-1], r.stderr.strip()), flush=True)
        print("load average %.1f" % os.getloadavg()[0])
        return held


PLAYS = {"together": play_together, "kills": play_kills, "many": play_many, "replay": play_replay}
if len(sys.argv) < 2 or sys.argv[1] not in PLAYS:
    sys.exit(__doc__)
publish()
sys.exit(0 if PLAYS[sys.argv[1]]() else 1)
