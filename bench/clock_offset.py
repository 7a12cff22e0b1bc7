"""Sets the wall clock of child processes to a chosen time of the hour. Requires gcc."""

import os
import subprocess
import time
from pathlib import Path

HOUR = 3600


class OffsetClock:
    """The wall clock of all processes that are started from now on. The clock of this process does not change."""

    def __init__(self, directory: str, second_of_hour: int) -> None:
        """Set the clock back by less than an hour. The library that does so is built in the directory."""
        self.offset = -((int(time.time()) - second_of_hour) % HOUR)
        source, library = Path(__file__).with_suffix(".c"), os.path.join(directory, "clock_offset.so")
        subprocess.run(["gcc", "-O2", "-shared", "-fPIC", f"-DOFFSET_SECONDS={self.offset}", "-o", library, source], check=True)
        os.environ["LD_PRELOAD"] = library

    def now(self) -> float:
        """Return the Unix time that the child processes see."""
        return time.time() + self.offset
