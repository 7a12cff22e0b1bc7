#!/usr/bin/env python3
"""Several seeds with one PostgreSQL database: kills, cuts off, pauses, drains and restarts them at random, and stops the database.
Then it compares what the agents sampled with the history.

usage: bench/faults/seeds.py [--seeds 3] [--nodes 30] [--seconds 600] [--random-seed N] [--logs DIR] [--no-publish | --built Release]

A few machines really go down meanwhile. Exit code 1 unless every acked sample is there once, the ledger has their outages and no other,
and people got one message for each. Needs root, python3, iproute2, the .NET SDK and PostgreSQL's programs. All runs in a network of its own.
"""
import collections
import contextlib
import glob
import http.server
import json
import os
import shutil
import signal
import subprocess
import sys
import threading
import time

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from cluster import Cluster, free_port, program, publish, until  # noqa: E402
from play import Play, option  # noqa: E402
from truth import iso  # noqa: E402

SEEDS, NODES, SECONDS = option("--seeds", 3), option("--nodes", 30), option("--seconds", 600)
VICTIMS = 3
OWN_NETWORK = "IN_OWN_NETWORK"
FAULTS = ["killed", "cut off", "drained", "upgraded", "database away", "killed", "cut off", "paused"]


def ip(*arguments):
    subprocess.run(["ip", *arguments], check=True)


def own_network():
    """Starts this script again in a network of its own, in which rules come before the routes to its own addresses."""
    if OWN_NETWORK not in os.environ:
        os.execvpe("unshare", ["unshare", "--net", sys.executable, *sys.argv, "--no-publish"], os.environ | {OWN_NETWORK: "yes"})
    ip("link", "set", "lo", "up")
    ip("rule", "add", "priority", "10", "table", "local")
    ip("rule", "delete", "priority", "0")


class Postgres:
    """A throw-away server on a Unix socket."""

    def __init__(self, folder, copy_of=None):
        self.folder = folder
        self.bin = max(glob.glob("/usr/lib/postgresql/*/bin") or [os.path.dirname(shutil.which("initdb") or sys.exit("PostgreSQL is not installed"))])
        self.prefix = []
        os.mkdir(folder)
        if os.getuid() == 0:
            self.prefix = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]
            os.chmod(os.path.dirname(folder), 0o711)
            shutil.chown(folder, "postgres", "postgres")
        if copy_of:
            self.run("pg_basebackup", "-D", folder + "/data", "-h", copy_of.folder, "-U", "monitor", "--write-recovery-conf", "--checkpoint=fast")
        else:
            self.run("initdb", "-D", folder + "/data", "-U", "monitor", "-A", "trust", "-E", "UTF8", "--no-sync")
        self.start()
        self.address = "postgres:///postgres?user=monitor&host=" + folder

    def run(self, name, *arguments):
        subprocess.run([*self.prefix, os.path.join(self.bin, name), *arguments], check=True, stdout=subprocess.DEVNULL, cwd="/")

    def standby(self, folder):
        """A second server that has each transaction before this one confirms it."""
        standby = Postgres(folder, copy_of=self)
        self.rows("ALTER SYSTEM SET synchronous_standby_names = '*'")
        self.rows("SELECT pg_reload_conf()")
        return standby

    def start(self, more=""):
        options = "-c listen_addresses='' -c unix_socket_directories='%s' -c max_connections=200 %s" % (self.folder, more)
        self.run("pg_ctl", "-D", self.folder + "/data", "-l", self.folder + "/log", "-w", "-o", options, "start")

    def stop(self):
        self.run("pg_ctl", "-D", self.folder + "/data", "-m", "immediate", "stop")

    def rows(self, sql):
        out = subprocess.run([os.path.join(self.bin, "psql"), "-h", self.folder, "-U", "monitor", "-d", "postgres", "-AtF", "\t", "-c", sql],
                             check=True, capture_output=True, text=True).stdout
        return [line.split("\t") for line in out.splitlines()]


class Mailbox:
    """Takes the messages to people, as a webhook."""

    def __init__(self):
        box = self
        self.got = []
        self.refused = []
        self.is_failing = False

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                messages, status = (box.refused, 503) if box.is_failing else (box.got, 204)
                messages.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
                self.send_response(status)
                self.end_headers()

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.address = "http://127.0.0.1:%d/" % self.server.server_port
        threading.Thread(target=self.server.serve_forever, daemon=True).start()


class Store(Cluster):
    """Seeds with one database. Asks whichever of them answers."""

    def __init__(self, seeds=SEEDS, moves=None):
        """moves: the data folder of a seed with SQLite; a copy of it becomes the first seed."""
        super().__init__()
        self.postgres, self.box = Postgres(os.path.join(self.dir, "postgres")), Mailbox()
        os.environ.update(MONITOR_SEED_WEB_ENABLED="off")
        self.seeds = {name: [free_port(), None] for name in "abcdefgh"[:seeds]}
        self.port, self.data = self.seeds["a"][0], self.folder("a")
        if moves:
            shutil.copytree(moves, self.data)
            subprocess.run([program("Seed"), "db", "migrate", "--data", self.data], check=True, stdout=sys.stderr,
                           env=os.environ | {"MONITOR_SEED_STORE": self.postgres.address})
        os.makedirs(self.data, exist_ok=True)
        with open(os.path.join(self.data, "rules.conf"), "w") as f:
            f.write('receivers.ops { type = webhook, url = "%s" }\n' % self.box.address)
        self.run_seed("a", MONITOR_SEED_STORE=self.postgres.address)
        until("the first seed to answer", self.status, 60)
        for name in list(self.seeds)[1:]:
            self.join(name)

    def end(self):
        if "--logs" in sys.argv:
            os.makedirs(option("--logs", ""), exist_ok=True)
            for log in glob.glob(os.path.join(self.dir, "*.log")):
                shutil.copy(log, option("--logs", ""))
        super().end()
        self.postgres.stop()

    def folder(self, name):
        return os.path.join(self.dir, name)

    def join(self, name):
        """By the line that the first seed prints; the database comes with it."""
        line = subprocess.run([program("Seed"), "join-token", "create", "--role", "seed", "--data", self.data],
                              check=True, capture_output=True, text=True).stdout.split()
        joined = subprocess.run([program("Seed"), "seed", "join", "127.0.0.1:%d" % self.port, "--token", line[line.index("--token") + 1], "--name", name,
                                 "--data", self.folder(name), "--host", "127.0.0.1", "--port", str(self.seeds[name][0]), "--no-run"],
                                capture_output=True, text=True)
        if joined.returncode:
            sys.exit(joined.stderr)
        shutil.copy(os.path.join(self.data, "rules.conf"), self.folder(name))
        self.run_seed(name)

    def user_of(self, name):
        return 60000 + list(self.seeds).index(name)

    def as_own_user(self, name):
        """Routing rules tell processes apart by their users. It keeps root's rights to files."""
        rights = "+dac_override,+fowner,+chown"
        return ["setpriv", "--reuid", str(self.user_of(name)), "--inh-caps", rights, "--ambient-caps", rights] if OWN_NETWORK in os.environ else []

    @contextlib.contextmanager
    def cut(self, name):
        """No packet of this seed gets through, and none reaches its port. It still reaches the database, which is on a Unix socket."""
        rules = [["uidrange", "{0}-{0}".format(self.user_of(name))], ["ipproto", "tcp", "dport", str(self.seeds[name][0])]]
        for rule in rules:
            ip("rule", "add", "priority", "1", *rule, "blackhole")
        yield
        for rule in rules:
            ip("rule", "delete", "priority", "1", *rule, "blackhole")

    def run_seed(self, name, **environment):
        port, _ = self.seeds[name]
        environment = {**os.environ, "MONITOR_SEED_STORE": self.postgres.address if name == "a" else "", **environment}
        out = open(os.path.join(self.dir, "seed-%s.log" % name), "ab")
        process = subprocess.Popen([*self.as_own_user(name), program("Seed"), "--headless", "--port", str(port), "--data", self.folder(name), "--name", name, "--no-agent"],
                                   stdin=subprocess.DEVNULL, stdout=out, stderr=out, env={k: v for k, v in environment.items() if v})
        self.seeds[name][1] = process
        self.started.append(process)

    def tui(self, *arguments, timeout=60):
        """Asks one seed after the other, as a person would."""
        for name, (port, process) in sorted(self.seeds.items(), key=lambda s: s[1][1] is None or s[1][1].poll() is not None):
            answer = subprocess.run([program("Tui"), *arguments, "--seed", "127.0.0.1:%d" % port, "--data", self.folder(name)],
                                    capture_output=True, text=True, timeout=timeout)
            if answer.returncode == 0:
                break
        return answer

    def blocks(self):
        """What the journal has of all nodes, for truth.check_journal."""
        for key, message in self.postgres.rows(
                "SELECT persistence_id, encode(message, 'hex') FROM journal WHERE persistence_id LIKE 'node-%' AND manifest = 'j8' ORDER BY ordering"):
            yield key, bytes.fromhex(message)


def fault(store, rng, faults):
    """One seed at a time: the others must be able to go on."""
    name = rng.choice(list(store.seeds))
    process = store.seeds[name][1]
    what = FAULTS[sum(faults.values()) % len(FAULTS)]
    faults[what] += 1
    print("%s  %s %s" % (time.strftime("%X"), name, what), file=sys.stderr, flush=True)
    if what == "cut off":
        with store.cut(name):
            time.sleep(rng.uniform(3, 20))
        time.sleep(5)
    elif what == "database away":
        store.postgres.stop()
        time.sleep(rng.uniform(5, 30))
        store.postgres.start()
    elif what == "paused":
        process.send_signal(signal.SIGSTOP)
        time.sleep(rng.uniform(3, 12))
        process.send_signal(signal.SIGCONT)
        time.sleep(5)
    elif what == "killed":
        process.kill()
        process.wait()
        time.sleep(rng.uniform(0, 10))
    else:
        if what == "drained":
            done = subprocess.run([program("Seed"), "seed", "drain", name, "--data", store.folder(name)], capture_output=True, text=True,
                                  env={**os.environ, "MONITOR_SEED_STORE": store.postgres.address})
            if done.returncode or process.poll() is not None:
                sys.exit("drain: %s%s, ended with %s" % (done.stdout, done.stderr, process.poll()))
        process.terminate()
        process.wait(60)
    revive(store)
    for _ in range(round(rng.uniform(12, 20))):
        time.sleep(1)
        for ended in revive(store):
            print("%s  %s has ended by itself, and is started again" % (time.strftime("%X"), ended), file=sys.stderr, flush=True)


def revive(store):
    """As a service manager does it. Gives the names of those that had ended."""
    ended = [name for name, (_, process) in store.seeds.items() if process.poll() is not None]
    for name in ended:
        store.run_seed(name)
    return ended


def seeds_of(store, agent):
    """The processes to which it has a link."""
    sockets = subprocess.run(["ss", "-tnpH"], capture_output=True, text=True, check=True).stdout.splitlines()
    ports = {int(line.split()[4].rsplit(":", 1)[1]) for line in sockets if "pid=%d," % agent.pid in line}
    return [process for port, process in store.seeds.values() if port in ports]


def outage(store, number, down_for):
    """A machine that really goes down. The second one takes its seed with it, which starts again at once."""
    name = "victim-%d" % number
    agent = store.start(program("NodeAgent"), "--seed", "127.0.0.1:%d" % store.port, "--data", store.data, "--name", name, log="victims.log")
    until(name + " to be up", lambda: store.states().get(name) == "up", 120, 1)
    time.sleep(5)
    for seed in seeds_of(store, agent) if number == 1 else []:
        print("%s  killed together with %s" % (time.strftime("%X"), name), file=sys.stderr, flush=True)
        seed.kill()
        seed.wait()
    agent.kill()
    agent.wait()
    revive(store)
    until(name + " to be down", lambda: store.states().get(name) == "down", 120, 1)
    time.sleep(down_for)
    return name


def main():
    publish("Seed", "Tui", "Load", "NodeAgent")
    own_network()
    with Store() as store:
        play = Play(store, NODES)
        play.load()
        play.all_up()
        began, faults, victims = time.time(), collections.Counter(), []
        while time.time() - began < SECONDS:
            fault(store, play.rng, faults)
            revive(store)
            if len(victims) < VICTIMS and time.time() - began > SECONDS * (len(victims) + 1) / (VICTIMS + 1):
                victims.append(outage(store, len(victims), 5))
        revive(store)
        up, late = play.all_up(), play.caught_up()
        time.sleep(10)
        changes = [e for e in store.events() if e["time"] >= iso(began)]
        downs = sorted({e["node"] for e in changes if e["to"] == "down"})
        doubted = collections.Counter(e["to"] for e in changes if e["node"] not in victims)
        if doubted:
            play.violations.append("nodes that were well changed their states: %s, first %s" % (
                dict(doubted), min((e["time"], e["reason"]) for e in changes if e["node"] not in victims)))
        if downs != victims:
            play.violations.append("the ledger has outages of %s, and %s were down" % (downs, victims))
        told = collections.Counter(a["node"] for m in store.box.got if m["kind"] == "firing" for a in m["alerts"] if a["rule"] == "node-unreachable")
        if told != collections.Counter(victims):
            play.violations.append("messages were sent about %s, and %s were down" % (dict(told), victims))
        held = play.end("seeds", "%d seeds, %d agents, %d s: %s; after the last: live in %.1f s, backlog in %.1f s; %d outages, %d messages" % (
            SEEDS, NODES, time.time() - began, ", ".join("%d %s" % (n, what) for what, n in faults.items()), up, late, len(victims), len(store.box.got)))
        return 0 if held else 1


if __name__ == "__main__":
    sys.exit(main())
