"""Verifies that a disk scan names what uses the space."""

from machine import Guest
from report import require
from seed import NODE, Seed


def scan(seed: Seed, path: str) -> list[str]:
    """Returns the summary lines, which precede the table."""
    summary = seed.run("node", "disk", NODE, path).split("\n\n")[0]
    return [line.strip() for line in summary.splitlines()]


def find_line(lines: list[str], prefix: str) -> str:
    return next((line for line in lines if line.startswith(prefix)), "")


def verify_root(guest: Guest, seed: Seed) -> str:
    """/opt is a subvolume whose path is shorter than that of the root. The deleted file is on a container's overlay."""
    guest.run("""
        fallocate --length 900M /opt/dump
        docker exec sidecar sh -c 'fallocate -l 700M /tmp/spool; exec 3</tmp/spool; rm /tmp/spool; tail -f /dev/null >/dev/null 2>&1 &'
        sync""")
    try:
        lines = scan(seed, "/")
    finally:
        guest.run("rm /opt/dump; docker exec sidecar killall tail")
    mountpoints = seed.query("system_filesystem_utilization{device='/dev/vda'}", "mountpoint")
    require(list(mountpoints) == ["/"], f"the root file system is reported as {list(mountpoints)}")
    require("/opt" in find_line(lines, "largest"), f"the file in the subvolume /opt is not named: {lines}")
    require("/tmp/spool" in find_line(lines, "deleted"), f"the deleted file is not named: {lines}")
    require(not find_line(lines, "not found"), f"all space is accounted for, but the scan says: {lines}")
    return "; ".join(lines)


def verify_snapshots(guest: Guest, seed: Seed) -> str:
    guest.run("""
        cd /srv/pool
        btrfs subvolume create home
        mkdir .snapshots log
        fallocate --length 20M home/photos
        fallocate --length 50M log/app.log
        for number in {1..8}; do btrfs subvolume snapshot -r home .snapshots/$number; done
        sync""")
    lines = scan(seed, "/srv/pool")
    require("/srv/pool/log" in find_line(lines, "largest").split(",")[0], f"the log is not the largest entry: {lines}")
    require(any("snapshot" in line.split(":")[0] for line in lines), f"the snapshots are not listed: {lines}")
    return "; ".join(lines)


def verify_home_directory(guest: Guest, seed: Seed) -> str:
    """In the helper, ProtectHome= makes /root a mount point."""
    guest.run("fallocate --length 10M /root/notes")
    lines = scan(seed, "/root")
    require("/root/notes" in find_line(lines, "largest"), f"the largest file is not named: {lines}")
    require(not find_line(lines, "not found"), f"nothing is hidden, but the scan says: {lines}")
    return "; ".join(lines)
