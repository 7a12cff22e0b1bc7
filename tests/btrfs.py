#!/usr/bin/env python3
"""Injects faults into real btrfs file systems and checks what an unprivileged agent reports.

usage: sudo unshare --mount tests/btrfs.py AGENT

Requires btrfs-progs, systemd-socket-activate, loop devices and a kernel with btrfs. The hang test requires Linux 6.17, and the shutdown
test requires a kernel that supports the shutdown ioctl.
"""

import contextlib
import errno
import fcntl
import itertools
import json
import os
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path

MIB = 1 << 20
METADATA = "system.filesystem.metadata.utilization"
ERROR = "system.filesystem.error"
NOBODY = 65534

# BTRFS_IOC_SHUTDOWN and BTRFS_SHUTDOWN_FLAGS_NOLOGFLUSH in linux/btrfs.h.
SHUTDOWN_REQUEST = 0x8004587D
NO_LOG_FLUSH = 2


def run(*command: str | Path) -> str:
    return subprocess.run(command, check=True, text=True, stdout=subprocess.PIPE).stdout.strip()


def sample() -> subprocess.CompletedProcess[str]:
    # Results from the helper arrive after the first sample.
    command = ["setpriv", "--bounding-set=-all", "--inh-caps=-all", sys.argv[1], "agent", "sample", "--json", "--count", "4"]
    return subprocess.run(command, check=True, text=True, capture_output=True)


def start_helper(cleanup: contextlib.ExitStack) -> None:
    """Serves the helper socket in a private /run."""
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    cleanup.callback(run, "umount", "--lazy", "/run")
    options = ["--listen", "/run/clustermonitor-helper", "--accept", "--inetd", "--setenv", "DOTNET_ROOT"]
    process = subprocess.Popen(["systemd-socket-activate", *options, sys.argv[1], "helper"], stderr=subprocess.DEVNULL)
    cleanup.enter_context(process)
    cleanup.callback(process.terminate)


class FileSystem:
    """A btrfs file system on loop devices of 300 MiB."""

    def __init__(self, cleanup: contextlib.ExitStack, device_count: int, options: list[str], parent: Path | None = None) -> None:
        self.cleanup = cleanup
        self.folder = Path(cleanup.enter_context(tempfile.TemporaryDirectory(dir=parent)))
        self.path = self.folder / "mount"
        self.images: dict[str, Path] = {}
        devices = [self.attach_device() for _ in range(device_count)]
        run("mkfs.btrfs", "--quiet", *options, *devices)
        self.path.mkdir()
        run("mount", "-o", ",".join(f"device={device}" for device in devices), devices[0], self.path)
        cleanup.callback(run, "umount", self.path)

    def attach_device(self) -> str:
        image = self.folder / f"{len(self.images)}.img"
        run("truncate", "--size", "300M", image)
        device = run("losetup", "--find", "--show", image)
        self.cleanup.callback(run, "losetup", "--detach", device)
        self.images[device] = image
        return device

    def deny_access(self) -> None:
        os.chown(self.path, NOBODY, NOBODY)
        self.path.chmod(0o700)

    def fill_metadata(self) -> None:
        """Allocates all space to data chunks, frees most of it inside them, and then creates files that are stored as metadata."""
        with (self.path / "large").open("wb") as file, until_full():
            for offset in itertools.count(0, MIB):
                os.posix_fallocate(file.fileno(), offset, MIB)
        run("sync", "--file-system", self.path)
        for offset in range(0, (self.path / "large").stat().st_size, 4 * MIB):
            run("fallocate", "--punch-hole", "--offset", str(offset), "--length", "2M", self.path / "large")
        run("sync", "--file-system", self.path)
        self.expect("full allocation alone is healthy", METADATA, has_space)
        with until_full():
            for number in itertools.count():
                (self.path / str(number)).write_text("x" * 1900)
        run("sync", "--file-system", self.path)

    def read(self, name: str) -> float | None:
        metrics = json.loads(sample().stdout.splitlines()[-1])["metrics"]
        (metric,) = [m for m in metrics if m["name"] == name and m["attributes"]["mountpoint"] == str(self.path)]
        value: float | None = metric.get("value")
        return value

    def expect(self, description: str, name: str, condition: Callable[[float | None], bool], timeout: int = 30) -> None:
        # The agent tests for a shutdown in the background, so a sample can be taken before the result is available.
        deadline = time.monotonic() + timeout
        while not condition(value := self.read(name)):
            if time.monotonic() > deadline:
                sys.exit(f"FAIL  {description}: {name} is {value}")
        print(f"ok    {description}: {name} is {value}", flush=True)


@contextlib.contextmanager
def until_full() -> Iterator[None]:
    try:
        yield
    except OSError as error:
        if error.errno != errno.ENOSPC:
            raise


def is_full(value: float | None) -> bool:
    return value is not None and value > 0.97


def has_space(value: float | None) -> bool:
    return value is not None and value < 0.87


def test_single_device(cleanup: contextlib.ExitStack) -> None:
    system = FileSystem(cleanup, 1, [])
    system.fill_metadata()
    system.expect("df reports free space", "system.filesystem.utilization", has_space)
    system.deny_access()
    system.expect("full metadata behind an unreadable mount point", METADATA, is_full)

    ((device, image),) = system.images.items()
    run("truncate", "--size", "1G", image)
    run("losetup", "--set-capacity", device)
    system.expect("a larger device alone does not help", METADATA, is_full)
    run("btrfs", "filesystem", "resize", "max", system.path)
    system.expect("a resize helps", METADATA, has_space)


def test_mirrored_metadata(cleanup: contextlib.ExitStack) -> None:
    system = FileSystem(cleanup, 2, ["--data", "single", "--metadata", "raid1"])
    system.fill_metadata()
    system.expect("full mirrored metadata", METADATA, is_full)
    run("btrfs", "device", "add", system.attach_device(), system.path)
    system.expect("one more device does not help a mirror", METADATA, is_full)
    run("btrfs", "device", "add", system.attach_device(), system.path)
    system.expect("two more devices help", METADATA, has_space)
    run("btrfs", "balance", "start", "-dusage=50", system.path)
    system.deny_access()
    system.expect("several devices behind an unreadable mount point are not measured", METADATA, lambda value: value is None)
    if f"btrfs on {system.path} (cannot measure" not in sample().stderr:
        sys.exit("FAIL  the agent does not report the unreadable mount point")
    start_helper(cleanup)
    system.expect("the helper measures them", METADATA, has_space)


def test_degraded_mirror(cleanup: contextlib.ExitStack) -> None:
    system = FileSystem(cleanup, 2, ["--data", "raid1", "--metadata", "raid1"])
    remaining, lost = system.images
    run("umount", system.path)
    run("btrfs", "device", "scan", "--forget", lost)
    run("wipefs", "--all", lost)
    run("mount", "-o", "degraded", remaining, system.path)
    system.expect("a degraded mirror can use the remaining device", METADATA, lambda value: value is not None and value < 0.1)


def test_hung_disk(cleanup: contextlib.ExitStack) -> None:
    backing = FileSystem(cleanup, 1, [])
    system = FileSystem(cleanup, 2, [], backing.path)
    with contextlib.ExitStack() as frozen:
        run("fsfreeze", "--freeze", backing.path)
        frozen.callback(run, "fsfreeze", "--unfreeze", backing.path)
        (system.path / "file").touch()
        system.expect("a hung commit is an error", ERROR, lambda value: value == 1, timeout=300)
        system.expect("a hung disk does not block other measurements", METADATA, has_space)
        backing.expect("a frozen file system is healthy", ERROR, lambda value: value == 0)
    system.expect("the error ends with the commit", ERROR, lambda value: value == 0)


def test_shutdown(cleanup: contextlib.ExitStack, is_denied: bool = False) -> None:
    system = FileSystem(cleanup, 1, [])
    if is_denied:
        system.deny_access()
        start_helper(cleanup)
    system.expect("a new file system is healthy", ERROR, lambda value: value == 0)
    directory = os.open(system.path, os.O_RDONLY)
    cleanup.callback(os.close, directory)
    try:
        fcntl.ioctl(directory, SHUTDOWN_REQUEST, struct.pack("I", NO_LOG_FLUSH))
    except OSError as error:
        if error.errno != errno.ENOTTY:
            raise
        print("skipped: this kernel cannot shut down btrfs")
        return
    system.expect("a shutdown is an error", ERROR, lambda value: value == 1)


def test_unreadable_shutdown(cleanup: contextlib.ExitStack) -> None:
    test_shutdown(cleanup, is_denied=True)


if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    for test in (test_single_device, test_mirrored_metadata, test_degraded_mirror, test_hung_disk, test_shutdown, test_unreadable_shutdown):
        with contextlib.ExitStack() as stack:
            test(stack)
