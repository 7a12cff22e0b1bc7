#!/usr/bin/env -S python3 -B
"""Installs the agent's package in an emulated Debian 13 guest, and verifies its values, its disk scans and its alerts.

Requires root, QEMU, mmdebstrap and OpenSSH. The last line is `N passed, N failed`.
"""

import argparse
import hashlib
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from functools import partial
from pathlib import Path

import healthy
import scans
import values
from fault_runner import FaultRunner
from faults import FAULTS
from machine import DATA_DISKS, HOST_ADDRESS, Guest, create_network
from report import Report, TestFailure, format_elapsed, log, wait_until
from seed import NODE, Seed

SOURCE = Path(__file__).resolve().parent
DATA_DISK_BYTES = 1200 * 2**20

# These tests run in this order during the healthy period.
COMPARISONS = {
    "memory": values.verify_memory,
    "file-systems": values.verify_file_systems,
    "disk-rates": values.verify_disk_rates,
    "container-memory": values.verify_container_memory,
    "container-counters": values.verify_container_counters,
    "scan-root": scans.verify_root,
    "scan-snapshots": scans.verify_snapshots,
    "scan-home": scans.verify_home_directory,
}
TEST_NAMES = ["names", *COMPARISONS, *(fault.name for fault in FAULTS)]


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, epilog=f"tests: {', '.join(TEST_NAMES)}")
    parser.add_argument("packages", type=Path, help="the directory with the amd64 packages of the agent and the seed")
    parser.add_argument("--only", nargs="+", choices=TEST_NAMES, default=TEST_NAMES, metavar="TEST", help="run only these tests")
    parser.add_argument("--healthy", type=float, default=15, metavar="MINUTES", help="the length of the healthy period (default: 15)")
    parser.add_argument("--seed", type=Path, metavar="PROGRAM", help="use this Seed program instead of the package")
    parser.add_argument("--cache", type=Path, default=SOURCE.parents[1] / "artifacts/guest", help="the directory for the guest's disks")
    arguments = parser.parse_args()
    if os.geteuid() != 0:
        parser.error("root privileges are required to build the guest and its network")
    if missing := [tool for tool in ("qemu-system-x86_64", "mmdebstrap", "ssh", "ip") if not shutil.which(tool)]:
        parser.error(f"{', '.join(missing)} not found; install qemu-system-x86, mmdebstrap, openssh-client and iproute2")
    for part in ["agent"] if arguments.seed else ["agent", "seed"]:
        found = list(arguments.packages.glob(f"clustermonitor-{part}_*_amd64.deb"))
        if len(found) != 1:
            parser.error(f"{arguments.packages} must contain one amd64 package of the {part}; build it with packaging/build.sh")
        setattr(arguments, f"{part}_package", found[0])
    return arguments


def build_image(image: Path) -> None:
    log("installing Debian")
    for outdated in image.parent.glob("image-*"):
        shutil.rmtree(outdated)
    image.mkdir(parents=True)
    subprocess.run(["unshare", "--mount", SOURCE / "build.sh", image], check=True, stdout=subprocess.DEVNULL)
    for name in DATA_DISKS:
        with (image / f"{name}.img").open("wb") as disk:
            disk.truncate(DATA_DISK_BYTES)


def set_up_image(guest: Guest) -> None:
    log("creating the storage and the containers")
    qemu = guest.boot(keep_changes=True)
    guest.run("cat >/run/setup.sh; bash /run/setup.sh </dev/null", stdin=(SOURCE / "setup.sh").read_bytes(), timeout=1800)
    guest.run("systemd-run --on-active 1 --timer-property AccuracySec=1ms systemctl poweroff")
    qemu.wait(600)
    (guest.image / "ready").touch()


def install_agent(guest: Guest, seed: Seed, package: Path) -> None:
    guest.run("cat >/tmp/agent.deb; dpkg --install /tmp/agent.deb; rm /tmp/agent.deb", stdin=package.read_bytes())
    guest.run(seed.run("node", "add", "--address", HOST_ADDRESS))
    wait_until("the agent to report", lambda: NODE in seed.query("container_memory_working_set", "node"), 300, interval=10)


def run_tests(guest: Guest, seed: Seed, arguments: argparse.Namespace, report: Report) -> None:
    started_at = time.monotonic()
    log(f"the agent is reporting; the healthy period is {arguments.healthy:g} min")
    if "names" in arguments.only:
        report.run("names", partial(values.verify_names, guest, seed))
    if arguments.healthy:
        guest.run(healthy.ROUTINE_WORK)
    for name, comparison in COMPARISONS.items():
        if name in arguments.only:
            report.run(name, partial(comparison, guest, seed))
    if arguments.healthy:
        time.sleep(max(0.0, started_at + arguments.healthy * 60 - time.monotonic()))
        report.run("journal", partial(healthy.verify_journal, guest))
        guest.run(healthy.RESTART_SERVICES)
        report.run("healthy", partial(healthy.verify_no_alerts, guest, seed, started_at))
    FaultRunner(guest, seed, report).run([fault for fault in FAULTS if fault.name in arguments.only])


def main() -> int:
    arguments = parse_arguments()
    digest = hashlib.sha256((SOURCE / "build.sh").read_bytes() + (SOURCE / "setup.sh").read_bytes()).hexdigest()
    image = arguments.cache.resolve() / f"image-{digest[:12]}"
    if os.getpid() != 1:
        if not (image / "ready").exists():
            build_image(image)
        # The kernel ends QEMU and the seed when the first process of the namespace exits.
        namespaces = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
        os.execvp("unshare", [*namespaces, sys.executable, "-B", *sys.argv])

    # The first process of a namespace has no default signal handlers, and a normal exit would wait for the tests' threads.
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda received, _: os._exit(128 + received))
    directory = Path(tempfile.mkdtemp(prefix="clustermonitor-guest-"))
    log(f"the logs are in {directory}")
    program = arguments.seed
    if not program:
        subprocess.run(["dpkg-deb", "--extract", arguments.seed_package, directory / "package"], check=True)
        program = directory / "package/usr/lib/clustermonitor/Seed/Seed"
    guest, seed, report = Guest(image, directory), Seed(program.resolve(), directory), Report()
    create_network()
    try:
        seed.start()
        if not (image / "ready").exists():
            set_up_image(guest)
        guest.boot()
        install_agent(guest, seed, arguments.agent_package)
        run_tests(guest, seed, arguments, report)
        if report.failures:
            (directory / "journal.log").write_text(guest.run("journalctl --no-pager"))
    except TestFailure as error:
        report.failures.append(f"FAIL  the remaining tests could not run: {error}")

    seed.stop()
    if not report.failures:
        shutil.rmtree(directory)
    print("", *report.failures, f"duration: {format_elapsed()}", f"{report.passed} passed, {len(report.failures)} failed", sep="\n")
    return 1 if report.failures else 0


if __name__ == "__main__":
    sys.exit(main())
