#!/usr/bin/env python3
"""Measures the helper's scan of a file system with a million files, beside du, each with a cold cache.

usage: sudo bench/disk-scan.py [--no-publish | --built Release]

Requires mkfs.ext4 and a loop device.
"""
import json
import os
import socket
import subprocess
import tempfile
import time

from cluster import program, publish

FILES = 1_000_000
IMAGE_BYTES = 8 << 30


def create_files(root: str) -> None:
    """Puts half of the files in one directory, and the others in a tree."""
    for number in range(FILES):
        directory = f"{root}/sessions" if number < FILES // 2 else f"{root}/cache/{number // 10_000}/{number // 100}"
        if number % 100 == 0:
            os.makedirs(directory, exist_ok=True)
        os.mknod(f"{directory}/file-{number}")


def measure(name: str, command: list[str], request: str) -> None:
    started = time.monotonic()
    line_seconds = []
    # As systemd does, the helper gets a socket for both directions.
    ours, theirs = socket.socketpair()
    with ours, subprocess.Popen(command, stdin=theirs.fileno(), stdout=theirs.fileno()) as process:
        theirs.close()
        ours.sendall(request.encode())
        last_line = ""
        for line in ours.makefile(encoding="utf-8"):
            last_line = line
            line_seconds.append(time.monotonic() - started)
        _, status, usage = os.wait4(process.pid, 0)
    if status != 0 or (request and last_line != "done\n"):
        raise RuntimeError(f"{name} failed: {last_line}")
    print(json.dumps({
        "program": name,
        # The helper's first line only says that the scan has started.
        "first_result_seconds": round(line_seconds[1 if request else 0], 1),
        "elapsed_seconds": round(line_seconds[-1], 1),
        "cpu_seconds": round(usage.ru_utime + usage.ru_stime, 1),
        "peak_rss_mib": round(usage.ru_maxrss / 1024, 1),
    }), flush=True)


def main() -> None:
    publish("NodeAgent")
    with tempfile.TemporaryDirectory(prefix="clustermonitor-bench-") as folder:
        image, root, config = f"{folder}/image", f"{folder}/mount", f"{folder}/agent.conf"
        os.mkdir(root)
        with open(config, "w", encoding="utf-8") as file:
            file.write("monitor.agent.helper = [disk-scan]\n")
        with open(image, "wb") as image_file:
            image_file.truncate(IMAGE_BYTES)
        subprocess.run(["mkfs.ext4", "-q", "-N", str(FILES * 11 // 10), image], check=True)
        steps = [
            lambda: create_files(root),
            lambda: measure("helper", [program("NodeAgent"), "helper", "--config", config], f"disk-scan\t{root}\n"),
            lambda: measure("du", ["du", "-sx", root], ""),
        ]
        for step in steps:
            # Unmounting empties the cache of the file system.
            subprocess.run(["mount", "-o", "loop", image, root], check=True)
            try:
                step()
            finally:
                subprocess.run(["umount", root], check=True)


main()
