"""Runs a seed in a control group with a memory limit and without swap. Requires root."""

import contextlib
import glob
import os
from collections.abc import Iterator

from cluster import Cluster, free_port
from rival_queries import Server


@contextlib.contextmanager
def control_group(limit_mib: int) -> Iterator[str]:
    """Create a control group, in version 1 or 2, and return its directory."""
    limit = limit_mib << 20
    with open("/proc/self/cgroup") as file:
        parents = [line.strip().split(":")[2] for line in file if ":memory:" in line]
    group = f"/sys/fs/cgroup{'/memory' + parents[0] if parents else ''}/clustermonitor-bench-{os.getpid()}"
    values = {"memory.limit_in_bytes": limit, "memory.swappiness": 0} if parents else {"memory.max": limit, "memory.swap.max": 0}
    os.mkdir(group)
    try:
        for name, value in values.items():
            with open(os.path.join(group, name), "w") as file:
                file.write(str(value))
        yield group
    finally:
        os.rmdir(group)


def evict_from_page_cache(pattern: str) -> None:
    """Drop cached files, because the kernel charges a page to the group that first reads it."""
    for path in filter(os.path.isfile, glob.glob(pattern)):
        with open(path, "rb") as file:
            os.fsync(file.fileno())
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def start_limited_seed(cluster: Cluster, group: str, *options: str, cores: int = 0) -> Server:
    """Start the seed in the control group, with none of its files cached. If a number of cores is given, the seed sees only those."""
    port = free_port()
    os.environ["MONITOR_SEED_WEB_PORT"] = str(port)
    evict_from_page_cache(os.path.join(os.path.dirname(cluster.seed_program), "*"))
    evict_from_page_cache(os.path.join(cluster.data, "seed", "*"))
    cluster.prefix = ["sh", "-c", f'echo $$ >{group}/cgroup.procs && exec "$@"', "sh"]
    if cores:
        cluster.prefix += ["taskset", "--cpu-list", ",".join(str(core) for core in sorted(os.sched_getaffinity(0))[:cores])]
    process = cluster.start_seed(*options)
    cluster.prefix = []
    seed = Server("ClusterMonitor", process.pid, port, "/prometheus", {"Authorization": f"Bearer {cluster.api_token()}"})
    seed.wait("/prometheus/api/v1/labels")
    return seed
