"""Measures what a seed and its agents use during the phases of a run."""

import contextlib
import dataclasses
import json
import statistics
import time
from collections.abc import Iterator
from pathlib import Path

from cluster import cpu_seconds, private_mib


@dataclasses.dataclass
class Counters:
    """Totals since the start of a run."""

    seconds: float
    seed_cpu_seconds: float
    agent_cpu_seconds: float
    pause_seconds: float
    idle_ticks: int
    total_ticks: int
    memory_samples: int


class UsageMeter:
    """Adds up the usage of consecutive seed processes."""

    def __init__(self, directory: str) -> None:
        """Keep the logs of the seeds' garbage collections in the directory."""
        self.directory = directory
        self.seed_pid = 0
        self.agent_pids: list[int] = []
        self.exited_seed_cpu_seconds = 0.0
        self.gc_logs: list[Path] = []
        self.memory_mib: list[float] = []

    def create_gc_log(self) -> Path:
        """Return the file to which the startup hook of the next seed writes. See GcMonitor."""
        self.gc_logs.append(Path(self.directory, f"gc{len(self.gc_logs)}.log"))
        self.gc_logs[-1].touch()
        return self.gc_logs[-1]

    def read_gc_reports(self) -> list[dict[str, int]]:
        """Return the last complete report of each seed that has written one."""
        logs = [path.read_text().split("\n")[:-1] for path in self.gc_logs]
        return [json.loads(lines[-1]) for lines in logs if lines]

    def record_seed_exit(self) -> None:
        """Keep the CPU time of a seed that has exited, but has not been reaped yet."""
        self.exited_seed_cpu_seconds += cpu_seconds(self.seed_pid)

    def sample_memory(self) -> None:
        """Record the seed's private memory."""
        self.memory_mib.append(private_mib(self.seed_pid))

    def read(self) -> Counters:
        """Return the current totals."""
        # The fields are user, nice, system, idle, iowait, irq, softirq and steal. See proc_stat(5).
        ticks = [int(field) for field in Path("/proc/stat").read_text().split()[1:9]]
        return Counters(
            time.monotonic(),
            self.exited_seed_cpu_seconds + cpu_seconds(self.seed_pid),
            sum(cpu_seconds(pid) for pid in self.agent_pids),
            sum(report["total_pause_ms"] for report in self.read_gc_reports()) / 1000,
            ticks[3] + ticks[4],
            sum(ticks),
            len(self.memory_mib),
        )

    def describe(self, start: Counters) -> str:
        """Describe the usage since an earlier reading."""
        self.sample_memory()
        end = self.read()
        seconds = end.seconds - start.seconds
        memory = self.memory_mib[start.memory_samples :]
        return (
            f"{seconds:.0f} s, seed {(end.seed_cpu_seconds - start.seed_cpu_seconds) / seconds:.2f} cores, "
            f"agents {(end.agent_cpu_seconds - start.agent_cpu_seconds) / seconds:.2f} cores, "
            f"machine {(end.idle_ticks - start.idle_ticks) / max(1, end.total_ticks - start.total_ticks):.0%} idle, "
            f"private memory {statistics.mean(memory):.0f} MiB (peak {max(memory):.0f}), "
            f"GC pauses {end.pause_seconds - start.pause_seconds:.2f} s"
        )

    @contextlib.contextmanager
    def phase(self, name: str) -> Iterator[None]:
        """Print the usage during the context."""
        start = self.read()
        yield
        print(f"== {name}: {self.describe(start)}", flush=True)
