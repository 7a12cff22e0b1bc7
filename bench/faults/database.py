#!/usr/bin/env python3
"""Three seeds, and what happens to a database in operation. The cases come from public reports about other programs.

usage: bench/faults/database.py [CASE ...] [--nodes 10] [--logs DIR] [--no-publish | --built Release]

After each case all nodes must be up and their samples stored. Exit code 1 unless every acked sample is there once and no node changed its
state. Needs root, PostgreSQL's programs, PgBouncer and openssl.
"""
import contextlib
import os
import re
import shutil
import socket
import subprocess
import sys
import threading
import time

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from cluster import free_port, publish, until  # noqa: E402
from play import Play  # noqa: E402
from seeds import Store, revive  # noqa: E402
from truth import iso  # noqa: E402


def restart(store, name, **environment):
    process = store.seeds[name][1]
    process.terminate()
    process.wait(60)
    store.run_seed(name, **environment)


def members(store):
    return [row[0] for row in store.postgres.rows(
        "SELECT name FROM seed_member WHERE NOT removed AND heard > clock_timestamp() - interval '2 seconds' ORDER BY number")]


def all_there(store):
    """A seed that has ended is started again meanwhile, as its service does it."""
    until("all seeds", lambda: not revive(store) and len(members(store)) == len(store.seeds), 120, 2)


def listens(store, name, start):
    """Calls start, and waits until that seed serves."""
    def times():
        with open(os.path.join(store.dir, "seed-%s.log" % name)) as log:
            return log.read().count("Listening on")
    before = times()
    start()
    until(name + " to listen", lambda: times() > before, 60, 0.5)


def use(store, address):
    """Restarts one seed after the other with this address."""
    for name in store.seeds:
        listens(store, name, lambda: restart(store, name, MONITOR_SEED_STORE=address))


class Cable:
    """A way to the database. Pulled, it passes nothing more and closes nothing, as when a machine loses its power."""

    def __init__(self, postgres, port):
        self.path, self.sockets = postgres.folder + "/.s.PGSQL.5432", []
        self.pull_after, self.pulled = None, threading.Event()
        self.listener = socket.socket(socket.AF_UNIX)
        self.listener.bind("%s/.s.PGSQL.%d" % (postgres.folder, port))
        self.listener.listen()
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            seed, server = self.listener.accept()[0], socket.socket(socket.AF_UNIX)
            server.connect(self.path)
            self.sockets += [seed, server]
            for ends in (seed, server), (server, seed):
                threading.Thread(target=self.carry, args=ends, daemon=True).start()

    def carry(self, source, target):
        with contextlib.suppress(ConnectionError):  # one side has ended
            while (data := source.recv(1 << 16)) and not self.pulled.is_set():
                target.sendall(data)
                if self.pull_after and re.search(self.pull_after, data):
                    self.pulled.set()


def end_connections(store, user="%"):
    store.postgres.rows("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename LIKE '%s' AND backend_type = 'client backend' "
                        "AND pid <> pg_backend_pid()" % user)


def one_loses_it(store, play):
    """The seed with the singleton can't reach the database, and the others can: https://github.com/Icinga/icinga2/issues/5832"""
    store.postgres.rows("CREATE ROLE alone SUPERUSER LOGIN")
    first, *others = members(store)
    listens(store, first, lambda: restart(store, first, MONITOR_SEED_STORE=store.postgres.address.replace("user=monitor", "user=alone")))
    for name in others:
        listens(store, name, lambda: restart(store, name))
    play.caught_up()
    store.postgres.rows("ALTER ROLE alone NOLOGIN")
    end_connections(store, "alone")
    until(first + " to hand over and end", lambda: store.seeds[first][1].poll() is not None, 120, 1)
    play.caught_up()
    store.postgres.rows("ALTER ROLE alone LOGIN")


def credentials_changed(store: Store, play: Play) -> None:
    """All seeds lose the database, and only one is restarted with new credentials. It must not form a cluster of its own."""
    store.postgres.rows("CREATE ROLE expired SUPERUSER LOGIN")
    use(store, store.postgres.address.replace("user=monitor", "user=expired"))
    play.caught_up()
    store.postgres.rows("ALTER ROLE expired NOLOGIN")
    end_connections(store, "expired")
    until("the heartbeats to expire", lambda: not store.postgres.rows("SELECT 1 FROM seed_member WHERE heard > now() - interval '5 seconds'"))
    listens(store, "a", lambda: restart(store, "a"))
    until("the others to hand over and end", lambda: all(store.seeds[name][1].poll() is not None for name in "bc"), 120, 1)


def pgbouncer(store, play):
    """A pool that gives each transaction another session: https://github.com/goauthentik/authentik/issues/23876"""
    folder = store.postgres.folder
    for mode in "session", "transaction":
        with open(folder + "/pgbouncer.ini", "w") as f:
            f.write("[databases]\npostgres = host=%s user=monitor\n[pgbouncer]\nunix_socket_dir = %s\nlisten_port = 6432\nauth_type = any\n"
                    "pool_mode = %s\nserver_round_robin = 1\n" % (folder, folder, mode))
        pool = store.start(*store.postgres.prefix, "/usr/sbin/pgbouncer", folder + "/pgbouncer.ini", log="pgbouncer.log")
        until("PgBouncer", lambda: os.path.exists(folder + "/.s.PGSQL.6432"))
        use(store, store.postgres.address + "&port=6432")
        play.caught_up()
        use(store, store.postgres.address)
        pool.terminate()
        pool.wait()


def several_hosts(store, play):
    """The address names two servers, as for a failover, and the first one is away: https://github.com/block/proto-fleet/pull/940"""
    use(store, store.postgres.address.replace("host=", "target_session_attrs=read-write&host=%s/away," % store.dir))
    play.caught_up()


def failover(store, play):
    """The first of two servers is a standby, which takes over when the other one dies: https://github.com/psycopg/psycopg/issues/674"""
    primary = store.postgres
    standby = primary.standby(store.dir + "/standby")
    try:
        use(store, primary.address.replace("host=", "host=%s," % standby.folder))
        play.caught_up()
    finally:
        primary.stop()
        store.postgres = standby
    standby.run("pg_ctl", "-D", standby.folder + "/data", "promote")
    play.caught_up()
    use(store, standby.address)


def tls(store, play):
    """A server whose certificate is not the named one must be refused, also with require: https://github.com/jackc/pgconn/pull/33"""
    folder, port = store.postgres.folder, free_port()
    for name in "server", "other":
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost",
                        "-keyout", name + ".key", "-out", name + ".crt"], cwd=folder + "/data", check=True, capture_output=True)
        shutil.chown(folder + "/data/%s.key" % name, "postgres")
    store.postgres.stop()
    store.postgres.start("-c ssl=on -c listen_addresses=127.0.0.1 -c port=%d" % port)
    address = "postgres://monitor@%%s:%d/postgres?sslmode=%%s&sslrootcert=%s/data/%%s.crt" % (port, folder)
    for wrong in ("localhost", "verify-full", "other"), ("127.0.0.1", "verify-full", "server"), ("localhost", "require", "other"):
        restart(store, "a", MONITOR_SEED_STORE=address % wrong)
        until("the seed to refuse %s with %s and the %s certificate" % wrong, lambda: store.seeds["a"][1].poll() == 1, 30, 0.5)
        with open(os.path.join(store.dir, "seed-a.log")) as log:
            assert "certificate" in (last := log.readlines()[-1]), last
    use(store, address % ("localhost", "verify-full", "server"))
    play.caught_up()
    store.postgres.stop()
    store.postgres.start()
    use(store, store.postgres.address)


def power_cut(store, play):
    """A seed's machine dies in a transaction, whose locks the server keeps for hours: https://github.com/tempoxyz/tidx/pull/14"""
    for port, statement in enumerate([b"UPDATE seed_member SET heard", rb"(INSERT INTO|COPY)\s+\S*journal"], 7001):
        cable = Cable(store.postgres, port)
        listens(store, "c", lambda: restart(store, "c", MONITOR_SEED_STORE="%s&port=%d" % (store.postgres.address, port)))
        for name in "ab":  # they hand over their nodes
            listens(store, name, lambda: restart(store, name))
        cable.pull_after = statement
        until("seed c to send " + statement.decode(), cable.pulled.is_set, 120)
        store.seeds["c"][1].kill()
        store.seeds["c"][1].wait()
        play.caught_up(60)


def backup(store, play):
    """A seed starts while pg_dump holds its locks; a change of a table would wait for it, and all others behind that."""
    dump = subprocess.Popen([os.path.join(store.postgres.bin, "pg_dump"), store.postgres.address], stdout=subprocess.PIPE)
    dump.stdout.read(1)
    listens(store, "b", lambda: restart(store, "b"))
    play.caught_up()
    assert dump.poll() is None, "the backup ended too early to show anything"
    dump.communicate()
    assert dump.returncode == 0


def no_connections_left(store, play):
    """Other programs have taken all connections for a while: https://github.com/apache/texera/issues/3525"""
    store.postgres.rows("CREATE ROLE few LOGIN IN ROLE monitor")
    use(store, store.postgres.address.replace("user=monitor", "user=few"))
    store.postgres.rows("ALTER ROLE few CONNECTION LIMIT 2")
    end_connections(store, "few")
    time.sleep(20)
    store.postgres.rows("ALTER ROLE few CONNECTION LIMIT -1")
    play.caught_up()
    use(store, store.postgres.address)


def late(store, _):
    """After a power cut all seeds start at once, before the database: https://github.com/msupply-foundation/open-msupply/issues/6949"""
    for _, process in store.seeds.values():
        process.kill()
        process.wait()
    store.postgres.stop()
    revive(store)
    until("the seeds to give up", lambda: all(process.poll() == 1 for _, process in store.seeds.values()), 60, 0.5)
    store.postgres.start()


def read_only(store, _):
    """After a failover the address leads to a standby for a while: https://github.com/inmanta/inmanta-core/pull/10529"""
    for value, seconds in [("on", 45), ("off", 0)]:
        store.postgres.rows("ALTER SYSTEM SET default_transaction_read_only = " + value)
        store.postgres.rows("SELECT pg_reload_conf()")
        time.sleep(seconds)


def connections_ended(store, _):
    """A proxy or an administrator ends all connections, again and again: https://github.com/hapostgres/pg_auto_failover/issues/708"""
    for _ in range(10):
        end_connections(store)
        time.sleep(1)


def oldest_killed(store, play):
    """The coordinator's seed dies, and then the next: https://github.com/akka/akka-core/issues/21892"""
    for name in members(store)[:-1]:
        store.seeds[name][1].kill()
        store.seeds[name][1].wait()
        time.sleep(10)
        play.caught_up()


# Seeds remember the address that they got when they joined, so failover comes last.
CASES = [one_loses_it, credentials_changed, pgbouncer, several_hosts, tls, power_cut, backup, no_connections_left, late, read_only,
         connections_ended, oldest_killed, failover]


def main():
    publish("Seed", "Tui", "Load")
    cases = [case for case in CASES if case.__name__ in sys.argv] or CASES
    with Store() as store:
        play = Play(store)
        play.load()
        play.all_up()
        began = time.time()
        for case in cases:
            started = time.time()
            case(store, play)
            all_there(store)
            play.all_up()
            play.caught_up()
            print("%-18s all is stored after %.0f s" % (case.__name__, time.time() - started), flush=True)
        # While no seed runs, nobody knows the state of a node.
        changes = [e for e in store.events() if e["time"] >= iso(began) and e["to"] not in ("unknown", "up")]
        # A database that stays unwritable must be reported. Nothing else may be.
        rules = {alert["rule"] for message in store.box.got for alert in message["alerts"]}
        if changes or rules - {"seed-database"} or (read_only in cases and not rules):
            play.violations.append("rules that notified: %s; nodes that were well changed their states: %s" % (sorted(rules), changes[:30]))
        return 0 if play.end("database", "%d cases" % len(cases)) else 1


sys.exit(main())
