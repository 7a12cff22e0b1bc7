#!/usr/bin/env python3
"""Records some 100 numbers of this machine's kernel, once a second, as CSV: input of the history benchmark.

usage: bench/record-node.py OUT.csv [SECONDS=7200]
First column: Unix ms of the second. Column names end in :c (counter, raw) or :g (gauge).
"""
import os
import sys
import time

MEMORY = ("MemTotal MemFree MemAvailable Buffers Cached SwapTotal SwapFree Dirty Writeback AnonPages Mapped Shmem Slab "
          "SReclaimable Active Inactive Committed_AS").split()
CPU = "user nice system idle iowait irq softirq steal".split()
DISK = "rd rdmerge rdsect rdms wr wrmerge wrsect wrms inflight ioms wms".split()
NET = (("rxb", 0), ("rxp", 1), ("rxerr", 2), ("rxdrop", 3), ("txb", 8), ("txp", 9), ("txerr", 10), ("txdrop", 11))
PAGE = os.sysconf("SC_PAGE_SIZE")


def lines(path):
    try:
        with open(path) as f:
            return f.read().splitlines()
    except OSError:
        return []


def kernel():
    for line in lines("/proc/stat"):
        name, *values = line.split()
        if name.startswith("cpu") and name != "cpu":
            for what, value in zip(CPU, values):
                yield "%s_%s:c" % (name, what), value
        elif name in ("ctxt", "processes", "intr"):
            yield name + ":c", values[0]
        elif name.startswith("procs_"):
            yield name + ":g", values[0]
    found = dict(line.split(":") for line in lines("/proc/meminfo"))
    for name in MEMORY:
        yield name + ":g", str(int(found.get(name, "0").split()[0]) * 1024)
    load = lines("/proc/loadavg")[0].split()
    for name, value in zip(("load1", "load5", "load15", "threads"), load[:3] + [load[3].split("/")[1]]):
        yield name + ":g", value
    found = dict(line.split() for line in lines("/proc/vmstat"))
    for name in ("pgpgin", "pgpgout", "pswpin", "pswpout", "pgfault", "pgmajfault"):
        yield name + ":c", found.get(name, "0")


def devices():
    for line in lines("/proc/diskstats"):
        part = line.split()
        if part[2] in ("vda", "sda", "nvme0n1"):
            for name, value in zip(DISK, part[3:]):
                yield "disk_%s:%s" % (name, "g" if name == "inflight" else "c"), value
    root = os.statvfs("/")
    for name, value in (("size", root.f_blocks * root.f_frsize), ("free", root.f_bfree * root.f_frsize),
                        ("avail", root.f_bavail * root.f_frsize), ("files", root.f_files), ("ffree", root.f_ffree)):
        yield "fs_%s:g" % name, str(value)
    for line in lines("/proc/net/dev")[2:]:
        name, values = line.split(":")
        if name.strip() in ("lo", "eth0", "ens3", "enp0s3"):
            for what, at in NET:
                yield "net_%s_%s:c" % (name.strip(), what), values.split()[at]
    for resource in ("cpu", "io", "memory"):
        for line in lines("/proc/pressure/" + resource):
            kind, *pairs = line.split()
            for key, value in (p.split("=") for p in pairs):
                if key != "avg300":
                    yield "psi_%s_%s_%s" % (resource, kind, "us:c" if key == "total" else key + ":g"), value


def busiest(ticks_before):
    ticks, facts = {}, {}
    for pid in filter(str.isdigit, os.listdir("/proc")):
        stat = lines("/proc/%s/stat" % pid)
        if stat:
            part = stat[0][stat[0].rindex(")") + 2:].split()
            ticks[pid] = int(part[11]) + int(part[12])
            facts[pid] = part[17], int(part[21]) * PAGE
    used = {pid: t - ticks_before.get(pid, t) for pid, t in ticks.items()}
    rows = []
    for rank, pid in enumerate(sorted(used, key=used.get, reverse=True)[:5]):
        for name, value in (("pid", pid), ("cpu_ticks", used[pid]), ("threads", facts[pid][0]), ("rss", facts[pid][1])):
            rows.append(("top%d_%s:g" % (rank, name), str(value)))
    return ticks, rows


def main():
    if {"-h", "--help"} & set(sys.argv[1:]):
        print(__doc__)
        return
    out, seconds = sys.argv[1], int(sys.argv[2]) if len(sys.argv) > 2 else 7200
    names, ticks = None, busiest({})[0]
    second = int(time.time()) + 1
    with open(out, "w", buffering=1) as f:
        for _ in range(seconds):
            time.sleep(max(0, second - time.time()))
            ticks, processes = busiest(ticks)
            row = dict([*kernel(), *devices(), *processes])
            if names is None:
                names = list(row)
                f.write("ts_ms,%s\n" % ",".join(names))
            f.write("%d,%s\n" % (second * 1000, ",".join(row.get(n, "0") for n in names)))
            second += 1


main()
