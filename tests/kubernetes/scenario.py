#!/usr/bin/env python3
"""Installs packaging/kubernetes, breaks workloads and verifies the notifications of the default rules.

usage: tests/kubernetes/cluster.sh DIR tests/kubernetes/scenario.py SEED_PROGRAM
"""

import json
import os
import subprocess
import sys
import tempfile
import threading
import time
from collections import Counter
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[2]
CLI = [str(Path(sys.argv[1]).resolve())]
DATA = Path(tempfile.mkdtemp(prefix="seed-", dir=Path(os.environ["KUBECONFIG"]).parent))
TIMEOUT_SECONDS = 15 * 60

# The missing image and the unschedulable pod share an alert, because neither pod has a controller.
FAILURES = [
    ("container-restarts", "shop/broken/crash"),
    ("container-out-of-memory", "shop/broken/oom"),
    ("kubernetes-pods-pending", "(standalone)"),
    ("kubernetes-workload-unavailable", "web"),
    ("kubernetes-job-failed", "backup"),
    ("filesystem-full", "shop/data"),
]

# Keyed by receiver, kind, rule and subject.
notifications: Counter[tuple[str, str, str, str]] = Counter()
alert_texts: list[str] = []


class WebhookHandler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        for alert in body["alerts"]:
            attributes = alert["attributes"]
            subject = attributes.get("workload") or attributes.get("container") or attributes.get("mountpoint") or alert["node"]
            notifications[body["receiver"], body["kind"], alert["rule"], subject] += 1
            alert_texts.append(alert["text"])
            log(f"      {body['receiver']}: {body['kind']} {alert['rule']}: {alert['text']}")
        self.send_response_only(204)
        self.end_headers()


def log(message: str) -> None:
    print(time.strftime("%T"), message, flush=True)


def run(*command: str) -> str:
    return subprocess.run(command, cwd=REPOSITORY, check=True, stdout=subprocess.PIPE, text=True).stdout


def kubectl(arguments: str) -> None:
    run("kubectl", *arguments.split())


def list_items(noun: str) -> list[dict[str, str]]:
    output = subprocess.run([*CLI, noun, "list", "--json"], check=False, stdout=subprocess.PIPE, text=True).stdout
    return [json.loads(line) for line in output.splitlines()]


def get_nodes_up() -> dict[str, str]:
    return {node["name"]: node["id"] for node in list_items("node") if node["state"] == "up"}


def is_scraped(name: str) -> bool:
    return any(item["name"] == name and item["state"] == "ok" for item in list_items("application"))


def wait_until(description: str, condition: Callable[[], object], interval_seconds: int = 2) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            sys.exit(f"FAIL  {description}")
        time.sleep(interval_seconds)
    log(f"ok    {description}")


def start_seed() -> subprocess.Popen[bytes]:
    server = HTTPServer(("127.0.0.1", 0), WebhookHandler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    receiver = {"type": "webhook", "url": f"http://127.0.0.1:{server.server_port}/"}
    routes = [
        {"match": {"labels": {"namespace": "shop"}}, "receivers": "shop"},
        # The emulated worker has no time source, and its clock falls behind during boot.
        {"match": {"rule": "clock-skew"}, "receivers": "other"},
        {"match": {"node": "test-reader"}, "receivers": "reader"},
        # Mostly not verified, because emulation overloads the worker.
        {"receivers": "other"},
    ]
    # The longest delays are shortened to save time.
    rules = {
        "container-restarts": {"clear-for": "4m"},
        "out-of-memory": {"clear-for": "2m"},
        "container-out-of-memory": {"clear-for": "5m"},
    }
    receivers = dict.fromkeys(["shop", "reader", "other"], receiver)
    (DATA / "rules.conf").write_text(json.dumps({"receivers": receivers, "routes": routes, "rules": rules}))
    os.environ["MONITOR_DATA"] = str(DATA)
    with (DATA / "seed.log").open("w") as output:
        return subprocess.Popen([*CLI, "seed", "run", "--headless", "--no-agent", "--host", "0.0.0.0"], stderr=output)


def install() -> None:
    wait_until("the seed starts", (DATA / "dashboard" / "address").exists)
    run("sh", "-ec", run(*CLI, "node", "add", "--kubernetes", "test", "--ephemeral", "--address", "10.80.0.1"))
    wait_until("the node and the reader join", lambda: get_nodes_up().keys() == {"test-worker-1", "test-reader"}, 15)


def break_and_repair_workloads() -> None:
    kubectl("create namespace shop")
    kubectl("-n shop wait serviceaccount/default --for create")
    kubectl("-n shop apply -f tests/kubernetes/workloads.yaml")
    kubectl("apply -f tests/kubernetes/crashing-database.yaml")
    wait_until("the annotated pod is scraped", lambda: is_scraped("shop/web"), 30)
    wait_until("each failure notifies", lambda: all(notifications[("shop", "firing", *failure)] for failure in FAILURES))
    file_systems = run(*CLI, "query", "system_filesystem_utilization")
    if "shop/data" not in file_systems or "shop/config" in file_systems:
        sys.exit("FAIL  expected only the claim with its own disk to be reported as a file system")
    kubectl("-n shop delete pod/broken pod/unschedulable job/backup --wait=false")
    kubectl("-n shop exec deployment/web -c web -- touch /tmp/ready")
    kubectl("-n shop exec writer -- rm /data/fill")
    workload_failures = [failure for failure in FAILURES if not failure[0].startswith("container-")]
    wait_until("the workloads recover", lambda: all(notifications[("shop", "resolved", *failure)] for failure in workload_failures))
    kubectl("-n shop delete deployment/web pod/writer")
    cause = "default/database; the pod has no running container"
    wait_until("the unmeasured volume of a crashing pod notifies", lambda: any(cause in text for text in alert_texts))
    kubectl("delete pod/database")


def move_and_stop_reader() -> None:
    nodes = get_nodes_up()
    kubectl("drain worker-1 --ignore-daemonsets")
    kubectl("uncordon worker-1")
    wait_until("the reader rejoins as the same node after a drain", lambda: get_nodes_up() == nodes, 15)
    if notifications["reader", "firing", "node-left", "test-reader"]:
        sys.exit("FAIL  the drain raised an alert for the reader")
    kubectl("-n clustermonitor scale deployment/clustermonitor-reader --replicas 0")
    wait_until("a missing reader notifies", lambda: notifications["reader", "firing", "node-left", "test-reader"])
    kubectl("-n clustermonitor scale deployment/clustermonitor-reader --replicas 1")


def verify_notifications() -> None:
    expected: Counter[tuple[str, str, str, str]] = Counter()
    for kind in ("firing", "resolved"):
        expected.update(("shop", kind, *failure) for failure in FAILURES)
        expected["reader", kind, "node-left", "test-reader"] = 1
    wait_until("each alert resolves", lambda: notifications >= expected)
    if unexpected := [key for key in notifications - expected if key[0] != "other"]:
        sys.exit(f"FAIL  unexpected or repeated notifications: {unexpected}")
    log("ok    each failure notified once")


with start_seed() as seed:
    try:
        install()
        break_and_repair_workloads()
        move_and_stop_reader()
        verify_notifications()
    finally:
        seed.terminate()
