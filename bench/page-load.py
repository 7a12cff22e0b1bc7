#!/usr/bin/env python3
"""How soon a browser shows the fleet, and a sample: on this machine, on a slow line, and after a restart of the seed; and what 10,000 readers a minute of the
public page cost. Needs Debian's chromium.

usage: bench/page-load.py [--nodes 1000] [--rounds 5] [--no-publish]
"""
import http.client
import json
import os
import statistics
import subprocess
import sys
import time
import urllib.request

from browser import Page
from cluster import Cluster, cpu_seconds, free_port, program, publish, until


# Through 1,000 rows, 60 px at each frame: how long the slowest of a hundred took.
SCROLL = """new Promise(done => {
  let [last, gaps] = [performance.now(), []];
  requestAnimationFrame(function step(now) {
    gaps.push(now - last);
    last = now;
    scrollBy(0, 60);
    if (scrollY + innerHeight < document.body.scrollHeight - 60) requestAnimationFrame(step);
    else done(Math.round(gaps.sort((a, b) => a - b)[Math.floor(gaps.length * .99)]));
  });
})"""


# How old the samples of a node are when its row shows them, in ms: its load average is the second of its sample.
AGES = """new Promise(done => {
  const [cell, ages] = [document.querySelectorAll('#table td.num')[2], []];
  new MutationObserver(() => requestAnimationFrame(() => {
    let second = Math.floor(Date.now() / 1000);
    while (second % 900 + 100 !== Math.round(Number(cell.textContent))) second--;
    ages.push(Date.now() - second * 1000);
    if (ages.length === 30) done(ages.sort((a, b) => a - b));
  })).observe(cell, { childList: true, characterData: true, subtree: true });
})"""


# The compressed size of the scripts and styles that the page has loaded, in KB.
ASSET_KB = """Math.round(performance.getEntriesByType('resource').filter(entry => /\\.(js|css)$/.test(entry.name))
  .reduce((total, entry) => total + entry.encodedBodySize, 0) / 1000)"""


# The slowest of several filter changes, from the input event to the next paint, in ms.
FILTER_MS = """(async () => {
  const [input, times] = [document.querySelector('.filter input'), []];
  for (const text of ['1', '12', '1', '', '2', '']) {
    const start = performance.now();
    input.value = text;
    input.dispatchEvent(new Event('input', { bubbles: true }));
    await new Promise(done => requestAnimationFrame(() => setTimeout(done)));
    times.push(performance.now() - start);
  }
  return Math.round(Math.max(...times));
})()"""


# Duplicates the nodes in each fleet update, because one machine cannot run 10,000 agents in addition to a seed and a browser.
MULTIPLY_FLEET = """{
  const parse = Response.prototype.json;
  Response.prototype.json = async function () {
    const message = await parse.call(this);
    for (const [key, column] of message?.frame ? Object.entries(message) : []) {
      if (Array.isArray(column)) {
        message[key] = Array.from({ length: %d }, (_, copy) => key === 'name' ? column.map(name => `${name}-${copy}`) : column).flat();
      }
    }
    return message;
  };
}"""


# The 99th percentile of the time between frames over five seconds of live updates, in ms.
FRAME_P99_MS = """new Promise(done => {
  const [start, gaps] = [performance.now(), []];
  let last = start;
  requestAnimationFrame(function step() {
    const now = performance.now();
    gaps.push(now - last);
    last = now;
    if (now - start < 5000) requestAnimationFrame(step);
    else done(Math.round(gaps.sort((a, b) => a - b)[Math.floor(gaps.length * .99)]));
  });
})"""

NODE_READY = "!!document.querySelector('.plot .line')"

PAGES = ("", "node?name=probe", "checks", "alerts", "containers", "top", "explorer", "events", "logs", "rules", "rule", "status-pages", "settings", "audit")


def option(name, default):
    return int(sys.argv[sys.argv.index(name) + 1]) if name in sys.argv else default


def read_status(seed, port, seconds=10):
    """CPU of the seed while nobody reads, and while 10,000 a minute do, each by a connection of his own; milliseconds a second."""
    costs = []
    for a_second in (0, 10_000 / 60):
        cpu, began, readers = cpu_seconds(seed.pid), time.time(), 0
        while time.time() < began + seconds:
            if a_second:
                reader = http.client.HTTPConnection("127.0.0.1", port)
                reader.request("GET", "/status", headers={"Accept-Encoding": "gzip"})
                assert len(reader.getresponse().read()) > 500
                reader.close()
                readers += 1
            time.sleep(max(0, began + readers / a_second - time.time()) if a_second else seconds)
        costs.append(round((cpu_seconds(seed.pid) - cpu) / (time.time() - began) * 1000, 1))
    return costs


def main():
    nodes, rounds = option("--nodes", 1000), option("--rounds", 5)
    publish("Seed", "Tui", "Load")
    with Cluster() as c:
        port, settings = free_port(), os.path.join(c.dir, "pages.conf")
        with open(settings, "w") as f:
            f.write('monitor.seed.web { port = %d, status-page { enabled = on, groups { Shop { Website = "rack=r1", Orders = "rack=r2" } } } }' % port)
        seed = c.seed("--no-agent", "--config", settings)
        # The agents run at a lower priority because they would run on other hosts in production.
        c.load("--nodes", str(nodes), "--metrics", "120", "--seconds", "900", "--probe", prefix=("nice", "-n", "10"))
        # The seed admits ten cluster members per second. Measurements start when all agents have joined.
        time.sleep(nodes / 10)
        until("%d nodes up" % nodes, lambda: list(c.states().values()).count("up") == nodes, 400, 5)
        link = subprocess.run([program("Seed"), "web", "invite", "bench", "--role", "admin", "--data", c.data, "--config", settings], capture_output=True, text=True, check=True).stdout.strip()
        seen = {"nodes": nodes, "public_page_ms_per_s": read_status(seed, port)}
        page = Page(c)
        page.sign_in(link)
        address = "http://localhost:%d/" % port
        page.load(address + "node?name=probe", NODE_READY)
        seen["cached_s"] = round(statistics.median(page.measure_load(address) for _ in range(rounds)), 2)
        seen["cached_node_page_s"] = round(statistics.median(page.measure_load(address + "node?name=probe", NODE_READY) for _ in range(rounds)), 2)
        page.send("Network.enable")
        page.send("Network.setCacheDisabled", cacheDisabled=True)
        seen["here_s"] = round(statistics.median(page.measure_load(address) for _ in range(rounds)), 2)
        seen["nodes_filter_ms"] = page.evaluate(FILTER_MS)
        seen["scrolling_frame_p99_ms"] = page.evaluate(SCROLL)
        seen["large_fleet"] = measure_large_fleet(page, address, nodes, rounds)
        seen["node_page_s"] = round(statistics.median(page.measure_load(address + "node?name=probe", NODE_READY) for _ in range(rounds)), 2)
        seen["asset_kb"] = {}
        for path in PAGES:
            page.load(address + path, "!!document.querySelector('#seed-name')?.textContent")
            seen["asset_kb"]["/" + path] = page.evaluate(ASSET_KB)
        page.load(address + "?filter=probe")
        ages = page.evaluate(AGES)
        seen["sample_age_ms"] = {"p50": ages[len(ages) // 2], "most": ages[-1]}
        page.send("Network.emulateNetworkConditions", offline=False, latency=100, downloadThroughput=200_000, uploadThroughput=200_000)
        seen["slow_line_s"] = round(statistics.median(page.measure_load(address) for _ in range(rounds)), 2)
        page.send("Network.emulateNetworkConditions", offline=False, latency=0, downloadThroughput=-1, uploadThroughput=-1)
        page.load(address)
        seed.kill()
        seed.wait()
        until("the page to go offline", lambda: page.evaluate("document.body.classList.contains('offline')"))
        c.start_seed("--no-agent", "--config", settings)
        until("the seed to listen", lambda: listens(port), 60, 0.02)
        began = time.time()
        until("the page to be live", lambda: page.evaluate("!document.body.classList.contains('offline')"), 60, 0.02)
        seen["live_after_restart_s"] = round(time.time() - began, 2)
        print(json.dumps(seen), flush=True)
        until("%d nodes up again" % nodes, lambda: list(c.states().values()).count("up") == nodes, 400, 5)
        print(json.dumps(measure_lists(c, page, address, nodes)))


def measure_large_fleet(page: Page, address: str, nodes: int, rounds: int) -> dict[str, float]:
    """Load time, filter latency and frame time of the overview with about 10,000 nodes."""
    copies = max(1, 10_000 // nodes)
    script = page.send("Page.addScriptToEvaluateOnNewDocument", source=MULTIPLY_FLEET % copies)
    page.send("Page.enable")
    load_s = round(statistics.median(page.measure_load(address) for _ in range(rounds)), 2)
    if not page.evaluate("/\\b%d\\b/.test(document.body.innerText.replaceAll(',', ''))" % (copies * nodes)):
        raise RuntimeError("the overview does not show %d nodes" % (copies * nodes))
    result = {"nodes": copies * nodes, "load_s": load_s, "filter_ms": page.evaluate(FILTER_MS), "frame_p99_ms": page.evaluate(FRAME_P99_MS)}
    page.send("Page.removeScriptToEvaluateOnNewDocument", identifier=script["identifier"])
    return result


def measure_lists(cluster, page, address, nodes):
    """Load time and filter latency of the checks page with 2,000 checks, and of the alerts page with one alert per node."""
    with open(os.path.join(cluster.data, "rules.conf"), "w") as f:
        f.write("rules.bench { metric = system.uptime, above = 0, for = 0s }")
    page.load(address + "alerts", "parseInt(document.querySelector('[data-category=firing]')?.textContent) >= %d" % nodes)
    seen = {"alerts_s": round(page.measure_load(address + "alerts", "!!document.querySelector('#alerts tbody tr')"), 2), "alerts_filter_ms": page.evaluate(FILTER_MS)}
    with open(os.path.join(cluster.data, "checks.conf"), "w") as f:
        f.writelines('check-%d = "http://127.0.0.1:1/%d"\n' % (i, i) for i in range(2000))
    page.load(address + "checks", "document.querySelector('[data-view=all]')?.textContent === '2000'")
    return {**seen, "checks_s": round(page.measure_load(address + "checks", "!!document.querySelector('#checks tbody tr')"), 2), "checks_filter_ms": page.evaluate(FILTER_MS)}


def listens(port):
    try:
        urllib.request.urlopen("http://127.0.0.1:%d/look.css" % port).close()
        return True
    except OSError:
        return False


main()
