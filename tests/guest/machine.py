"""The emulated guest: its disks, its private network and the commands that run in it."""

import json
import shutil
import socket
import struct
import subprocess
import threading
import time
from pathlib import Path

from report import TestFailure, wait_until

HOST_ADDRESS = "10.80.0.1"
GUEST_ADDRESS = "10.80.0.2"
DATA_DISKS = ("nvme0", "nvme1", "nvme2", "sda", "sdb")
BOOT_TIMEOUT_SECONDS = 15 * 60

# Seconds from 1900, the NTP epoch, to 1970.
NTP_EPOCH_OFFSET = 2_208_988_800

DEVICES = (
    "virtio-blk-pci,drive=root",
    "virtio-rng-pci",
    # As on a server, the kernel saves the log of a panic in the firmware's error record store.
    "acpi-erst,memdev=erst",
    "nvme,id=n0,drive=nvme0,serial=N0",
    "nvme,id=n1,drive=nvme1,serial=N1",
    # The third disk uses native NVMe multipath.
    "nvme-subsys,id=subsystem",
    "nvme,id=n2,serial=N2,subsys=subsystem",
    "nvme-ns,drive=nvme2",
    "ahci,id=sata",
    "ide-hd,drive=sda,bus=sata.0,serial=S0",
    "ide-hd,drive=sdb,bus=sata.1,serial=S1",
    "virtio-net-pci,netdev=eth0",
    "virtio-net-pci,netdev=eth1",
    "virtio-net-pci,netdev=eth2",
)

# eth1 and eth2 are the members of a bond.
NETWORKS = ("tap,id=eth0,ifname=guest,script=no,downscript=no", "hubport,id=eth1,hubid=1", "hubport,id=eth2,hubid=1")

KERNEL_OPTIONS = "root=/dev/vda rootflags=subvol=@rootfs rw quiet console=ttyS0 net.ifnames=0 mitigations=off no_timer_check panic=1"


def create_network() -> None:
    """Must run in a network namespace of its own."""
    for command in ("link set lo up", "tuntap add guest mode tap", f"address add {HOST_ADDRESS}/24 dev guest", "link set guest up"):
        subprocess.run(["ip", *command.split()], check=True)
    server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    server.bind((HOST_ADDRESS, 123))
    threading.Thread(target=serve_time, args=(server,), daemon=True).start()


def serve_time(server: socket.socket) -> None:
    """Answers SNTP requests (RFC 4330), because the emulated clock falls behind during boot."""
    while True:
        request, client = server.recvfrom(1024)
        now = int((time.time() + NTP_EPOCH_OFFSET) * 2**32)
        version_4_server, stratum, poll, precision = 0x24, 1, 5, -20
        header = struct.pack("!BBBbII4s", version_4_server, stratum, poll, precision, 0, 0, b"LOCL")
        server.sendto(header + struct.pack("!Q8sQQ", now, request[40:48], now, now), client)


class Guest:
    def __init__(self, image: Path, directory: Path) -> None:
        """The logs and sockets are created in directory."""
        self.image = image
        self.directory = directory

    def boot(self, *, keep_changes: bool = False) -> subprocess.Popen[bytes]:
        command = ["qemu-system-x86_64", "-accel", "tcg", "-cpu", "Westmere", "-m", "2G", "-nodefaults", "-display", "none"]
        command += ["-serial", "file:console.log", "-qmp", "unix:qmp,server,nowait", "-append", KERNEL_OPTIONS]
        command += ["-kernel", str(self.image / "vmlinuz"), "-initrd", str(self.image / "initrd.img")]
        command += ["-object", "memory-backend-ram,id=erst,size=64K"]
        for name in ("root", *DATA_DISKS):
            command += ["-drive", f"id={name},file={self.image / name}.img,format=raw,if=none,cache=unsafe"]
        for network in NETWORKS:
            command += ["-netdev", network]
        for device in DEVICES:
            command += ["-device", device]
        if not keep_changes:
            command.append("-snapshot")
        shutil.copy(self.image / "key", self.directory)
        with (self.directory / "qemu.log").open("w") as output:
            process = subprocess.Popen(command, cwd=self.directory, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        wait_until("the guest to accept SSH connections", lambda: process.poll() is not None or self._connect(), BOOT_TIMEOUT_SECONDS)
        if process.returncode is not None:
            raise TestFailure(f"QEMU exited with code {process.returncode}: {(self.directory / 'qemu.log').read_text()}")
        self._wait_for_startup()
        return process

    def crash(self) -> None:
        """Makes the kernel panic, and waits for the reboot."""
        self.run("sync; systemd-run --on-active 1 --timer-property AccuracySec=1ms sh -c 'echo c >/proc/sysrq-trigger'")
        wait_until("the kernel to panic", lambda: "Kernel panic" in (self.directory / "console.log").read_text(errors="replace"), 120)
        wait_until("the guest to reboot", self._connect, BOOT_TIMEOUT_SECONDS)
        self._wait_for_startup()

    def run(self, script: str, *, stdin: bytes = b"", timeout: float = 600) -> str:
        """Runs a Bash script as root, and returns its output. Any command that fails ends the script."""
        try:
            result = self._ssh(GUEST_ADDRESS, f"set -eo pipefail\n{script}", stdin=stdin, timeout=timeout)
        except subprocess.TimeoutExpired:
            raise TestFailure(f"`{script}` did not finish within {timeout:g} s") from None
        if result.returncode != 0:
            raise TestFailure(f"`{script}` exited with code {result.returncode}: {result.stderr.decode().strip()[-1000:]}")
        return result.stdout.decode()

    def control(self, command: str, **arguments: object) -> None:
        """Sends a command of the QEMU Machine Protocol."""
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(str(self.directory / "qmp"))
            stream = connection.makefile("rw")
            for request in ({"execute": "qmp_capabilities"}, {"execute": command, "arguments": arguments}):
                print(json.dumps(request), file=stream, flush=True)
                reply = next(message for message in map(json.loads, stream) if "return" in message or "error" in message)
                if "error" in reply:
                    raise TestFailure(f"QEMU rejected {command}: {reply['error']['desc']}")

    def _connect(self) -> bool:
        """Opens the connection that all commands share, because a key exchange takes seconds under emulation."""
        self._ssh("-O", "exit", GUEST_ADDRESS, capture=False)
        return self._ssh("-M", "-N", "-f", "-o", "ConnectTimeout=60", GUEST_ADDRESS, capture=False).returncode == 0

    def _wait_for_startup(self) -> None:
        # Failed units are for the agent to report.
        self.run("systemctl is-system-running --wait || true", timeout=BOOT_TIMEOUT_SECONDS)

    def _ssh(
        self, *arguments: str, stdin: bytes = b"", timeout: float | None = None, capture: bool = True
    ) -> subprocess.CompletedProcess[bytes]:
        command = ["ssh", "-F", "none", "-l", "root", "-i", "key", "-S", "ssh", "-o", "BatchMode=yes", "-o", "LogLevel=error"]
        command += ["-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null", *arguments]
        output = subprocess.PIPE if capture else subprocess.DEVNULL
        return subprocess.run(command, cwd=self.directory, input=stdin, stdout=output, stderr=output, timeout=timeout, check=False)
