#!/usr/bin/env python3
"""What a dashboard of 1,000 nodes, all of whose numbers change each second, costs its terminal and its machine.

usage: bench/dashboard.py [--nodes 1000] [--seconds 30] [--warm 300] [--line 3000] [--gate FILE] [--made-up] [--beside 10000] [--no-publish | --built Release]
For 120x40 and 80x24, in 256 colours, each in a pty of this script: time from the program's start to its first screen, bytes a second,
processor time a second (of all, and of the threads that draw and read keys), and from a key to the first byte of the answer.
--warm: seconds before it is measured, in which the runtime compiles what is used most. --gate: measure only once this file is there.
--made-up: the seed makes up the samples, without agents: for more nodes than this machine can run.
--beside: only compares processor time with a fleet of that size in the same minute, plain and sorted by CPU; both fleets are made up.
--line: also how long after a key its page stands on a terminal behind a line of so many bytes a second, with large buffers, as ssh has them.
"""
import codecs
import os
import select
import subprocess
import sys
import time

from cluster import ROOT, Cluster, cpu_seconds, percentile, program, publish, until
from screen import Screen

KEYS = 20
KEY_TARGET_MS = 50
# Each sequence divides KEYS and ends in the node list. Backspace closes an empty command line.
KEY_SEQUENCES = {"select a row": "jk", "switch tabs": "2371", "open a node": "\r1", "find by name": ":load" + "\x7f" * 5}
SORT_BY_CPU = "s"
BENCHMARKS = os.path.join(ROOT, "tests", "Benchmarks")


def option(name, default):
    return type(default)(sys.argv[sys.argv.index(name) + 1]) if name in sys.argv else default


def drain(screens, seconds):
    """Lets all of them draw for so long."""
    end = time.time() + seconds
    while (left := end - time.time()) > 0:
        for fd in select.select([s.fd for s in screens], [], [], left)[0]:
            if not next(s for s in screens if s.fd == fd).read():
                raise SystemExit("a dashboard ended")


def drawing_seconds(pid):
    """Processor time of the thread that draws, which is called so."""
    total = 0
    for task in os.listdir("/proc/%d/task" % pid):
        with open("/proc/%d/task/%s/comm" % (pid, task)) as name, open("/proc/%d/task/%s/schedstat" % (pid, task)) as stat:
            total += int(stat.read().split()[0]) if name.read().strip() == "screen" else 0
    return total / 1e9


def start(c, columns, rows, node="load-"):
    began = time.time()
    screen = Screen([program("Tui"), "--seed", "%s:%d" % (c.host, c.port), "--data", c.data], columns, rows)
    while node not in screen.text():
        if not screen.read():
            raise SystemExit("the dashboard ended:\n" + screen.text())
    return screen, time.time() - began


def answers(screen, keys):
    """From each of the keys, in turn, to the first byte that it causes, between two seconds, when nothing else is drawn."""
    times = []
    for i in range(KEYS):
        while select.select([screen.fd], [], [], 0.15)[0]:
            screen.read()
        sent = time.time()
        screen.send(keys[i % len(keys)])
        select.select([screen.fd], [], [], 5)
        times.append(time.time() - sent)
        screen.read()
    return times


class SlowLine:
    """What the dashboard writes is taken at once, and shown at so many bytes a second."""

    def __init__(self, screen, rate):
        self.screen, self.rate = screen, rate
        self.waiting, self.decoder = b"", codecs.getincrementaldecoder("utf-8")("replace")

    def until(self, text, timeout):
        """Seconds until this stands on the terminal."""
        began = last = time.time()
        allowed = 0.0
        while text not in self.screen.text():
            if select.select([self.screen.fd], [], [], 0.02)[0]:
                self.waiting += os.read(self.screen.fd, 1 << 16)
            now = time.time()
            allowed, last = min(allowed + (now - last) * self.rate, self.rate / 10), now
            shown, self.waiting = self.waiting[:int(allowed)], self.waiting[int(allowed):]
            allowed -= len(shown)
            self.screen.feed(self.decoder.decode(shown))
            if now - began > timeout:
                return now - began
        return time.time() - began


def on_a_slow_line(c, rate):
    """From the key of another page to its last panel, after the list has changed for a while."""
    times = []
    screen = Screen([program("Tui"), "--seed", "%s:%d" % (c.host, c.port), "--data", c.data], 120, 40)
    line = SlowLine(screen, rate)
    line.until("load-", 30)
    for _ in range(3):
        line.until("nothing that is ever seen", 10)
        screen.send("\r")
        times.append(line.until("disk used", 60))
        screen.send("1")
        line.until("LOAD", 60)
    screen.send("q")
    while screen.read():
        pass
    return times


def made_up(c, nodes):
    subprocess.run(["dotnet", "build", BENCHMARKS, "-c", "Release", "-v", "q", "--nologo"], check=True, stdout=sys.stderr)
    c.start(BENCHMARKS + "/bin/Release/net11.0/Benchmarks", "fleet", c.data, str(c.port), str(nodes))


def most_up(c, nodes):
    until("most of %d nodes up" % nodes, lambda: list(c.states().values()).count("up") >= nodes * 0.9, 400, 1)


def compare(few, many, warm, seconds):
    with Cluster() as small, Cluster() as large:
        for c, nodes in (small, few), (large, many):
            made_up(c, nodes)
            most_up(c, nodes)
        pairs = {order: [start(c, 120, 40)[0] for c in (small, large)] for order in ("plain", "sorted by CPU")}
        for screen in pairs["sorted by CPU"]:
            screen.send(SORT_BY_CPU)
        screens = [screen for pair in pairs.values() for screen in pair]
        drain(screens, warm)
        before = {screen.pid: cpu_seconds(screen.pid) for screen in screens}
        drain(screens, seconds)
        for order, pair in pairs.items():
            ms = [(cpu_seconds(screen.pid) - before[screen.pid]) / seconds * 1e3 for screen in pair]
            print("%s: %.1f ms of processor a second with %d nodes, %.1f with %d: %.2f times" % (order, ms[0], few, ms[1], many, ms[1] / ms[0]))
        for screen in screens:
            screen.send("q")


def main():
    nodes, seconds, warm, gate, rate = option("--nodes", 1000), option("--seconds", 30), option("--warm", 300), option("--gate", ""), option("--line", 0)
    publish("Seed", "Tui", "Load")
    if "--beside" in sys.argv:
        return compare(nodes, option("--beside", 0), warm, seconds)
    with Cluster() as c:
        if "--made-up" in sys.argv:
            made_up(c, nodes)
        else:
            c.seed("--no-agent")
            c.load("--nodes", str(nodes), "--metrics", "120")
        most_up(c, nodes)
        screens = [start(c, 120, 40)[0], start(c, 80, 24)[0]]
        drain(screens, warm)
        while gate and not os.path.exists(gate):
            drain(screens, 1)
        for screen in screens:
            bytes_before, cpu, drawing, began = screen.bytes, cpu_seconds(screen.pid), drawing_seconds(screen.pid), time.time()
            drain(screens, seconds)
            took = time.time() - began
            print("%dx%d: %.1f KB/s; %.1f ms of processor a second, %.1f of them to draw" % (
                screen.columns, screen.height, (screen.bytes - bytes_before) / took / 1e3,
                (cpu_seconds(screen.pid) - cpu) / took * 1e3, (drawing_seconds(screen.pid) - drawing) / took * 1e3), flush=True)
        key_times = {name: answers(screens[0], keys) for name, keys in KEY_SEQUENCES.items()}
        screens[0].send(SORT_BY_CPU)
        drain(screens, 3)
        cpu, began = cpu_seconds(screens[0].pid), time.time()
        drain(screens, seconds)
        print("120x40, sorted by CPU: %.1f ms of processor a second" % ((cpu_seconds(screens[0].pid) - cpu) / (time.time() - began) * 1e3), flush=True)
        for name, times in key_times.items():
            print("key latency, %s: median %.0f ms, p95 %.0f ms (target: %d ms)" % (
                name, percentile(times, 50) * 1e3, percentile(times, 95) * 1e3, KEY_TARGET_MS), flush=True)
        if rate:
            times = on_a_slow_line(c, rate)
            print("a key on a line of %.0f KB/s: median %.1f s, most %.1f s" % (rate / 1e3, percentile(times, 50), max(times)), flush=True)
        for screen in screens:
            screen.send("q")
        first = []
        for _ in range(5):
            screen, took = start(c, 120, 40)
            first.append(took)
            screen.send("q")
            while screen.read():
                pass
        print("first screen: median %.2f s, most %.2f s" % (percentile(first, 50), max(first)), flush=True)


if __name__ == "__main__":
    main()
