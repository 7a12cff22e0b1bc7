"""Causes faults, and verifies that their alerts fire, explain them and resolve after the repair."""

import re
import time
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor, wait
from dataclasses import dataclass
from functools import partial

from faults import Alert, Fault, Stage, Step
from machine import Guest
from report import Report, log, require, wait_until
from seed import Notification, Seed

ALERT_TIMEOUT_SECONDS = 5 * 60

# The time for which a fault is kept after its alert has fired. It exceeds the clear-for delay of the background alert.
FALSE_RECOVERY_SECONDS = 70


def matches(alert: Alert, notification: Notification) -> bool:
    return notification.kind == "firing" and notification.rule == alert.rule and bool(re.search(alert.subject, notification.text))


@dataclass(frozen=True)
class ActiveFault:
    fault: Fault
    caused_at: float
    # The output of the cause. An error is raised by the test of this fault, so that it does not affect the others.
    output: Future[str]

    def explains(self, notification: Notification) -> bool:
        alerts = (self.fault.alert, *self.fault.side_effects)
        return notification.received_at > self.caused_at and any(matches(alert, notification) for alert in alerts)


class FaultRunner:
    def __init__(self, guest: Guest, seed: Seed, report: Report) -> None:
        self._guest = guest
        self._seed = seed
        self._report = report
        self._caused: list[ActiveFault] = []
        self._threads = ThreadPoolExecutor(64)

    def run(self, faults: list[Fault]) -> None:
        started_at = time.monotonic()
        backgrounds = {fault.name: self._cause(fault.background) for fault in faults if fault.background}
        for stage in Stage:
            selected = [fault for fault in faults if fault.stage == stage]
            if not selected:
                continue
            log(f"causing {', '.join(fault.name for fault in selected)}")
            tests: dict[str, Callable[[], str]] = {}
            for fault in selected:
                if fault.background:
                    tests[fault.name] = partial(self._verify_with_background, fault, backgrounds[fault.name])
                else:
                    tests[fault.name] = partial(self._verify, self._cause(fault))
            if stage == Stage.REBOOT:
                self._guest.crash()
            wait([self._threads.submit(self._report.run, name, test) for name, test in tests.items()])
        self._report.run("other-alerts", partial(self._verify_other_alerts, started_at))

    def _cause(self, fault: Fault) -> ActiveFault:
        active = ActiveFault(fault, time.monotonic(), self._threads.submit(self._execute, fault.cause))
        self._caused.append(active)
        wait([active.output])
        return active

    def _execute(self, step: Step) -> str:
        output = self._guest.run(step) if isinstance(step, str) else step(self._guest)
        return (output or "").strip()

    def _verify(self, active: ActiveFault, *, hold_seconds: int = 0) -> str:
        fault = active.fault
        explanation = fault.explanation.replace("{output}", re.escape(active.output.result()))
        try:
            alert = self._wait_for_alert(active)
            time.sleep(hold_seconds)
            is_open = not self._find_recovery(alert)
        finally:
            self._execute(fault.repair)
        recovery = self._wait_for_recovery(alert)
        require(re.search(explanation, alert.text), f'the alert "{alert.text}" does not match "{explanation}"')
        require(re.search(fault.recovery, recovery.text), f'the recovery "{recovery.text}" does not match "{fault.recovery}"')
        require(is_open or not fault.needs_repair, "the alert resolved before the repair")
        return alert.text

    def _verify_with_background(self, fault: Fault, background: ActiveFault) -> str:
        background.output.result()
        try:
            alert = self._wait_for_alert(background)
            text = self._verify(self._cause(fault), hold_seconds=FALSE_RECOVERY_SECONDS)
            require(not self._find_recovery(alert), f'"{alert.text}" resolved without a repair')
        finally:
            self._execute(background.fault.repair)
        self._wait_for_recovery(alert)
        return text

    def _verify_other_alerts(self, started_at: float) -> str:
        wait_until("all alerts to resolve", lambda: not self._seed.list_alerts(), ALERT_TIMEOUT_SECONDS, interval=10)
        alerts = [item for item in self._seed.notifications if item.kind == "firing" and item.received_at > started_at]
        unexpected = [alert.text for alert in alerts if not any(active.explains(alert) for active in self._caused)]
        require(not unexpected, f"unexpected alerts: {unexpected}")
        return f"all {len(alerts)} alerts were expected, and none is open"

    def _wait_for_alert(self, active: ActiveFault) -> Notification:
        def find() -> Notification | None:
            recent = (item for item in self._seed.notifications if item.received_at > active.caused_at)
            return next((item for item in recent if matches(active.fault.alert, item)), None)

        return wait_until(f"{active.fault.alert.rule} to fire", find, ALERT_TIMEOUT_SECONDS, interval=1)

    def _find_recovery(self, alert: Notification) -> Notification | None:
        return next((item for item in self._seed.notifications if item.kind == "resolved" and item.alert_id == alert.alert_id), None)

    def _wait_for_recovery(self, alert: Notification) -> Notification:
        return wait_until(f'"{alert.text}" to resolve', partial(self._find_recovery, alert), ALERT_TIMEOUT_SECONDS, interval=1)
