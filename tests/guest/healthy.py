"""Routine work on a healthy host, which must raise no alert."""

import re
import time

from faults import AS_APP, IMAGE
from machine import Guest
from report import require
from seed import Seed

MAX_JOURNAL_LINES_PER_MINUTE = 10

ROUTINE_WORK = f"""
# Scrubs, which are slowed down so that the agent sees them.
echo 8000 >/sys/block/md0/md/sync_speed_max
echo check >/sys/block/md0/md/sync_action
lvchange --minrecoveryrate 256k --maxrecoveryrate 512k slow/mirror
lvchange --syncaction check slow/mirror

# A one-off container that fails, and services that a person stops.
docker run --name migration --network none {IMAGE} false || test $? = 1
docker stop shop
systemctl stop queue
{AS_APP} systemctl --user stop blog
"""

RESTART_SERVICES = f"""
echo system >/sys/block/md0/md/sync_speed_max
lvchange --minrecoveryrate 0 --maxrecoveryrate 0 slow/mirror
docker start shop
systemctl start queue
{AS_APP} systemctl --user start blog
"""


def verify_no_alerts(guest: Guest, seed: Seed, started_at: float) -> str:
    elapsed = int(time.monotonic() - started_at)
    alerts = {notification.text for notification in seed.notifications} | set(seed.list_alerts("--since", "1d"))
    require(not alerts, f"the healthy guest raised alerts: {sorted(alerts)}")
    # An error that lasts less than 30 s raises no alert, but the agent logs it.
    agent_log = guest.run("journalctl --unit clustermonitor-agent --output cat").splitlines()
    errors = [line for line in agent_log if re.search(r"Collector \S+ (reported an error|failed)", line)]
    require(not errors, f"the healthy guest had collector errors: {errors}")
    return f"no alert or collector error in {elapsed // 60} min {elapsed % 60} s"


def verify_journal(guest: Guest) -> str:
    """Podman logs each request, and about 14 more lines if the request starts its API service."""
    minutes = 3
    lines = guest.run(f"journalctl --since -{minutes}min --output with-unit").splitlines()
    count = sum(bool(re.search(r"podman\.service|clustermonitor", line)) for line in lines)
    require(count <= MAX_JOURNAL_LINES_PER_MINUTE * minutes, f"monitoring wrote {count} lines to the journal in {minutes} min")
    return f"monitoring wrote {count} of {len(lines)} lines in {minutes} min"
