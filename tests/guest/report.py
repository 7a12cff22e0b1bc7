"""Records the result of each test, so that a failure does not end the run."""

import os
import threading
import time
import traceback
from collections.abc import Callable
from typing import TypeVar

T = TypeVar("T")

# run.py executes itself again in new namespaces, and the duration includes the time before that.
_started = float(os.environ.setdefault("GUEST_TEST_STARTED", str(time.monotonic())))
_output_lock = threading.Lock()


class TestFailure(Exception):
    pass


def format_elapsed() -> str:
    minutes, seconds = divmod(int(time.monotonic() - _started), 60)
    return f"{minutes}:{seconds:02}"


def log(message: str) -> None:
    with _output_lock:
        print(f"{format_elapsed():>5}  {message}", flush=True)


def wait_until(description: str, condition: Callable[[], T | None], timeout: float, interval: float = 2) -> T:
    deadline = time.monotonic() + timeout
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise TestFailure(f"timed out after {timeout:g} s waiting for {description}")
        time.sleep(interval)
    return result


def require(condition: object, failure: str) -> None:
    if not condition:
        raise TestFailure(failure)


class Report:
    def __init__(self) -> None:
        self.passed = 0
        self.failures: list[str] = []

    def run(self, name: str, test: Callable[[], str]) -> None:
        """The test returns a summary of what it has observed."""
        try:
            log(f"ok    {name}: {test()}")
            with _output_lock:
                self.passed += 1
        except Exception as error:
            reason = str(error) if isinstance(error, TestFailure) else traceback.format_exc()
            self.failures.append(f"FAIL  {name}: {reason}")
            log(self.failures[-1])
