#!/usr/bin/env python3
"""Measures what reading 2,000 Deployments and 200 nodes every 30 s costs the agent, beside kubectl and an agent without Kubernetes.

The script starts kube-apiserver and etcd on loopback. The run fails if the seed does not receive every object. The exit code is 1 if a
target is missed. Requires openssl and these conda-forge packages: kubernetes-server kubernetes-client etcd
"""
import argparse
import http.client
import json
import os
import secrets
import ssl
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

from cluster import Cluster, cpu_seconds, free_port, program, publish, until

NODES = 200
NAMESPACES = 50
INTERVAL = 30
MAX_CORES = 0.02
MAX_RSS_MIB = 128


class ApiServer:
    def __init__(self, cluster: Cluster, programs: str) -> None:
        port, etcd = free_port(), f"http://127.0.0.1:{free_port()}"
        self.url, self.token = f"https://127.0.0.1:{port}", secrets.token_hex()
        self.certificate, key, users = (f"{cluster.dir}/{name}" for name in ("server.crt", "server.key", "users.csv"))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", key, "-out", self.certificate,
                        "-subj", "/CN=benchmark", "-addext", "subjectAltName=IP:127.0.0.1"], check=True, capture_output=True)
        Path(users).write_text(f"{self.token},admin,admin,system:masters")
        cluster.start(f"{programs}/etcd", f"--data-dir={cluster.dir}/etcd", "--unsafe-no-fsync", f"--listen-client-urls={etcd}",
                      f"--advertise-client-urls={etcd}", "--listen-peer-urls=http://127.0.0.1:0")
        cluster.start(
            f"{programs}/kube-apiserver", f"--etcd-servers={etcd}", "--bind-address=127.0.0.1", f"--secure-port={port}",
            "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", f"--tls-cert-file={self.certificate}",
            f"--tls-private-key-file={key}", f"--token-auth-file={users}", f"--service-account-issuer={self.url}",
            f"--service-account-key-file={key}", f"--service-account-signing-key-file={key}", "--watch-cache=false")
        self.kubectl = [f"{programs}/kubectl", "--kubeconfig=/dev/null", f"--server={self.url}", f"--token={self.token}",
                        f"--certificate-authority={self.certificate}", f"--cache-dir={cluster.dir}/cache"]
        until("the API server", lambda: subprocess.run([*self.kubectl, "get", "--raw=/readyz"], capture_output=True).returncode == 0,
              timeout=180, every=2)
        self.connection = http.client.HTTPSConnection("127.0.0.1", port, context=ssl.create_default_context(cafile=self.certificate))

    def send(self, method: str, path: str, body: dict[str, Any]) -> int:
        """Returns the size of the stored object in bytes."""
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        self.connection.request(method, path, json.dumps(body), headers)
        response = self.connection.getresponse()
        content = response.read()
        if response.status >= 300:
            raise RuntimeError(f"{method} {path}: {content.decode()}")
        return len(content)


def create_objects(server: ApiServer, deployments: int) -> int:
    """Returns the total size in bytes. One Deployment in 100 is unavailable."""
    size = 0
    for index in range(NAMESPACES):
        server.send("POST", "/api/v1/namespaces", {"metadata": {"name": f"team-{index}"}})
    images = [{"names": [f"example.org/app-{i}@sha256:{i:064}", f"example.org/app-{i}:1"], "sizeBytes": 10**8} for i in range(50)]
    for index in range(NODES):
        size += server.send("POST", "/api/v1/nodes", {
            "metadata": {"name": f"worker-{index}"}, "status": {"conditions": [{"type": "Ready", "status": "True"}], "images": images}})
    container = {"name": "app", "image": "example.org/app:1", "env": [{"name": f"SETTING_{i}", "value": "x" * 30} for i in range(10)]}
    for index in range(deployments):
        name, path = f"service-{index}", f"/apis/apps/v1/namespaces/team-{index % NAMESPACES}/deployments"
        template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [container]}}
        spec = {"replicas": 3, "selector": {"matchLabels": {"app": name}}, "template": template}
        available = 3 if index % 100 else 0
        deployment = {
            "metadata": {"name": name, "annotations": {"kubectl.kubernetes.io/last-applied-configuration": json.dumps(spec)}},
            "spec": spec,
            "status": {"observedGeneration": 1, "replicas": 3, "updatedReplicas": 3,
                       "readyReplicas": available, "availableReplicas": available},
        }
        server.send("POST", path, deployment)
        size += server.send("PUT", f"{path}/{name}/status", deployment)
    return size


def start_agent(cluster: Cluster, path: str, name: str, config: str = "") -> int:
    file = Path(cluster.dir, f"{name}.conf")
    file.write_text(config)
    return int(cluster.start(path, "--seed", f"{cluster.host}:{cluster.port}", "--data", cluster.data, "--name", name,
                             "--config", str(file)).pid)


def peak_rss_mib(pid: int) -> float:
    return int(Path(f"/proc/{pid}/status").read_text().split("VmHWM:")[1].split()[0]) / 1024


def measure_kubectl(server: ApiServer) -> tuple[float, float]:
    """Lists the same objects once. With -o name, kubectl decodes whole objects but prints little."""
    process = subprocess.Popen([*server.kubectl, "get", "deployments,nodes", "--all-namespaces", "-o", "name"], stdout=subprocess.DEVNULL)
    _, status, usage = os.wait4(process.pid, 0)
    if status != 0:
        raise RuntimeError("kubectl failed")
    return (usage.ru_utime + usage.ru_stime) / INTERVAL, usage.ru_maxrss / 1024


def verify_data(cluster: Cluster, web_port: int, deployments: int) -> None:
    token = subprocess.check_output([program("Seed"), "web", "token", "benchmark", "--data", cluster.data], text=True).strip()
    connection = http.client.HTTPConnection("127.0.0.1", web_port)
    connection.request("GET", "/api/v1/nodes/reader", headers={"Authorization": f"Bearer {token}"})
    names = [metric["name"] for metric in json.load(connection.getresponse())["metrics"] if metric.get("value")]
    expected = {"node.ready": NODES, "workload.desired": deployments, "workload.unavailable": len(range(0, deployments, 100))}
    actual = {name: names.count(f"kubernetes.{name}") for name in expected}
    if actual != expected:
        raise RuntimeError(f"the seed has {actual} series instead of {expected}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter, allow_abbrev=False)
    parser.add_argument("programs", help="the directory that contains kube-apiserver, kubectl and etcd")
    parser.add_argument("--agent", metavar="PATH", help="measure this agent executable")
    parser.add_argument("--baseline", metavar="PATH", help="also measure this earlier agent, without Kubernetes")
    parser.add_argument("--built", metavar="CONFIGURATION", help="use the output of dotnet build, whose agent is not native code")
    parser.add_argument("--no-publish", action="store_true", help="use the programs that were last published")
    parser.add_argument("--deployments", type=int, default=2000)
    parser.add_argument("--polls", type=int, default=6, help="the number of polls to measure")
    options = parser.parse_args()
    publish("Seed", *([] if options.agent else ["NodeAgent"]))
    agent = options.agent or program("NodeAgent")
    with Cluster() as cluster:
        server = ApiServer(cluster, options.programs)
        web_port = free_port()
        seed_config = Path(cluster.dir, "seed.conf")
        seed_config.write_text(f"monitor.seed.web.port = {web_port}")
        cluster.start_seed("--no-agent", "--config", str(seed_config))
        print(json.dumps({"list_mib": round(create_objects(server, options.deployments) / 2**20, 1)}), flush=True)
        entry = f'kubernetes = "{server.url}", token = "{server.token}", tls-ca = "{server.certificate}"'
        pids = {"reader": start_agent(cluster, agent, "reader", f"monitor.agent.applications.cluster {{ {entry} }}"),
                "idle": start_agent(cluster, agent, "idle")}
        if options.baseline:
            pids["baseline"] = start_agent(cluster, options.baseline, "baseline")
        time.sleep(1.5 * INTERVAL)

        before, seconds = {name: cpu_seconds(pid) for name, pid in pids.items()}, options.polls * INTERVAL
        time.sleep(seconds)
        usage = {name: ((cpu_seconds(pid) - before[name]) / seconds, peak_rss_mib(pid)) for name, pid in pids.items()}
        usage["kubectl"] = measure_kubectl(server)
        for name, (cores, rss) in usage.items():
            print(json.dumps({"process": name, "cores": round(cores, 4), "peak_rss_mib": round(rss, 1),
                              "cpu_relative_to_kubectl": round(cores / usage["kubectl"][0], 2)}), flush=True)
        verify_data(cluster, web_port, options.deployments)
    cores, rss = usage["reader"]
    sys.exit(0 if cores <= MAX_CORES and rss <= MAX_RSS_MIB else 1)


if __name__ == "__main__":
    main()
