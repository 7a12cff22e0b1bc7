#!/usr/bin/env python3
"""Strangers at the seed's port: what connections without a certificate cost it, and whether anyone who belongs there is disturbed.

usage: bench/flood.py [--connections 10000] [--nodes 20] [--addresses 8] [--no-publish]
A third of the strangers say nothing, a third begin a TLS handshake and stall, a third end it and then send garbage or nothing. Each is held
until the seed closes it. They come from several loopback addresses (127.0.1.1 on); the agents from 127.0.0.1. In the middle an agent is
started that was not there before.
"""
import asyncio
import json
import os
import random
import ssl
import sys
import time

from cluster import Cluster, cpu_seconds, publish, rss_mib, until


def option(name, default):
    return int(sys.argv[sys.argv.index(name) + 1]) if name in sys.argv else default


def client_context():
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    return context


def client_hello():
    """The first bytes of a handshake, as a client of this machine's OpenSSL sends them."""
    incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
    tls = client_context().wrap_bio(incoming, outgoing, server_hostname="seed")
    try:
        tls.do_handshake()
    except ssl.SSLWantReadError:
        pass
    return outgoing.read()


class Flood:
    def __init__(self, port, connections, addresses):
        self.port, self.connections, self.addresses = port, connections, addresses
        self.hello, self.context = client_hello(), client_context()
        self.open = self.most_open = self.done = self.turned_away = 0

    async def stranger(self, n, gate):
        async with gate:
            try:
                await self.talk(n)
            except (OSError, ssl.SSLError, asyncio.IncompleteReadError, asyncio.TimeoutError):
                self.turned_away += 1
            finally:
                self.done += 1

    async def talk(self, n):
        kind, local = n % 3, ("127.0.1.%d" % (1 + n % self.addresses), 0)
        tls = self.context if kind == 2 else None
        reader, writer = await asyncio.wait_for(asyncio.open_connection(
            "127.0.0.1", self.port, local_addr=local, ssl=tls, server_hostname="seed" if tls else None), 20)
        self.open += 1
        self.most_open = max(self.most_open, self.open)
        try:
            if kind == 1:
                writer.write(self.hello)
            elif kind == 2 and n % 2:
                writer.write(random.Random(n).randbytes(64))
            while await asyncio.wait_for(reader.read(4096), 30):
                pass
        finally:
            self.open -= 1
            writer.transport.abort()

    async def run(self):
        gate = asyncio.Semaphore(4000)
        await asyncio.gather(*(self.stranger(n, gate) for n in range(self.connections)))


def child(port, connections, addresses):
    flood = Flood(port, connections, addresses)
    asyncio.run(flood.run())
    print(json.dumps({"most_open": flood.most_open, "turned_away": flood.turned_away}), flush=True)


def main():
    connections, nodes, addresses = option("--connections", 10000), option("--nodes", 20), option("--addresses", 8)
    publish("Seed", "Tui", "Load")
    with Cluster() as c:
        seed = c.seed("--no-agent")
        c.load("--nodes", str(nodes))
        until("%d nodes up" % nodes, lambda: list(c.states().values()).count("up") == nodes, 120, 0.5)
        time.sleep(15)
        before, cpu, began, most = rss_mib(seed.pid), cpu_seconds(seed.pid), time.time(), 0
        flood = c.start(sys.executable, os.path.abspath(__file__), "--child", str(c.port), str(connections), str(addresses), log="flood.log")
        late, late_began, late_up = None, None, None
        while flood.poll() is None and time.time() - began < 300:
            most = max(most, rss_mib(seed.pid))
            if late is None and time.time() - began > 2:
                late, late_began = c.load("--nodes", "1", "--prefix", "late", "--random-seed", "2"), time.time()
            if late_up is None and late is not None and c.states().get("late-0001") == "up":
                late_up = time.time() - late_began
            time.sleep(0.1)
        took = time.time() - began
        lost = [e for e in c.events() if e["from"] == "up" and e["to"] not in ("up", "left")]
        with open(os.path.join(c.dir, "flood.log")) as f:
            said = f.read().strip().splitlines()[-1]
        print(json.dumps({
            "connections": connections, "seconds": round(took, 1), "strangers": said,
            "seed_rss_before_mib": round(before), "seed_rss_most_mib": round(most), "cost_mib": round(most - before, 1),
            "seed_cpu_s": round(cpu_seconds(seed.pid) - cpu, 1), "agents_that_lost_their_place": len(lost),
            "disturbed": [(e["node"], e["to"], e["reason"]) for e in lost[:3]],
            "latecomer_up_s": round(late_up, 1) if late_up else None, "load_average": os.getloadavg()[0]}))


if "--child" in sys.argv:
    child(*(int(a) for a in sys.argv[sys.argv.index("--child") + 1:]))
else:
    main()
