"""The faults, and the alerts that they must raise. All scripts run in the guest, which setup.sh has prepared."""

from collections.abc import Callable
from dataclasses import dataclass
from enum import Enum

from machine import Guest

AS_APP = "runuser -u app -- env -C / XDG_RUNTIME_DIR=/run/user/1000 DBUS_SESSION_BUS_ADDRESS=unix:path=/run/user/1000/bus"
IMAGE = "localhost/busybox:1"

Step = str | Callable[[Guest], str | None]


class Stage(Enum):
    """The faults of a stage are independent of each other, and are caused at the same time."""

    FIRST = 1
    # These faults would hide or imitate those of the first stage.
    SECOND = 2
    # The kernel panics after these faults have been caused.
    REBOOT = 3


@dataclass(frozen=True)
class Alert:
    rule: str
    # A regular expression that distinguishes the alert from others of the same rule.
    subject: str


@dataclass(frozen=True)
class Fault:
    name: str
    alert: Alert
    # A regular expression that the alert's text must match. "{output}" stands for the output of the cause.
    explanation: str
    cause: Step
    repair: Step
    stage: Stage = Stage.FIRST
    # Other alerts that the fault may raise.
    side_effects: tuple[Alert, ...] = ()
    # A regular expression that the text of the recovery must match.
    recovery: str = ""
    # False for an event, whose alert resolves by itself.
    needs_repair: bool = True
    # A fault whose alert must stay open during this one.
    background: "Fault | None" = None


def find_disk(serial: str) -> str:
    return f"disk=$(basename $(realpath /dev/disk/by-id/*_{serial}))"


def replace_table(device: str, table: str) -> str:
    return f'dmsetup suspend --nolockfs {device}; dmsetup load {device} --table "{table}"; dmsetup resume {device}'


def set_smart_warning(guest: Guest, value: int) -> None:
    guest.control("qom-set", path="/machine/peripheral/n2", property="smart_critical_warning", value=value)


def raise_smart_warning(guest: Guest) -> None:
    """The agent queries SMART data every hour and when it starts, so this fault waits for the reboot."""
    reliability_degraded = 4
    set_smart_warning(guest, reliability_degraded)


def clear_smart_warning(guest: Guest) -> None:
    set_smart_warning(guest, 0)
    guest.run("systemctl restart clustermonitor-agent")


def crash_docker_service(name: str) -> Fault:
    return Fault(
        "docker-crash",
        Alert("container-crashed", f"container {name} "),
        r"exit code 3\b",
        f"docker run -d --name {name} --network none --restart on-failure:1 {IMAGE} sh -c 'sleep 2; exit 3'",
        f"docker rm {name}",
        side_effects=(Alert("container-restarts", f"container {name} "),),
    )


STORAGE_FAULTS = [
    Fault(
        "md-member",
        Alert("hardware-degraded", "raid md0 "),
        "disk {output} is faulty",
        f"{find_disk('N1')}; mdadm /dev/md0 --fail /dev/$disk; echo $disk",
        f"{find_disk('N1')}; mdadm /dev/md0 --remove /dev/$disk; mdadm /dev/md0 --add /dev/$disk",
    ),
    Fault(
        "lvm-mirror",
        Alert("hardware-degraded", "raid slow/mirror "),
        "disk {output} is faulty",
        f"""{find_disk('S1')}; echo offline >/sys/block/$disk/device/state
        dd if=/dev/zero of=/srv/mirror/file bs=1M count=2 conv=fsync; echo $disk""",
        f"{find_disk('S1')}; echo running >/sys/block/$disk/device/state; lvchange --refresh slow/mirror",
    ),
    Fault(
        "multipath",
        Alert("hardware-degraded", "multipath san "),
        "path loop1 is faulty",
        "dmsetup message san 0 fail_path /dev/loop1",
        "dmsetup message san 0 reinstate_path /dev/loop1",
    ),
    Fault(
        "lvm-snapshot",
        Alert("hardware-failed", "snapshot fast/archive-backup "),
        "ran out of space",
        "dd if=/dev/zero of=/dev/fast/archive bs=1M count=6 oflag=direct",
        "lvremove --yes fast/archive-backup",
    ),
    Fault(
        "thin-pool",
        Alert("thin-pool-full", "thin pool fast/pool "),
        "100% of its data space",
        "dd if=/dev/zero of=/dev/fast/thin bs=1M count=16 oflag=direct",
        "lvextend --extents +100%LV fast/pool",
    ),
    Fault(
        "ext4-error",
        Alert("filesystem-read-only", "/srv/data "),
        "read-only after an error",
        # ext4 stops writes at the first one after its journal has failed.
        f"""dmsetup table fast-data >/run/data-table
        {replace_table("fast-data", "0 $(blockdev --getsz /dev/fast/data) error")}
        while dd if=/dev/zero of=/srv/data/file count=1 conv=fsync; do :; done
        while touch /srv/data/other; do sleep 1; done""",
        f"""umount /srv/data
        {replace_table("fast-data", "$(cat /run/data-table)")}
        e2fsck -fy /dev/fast/data || test $? = 1
        mount /srv/data""",
    ),
    Fault(
        "xfs-shutdown",
        Alert("filesystem-error", "/srv/logs "),
        "has shut down",
        "xfs_io -x -c shutdown /srv/logs",
        "umount /srv/logs; mount /srv/logs",
    ),
    Fault(
        "nfs-hang",
        Alert("filesystem-error", "/mnt/share "),
        "is not responding",
        "systemctl stop nfs-server",
        "systemctl start nfs-server",
    ),
    Fault("nvme-warning", Alert("hardware-failed", "disk nvme"), "failed", raise_smart_warning, clear_smart_warning, Stage.REBOOT),
]

HOST_FAULTS = [
    Fault(
        "bond-member",
        Alert("link-down", "eth1 "),
        "has lost its link",
        lambda guest: guest.control("set_link", name="eth1", up=False),
        lambda guest: guest.control("set_link", name="eth1", up=True),
    ),
    Fault(
        "unit",
        Alert("unit-failed", "broken.service "),
        r"exit code 4\b",
        "systemd-run --unit broken sh -c 'exit 4'",
        "systemctl reset-failed broken",
    ),
    Fault(
        "timer",
        Alert("job-failed", "job backup "),
        r"exit code 5\b",
        "systemd-run --unit backup --on-active 5 --on-unit-active 1h -p Type=oneshot sh -c 'test -e /run/backup-ready || exit 5'",
        "touch /run/backup-ready; systemctl start backup",
        side_effects=(Alert("unit-failed", "backup.service "),),
    ),
    Fault(
        "crash-loop",
        Alert("unit-crash-loop", "looping.service "),
        r"crash loop \(\d+ restarts",
        "systemd-run --unit looping -p Restart=always -p RestartSec=15 sh -c 'sleep 2; exit 2'",
        "systemctl stop looping",
    ),
    Fault(
        "unit-memory-limit",
        Alert("unit-out-of-memory", "limited.service "),
        "memory limit of 20.0 MiB",
        "systemd-run --unit limited -p MemoryMax=20M tail /dev/zero",
        "systemctl reset-failed limited",
        side_effects=(Alert("unit-failed", "limited.service "),),
        needs_repair=False,
    ),
    Fault(
        "host-memory",
        Alert("out-of-memory", ""),
        "guest-1 ran out of memory",
        # Invokes the host's OOM killer directly, because the thrashing before a real kill stalls an emulated guest for half a minute.
        "choom -n 1000 -- sleep 60 & sleep 3; echo f >/proc/sysrq-trigger; wait $! || test $? = 137",
        "true",
        Stage.SECOND,
        needs_repair=False,
    ),
    Fault(
        "kernel-panic",
        Alert("node-unreachable", ""),
        "is (unreachable|down): ",
        "true",
        "true",
        Stage.REBOOT,
        recovery="after a kernel crash",
        needs_repair=False,
    ),
]

CONTAINER_FAULTS = [
    crash_docker_service("worker"),
    Fault(
        "docker-unhealthy",
        Alert("container-unhealthy", "container web "),
        "is unhealthy",
        "docker exec web touch /tmp/sick",
        "docker exec web rm /tmp/sick",
    ),
    Fault(
        "podman-unhealthy",
        Alert("container-unhealthy", "container cache "),
        "is unhealthy",
        "podman exec cache touch /tmp/sick",
        "podman exec cache rm /tmp/sick",
    ),
    Fault(
        "rootful-quadlet",
        Alert("unit-failed", "queue.service "),
        r"exit code 139\b",
        "pkill -SEGV --parent $(podman inspect --format '{{.State.Pid}}' queue)",
        "systemctl restart queue",
        side_effects=(Alert("container-restarts", "container queue "),),
    ),
    Fault(
        "rootless-quadlet",
        Alert("container-crashed", "container blog "),
        r"exit code 139\b",
        "pkill -SEGV --uid app --exact sleep",
        f"{AS_APP} systemctl --user restart blog",
        side_effects=(Alert("container-restarts", "container blog "),),
    ),
    Fault(
        "container-memory-limit",
        Alert("container-out-of-memory", "container hungry "),
        "memory limit of 64.0 MiB",
        # With 16 MiB, runc itself can be OOM-killed before the container starts.
        f"docker run -d --name hungry --network none --memory 64m {IMAGE} sh -c 'sleep 2; exec tail /dev/zero'",
        "docker rm hungry",
        needs_repair=False,
    ),
    Fault(
        "docker-hang",
        Alert("collector-failing", "docker.sock"),
        "timed out",
        "systemctl kill --kill-whom main --signal STOP docker",
        "systemctl kill --kill-whom main --signal CONT docker",
        Stage.SECOND,
        background=crash_docker_service("mailer"),
    ),
    Fault(
        "container-start",
        Alert("container-crashed", "container shop "),
        "address already in use",
        "systemctl enable port-conflict.socket",
        "systemctl disable --now port-conflict.socket; docker start shop",
        Stage.REBOOT,
    ),
]

FAULTS = [*STORAGE_FAULTS, *HOST_FAULTS, *CONTAINER_FAULTS]
