"""Starts real seeds, agents and loads for the measurements in this folder.

The programs are published once to artifacts/bench: agent and dashboard as machine code, as their packages have it, if there is a gcc, and the seed
with its own .NET runtime. Needs python3 and the .NET SDK only; the network-namespace helpers also need root and iproute2.
"""
import json
import os
import random
import shutil
import signal
import socket
import sqlite3
import subprocess
import sys
import tempfile
import time

# Most scripts read their options by name and would ignore this one. Those that use argparse print their own help.
if {"-h", "--help"} & set(sys.argv[1:]) and not hasattr(sys.modules["__main__"], "argparse"):
    print(sys.modules["__main__"].__doc__)
    sys.exit()

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
BIN = os.path.join(ROOT, "artifacts", "bench")
PROJECTS = {"Seed": "Seed", "NodeAgent": "NodeAgent", "Tui": "Tui", "Load": "tests/Load"}

WHOLE = ("NodeAgent", "Tui")
COMPILER = ["-p:NativeCompiler=/usr/bin/"] if os.path.exists("/usr/bin/gcc") else []

# Measured agents must not connect to other servers on the machine. Set the variable to "on" to include discovery in a measurement.
os.environ.setdefault("MONITOR_AGENT_DISCOVERY", "off")

# As in packaging/clustermonitor-seed.service.
SEED_ENVIRONMENT = ("env", "MALLOC_ARENA_MAX=2")

# --built Release: the programs as `dotnet build` left them, which is what a check of every change has at hand.
BUILT = sys.argv[sys.argv.index("--built") + 1] if "--built" in sys.argv else None


def publish(*names):
    """Publishes the named programs (all by default) unless --no-publish or --built was given."""
    if "--no-publish" in sys.argv or BUILT:
        return
    for name in names or PROJECTS:
        subprocess.run(["dotnet", "publish", os.path.join(ROOT, PROJECTS[name]), "-c", "Release", "-r", "linux-x64",
                        "--self-contained", *(["true", *COMPILER] if name in WHOLE else [str(name == "Seed").lower()]), "-o", os.path.join(BIN, name), "-v", "q", "--nologo"], check=True, stdout=sys.stderr)


def program(name):
    precompiled = os.environ.get("E2E_PROGRAMS")
    if BUILT and precompiled and os.path.isdir(os.path.join(precompiled, name)):
        return os.path.join(precompiled, name, name)
    if BUILT:
        return os.path.join(ROOT, PROJECTS[name], "bin", BUILT, "net11.0", name)
    return os.path.join(BIN, name, name)


def free_port():
    """Nobody listens there, and the system gives it to nobody while a seed is away: Linux hands out those from 32768 on."""
    while True:
        port = random.randrange(20000, 32000)
        with socket.socket() as s:
            if s.connect_ex(("127.0.0.1", port)) != 0:
                return port


def cpu_seconds(pid):
    """User + system seconds of a process, from the kernel's per-process clock (nanoseconds)."""
    return time.clock_gettime_ns((~pid << 3) | 2) / 1e9


def rss_mib(pid):
    with open("/proc/%d/status" % pid) as f:
        return next(int(l.split()[1]) for l in f if l.startswith("VmRSS:")) / 1024


def private_mib(pid: int) -> float:
    """Resident memory that is not backed by a file. The .NET runtime maps its code and type data as shared memory."""
    with open("/proc/%d/status" % pid) as f:
        return sum(int(l.split()[1]) for l in f if l.startswith(("RssAnon:", "RssShmem:"))) / 1024


def until(what, check, timeout=30.0, every=0.05):
    """Polls check() until it is true; fails naming what was waited for."""
    end = time.time() + timeout
    while time.time() < end:
        value = check()
        if value:
            return value
        time.sleep(every)
    raise TimeoutError("waited %gs for %s" % (timeout, what))


def percentile(values, p):
    values = sorted(values)
    return values[min(len(values) - 1, int(len(values) * p / 100))]


class Cluster:
    """A seed with its data folder, and what is started against it. Everything ends when the block does."""

    def __init__(self, host="127.0.0.1", prefix=()):
        self.dir = tempfile.mkdtemp(prefix="clustermonitor-bench-")
        self.data = os.path.join(self.dir, "data")
        self.host, self.port = host, free_port()
        self.prefix = list(prefix)
        self.started = []
        self.seed_program = program("Seed")
        self.seed_process = None

    def __enter__(self):
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
        return self

    def __exit__(self, *_):
        self.end()
        shutil.rmtree(self.dir, ignore_errors=True)

    def end(self):
        for p in self.started:
            if p.poll() is None:
                p.send_signal(signal.SIGCONT)
                p.terminate()
        for p in self.started:
            try:
                p.wait(10)
            except subprocess.TimeoutExpired:
                p.kill()
                p.wait()

    def start(self, *command, prefix=(), log="log"):
        out = open(os.path.join(self.dir, log), "ab")
        p = subprocess.Popen(list(prefix) + list(command), stdin=subprocess.DEVNULL, stdout=out, stderr=out)
        self.started.append(p)
        return p

    def start_seed(self, *options):
        return self.start(*SEED_ENVIRONMENT, self.seed_program, "--headless", "--host", self.host, "--port", str(self.port),
                          "--data", self.data, *options, prefix=self.prefix, log="seed.log")

    def seed(self, *options):
        self.seed_process = self.start_seed(*options)
        until("the seed to answer", self.status)
        return self.seed_process

    def agent(self, name, *options, prefix=()):
        return self.start(program("NodeAgent"), "--seed", "%s:%d" % (self.host, self.port), "--data", self.data, "--name", name,
                          *options, prefix=prefix, log="agent-%s.log" % name)

    def token(self):
        """What a machine needs to join: the options of the line that is printed for it."""
        return self.answer("join-token", "create").split()[-2:]

    def api_token(self, *options: str) -> str:
        """Returns the secret of a new API token."""
        return self.answer("token", "create", f"bench-{time.time_ns()}", *options).strip()

    def answer(self, *arguments: str) -> str:
        """Returns the output of a command, once the seed is running."""
        until("the seed to answer", self.status, 600, 0.5)
        result = self.tui(*arguments)
        if result.returncode:
            raise RuntimeError(result.stderr)
        return str(result.stdout)

    def joined(self, name, token, prefix=()):
        """An agent as on another machine: it joins, and has a data folder of its own."""
        return self.start(program("NodeAgent"), "agent", "join", "%s:%d" % (self.host, self.port), *token, "--data", os.path.join(self.dir, name), "--name", name,
                          prefix=prefix, log=name + ".log")

    def load(self, *options, prefix=()):
        return self.start(program("Load"), "--seed", "%s:%d" % (self.host, self.port), "--data", self.data, *options, prefix=prefix, log="load.log")

    def tui(self, *arguments, timeout=60):
        return subprocess.run(self.prefix + [program("Tui"), *arguments, "--seed", "%s:%d" % (self.host, self.port), "--data", self.data],
                              capture_output=True, text=True, timeout=timeout)

    def status(self):
        r = self.tui("node", "list", "--json")
        return {"nodes": [json.loads(line) for line in r.stdout.splitlines()]} if r.returncode == 0 else None

    def states(self):
        s = self.status()
        return {n["name"]: n["state"] for n in s["nodes"]} if s else {}

    def blocks(self):
        """The journal's blocks (manifest j8) of all nodes, in order, each with its persistence id."""
        with sqlite3.connect("file:%s?mode=ro" % os.path.join(self.data, "seed", "journal.db"), uri=True) as db:
            yield from db.execute("SELECT persistence_id, message FROM journal WHERE persistence_id LIKE 'node-%' AND manifest = 'j8' ORDER BY ordering")

    def events(self):
        r = self.tui("event", "list", "--json", "--since", "1h")
        return [json.loads(l) for l in r.stdout.splitlines()] if r.returncode == 0 else []
