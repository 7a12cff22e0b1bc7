"""The operations that operations.py times, and the reason for each command, route and view that it skips.

$NAME is an input from `create_inputs`. $run differs in each run, $dir is a temporary folder, $mock is the URL of a mock server, $now is
the seed's time, and $id is what an earlier step has captured.
"""

import dataclasses
import json
import random
import re
import subprocess
from pathlib import Path

from boards import PANELS
from deployment import FULL_AGENTS, TEAMS, Deployment, Size

BULK_COUNT = 500
API = "/api/v1"


@dataclasses.dataclass(frozen=True)
class Step:
    """A command line, or an HTTP method and a path."""

    text: str
    body: str | None = None
    label: str = ""
    capture: str = ""  # A regular expression whose group becomes $id.
    program: str = "Tui"  # "Seed", or "launcher" for the command that a host with the seed's package has.
    exit_code: int = 0

    @property
    def name(self) -> str:
        return self.label or self.text

    @property
    def is_request(self) -> bool:
        return self.text.split()[0] in ("GET", "POST", "PUT", "DELETE")


# The steps of a sequence depend on each other, so they are selected and repeated together.
Sequence = list[Step]


def each(*steps: str | Step) -> list[Sequence]:
    return [sequence(step) for step in steps]


def sequence(*steps: str | Step) -> Sequence:
    return [Step(step) if isinstance(step, str) else step for step in steps]


def get(*paths: str) -> list[Sequence]:
    return each(*(f"GET {API}/{path}" for path in paths))


def post(path: str, body: object, capture: str = "") -> Step:
    return Step(f"POST {API}/{path}", json.dumps(body), capture=capture)


def views(*names: str) -> list[Sequence]:
    return each(*(f"dashboard frame --view {name}" for name in names))


def query_fleet(since: str, step: int) -> Step:
    query = f"avg+by+(node)+(avg_over_time($series[5m]))&start=${since}_ago&end=$now&step={step}"
    return Step(f"GET /prometheus/api/v1/query_range?query={query}", label=f"GET /prometheus/api/v1/query_range, per node over one {since}")


ALL_PANELS = "&".join(f"panel={index}" for index in range(len(PANELS)))

# The board is first, so that it is the first operation of a seed.
CHARTS = [
    *each(Step(f"GET {API}/boards/benchmark?since=1h&{ALL_PANELS}", label=f"GET {API}/boards/benchmark, {len(PANELS)} panels over 1 h")),
    *each("metric top $metric", "metric top $metric --since $hours", "metric top $metric --since $days", "metric top program.memory.usage"),
    *get("explorer?metric=$metric", "explorer?metric=$metric&since=$hours", "explorer?metric=program", "top?metric=$full_metric"),
    *each(query_fleet("hour", 15), query_fleet("day", 120), "board show fleet"),
]

# Their cost depends on the live samples of connected nodes.
LIVE = [
    *each(Step("node list", label="node list, on a seed host", program="launcher"), "node list", "rule list", "rule show $rule"),
    *each("node list --columns os,kernel,updates --filter rack=r1", "node show $node", "metric list"),
    *each("GET /metrics", "GET /prometheus/api/v1/labels", "GET /prometheus/api/v1/query?query=$series"),
    *get("muted", "status", "nodes", "nodes/$node", "nodes/$node/charts"),
    *views("nodes", "rules", "top", "processes"),
    sequence("rule add new-$run metric=$full_metric above=99% for=1h", "rule edit new-$run above=98%", "rule remove new-$run"),
    sequence("node rename $other_node renamed-$run", "node rename renamed-$run $other_node"),
]

READ_COMMANDS = [
    *each("seed list", "node list --json", "node list --at 90m", "node retired", "node changes $node"),
    *each("check list", "check list --json", "check show $check", "check changes $check", "process list $node --at 20m"),
    *each("metric history $node $metric", "metric history 'light-*' $metric --csv"),
    *each("metric history full-0001 program.memory.usage --attr program=service-0"),
    *each("query $series", "query node_load5 --since 1h", "board list", "board show benchmark --since 2h", "wall list"),
    *each("event list", "event list --since $days", "event list --all --since $hours", "event list --node-events --node $node"),
    *each("application list", "container list", "unit list", "job list", "kubernetes list", "report"),
    *each("alert list", "alert list --since $days", "rule test $rule --since $hours", "rule test filesystem-nearly-full"),
    *each("receiver list", "receiver show hook", "route list", "on-call list", "maintenance list", "status-page list"),
    *each("status-page show default", "incident list", "user list", "token list", "join-token list", "cert list", "audit list"),
    *each("config list", "config list checks", "config get checks $check", "config export", "output list"),
    *each("node remove $node --dry-run", "node retire 'light-00*' --dry-run"),
    *each(*(Step(text, program="Seed") for text in ("completion bash", "rule validate", "config validate"))),
]

READ_ROUTES = [
    *get("alerts", "alerts/history?since=$days", "application-types", "applications", "audit", "boards", "check-types", "checks"),
    *get("check-states?since=$days", "check-states?check=$check&since=$days", "checks/$check", "checks/$check/changes"),
    *get("config", "config/checks", "config/rules", "config/users", "config/checks/$check", "containers", "corrections", "deeds"),
    *get("events", "events/summary", "node-events", "explorer?metric=$metric&since=$days", "explorer/export?metric=$metric"),
    *get("explorer/completions?field=metric&prefix=cp", "incidents", "jobs", "join-tokens", "kubernetes", "maintenance", "me", "members"),
    *get("metric-shorthands", "nodes?at=90m", "nodes?filter=reboot:yes", "nodes/$node/changes", "nodes/$node/history?metric=$full_metric"),
    *get("on-call", "receiver-types", "receivers", "retired-nodes", "rule-types", "seeds", "sessions", "status?at=90m", "status-pages"),
    *get("rule-form/clear?threshold=90&clear=87&new-threshold=95", "rule-form/duration", "rule-form/metric?name=$full_metric"),
    *get("rule-form/error-ratio?requests=requests_total&errors=status%3D500", "rule-form/name", "units"),
    *get("status-pages/preview?nodes=light-*"),
    *each(post("backtest", {"name": "draft", "rule": {"metric": "$full_metric", "above": "95%", "for": "5m"}, "since": "$hours"})),
    # The OpenAPI document does not list the following routes.
    *each("GET /", "GET /ready", "GET /status", "GET /report", "GET /report.csv", "GET /report?period=$current_week"),
    *each(*(f"GET /prometheus/api/v1/label/{name}/values" for name in ("__name__", "node", "instance", "device"))),
    *each("GET /prometheus/api/v1/metadata", "GET /prometheus/api/v1/series?match[]=$series"),
    *each("GET /prometheus/api/v1/label/instance/values?match[]=node_load1", "GET /prometheus/api/v1/labels?match[]=node_load1"),
]

VIEWS = [
    *views("map", "mesh", "checks", "alerts", "muted", "applications", "containers", "units", "jobs", "kubernetes", "explorer", "boards"),
    *views("events", "logs", "receivers", "routes", "maintenance", "targets", "users", "seeds", "node --node $node", "retired", "board"),
    *views("walls", "changes --node $node", "help"),
]

ID_FIELD = r'"id":\s*"?([^",}]+)'
WRITES = [
    sequence(
        "check add new-$run --type push every=1d",
        "check edit new-$run grace=1m",
        "check clone new-$run clone-$run",
        "check replace-url new-$run",
        "check remove new-$run --yes",
    ),
    sequence("check pause --filter team=$team", "check resume --filter team=$team"),
    sequence("check label --filter team=$team round=r$run"),
    sequence("import gatus $dir/gatus.yaml", "check remove --filter imported --yes"),
    sequence(
        Step("config validate $dir/entries-$run.conf", program="Seed"),
        Step("config diff $dir/entries-$run.conf", exit_code=1),
        "config apply $dir/entries-$run.conf",
    ),
    sequence("config set boards new-$run 'panels = [{ query = up }]'", "config delete boards new-$run"),
    sequence(Step(f"PUT {API}/config/checks/put-$run", '{"push": true, "every": "1d"}'), f"DELETE {API}/config/checks/put-$run"),
    sequence(post("config", {"checks": {"posted-$run": {"push": True, "every": "1d"}}})),
    sequence("rule pause $rule", "rule resume $rule"),
    sequence(Step("alert list --json", capture=ID_FIELD), "alert ack $id"),
    sequence(Step("alert mute --node none-$run --for 1h", capture=r"\b([ms]\d+)\b"), "alert unmute $id"),
    sequence("event add 'deployed $run'", "event add 'restarted $run' --node 'light-00*'", post("events", {"text": "posted $run"})),
    sequence("node label $node round=r$run", "node label 'light-*' round=r$run"),
    sequence("maintenance start 'light-00*' --for 1m", "maintenance end 'light-00*'"),
    sequence("maintenance schedule $node --every sunday --at 03:00 --for 1h --name new-$run", "maintenance remove new-$run"),
    sequence(
        "receiver add webhook --name new-$run --url $mock --no-test",
        "receiver edit new-$run timeout=5s",
        "receiver test new-$run",
        "receiver remove new-$run",
    ),
    sequence(
        "route add new-$run match.node=$node receivers=hook",
        "route show new-$run",
        "route edit new-$run match.severity=critical",
        "route remove new-$run",
    ),
    sequence(
        "application add new-$run $mock/metrics --node $node",
        "application edit new-$run --max-series 3000",
        "application remove new-$run",
    ),
    sequence(
        "status-page add new-$run title=Shop groups.Shop.Job.check=$check",
        "status-page edit new-$run title=Store",
        "status-page remove new-$run",
    ),
    sequence(
        Step("incident open 'Outage $run' --text Investigating", capture=r"\b([a-z]*\d+)\b"),
        "incident update $id Identified",
        "incident resolve $id Fixed",
    ),
    sequence("user invite new-$run", "user edit new-$run --role operator", "user remove new-$run"),
    sequence("token create new-$run", "token revoke new-$run"),
    sequence("wall create benchmark --name new-$run", "wall revoke new-$run"),
    sequence("join-token create", "node add", Step("join-token list --json", capture=ID_FIELD), "join-token revoke $id"),
    sequence("POST /api/push/$push_token"),
]

# They read the whole database, and would take most of a large run.
SMALL_ONLY = each(Step("db verify", program="Seed"), Step("backup $dir/backup-$run", program="Seed"))

RECEIVING_SEQUENCES = CHARTS + LIVE
RESTARTED_SEQUENCES = CHARTS + READ_COMMANDS + READ_ROUTES + VIEWS + LIVE + WRITES

OTHER_RECEIVERS = (
    "apprise atom command discord email gotify irc matrix mattermost ntfy opsgenie pagerduty pushover slack teams telegram twilio"
)
SKIPPED = {
    "starts, stops or sets up a program": [
        "seed run", "seed stop", "seed install", "seed join", "seed announce", "seed drain", "login", "logout", "restore", "db migrate",
    ],
    "runs on a node, without the seed": [
        "agent run", "agent join", "agent sample", "agent job", "agent hardware list", "agent hardware forget", "agent status",
        "agent uninstall",
    ],
    "waits for work on a node that the simulated agents do not do": [
        "node disk", "node action", "node mesh", "log search", "check test", "application show", "view disk", "view actions", "view output",
        "GET /logs", "GET /logs/follow", "GET /nodes/{name}/disk-usage", "POST /nodes/{name}/disk-usage", "GET /nodes/{name}/actions",
        "POST /nodes/{name}/actions", "GET /nodes/{name}/actions/{id}", "POST /rollouts", "GET /rollouts/{id}",
        "POST /rollouts/{id}/start", "POST /rollouts/{id}/stop", "POST /checks/{name}/test", "POST /checks/{name}/test-draft",
        "POST /jobs/{name}",
    ],
    "needs an external service": ["output test", "receiver test-heartbeat"],
    "needs a user who has signed in": [
        "user require-2fa", "user reset-2fa", "user confirm", "POST /me/password", "POST /password-resets", "POST /sessions/{id}/end",
    ],
    "would lock out a node that other operations use": ["cert revoke", "DELETE /nodes/{name}", "POST /retired-nodes"],
    "stores its entry like `receiver add webhook`": [f"receiver add {name}" for name in OTHER_RECEIVERS.split()],
    "stores its entries like `import gatus`": ["import grafana", "import prometheus-rules", "import uptime-kuma"],
    "shows text that another view has loaded": ["view text"],
    "makes the same request as a command that is timed": [
        "POST /alerts/{name}/acknowledge", "POST /alerts/{name}/unacknowledge", "POST /alerts/{name}/silence", "POST /silences",
        "POST /silences/{name}/end", "POST /checks/{name}/maintenance", "POST /checks/{name}/push-url", "POST /import/{format}",
        "POST /incidents", "POST /incidents/{id}/update", "POST /incidents/{id}/end", "POST /invitations", "POST /join-tokens",
        "DELETE /join-tokens/{name}", "POST /maintenance", "POST /maintenance/{name}/end", "POST /node-labels",
        "POST /nodes/{name}/maintenance", "POST /nodes/{name}/rename", "POST /receivers/{name}/test", "POST /check-changes",
    ],
}


def create_inputs(size: Size, random_seed: int) -> dict[str, str]:
    """Choose the nodes, metrics, checks and ranges."""
    generator = random.Random(random_seed)
    node, other_node = generator.sample(range(1, size.nodes - FULL_AGENTS + 1), 2)
    metric, check = generator.choice(["cpu", "memory"]), generator.randint(1, size.checks)
    return {
        "node": f"light-{node:04}",
        "other_node": f"light-{other_node:04}",
        "metric": metric,
        "full_metric": f"system.{metric}.utilization",
        "series": f"system_{metric}_utilization_ratio",
        "check": f"job-{check:04}",
        "push_token": f"token-{check:04}",
        "team": f"t{generator.randrange(TEAMS)}",
        "rule": f"rule-{generator.randint(1, size.others):03}",
        "hours": f"{generator.randint(18, 24)}h",
        "days": f"{generator.randint(24, 30)}d",
    }


def write_input_files(deployment: Deployment, runs: range) -> None:
    """Write the files that the bulk changes read."""
    url = deployment.mock_url
    endpoints = [{"name": f"imported-{i}", "url": f"{url}/{i}", "conditions": ["[STATUS] == 204"]} for i in range(BULK_COUNT)]
    Path(deployment.dir, "gatus.yaml").write_text(json.dumps({"endpoints": endpoints}))
    for run in runs:
        entries = [f"checks.applied-{i} {{ push = true, every = {run + 1}d }}\n" for i in range(BULK_COUNT)]
        Path(deployment.dir, f"entries-{run}.conf").write_text("".join(entries))


def read_catalogs(deployment: Deployment) -> dict[str, str]:
    """Return each command, route and view of the build, with a regular expression for the steps that cover it."""

    def run(*command: str) -> str:
        return subprocess.run(command, check=True, capture_output=True, text=True).stdout

    completion = run(deployment.build.seed, "completion", "bash")
    commands = {path.strip() for path in re.findall(r"'((?: [a-z][a-z0-9-]*)+)'", completion)}
    leaves = [command for command in commands if not any(other.startswith(command + " ") for other in commands)]
    patterns = {command: rf"{command}( |$)" for command in leaves}
    for view in re.findall(r"View to print: (.*) \[", run(deployment.build.tui, "dashboard", "frame", "--help"))[0].split(", "):
        patterns[f"view {view}"] = rf"dashboard frame --view {view}( |$)"
    for path, methods in json.loads(deployment.send("GET", f"{API}/openapi.json"))["paths"].items():
        for method in map(str.upper, methods):
            patterns[f"{method} {path.removeprefix(API)}"] = rf"{method} {re.sub(r'{[a-z]+}', '[^/?]+', path)}(\?|$)"
    return patterns


def find_catalog_errors(deployment: Deployment) -> list[str]:
    """Compare the tables of this module with the catalogs of the build."""
    patterns = read_catalogs(deployment)
    texts = [step.text for steps in RESTARTED_SEQUENCES + SMALL_ONLY for step in steps]
    untimed = {entry for entry, pattern in patterns.items() if not any(re.match(pattern, text) for text in texts)}
    skipped = {entry for entries in SKIPPED.values() for entry in entries}
    errors = [f"{entry} has neither a step nor a reason for being skipped" for entry in sorted(untimed - skipped)]
    return errors + [f"{entry} is listed as skipped, but has a step or no longer exists" for entry in sorted(skipped - untimed)]
