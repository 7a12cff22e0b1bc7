#!/usr/bin/env python3
"""What the programs cost while nobody looks, beside what others cost that do the like.

usage: bench/idle.py [--seconds 60] [--warm 780] [--threads] [--no-publish | --built Release]
A seed with its own agent; and, on a second seed, an agent and a dashboard that is left open over 8 nodes. Others are measured in the same
period when they are installed (Debian: btop, prometheus, prometheus-node-exporter, collectd-core): btop on a terminal of the same size, and
the others once a second. Prometheus scrapes a node_exporter with its default collectors.

All are read by the kernel's counters. A wake-up is a thread that has waited and goes on; their number hardly depends on how fast or busy the
machine is, as the processor time does. --threads: also each thread that woke.
"""
import json
import os
import re
import socket
import subprocess
import sys
import threading
import time
import urllib.request

from cluster import Cluster, cpu_seconds, free_port, private_mib, program, publish, rss_mib, until
from screen import Screen

COLUMNS, ROWS = 120, 40
SEED = "seed with its own agent"
PROMETHEUS = ("Prometheus", "node_exporter of Prometheus")

COLLECTD = """Hostname "bench"
Interval 1
BaseDir "%(dir)s"
PIDFile "%(dir)s/collectd.pid"
LoadPlugin cpu
LoadPlugin df
LoadPlugin disk
LoadPlugin interface
LoadPlugin load
LoadPlugin memory
LoadPlugin processes
LoadPlugin swap
LoadPlugin network
<Plugin network>
  Server "127.0.0.1" "%(port)d"
</Plugin>
"""


def option(name, default):
    return int(sys.argv[sys.argv.index(name) + 1]) if name in sys.argv else default


def threads(pid):
    """Of each thread its name, and how often it has waited."""
    found = {}
    for thread in os.listdir("/proc/%d/task" % pid):
        try:
            with open("/proc/%d/task/%s/status" % (pid, thread)) as f:
                told = dict(line.split(":\t", 1) for line in f if ":\t" in line)
        except OSError:
            continue  # it has ended meanwhile
        found[thread] = told["Name"].strip(), int(told["voluntary_ctxt_switches"])
    return found


def unpacked_mb(path):
    """Size of a program's folder; of one that is a single file, its own."""
    folder = os.path.dirname(path)
    if folder.startswith("/usr"):
        return os.path.getsize(path) / 1e6
    return sum(os.path.getsize(os.path.join(folder, n)) for n in os.listdir(folder) if not n.endswith((".xml", ".dbg"))) / 1e6


def measure(measured, seconds):
    """A line for each program: measured has their names, with process, file, and what tells the bytes that it has sent."""
    before = {name: (threads(pid), cpu_seconds(pid), sent()) for name, (pid, _, sent) in measured.items()}
    began = time.time()
    time.sleep(seconds)
    took = time.time() - began
    used = {name: cpu_seconds(pid) - before[name][1] for name, (pid, _, _) in measured.items()}
    for name, (pid, path, sent) in measured.items():
        old, _, wire = before[name]
        woke = {t: (n, count - old.get(t, (n, 0))[1]) for t, (n, count) in threads(pid).items()}
        print(json.dumps({
            "program": name, "wakes_per_s": round(sum(n for _, n in woke.values()) / took), "cpu_ms_per_s": round(used[name] * 1000 / took, 2),
            "private_mib": round(private_mib(pid)), "rss_mib": round(rss_mib(pid)), "unpacked_mb": round(unpacked_mb(path)), "bytes_per_s": round((sent() - wire) / took),
        }), flush=True)
        if "--threads" in sys.argv:
            for thread, count in sorted(woke.values(), key=lambda w: -w[1]):
                if count:
                    print("    %-16s %6.1f" % (thread, count / took), flush=True)
    if PROMETHEUS[0] in used:
        peer = sum(used[name] for name in PROMETHEUS)
        print(json.dumps({"program": "seed compared with Prometheus and its node_exporter", "cpu_ratio": round(used[SEED] / peer, 3)}))


def sent_from(port: str) -> int:
    """Bytes that were sent on the open connection from a local port, as the kernel counts them."""
    told = subprocess.run(["ss", "-tinH", "src", "127.0.0.1:" + port], capture_output=True, text=True, check=True).stdout
    return sum(int(n) for n in re.findall(r"bytes_sent:(\d+)", told))


def scrape(url, counted):
    """As Prometheus would, once a second; only the bytes are counted."""
    while True:
        time.sleep(1)
        try:
            with urllib.request.urlopen(url, timeout=5) as answer:
                counted[0] += len(answer.read())
        except OSError:
            pass  # it has not begun to listen, or the measurement is over


def receive(sink, counted):
    while True:
        counted[0] += len(sink.recv(65536))


def others(c):
    """Agents of others, as far as they are installed."""
    path = "/usr/bin/prometheus-node-exporter"
    if os.path.exists(path):
        port, scraped = free_port(), [0]
        collectors = ("cpu", "diskstats", "filesystem", "loadavg", "meminfo", "netdev", "stat", "vmstat")
        exporter = c.start(path, "--web.listen-address=127.0.0.1:%d" % port, "--collector.disable-defaults", *("--collector." + n for n in collectors), log="exporter.log")
        threading.Thread(target=scrape, args=("http://127.0.0.1:%d/metrics" % port, scraped), daemon=True).start()
        yield "node_exporter, no processes", (exporter.pid, path, lambda: scraped[0])
    path = "/usr/sbin/collectd"
    if os.path.exists(path):
        sink, received = socket.socket(socket.AF_INET, socket.SOCK_DGRAM), [0]
        sink.bind(("127.0.0.1", 0))
        config = os.path.join(c.dir, "collectd.conf")
        with open(config, "w") as f:
            f.write(COLLECTD % {"dir": c.dir, "port": sink.getsockname()[1]})
        threading.Thread(target=receive, args=(sink, received), daemon=True).start()
        yield "collectd", (c.start(path, "-f", "-C", config, log="collectd.log").pid, path, lambda: received[0])


def prometheus(c: Cluster) -> dict:
    """Starts a Prometheus server that monitors this machine, if it is installed."""
    server, exporter = "/usr/bin/prometheus", "/usr/bin/prometheus-node-exporter"
    if not (os.path.exists(server) and os.path.exists(exporter)):
        return {}
    target, address, config = "127.0.0.1:%d" % free_port(), "127.0.0.1:%d" % free_port(), os.path.join(c.dir, "prometheus.yml")
    with open(config, "w") as f:
        json.dump({"scrape_configs": [{"job_name": "node", "scrape_interval": "1s", "static_configs": [{"targets": [target]}]}]}, f)
    processes = (
        c.start(server, "--config.file", config, "--storage.tsdb.path", os.path.join(c.dir, "prometheus"), "--web.listen-address", address, log="prometheus.log"),
        c.start(exporter, "--web.listen-address", target, log="exporter.log"))

    def is_scraping() -> bool:
        try:
            with urllib.request.urlopen("http://%s/api/v1/query?query=node_load1" % address, timeout=5) as answer:
                return bool(json.load(answer)["data"]["result"])
        except OSError:
            return False

    until("Prometheus to scrape node_exporter", is_scraping, 60, 1)
    return {name: (process.pid, process.args[0], lambda: 0) for name, process in zip(PROMETHEUS, processes)}


def left_open(*command):
    """A program on a terminal that somebody has left: all that it draws is read."""
    screen = Screen(list(command), COLUMNS, ROWS)

    def draw():
        while screen.read():
            pass

    threading.Thread(target=draw, daemon=True).start()
    return screen, (screen.pid, command[0], lambda: screen.bytes)


def main():
    seconds, warm = option("--seconds", 60), option("--warm", 780)
    os.environ["MONITOR_AGENT_DISCOVERY"] = "on"  # the product's default, which cluster.py turns off
    publish("Seed", "NodeAgent", "Tui", "Load")
    with Cluster() as alone, Cluster() as c:
        os.environ["MONITOR_SEED_WEB_PORT"] = "0"
        measured = {SEED: (alone.start_seed().pid, program("Seed"), lambda: 0), **prometheus(alone)}
        c.seed("--no-agent")
        agent = c.agent("a")
        until("the agent to be up", lambda: c.states().get("a") == "up")
        link = subprocess.run(["ss", "-tnH", "dst", "127.0.0.1:%d" % c.port], capture_output=True, text=True, check=True).stdout
        source = re.search(r"ESTAB\s+\d+\s+\d+\s+\S+:(\d+)", link)[1]
        measured.update({"agent": (agent.pid, program("NodeAgent"), lambda: sent_from(source)), **dict(others(c))})
        c.load("--nodes", "7", "--metrics", "120")
        until("8 nodes to be up", lambda: list(c.states().values()).count("up") == 8)
        screen, measured["dashboard, 8 nodes"] = left_open(program("Tui"), "--seed", "%s:%d" % (c.host, c.port), "--data", c.data)
        until("the dashboard to draw", lambda: "load-" in screen.text())
        screens = [screen]
        if os.path.exists("/usr/bin/btop"):
            viewer, measured["btop, this machine"] = left_open("/usr/bin/btop", "--utf-force")
            screens.append(viewer)
        time.sleep(warm)
        measure(measured, seconds)
        if list(alone.states().values()) != ["up"]:
            sys.exit("the seed's own agent is not up")
        for screen in screens:
            screen.send("q")


if __name__ == "__main__":
    main()
