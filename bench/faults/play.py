"""A seed and many agents with logs of their own, and what is done to them."""
import glob
import os
import random
import shutil
import subprocess
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from cluster import program, until  # noqa: E402
from truth import Truth, compare  # noqa: E402


def option(name, default):
    return type(default)(sys.argv[sys.argv.index(name) + 1]) if name in sys.argv else default


NODES, RANDOM_SEED = option("--nodes", 10), option("--random-seed", 1)
ROUNDS, SECONDS = option("--rounds", 0), option("--seconds", 0)
PATIENCE = 120


class Play:
    """A seed, and processes of Load one after another; each has a log of its own."""

    def __init__(self, cluster, nodes=NODES, prefix=(), seed_prefix=()):
        self.c, self.nodes, self.prefix, self.seed_prefix = cluster, nodes, list(prefix), list(seed_prefix)
        self.truths, self.process = [], None
        self.rng = random.Random(RANDOM_SEED)
        self.violations = []

    def load(self):
        path = os.path.join(self.c.dir, "samples%d" % len(self.truths))
        open(path, "w").close()
        self.process = self.c.start(program("Load"), "--seed", "%s:%d" % (self.c.host, self.c.port), "--data", self.c.data,
                                    "--nodes", str(self.nodes), "--samples", path, prefix=self.prefix, log="load.log")
        self.truths.append(Truth(path))
        return self.process

    def begin(self):
        self.start_seed()
        until("the seed to answer", self.c.status)
        self.load()
        self.all_up()
        time.sleep(3)

    def start_seed(self):
        """As a service manager does it: at once, without a look at whether it works."""
        c = self.c
        c.seed_process = c.start(program("Seed"), "--headless", "--host", c.host, "--port", str(c.port), "--data", c.data, "--no-agent",
                                  prefix=self.seed_prefix, log="seed.log")

    def kill_seed(self):
        self.c.seed_process.kill()
        self.c.seed_process.wait()

    def kill_load(self):
        self.process.kill()
        self.process.wait()
        self.truths[-1].killed = True

    def all_up(self, timeout=PATIENCE):
        """Seconds until every node is up and its newest sample is younger than 2 s."""
        t = looked = time.time()

        def live():
            nonlocal looked
            looked = time.time()  # asking takes its time as well
            s = self.c.status()
            return s and sum(n["state"] == "up" and n["metrics"]["load1"] is not None for n in s["nodes"]) >= self.nodes
        until("%d nodes live" % self.nodes, live, timeout, 0.2)
        return looked - t

    def caught_up(self, timeout=PATIENCE):
        """Seconds until all that was sampled before now is acked, but for the block that is open."""
        t = time.time()
        now = int(t)
        until("the backlog", lambda: len(self.truths[-1].complete(now)) == self.nodes, timeout, 0.2)
        return time.time() - t

    def limit(self, what, seen, most):
        if seen > most:
            self.violations.append("%s took %.1f s, %.0f s are allowed" % (what, seen, most))
        return seen

    def errors(self):
        with open(os.path.join(self.c.dir, "seed.log"), errors="replace") as f:
            return sum(" error " in line.lower() or " err " in line.lower() for line in f)

    def keep(self, folder):
        os.makedirs(folder, exist_ok=True)
        for log in glob.glob(os.path.join(self.c.dir, "*.log")):
            shutil.copy(log, folder)
        with open(os.path.join(folder, "events"), "w") as f:
            f.writelines("%s\n" % e for e in self.c.events())

    def end(self, name, saw, may_lose=0):
        """Ends the agents in good order, compares, prints the line."""
        if self.process.poll() is None:
            self.process.terminate()
            self.process.wait(60)
        if "--logs" in sys.argv:
            self.keep(os.path.join(option("--logs", ""), name))
        for truth in self.truths:
            truth.read()
        verdict = compare(self.c, self.truths, may_lose)
        verdict.wrong = self.violations + verdict.wrong
        print("%-14s %s; %s" % (name, saw, verdict), flush=True)
        return not verdict.wrong


def fill(p, seconds):
    """Fills the disk under the data folder for a time, and sees that nodes are shown on meanwhile. Gives the errors logged."""
    ballast = os.path.join(p.c.data, "ballast")
    with open(ballast, "wb", buffering=0) as f:
        try:
            while True:
                f.write(bytes(4096))
        except OSError:
            pass
    before = p.errors()
    time.sleep(seconds)
    p.limit("live while the disk is full", p.all_up(), 5)
    errors = p.errors() - before
    os.remove(ballast)
    return errors


class Tmpfs:
    """The data folder on a small disk of its own, where this process may mount one (`mounted`)."""

    def __init__(self, cluster):
        self.c = cluster
        self.mounted = False

    def __enter__(self):
        os.mkdir(self.c.data)
        self.mounted = subprocess.run(["mount", "-t", "tmpfs", "-o", "size=16m,mode=755", "tmpfs", self.c.data]).returncode == 0
        return self

    def __exit__(self, *_):
        for process in self.c.started:
            if process.poll() is None:
                process.kill()
                process.wait()
        if self.mounted:
            subprocess.run(["umount", "-l", self.c.data], check=True)


def lock(p, seconds):
    """Another program holds the database for a time. Gives the errors logged."""
    other = subprocess.Popen([sys.executable, "-c", "import sqlite3, sys, time; d = sqlite3.connect(sys.argv[1], isolation_level=None, timeout=30);"
                              "d.execute('BEGIN EXCLUSIVE'); print('locked', flush=True); time.sleep(float(sys.argv[2])); d.execute('ROLLBACK')",
                              os.path.join(p.c.data, "seed", "journal.db"), str(seconds)], stdout=subprocess.PIPE)
    other.stdout.readline()
    before = p.errors()
    other.wait()
    return p.errors() - before


def availability(c):
    values = [n["availability"]["1h"] for n in c.status()["nodes"]]
    return "%.3f to %.3f" % (min(values), max(values))
