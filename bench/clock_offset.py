"""Sets the wall clock of child processes to a chosen time. Requires gcc."""

import os
import subprocess
import time
from pathlib import Path

HOUR = 3600


def find_last_time(second_of_hour: int) -> int:
    """Return the Unix time at which the clock last showed that second of an hour."""
    now = int(time.time())
    return now - (now - second_of_hour) % HOUR


class OffsetClock:
    """The wall clock of all processes that are started from now on. The clock of this process does not change."""

    def __init__(self, directory: str, unix_time: int) -> None:
        """Set the clock. The library that does so is built in the directory."""
        self.offset = unix_time - int(time.time())
        source, library = Path(__file__).with_suffix(".c"), os.path.join(directory, f"clock_offset{self.offset}.so")
        os.environ.pop("LD_PRELOAD", None)
        subprocess.run(["gcc", "-O2", "-shared", "-fPIC", f"-DOFFSET_SECONDS={self.offset}", "-o", library, source], check=True)
        os.environ["LD_PRELOAD"] = library

    def now(self) -> float:
        """Return the Unix time that the child processes see."""
        return time.time() + self.offset
