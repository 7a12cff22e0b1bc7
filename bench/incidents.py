#!/usr/bin/env python3
"""Stages five incidents with real processes and checks that "what changed" names each culprit in its first three lines.

usage: sudo bench/incidents.py [--built Release]

Takes about four minutes. Needs systemd-nspawn, dbus, podman, runc, a static busybox and iproute2. The node "machine" is a systemd container
with the packaged agent unit, and the node "engine" monitors a Podman container. Each incident is queried with a window that covers it.

Processes, mounts and the network are isolated in namespaces. CPU, memory and disk totals are those of the host, so run this on an idle one.
"""
import json
import os
import shutil
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from cluster import ROOT, Cluster, program, publish, until

WARM_UP_SECONDS = 70
INCIDENT_SECONDS = 15

# Agents read some values every 5 s, and windows are rounded to 5 s.
SETTLE_SECONDS = 6

AGENT = "/usr/lib/clustermonitor/NodeAgent/NodeAgent"

# The shell remains process 1, which must reap orphans.
ISOLATE = """
mount -t tmpfs tmpfs /run
ip link set lo up
ip netns add peer
ip link add wan0 mtu 65000 type veth peer name wan1 mtu 65000 netns peer
ip address add 10.99.0.1/24 dev wan0 && ip link set wan0 up
ip -n peer address add 10.99.0.2/24 dev wan1 && ip -n peer link set wan1 up
echo >/dev/udp/10.99.0.2/9
"$@"
exit
"""

PREPARE_MACHINE = r"""
rm -f /var/log/dpkg.log*
mkdir -p /srv/backup /root/shop/DEBIAN /root/shop/etc/systemd/system
mount -t tmpfs -o size=300m tmpfs /srv/backup
cp /usr/bin/yes /usr/local/bin/miner
cd /root
printf '[Service]\nExecStart=/bin/sleep infinity\n' >shop/etc/systemd/system/shop.service
printf '#!/bin/sh\nsystemctl daemon-reload && systemctl restart shop\n' >shop/DEBIAN/postinst
chmod 755 shop/DEBIAN shop/DEBIAN/postinst
for version in 1.0 1.1; do
  printf 'Package: shop\nVersion: %s\nArchitecture: all\nMaintainer: none\nDescription: test\n' $version >shop/DEBIAN/control
  dpkg-deb --build shop shop-$version.deb
done
dpkg --install shop-1.0.deb
install -d -o clustermonitor /var/lib/clustermonitor
"""

FILL_DISK = "while head -c 30000000 /dev/zero >>/srv/backup/dump; do sleep 1; done 2>/dev/null"

LEAK = """
until [ -e /signal/leak ]; do sleep 1; done
busybox awk 'BEGIN { s = "x"; for (i = 0; i < 24; i++) s = s s; for (i = 0; i < 30; i++) { a[i] = s i; system("sleep 1") } }'
"""


def boot_machine(cluster: Cluster) -> Callable[[str], object]:
    """Starts the node "machine" and returns a function that runs a shell script in it."""
    folder = Path(cluster.dir, "machine")
    folder.mkdir()
    (folder / "agent.conf").write_text("monitor.agent { helper = off, discovery = off }", encoding="utf-8")
    dotnet = Path(shutil.which("dotnet") or "").resolve().parent
    cluster.start(f"{ROOT}/.ci/booted-machine", str(folder), str(Path(program("NodeAgent")).parent), str(dotnet), log="boot.log")
    log = Path(cluster.dir, "boot.log")
    init = until("systemd to boot", lambda: next(filter(str.isdigit, log.read_text(encoding="utf-8").splitlines()), None), 90)

    def run(script: str) -> object:
        return subprocess.check_output(["nsenter", "--target", init, "--all", "sh", "-ec", script])

    run(PREPARE_MACHINE)
    token = cluster.token()
    run(f"setpriv --reuid clustermonitor --regid clustermonitor --clear-groups {AGENT} agent join 127.0.0.1:{cluster.port} "
        f"--token {token[token.index('--token') + 1]} --name machine --data /var/lib/clustermonitor --no-run\n"
        "systemctl start clustermonitor-agent")
    return run


@contextmanager
def run_container(cluster: Cluster) -> Iterator[Path]:
    """Runs a container that starts to leak memory when the returned file is created."""
    script, folder, signal = f"{ROOT}/.ci/container-engine", Path(cluster.dir, "p"), Path(cluster.dir, "signal")
    signal.mkdir()
    podman = subprocess.check_output([script, "start", folder], text=True).split()
    try:
        subprocess.check_output([
            *podman, "run", "--detach", "--name", "leaky", "--network", "none", "--ulimit", "nofile=1024", "--ulimit", "nproc=1024",
            "--volume", f"{signal}:/signal", "tiny:1", "sh", "-c", LEAK])
        yield signal / "leak"
    finally:
        subprocess.run([script, "stop", folder], check=True)


def send_traffic() -> None:
    with socket.socket(type=socket.SOCK_DGRAM) as udp:
        end = time.monotonic() + INCIDENT_SECONDS
        while time.monotonic() < end:
            udp.sendto(bytes(60_000), ("10.99.0.2", 9))
            time.sleep(0.002)


def check(cluster: Cluster, title: str, node: str, stage: Callable[[], object], *expected: str) -> bool:
    start = time.time()
    stage()
    time.sleep(max(0, start + INCIDENT_SECONDS - time.time()) + SETTLE_SECONDS)

    # The window ends before the command starts, because the command's own CPU usage would be reported.
    end = time.time()
    time.sleep(5 - end % 5)
    summary = json.loads(subprocess.check_output([
        program("Seed"), "node", "changes", node, "--json", "--data", cluster.data,
        "--at", time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(end)), "--window", f"{end - start + 1:.0f}s"]))["summary"]
    passed = all(any(text in line for line in summary[:3]) for text in expected)
    print("PASS" if passed else "FAIL", title, *(f"\n     {line}" for line in summary), flush=True)
    return passed


def main() -> int:
    if "--isolated" not in sys.argv:
        publish("Seed", "NodeAgent", "Tui")
        os.execvp("unshare", ["unshare", "--net", "--pid", "--kill-child", "--mount-proc", "bash", "-ec", ISOLATE, "bash",
                              sys.executable, *sys.argv, "--isolated"])

    with Cluster() as cluster, run_container(cluster) as leak:
        cluster.start_seed("--name", "engine")
        until("the seed to start", cluster.status, 120, 1)
        run = boot_machine(cluster)
        time.sleep(WARM_UP_SECONDS)
        results = [
            check(cluster, "quiet node", "machine", lambda: None, "Nothing unusual happened"),
            check(cluster, "network burst", "machine", send_traffic, "network transmit wan0"),
            check(cluster, "process burns CPU", "machine",
                  lambda: run(f"timeout {INCIDENT_SECONDS} miner >/dev/null || [ $? = 124 ]"), "process miner"),
            check(cluster, "job fills a disk", "machine",
                  lambda: run(f"{AGENT} job nightly-dump -- sh -c '{FILL_DISK}'"), "job nightly-dump", "/srv/backup"),
            check(cluster, "service restarts after a package upgrade", "machine",
                  lambda: run("dpkg --install /root/shop-1.1.deb"), "shop upgraded from 1.0 to 1.1", "shop.service"),
            check(cluster, "container leaks memory", "engine", leak.touch, "container leaky memory"),
        ]
    print(f"{sum(results)} of {len(results)} passed; load average {os.getloadavg()[1]:.1f}")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
