"""Where the processor time of a seed and its agents goes while they find each other. Needs perf, and the right to use it."""
import collections
import contextlib
import os
import re
import signal
import subprocess
import sys
import tempfile

RATE = 199  # samples a second
WANTED = "--profile" in sys.argv

# A stack counts for the first that matches.
KINDS = {
    "tls": r"libcrypto|libssl",
    "compiling": r"libclrjit|^\.NET Tiered",
    "akka_starts_systems": r"ActorSystemImpl::(\.ctor|Start)\b|ConfigurationFactory::|AbstractStash::\.ctor",
    "other": r"",
}

if WANTED:
    os.environ.update(DOTNET_PerfMapEnabled="3", DOTNET_EnableWriteXorExecute="0")


@contextlib.contextmanager
def shares(processes, report):
    """With --profile: adds to the report the seconds of each kind, for each of processes() = {name: [pid, ...]}."""
    if not WANTED:
        yield
        return
    with tempfile.TemporaryDirectory() as folder:
        data = os.path.join(folder, "perf.data")
        perf = subprocess.Popen(["perf", "record", "-q", "-a", "-g", "-F", str(RATE), "-o", data])
        try:
            yield
        finally:
            perf.send_signal(signal.SIGINT)
            perf.wait()
        for name, pids in processes().items():
            stacks = subprocess.run(["perf", "script", "-i", data, "--pid", ",".join(map(str, pids)), "-F", "comm,ip,sym,dso"],
                                    capture_output=True, text=True, errors="replace", check=True).stdout.split("\n\n")
            counts = collections.Counter(next(k for k, p in KINDS.items() if re.search(p, s.strip())) for s in stacks if s.strip())
            report[name + "_profile_s"] = {kind: round(counts[kind] / RATE, 1) for kind in KINDS}
