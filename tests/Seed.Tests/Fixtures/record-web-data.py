#!/usr/bin/env python3
"""Records a data directory of format 2, with web.json and incidents.json, for the migration tests.

usage: record-web-data.py SEED.dll OLD.tar.gz NEW.tar.gz

SEED.dll is the seed of release 0.2.0. It upgrades the data in OLD.tar.gz, which was recorded by record-data.py, and adds a token, a
revoked token, an invitation and two incidents. The secrets are saved in expected/secrets.json.
"""

import json
import os
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path


def record(seed: list[str], root: Path) -> None:
    def run(*arguments: str) -> str:
        return subprocess.run([*seed, *arguments], check=True, capture_output=True, text=True).stdout.strip()

    # The recorded receiver no longer exists.
    (root / "seed/rules.conf").unlink()
    command = [*seed, "--headless", "--no-agent", "--name", "seed-1", "--port", "0"]
    with subprocess.Popen(command, env={**os.environ, "MONITOR_SEED_WEB_PORT": "0"}, stderr=subprocess.PIPE, text=True) as process:
        try:
            if process.stderr is None or not any("Listens on" in line for line in process.stderr):
                sys.exit("the seed did not start")
            secrets = {"token": run("web", "token", "grafana"), "revoked_token": run("web", "token", "retired")}
            run("web", "revoke", "retired")
            run("web", "invite", "ann")
            run("web", "incident", "open", "Orders are slow", "--text", "We are investigating.")
            run("web", "incident", "update", "1", "A disk is full.")
            run("web", "incident", "open", "Search is down", "--text", "We are rebuilding the index.")
        finally:
            process.terminate()
            process.communicate()
    (root / "expected/secrets.json").write_text(json.dumps(secrets, indent=1))


def remove_owner(entry: tarfile.TarInfo) -> tarfile.TarInfo:
    entry.uid = entry.gid = 0
    entry.uname = entry.gname = ""
    return entry


def main() -> None:
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    with tempfile.TemporaryDirectory() as folder:
        root = Path(folder)
        subprocess.run(["tar", "-xzf", sys.argv[2], "-C", folder], check=True)
        config = root / "seed.conf"
        config.write_text('monitor.seed.web.public { enabled = on, groups.Shop.Orders = "db-1" }')
        record(["dotnet", sys.argv[1], "--data", str(root / "seed"), "--config", str(config)], root)
        with tarfile.open(sys.argv[3], "w:gz", compresslevel=9) as archive:
            for name in ("seed", "expected/secrets.json"):
                archive.add(root / name, name, filter=remove_owner)


main()
