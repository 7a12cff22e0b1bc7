#!/usr/bin/env python3
"""Tests seed outputs against real receivers. See docs/reference/outputs.md for the expected behavior.

    run.py rabbitmq [--built Release] [--away 60]   every change of state arrives exactly once, after the server was away
    run.py otlp [--built Release]                   a receiver of OTLP has all nodes with right values

The first needs rabbitmq-server (see rabbitmq.sh). The second needs OpenTelemetry's own definitions of messages (`pip install opentelemetry-proto`)
and fetches the dashboard of Aspire from NuGet (see otlp.sh): that lists nodes, but tells no programs their values, so these are read on the way to it.
Prints what it found; the exit code is 0 if all of it is right.
"""
import gzip
import http.server
import json
import os
import random
import signal
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.request

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.dirname(HERE))
from amqp import Amqp  # noqa: E402
from cluster import Cluster, free_port, program, publish, until  # noqa: E402

NODES = 5


def configured(cluster, text):
    path = os.path.join(cluster.dir, "seed.conf")
    with open(path, "w") as f:
        f.write(text)
    return ("--config", path, "--no-agent")


def rabbitmq():
    away = float(sys.argv[sys.argv.index("--away") + 1]) if "--away" in sys.argv else 60
    port, rng = free_port(), random.Random(1)
    with Cluster() as cluster:
        # The server is another user, who must get to its folder.
        os.chmod(cluster.dir, 0o711)

        def server(action, *more):
            return subprocess.run([os.path.join(HERE, "rabbitmq.sh"), action, os.path.join(cluster.dir, "mq"), str(port), *more], check=True)

        server("start")
        try:
            amqp = Amqp(port)
            amqp.exchange("clustermonitor")
            queue = amqp.queue("trial")
            for key in ("node.#", "alert.#"):
                amqp.bind(queue, "clustermonitor", key)
            amqp.close()
            options = configured(cluster, """
                monitor.seed.web.enabled = off
                monitor.cluster.down-after = 2s
                monitor.seed.outputs {
                  bus { type = rabbitmq, server = "127.0.0.1:%d", tls = off, samples = 1s }
                  dead { type = otlp, url = "http://127.0.0.1:1" }
                }""" % port)
            cluster.seed(*options)
            agents = {"n%d" % i: None for i in range(NODES)}

            def start(name):
                agents[name] = agents[name] or cluster.start(
                    program("NodeAgent"), "--seed", "127.0.0.1:%d" % cluster.port, "--data", os.path.join(cluster.dir, name), "--name", name, log=name + ".log")

            def flap(seconds):
                """Agents come and go, some in good order and some killed."""
                end = time.time() + seconds
                while time.time() < end:
                    name = rng.choice(list(agents))
                    if agents[name]:
                        agents[name].send_signal(rng.choice([signal.SIGKILL, signal.SIGTERM]))
                        agents[name].wait()
                        agents[name] = None
                    else:
                        start(name)
                    time.sleep(rng.uniform(0.5, 3))

            for name in agents:
                token = cluster.token()
                agents[name] = cluster.joined(name, token)
            until("all nodes to be up", lambda: list(cluster.states().values()).count("up") == NODES)
            flap(15)
            server("stop")
            print("away for %g s" % away, flush=True)
            began = time.time()
            flap(away / 2)

            # The seed ends without a word and starts again, while the server is still away.
            cluster.seed_process.kill()
            cluster.seed_process.wait()
            cluster.seed(*options)
            flap(away - (time.time() - began))
            server("start")
            flap(15)
            for name in agents:
                start(name)
            until("all nodes to be up", lambda: list(cluster.states().values()).count("up") == NODES, 60)
            amqp = Amqp(port)
            messages, states, truth = [], [], None

            # The seed may pause for 30 s between two attempts.
            end = time.time() + 45
            while truth is None or (len(states) < len(truth) and time.time() < end):
                time.sleep(3)
                messages += amqp.all(queue)
                states = [json.loads(m["body"]) for m in messages if m["type"] == "node"]
                truth = [e for e in cluster.events() if e["to"] != "refused"]
            connections = subprocess.run([os.path.join(HERE, "rabbitmq.sh"), "ctl", os.path.join(cluster.dir, "mq"), str(port), "-q", "list_connections",
                                          "--no-table-headers", "pid"], capture_output=True, text=True, check=True).stdout.split()
            print("%d connections: the seed's and this program's" % len(connections))
            return compare(truth, states, messages) and len(connections) == 2
        finally:
            server("stop")


def compare(truth, states, messages):
    def key(e):
        return e["node"], e["time"], e["from"], e["to"]

    wanted, got = [key(e) for e in truth], [key(e) for e in states]
    ids = [m["message_id"] for m in messages]
    missing = [k for k in wanted if k not in got]
    unknown = [k for k in got if k not in wanted]
    order = all([k for k in got if k[0] == n] == [k for k in wanted if k[0] == n] for n in {k[0] for k in wanted})
    print("%d changes of state in the journal, %d messages about them: %d missing, %d repeated, %d that the journal lacks, order %s"
          % (len(wanted), len(got), len(missing), len(ids) - len(set(ids)), len(unknown), "right" if order else "wrong"))
    print("%d messages about alerts" % sum(m["type"] == "alert" for m in messages))
    for k in missing[:5] + unknown[:5]:
        print("  ", *k)
    return not missing and not unknown and len(ids) == len(set(ids)) and order


def otlp():
    from opentelemetry.proto.collector.metrics.v1.metrics_service_pb2 import ExportMetricsServiceRequest, ExportMetricsServiceResponse
    ui, port, grpc = free_port(), free_port(), free_port()
    taken, refused = {}, []

    class Forward(http.server.BaseHTTPRequestHandler):
        """Passes everything on to the receiver, and reads what that has taken."""

        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"]))
            headers = {k: v for k, v in self.headers.items() if k in ("Content-Type", "Content-Encoding")}
            try:
                with urllib.request.urlopen(urllib.request.Request("http://127.0.0.1:%d%s" % (port, self.path), body, headers)) as answer:
                    status, said = answer.status, answer.read()
                self.note(gzip.decompress(body) if "Content-Encoding" in headers else body, said)
            except urllib.error.HTTPError as e:
                status, said = e.code, e.read()
                refused.append((status, "packed" if "Content-Encoding" in headers else "plain"))
            self.send_response(status)
            self.send_header("Content-Length", str(len(said)))
            self.end_headers()
            self.wfile.write(said)

        def note(self, body, said):
            part = ExportMetricsServiceResponse.FromString(said).partial_success
            if part.rejected_data_points or part.error_message:
                refused.append((part.rejected_data_points, part.error_message))
            for resource in ExportMetricsServiceRequest.FromString(body).resource_metrics:
                name = next(a.value.string_value for a in resource.resource.attributes if a.key == "host.name")
                for metric in resource.scope_metrics[0].metrics:
                    for point in (metric.sum if metric.HasField("sum") else metric.gauge).data_points:
                        attributes = tuple((a.key, a.value.string_value or a.value.int_value) for a in point.attributes)
                        taken.setdefault(name, {})[(metric.name, attributes)] = point.as_double

        def log_message(self, *_):
            pass

    forward = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Forward)
    threading.Thread(target=forward.serve_forever, daemon=True).start()
    with Cluster() as cluster:
        cluster.start(os.path.join(HERE, "otlp.sh"), str(ui), str(port), str(grpc), log="otlp.log")

        def resources():
            try:
                with urllib.request.urlopen("http://127.0.0.1:%d/api/telemetry/resources" % ui) as answer:
                    return {r["instanceId"] for r in json.load(answer) if r["hasMetrics"]}
            except OSError:
                return None

        until("the receiver", lambda: resources() is not None, 300)
        cluster.seed(*configured(cluster, """
            monitor.seed.web.enabled = off
            monitor.seed.outputs.metrics { type = otlp, url = "http://127.0.0.1:%d", samples = 1s }""" % forward.server_port))
        names = {"n%d" % i for i in range(NODES)}
        for name in names:
            cluster.agent(name)
        until("the receiver to list all nodes", lambda: resources() == names, 60)
        time.sleep(3)
        forward.shutdown()
        forward.server_close()
        wrong = sum(not is_right(taken[name]) for name in names)
        print("the receiver lists %d of %d nodes; %d values of each; %d nodes with wrong values; refused: %s"
              % (len(resources() & names), NODES, min(map(len, taken.values())), wrong, refused or "nothing"))
        return not wrong and all(r == (500, "packed") for r in refused)


def is_right(values):
    """Compares values that hardly change with this machine's own. The modes of each core add up to 1."""
    with open("/proc/meminfo") as f:
        memory = int(f.readline().split()[1]) * 1024
    disk = os.statvfs("/")
    cores = {dict(a)["cpu.logical_number"] for (m, a) in values if m == "system.cpu.utilization"}
    root = next(v for (m, a), v in values.items() if m == "system.filesystem.limit" and dict(a)["system.filesystem.mountpoint"] == "/")
    modes = sum(v for (m, a), v in values.items() if m == "system.cpu.utilization")
    return (values[("system.memory.limit", ())] == memory and root == disk.f_blocks * disk.f_frsize
            and len(cores) == os.cpu_count() and abs(modes - len(cores)) < 0.1 * len(cores))


if __name__ == "__main__":
    os.environ["PATH"] += ":/usr/sbin"
    publish("Seed", "NodeAgent", "Tui")
    sys.exit(0 if {"rabbitmq": rabbitmq, "otlp": otlp}[sys.argv[1]]() else 1)
