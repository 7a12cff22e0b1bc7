#!/usr/bin/env python3
"""Regenerates the screenshots in docs/images from a real seed with simulated agents. Takes about two minutes.
Run it on an idle machine, because the seed's own agent is real.

Requires the Debian packages chromium, tmux, pngquant, fonts-inter and fonts-dejavu-core.

usage: bench/screenshots.py [--no-publish | --built Release]
"""
import base64
import html
import re
import subprocess
import threading
import time
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

from browser import OVERVIEW_READY, Page
from cluster import ROOT, Cluster, free_port, program, publish, until

IMAGES = Path(ROOT, "docs", "images")
NODES = {"web": 10, "db": 3, "cache": 2}
METRICS_FOR_8_CORES = 124
# The sparklines cover one minute.
WARMUP_SECONDS = 65
COLUMNS, ROWS = 120, 30
CELL_WIDTH, CELL_HEIGHT, PADDING = 9, 18, 12
FOREGROUND, BACKGROUND = "#d4d7de", "#14161c"
ANSI_COLORS = [
    "#14161c", "#e5566a", "#4cbf8b", "#e0b341", "#5b8def", "#b57edc", "#45b8c4", "#d4d7de",
    "#6b7280", "#ff7a8a", "#6fdca8", "#f5cf6b", "#82aaff", "#d2a3f0", "#6fd7e2", "#ffffff",
]


class Webhook(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response(204)
        self.end_headers()


def get_color(codes: list[int]) -> str:
    """Consumes the arguments of SGR 38 or 48: `2;R;G;B`, or `5;N` for the xterm palette."""
    if codes.pop(0) == 2:
        return f"rgb({codes.pop(0)} {codes.pop(0)} {codes.pop(0)})"
    index = codes.pop(0)
    if index < 16:
        return ANSI_COLORS[index]
    if index >= 232:
        levels = [8 + 10 * (index - 232)] * 3
    else:
        levels = [(0, 95, 135, 175, 215, 255)[(index - 16) // divisor % 6] for divisor in (36, 6, 1)]
    return f"rgb({' '.join(map(str, levels))})"


def apply_sgr(style: dict[str, str], codes: list[int]) -> None:
    while codes:
        code = codes.pop(0)
        if code == 0:
            style.clear()
        elif code in (1, 2, 22):
            style["intensity"] = {1: "font-weight:bold", 2: "opacity:.65", 22: ""}[code]
        elif code in (7, 27):
            style["reverse"] = "on" if code == 7 else ""
        elif code // 10 in (3, 4, 9, 10):
            layer = "foreground" if code // 10 in (3, 9) else "background"
            index = code % 10
            style[layer] = get_color(codes) if index == 8 else "" if index == 9 else ANSI_COLORS[index + (8 if code >= 90 else 0)]


def convert_to_html(capture: str) -> str:
    """Puts each character in a fixed-size cell, because fallback fonts have different glyph widths."""
    style: dict[str, str] = {}
    cells = []
    for arguments, character in re.findall(r"\x1b\[([\d;]*)m|(.)", capture, re.DOTALL):
        if not character:
            apply_sgr(style, [int(code or 0) for code in arguments.split(";")])
        elif character == "\n":
            cells.append("<br>")
        else:
            colors = [style.get("foreground") or FOREGROUND, style.get("background") or BACKGROUND]
            color, background = reversed(colors) if style.get("reverse") else colors
            cells.append(f'<i style="color:{color};background:{background};{style.get("intensity", "")}">{html.escape(character)}</i>')
    return (
        f'<meta charset="utf-8"><style>body{{margin:{PADDING}px;background:{BACKGROUND};white-space:pre;overflow:hidden;'
        f'font:15px/{CELL_HEIGHT}px "DejaVu Sans Mono"}}'
        f"i{{display:inline-block;vertical-align:top;font-style:normal;width:{CELL_WIDTH}px;height:{CELL_HEIGHT}px}}</style>"
        + "".join(cells)
    )


def save(page: Page, name: str, url: str, ready: str, size: tuple[int, int]) -> None:
    page.send("Emulation.setDeviceMetricsOverride", width=size[0], height=size[1], deviceScaleFactor=1, mobile=False)
    page.load(url, ready)
    page.evaluate("document.fonts.ready.then(() => new Promise(requestAnimationFrame))")
    image = base64.b64decode(page.send("Page.captureScreenshot")["data"])
    path = IMAGES / f"{name}.png"
    path.write_bytes(subprocess.run(["pngquant", "--nofs", "--strip", "-"], input=image, capture_output=True, check=True).stdout)
    print(path.relative_to(ROOT))


def save_dashboard(cluster: Cluster, page: Page) -> None:
    def tmux(*arguments: str) -> str:
        command = ["tmux", "-u", "-f", "/dev/null", "-S", str(Path(cluster.dir, "tmux")), *arguments]
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout

    def capture(name: str, expected: str) -> None:
        until(f"the dashboard to show {expected}", lambda: re.search(expected, tmux("capture-pane", "-p")))
        path = Path(cluster.dir, f"{name}.html")
        path.write_text(convert_to_html(tmux("capture-pane", "-p", "-e", "-N")), encoding="utf-8")
        size = (COLUMNS * CELL_WIDTH + 2 * PADDING, ROWS * CELL_HEIGHT + 2 * PADDING)
        save(page, name, path.as_uri(), "!!document.querySelector('i')", size)

    # A detached tmux reports a background color to the dashboard only if its windows have one.
    tmux(
        "set-option", "-g", "window-style", f"bg={BACKGROUND}", ";",
        "new-session", "-d", "-x", str(COLUMNS), "-y", str(ROWS), "env", "-u", "NO_COLOR", "LANG=C.UTF-8", "COLORTERM=truecolor",
        "MONITOR_DASHBOARD_REMEMBER=off", program("Seed"), "dashboard", "--data", cluster.data)
    try:
        capture("dashboard", r"mon-1 +up\D+1?\d%")
        tmux("send-keys", ":node web-0001", "Enter", ":zoom 1h", "Enter")
        # Swap is the last chart to load.
        capture("dashboard-node", "(?s)last 1h.*swap.*[\u2801-\u28ff]{20}[^\n]+│[\u2801-\u28ff]{20}")
    finally:
        tmux("kill-server")


def main() -> None:
    publish("Seed", "Tui", "Load")
    with Cluster() as cluster:
        def run(*arguments: str) -> str:
            command = [program("Seed"), *arguments, "--data", cluster.data]
            return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout

        port = free_port()
        url = f"http://localhost:{port}/"
        config = Path(cluster.dir, "seed.conf")
        config.write_text(f"monitor.seed.web.port = {port}\nmonitor.agent.discovery = off", encoding="utf-8")
        cluster.seed("--name", "mon-1", "--config", str(config))
        until("the seed to record its address", lambda: "Listening on" in Path(cluster.dir, "seed.log").read_text(encoding="utf-8"))
        for name in ("shop.example", "api.example"):
            run("check", "add", url + "look.css", "from=mon-1", "--name", name)
        run("check", "add", f"localhost:{free_port()}", "from=mon-1", "--name", "mail.example")
        run("rule", "add", "disk-filling", "metric=disk", "above=80%")
        webhook = HTTPServer(("127.0.0.1", 0), Webhook)
        threading.Thread(target=webhook.serve_forever, daemon=True).start()
        run("receiver", "add", "webhook", "--url", f"http://127.0.0.1:{webhook.server_port}/")
        for random_seed, (prefix, count) in enumerate(NODES.items()):
            cluster.load(
                "--nodes", str(count), "--prefix", prefix, "--random-seed", str(random_seed), "--backlog", "3600",
                "--metrics", str(METRICS_FOR_8_CORES))
        until("all nodes to be up", lambda: list(cluster.states().values()).count("up") > sum(NODES.values()), 120, 1)
        run(
            "status-page", "add", "default", "title=Shop", "groups.Services.Website.check=shop.example",
            "groups.Services.API.check=api.example", "groups.Services.Orders.nodes=db")
        run("maintenance", "start", "cache-0002", "--for", "1h", "--reason", "kernel update")

        # Starting the browser or the dashboard briefly uses all cores, which would be shown as the seed's CPU usage.
        page = Page(cluster)
        page.send("Emulation.setScrollbarsHidden", hidden=True)
        page.sign_in(re.findall(r"http\S+", run("user", "invite", "ann", "--role", "admin"))[0])
        time.sleep(WARMUP_SECONDS)
        save(page, "overview", url, OVERVIEW_READY, (1520, 860))
        save(page, "status-page", url + "status", "document.body?.innerText.includes('Orders')", (1000, 640))
        save_dashboard(cluster, page)


if __name__ == "__main__":
    main()
