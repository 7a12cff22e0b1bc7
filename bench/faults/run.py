#!/usr/bin/env python3
"""Plays a fault with real processes, then compares what the agents sampled with what the seed's history says.

usage: bench/faults/run.py FAULT [--nodes 10] [--rounds N] [--seconds T] [--random-seed N] [--logs DIR] [--no-publish | --built Release]
       bench/faults/run.py list

One line of result per fault; exit code 1 when something acked is lost, something was made up, or a time limit is not kept.
--logs keeps the seed's log and events there. What agents sampled is their own log (tests/Load --samples); see truth.py for what is compared.
"""
import glob
import json
import os
import select
import signal
import sqlite3
import subprocess
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from cluster import Cluster, cpu_seconds, program, publish, rss_mib, until  # noqa: E402
from play import NODES, PATIENCE, ROUNDS, SECONDS, Play, Tmpfs, availability, fill, lock, option  # noqa: E402
from screen import Screen  # noqa: E402
from wire import TO_AGENTS, TO_SEED, Wire  # noqa: E402


def seed_kill():
    """seed kill -9 at random moments during ingest, started again at once"""
    rounds = ROUNDS or 20
    with Cluster() as c:
        p = Play(c)
        p.begin()
        for _ in range(rounds):
            # Also while it starts and recovers: half of the lives are shorter than a start.
            time.sleep(p.rng.uniform(0.1, 6))
            p.kill_seed()
            p.start_seed()
        up = p.all_up()
        late = p.caught_up()
        return p.end("seed-kill", "%d kills, %d agents; after the last: live in %.1f s, backlog in %.1f s" % (rounds, p.nodes, up, late))


def agent_kill():
    """agents kill -9, started again as the same nodes: the seed seals the tail it saw live"""
    rounds = ROUNDS or 5
    with Cluster() as c:
        p = Play(c)
        p.begin()
        for _ in range(rounds):
            time.sleep(p.rng.uniform(5, 12))
            p.kill_load()
            p.load()
            p.all_up()
        # One that does not come back: sealed when it is down.
        time.sleep(p.rng.uniform(5, 12))
        p.kill_load()
        until("all down", lambda: list(c.states().values()).count("down") == p.nodes, 60, 0.5)
        # The sample that was being taken when the process ended may have left nobody.
        return p.end("agent-kill", "%d kills, %d agents" % (rounds + 1, p.nodes), may_lose=1)


def both_kill():
    """seed and agents kill -9 together, both started again"""
    rounds = ROUNDS or 5
    with Cluster() as c:
        p = Play(c)
        p.begin()
        for _ in range(rounds):
            time.sleep(p.rng.uniform(5, 15))
            p.kill_load()
            p.kill_seed()
            p.start_seed()
            p.load()
            p.all_up()
        # Samples that were in no block yet, and a block on its way, are lost with both.
        return p.end("both-kill", "%d kills of both, %d agents" % (rounds, p.nodes), may_lose=20)


def behind_wire(name, seconds, inflict, heal, expect=()):
    with Wire() as wire, Cluster(host=wire.host) as c:
        p = Play(c, prefix=wire.prefix)
        p.begin()
        inflict(wire)
        time.sleep(seconds)
        seen = {e["to"] for e in c.events()}
        lag = p.truths[-1].lag()
        heal(wire)
        up = p.all_up()
        late = p.caught_up()
        p.limit("rejoining", up, 15)
        for state in expect:
            if state not in seen:
                p.violations.append("nobody was seen " + state)
        return p.end(name, "%d s, %d agents, %d packets dropped, acks %d s behind; states seen %s; healed: live in %.1f s, backlog in %.1f s" % (
            seconds, p.nodes, wire.dropped, lag, "/".join(sorted(seen)), up, late))


def cut():
    """all packets dropped for a time, both ways"""
    seconds = SECONDS or 60
    return behind_wire("cut", seconds, lambda w: w.cut.update((TO_SEED, TO_AGENTS)), lambda w: w.cut.clear(),
                       ("unreachable", "down") if seconds >= 40 else ("unreachable",))


def one_way():
    """packets lost in one direction only: first to the seed, then to the agents"""
    seconds = SECONDS or 40
    a = behind_wire("one-way-in", seconds, lambda w: w.cut.add(TO_SEED), lambda w: w.cut.clear(), ("unreachable",))
    b = behind_wire("one-way-out", seconds, lambda w: w.cut.add(TO_AGENTS), lambda w: w.cut.clear())
    return a and b


def slow():
    """300 ms more per direction and every twentieth packet lost"""
    def worse(wire):
        wire.delay, wire.loss = 0.3, 0.05

    def better(wire):
        wire.delay, wire.loss = 0.0, 0.0
    return behind_wire("slow", SECONDS or 60, worse, better)


def outage():
    """the seed stopped for a time: live within 5 s of its start, backlog complete within 60 s, no live sample later than 1 s meanwhile"""
    seconds, nodes = SECONDS or 60, option("--nodes", 20)
    with Cluster() as c:
        p = Play(c, nodes)
        p.begin()
        c.seed_process.terminate()
        c.seed_process.wait(30)
        time.sleep(seconds)
        t = time.time()
        p.start_seed()
        until("the seed to answer", c.status, PATIENCE)
        answered = time.time() - t
        watch = watch_samples(c, 20)
        up = p.limit("live", p.all_up(), 5)
        late = p.limit("the backlog", up + p.caught_up(), 60)
        ages = json.loads(watch.communicate()[0])
        p.limit("a live sample behind the backlog", ages["max_ms"] / 1000, 1)
        return p.end("outage", "%d s, %d agents; the seed answered in %.1f s, then all live in %.1f s, backlog in %.1f s; %d live samples meanwhile, seen after %d ms (median), %d ms (p99), %d ms at most" % (
            seconds, nodes, answered, up, late, ages["samples"], ages["median_ms"], ages["p99_ms"], ages["max_ms"]))


def watch_samples(c, seconds):
    """How old samples are when a dashboard has them, from now on."""
    return subprocess.Popen([program("Load"), "watch", "--seed", "%s:%d" % (c.host, c.port), "--data", c.data, "--seconds", str(seconds)], stdout=subprocess.PIPE)


def full_disk():
    """the data folder on a full tmpfs, then freed"""
    seconds = SECONDS or 20
    with Cluster() as c:
        with Tmpfs(c) as disk:
            if not disk.mounted:
                raise TimeoutError("a disk to fill can't be mounted: root may")
            p = Play(c)
            p.begin()
            errors = fill(p, seconds)
            up, late = p.all_up(), p.caught_up()
            p.limit("live again", up, 40)
            if errors > 8:
                p.violations.append("%d errors in the log of the seed" % errors)
            return p.end("full-disk", "%d s, %d agents, %d errors logged; freed: live in %.1f s, backlog in %.1f s; availability %s" % (
                seconds, p.nodes, errors, up, late, availability(c)))


def locked():
    """another program holds the database locked for 15 s"""
    seconds = SECONDS or 15
    with Cluster() as c:
        p = Play(c)
        p.begin()
        errors = lock(p, seconds)
        up, late = p.all_up(), p.caught_up()
        return p.end("locked", "%d s, %d agents, %d errors logged; unlocked: live in %.1f s, backlog in %.1f s; availability %s" % (
            seconds, p.nodes, errors, up, late, availability(c)))


def reconnect():
    """many agents come back at once after a kill -9 of the seed"""
    nodes = option("--nodes", 50)
    with Cluster() as c:
        p = Play(c, nodes)
        p.begin()
        p.kill_seed()
        p.start_seed()
        until("the seed to answer", c.status, PATIENCE)
        up, late = p.all_up(), p.caught_up()
        return p.end("reconnect", "%d agents: all live %.1f s after the seed answered, backlog in %.1f s" % (nodes, up, late))


def archive_kill():
    """seed kill -9 while blocks move to the archive every 2 s and old rows are deleted; backups, some killed too; then check and restore"""
    rounds = ROUNDS or 20
    os.environ.update(MONITOR_SEED_HISTORY_COMPACT_EVERY="2s", MONITOR_SEED_HISTORY_COMPACT_AFTER="1s")
    with Cluster() as c:
        p = Play(c)
        p.begin()
        backups, whole, planted = 0, None, 0
        until("the first archived row", lambda: archived(c) > 0, 120, 1)
        for n in range(rounds):
            time.sleep(p.rng.uniform(0.1, 8))
            if n % 2:
                backup = os.path.join(c.dir, "backup%d" % n)
                process = c.start(program("Seed"), "backup", backup, "--data", c.data, log="backup.log")
                time.sleep(p.rng.uniform(0.1, 1.5))
                if n % 4 == 1:
                    process.kill()
                process.wait(60)
                if os.path.exists(backup):
                    backups, whole = backups + 1, backup
            p.kill_seed()
            planted += plant(c)
            p.start_seed()
        up, late = p.all_up(), p.caught_up()
        until("what is too old to be deleted", lambda: too_old(c) == 0, 120, 1)
        rows = archived(c)
        for what, ended in (("check", care(c, "db", "verify")), ("backup at the end", care(c, "backup", os.path.join(c.dir, "last")))):
            if ended.returncode != 0:
                p.violations.append("%s: %s" % (what, (ended.stdout + ended.stderr).strip()[:300]))
        other = os.path.join(c.dir, "other")
        for backup in filter(None, (whole, os.path.join(c.dir, "last"))):
            for what in (("restore", backup), ("db", "verify")):
                ended = care(c, *what, data=other)
                if ended.returncode != 0:
                    p.violations.append("%s of %s: %s" % (what[0], os.path.basename(backup), (ended.stdout + ended.stderr).strip()[:300]))
        return p.end("archive-kill", "%d kills, %d agents, %d rows archived, %d old ones deleted, %d whole backups; after the last: live in %.1f s, backlog in %.1f s"
                     % (rounds, p.nodes, rows, planted, backups, up, late))


def care(c, *arguments, data=None):
    """A verb of Seed that looks after a data folder."""
    return subprocess.run([program("Seed"), *arguments, "--data", data or c.data], capture_output=True, text=True, timeout=120)


def archive(c, sql, mode="ro"):
    with sqlite3.connect("file:%s?mode=%s" % (os.path.join(c.data, "seed", "journal.db"), mode), uri=True, timeout=30) as db:
        return db.execute(sql)


def archived(c):
    return archive(c, "SELECT COUNT(*) FROM history_row").fetchone()[0]


TOO_OLD = "tier < 2 AND start_ms < (strftime('%s') - 2 * 86400) * 1000"


def plant(c):
    """Hours of the last days, copied from those of now: retention has something to delete in every life."""
    if not archive(c, "SELECT COUNT(*) FROM sqlite_master WHERE name = 'history_row'").fetchone()[0]:
        return 0
    return archive(c, """INSERT OR IGNORE INTO history_row(node_id, tier, start_ms, samples, data)
        WITH RECURSIVE past(hour) AS (SELECT 72 UNION ALL SELECT hour + 1 FROM past WHERE hour < 100)
        SELECT node_id, tier, start_ms - hour * 3600000, samples, data FROM history_row, past WHERE tier < 2 AND NOT (%s)""" % TOO_OLD, "rw").rowcount


def too_old(c):
    return archive(c, "SELECT COUNT(*) FROM history_row WHERE " + TOO_OLD).fetchone()[0]


def clock():
    """the agents' clocks, then the seed's, are set an hour forth and back, and an hour back and forth"""
    library = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
    if not library:
        raise TimeoutError("libfaketime is not here: apt-get install faketime")
    seconds = SECONDS or 15
    with Cluster() as c:
        def clock_of(who):
            path = os.path.join(c.dir, "clock-" + who)
            step(who, "+0")
            return ["env", "LD_PRELOAD=" + library[0], "FAKETIME_TIMESTAMP_FILE=" + path, "FAKETIME_CACHE_DURATION=1", "DONT_FAKE_MONOTONIC=1"]

        def step(who, by):
            path = os.path.join(c.dir, "clock-" + who)
            with open(path + ".new", "w") as f:
                f.write(by)
            os.rename(path + ".new", path)

        p = Play(c, prefix=clock_of("agents"), seed_prefix=clock_of("seed"))
        p.begin()
        before = len(c.events())
        for who in ("agents", "seed"):
            for by in ("+1h", "-1h"):
                step(who, by)
                time.sleep(seconds)
                step(who, "+0")
                time.sleep(seconds)
        later = [e for e in c.events()[before:] if e["to"] != "up"]
        if any(e["to"] in ("suspect", "unreachable", "down", "unknown") for e in later):
            p.violations.append("a stepped clock made somebody %s: %s" % (later[0]["to"], later[0]["reason"]))
        up, late = p.all_up(), p.caught_up()
        return p.end("clock", "8 steps of an hour, %d agents; after them: live in %.1f s, backlog in %.1f s; %d changes of state meanwhile" % (p.nodes, up, late, len(later)))


def evidence():
    """an agent stood still until it was down, and went on: what the view of its node says of that"""
    with Cluster() as c:
        c.seed("--no-agent")
        agent = c.agent("web-1")
        until("the agent to be up", lambda: c.states().get("web-1") == "up")
        time.sleep(SECONDS or 5)
        agent.send_signal(signal.SIGSTOP)
        until("it to be down", lambda: c.states().get("web-1") == "down", 60, 0.5)
        agent.send_signal(signal.SIGCONT)
        until("it to be back", lambda: c.states().get("web-1") == "up")
        screen = Screen([program("Tui"), "--seed", "%s:%d" % (c.host, c.port), "--data", c.data], 130, 44)
        seen = []
        for key in ("", ":node web-1\r", "e"):
            screen.send(key)
            end = time.time() + 3
            while time.time() < end:
                if select.select([screen.fd], [], [], 0.2)[0]:
                    screen.read()
            seen.append(screen.text())
        screen.send("q")
        print(seen[1] + "\n\n" + seen[2], flush=True)
        missing = [word for word in ("outages", "no heartbeat for", "unreachable", "last heartbeat", "incarnation") if word not in seen[1] + seen[2]]
        print("evidence       %s" % ("VIOLATED: nothing says " + ", ".join(missing) if missing else "held"), flush=True)
        return not missing


def many():
    """1,000 agents for a time: nothing shed, all acked, the seed below 400 MiB and one core"""
    nodes, seconds = option("--nodes", 1000), SECONDS or 600
    with Cluster() as c:
        seed = c.seed("--no-agent")
        load = c.load("--nodes", str(nodes), "--seconds", "100000")
        t = time.time()
        until("all agents up", lambda: list(c.states().values()).count("up") >= nodes, 600, 2)
        joined = time.time() - t
        time.sleep(30)
        cpu, load_cpu, t = cpu_seconds(seed.pid), cpu_seconds(load.pid), time.time()
        most = away = 0
        while time.time() < t + seconds:
            time.sleep(10)
            most, away = max(most, rss_mib(seed.pid)), max(away, nodes - list(c.states().values()).count("up"))
        dt = time.time() - t
        cores, load_cores = (cpu_seconds(seed.pid) - cpu) / dt, (cpu_seconds(load.pid) - load_cpu) / dt
        load.terminate()
        load.wait(120)
        with open(os.path.join(c.dir, "load.log")) as f:
            told = json.loads([line for line in f if line.startswith("{")][-1])
        wrong = [text for text, bad in (
            ("seed at %.2f cores" % cores, cores > 1), ("seed at %.0f MiB" % most, most > 400), ("%d samples shed" % told["shed_samples"], told["shed_samples"] > 0),
            ("%d nodes not up for a time" % away, away > 0), ("blocks not acked", told["blocks_acked"] < told["blocks_sealed"] - nodes)) if bad]  # an agent that ends keeps its last block on its disk
        print("many           %d agents for %.0f s; all up after %.1f s; seed %.2f cores and at most %.0f MiB, load %.2f cores; %d samples, %d blocks sealed and %d acked, %d ticks missed, %d links lost: %s" % (
            nodes, dt, joined, cores, most, load_cores, told["samples"], told["blocks_sealed"], told["blocks_acked"], told["missed_ticks"], told["lost_links"],
            "VIOLATED: " + "; ".join(wrong) if wrong else "held"), flush=True)
        return not wrong


def short():
    """what every change must pass: 20 kills of the seed, of the agents, of both, a full disk and a locked database, within a minute"""
    with Cluster() as c:
        with Tmpfs(c) as disk:
            p = Play(c, option("--nodes", 3))
            p.begin()
            rounds = ROUNDS or 20
            for _ in range(rounds):
                time.sleep(p.rng.uniform(0.1, 1.8))
                p.kill_seed()
                p.start_seed()
            p.all_up()
            until("what was kept meanwhile", lambda: p.truths[-1].lag() < 15, 60, 0.2)
            p.kill_load()
            p.load()
            p.all_up()
            time.sleep(p.rng.uniform(0.5, 2))
            p.kill_load()
            p.kill_seed()
            p.start_seed()
            p.load()
            p.all_up()
            errors = (fill(p, 6) if disk.mounted else 0) + lock(p, 6)
            up, late = p.all_up(), p.caught_up()
            if errors > 10:
                p.violations.append("%d errors in the log of the seed" % errors)
            return p.end("short", "%d kills of the seed, one of %d agents, one of both, %s, locked database; after them: live in %.1f s, backlog in %.1f s" % (
                rounds, p.nodes, "full disk" if disk.mounted else "no disk to fill (not root)", up, late), may_lose=20)


FAULTS = {"short": short, "clock": clock, "many": many, "evidence": evidence,
          "seed-kill": seed_kill, "archive-kill": archive_kill, "agent-kill": agent_kill, "both-kill": both_kill, "cut": cut, "one-way": one_way, "slow": slow,
          "outage": outage, "full-disk": full_disk, "locked": locked, "reconnect": reconnect}


def main():
    name = sys.argv[1] if len(sys.argv) > 1 else "list"
    if name not in FAULTS:
        print(__doc__.strip() + "\n\n" + "\n".join("  %-12s %s" % (n, f.__doc__) for n, f in FAULTS.items()))
        return 0 if name == "list" else 2
    publish("Seed", "Tui", "Load")
    try:
        return 0 if FAULTS[name]() else 1
    except (TimeoutError, subprocess.TimeoutExpired) as e:
        print("%-14s VIOLATED: %s" % (name, e), flush=True)
        return 1


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    sys.exit(main())
