"""Kills agents, and checks that each kill is notified."""

import json
import os
import random
import sys
import threading
import time
from pathlib import Path

from cluster import Cluster

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "faults"))
from faults.seeds import Mailbox

NOTIFICATION_TIMEOUT_SECONDS = 300
VICTIM_PREFIX = "victim"


class Victim(threading.Thread):
    """An agent in a process of its own. After the kill, the thread waits for the notification."""

    def __init__(self, cluster: Cluster, mailbox: Mailbox, number: int) -> None:
        """Start the agent."""
        super().__init__(daemon=True)
        prefix = f"{VICTIM_PREFIX}{number}"
        self.node = f"{prefix}-0001"
        self.mailbox = mailbox
        self.earlier_notifications = 0
        self.is_notified = False
        self.log = Path(cluster.dir, f"samples-{prefix}")
        self.log.touch()
        self.process = cluster.load("--nodes", "1", "--prefix", prefix, "--random-seed", str(100 + number), "--samples", str(self.log))

    def is_known(self) -> bool:
        """Return whether the seed has acknowledged a block, which shows that it has stored the node."""
        return "\nA " in self.log.read_text()

    def kill(self) -> None:
        """Kill the agent, and start to wait for the notification."""
        self.earlier_notifications = len(self.mailbox.got)
        self.process.kill()
        self.start()

    def run(self) -> None:
        """Wait until a notification names the node."""
        began = time.monotonic()
        while (elapsed := time.monotonic() - began) < NOTIFICATION_TIMEOUT_SECONDS:
            if any(self.node in json.dumps(notification) for notification in self.mailbox.got[self.earlier_notifications :]):
                self.is_notified = True
                print(f"{self.node} was killed; notified after {elapsed:.1f} s", flush=True)
                return
            time.sleep(0.5)

    def verify(self) -> list[str]:
        """Wait for the notification, and return an error if there is none."""
        self.join()
        return [] if self.is_notified else [f"the kill of {self.node} was not notified"]


class Killer(threading.Thread):
    """Starts one victim at a time, numbered from 1, and kills it at a random time."""

    def __init__(self, cluster: Cluster, mailbox: Mailbox, mean_interval: float) -> None:
        """Prepare the thread."""
        super().__init__(daemon=True)
        self.cluster = cluster
        self.mailbox = mailbox
        self.mean_interval = mean_interval
        self.stopping = threading.Event()
        self.killed: list[Victim] = []

    def run(self) -> None:
        """Kill agents until the run ends."""
        while not self.stopping.is_set():
            victim = Victim(self.cluster, self.mailbox, 1 + len(self.killed))
            while not victim.is_known() and not self.stopping.wait(1):
                pass
            if self.stopping.wait(random.uniform(0, 2 * self.mean_interval)):
                return
            victim.kill()
            self.killed.append(victim)
            victim.join()

    def finish(self) -> list[str]:
        """Stop killing, and return the kills that were not notified."""
        self.stopping.set()
        self.join()
        return [error for victim in self.killed for error in victim.verify()]
