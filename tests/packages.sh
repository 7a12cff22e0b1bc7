#!/usr/bin/env bash
# Installs the packages on clean machines: booted Debian 12 systems in containers, with a network of their own.
#
# usage: tests/packages.sh [--packages DIR] [--base DIR] [--old DIR]
#
#   --packages  where packaging/build.sh put them                   default artifacts/packages
#   --base      an unpacked Debian 12 with the packages of `needs`  default a new one, by the machine's own apt configuration
#   --old       a clone at the release that is upgraded from, with its programs in programs/
#                                                                   default a new one, which takes the .NET SDK
#
# Needs root, and installs Debian's packages for this when they are missing. The last line is `N passed, N failed`.
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
packages=$here/artifacts/packages base='' old=''
while (($#)); do
    case $1 in
        --packages) packages=${2:?--packages needs a folder}; shift 2 ;;
        --base) base=${2:?--base needs a folder}; shift 2 ;;
        --old) old=${2:?--old needs a folder}; shift 2 ;;
        -h | --help) sed -n '2,/^set/{/^set/d;s/^# \{0,1\}//;p}' "$0"; exit 0 ;;
        *) echo "packages.sh: unknown option '$1'; see --help" >&2; exit 2 ;;
    esac
done
[[ $(id -u) -eq 0 ]] || { echo "packages.sh: must be run as root, it boots containers" >&2; exit 1; }
tools=(mmdebstrap systemd-container qemu-user-static iproute2 python3)
for tool in mmdebstrap systemd-nspawn qemu-aarch64-static ip python3; do
    if ! command -v $tool >/dev/null; then
        echo "no $tool: installing ${tools[*]}"
        apt-get update -qq
        DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${tools[@]}" >/dev/null
    fi
done

# No build server stays behind.
export MSBUILDDISABLENODEREUSE=1

# The base packages of Debian 12 with systemd, the package dependencies, and curl for the upgrade action.
state=/var/lib/clustermonitor
needs=systemd-sysv,dbus,libssl3,libstdc++6,passwd,man-db,bash-completion,curl
source "$here/tests/machines.sh"

# The last commit of release 0.1.0.
build_old() {
    git clone -q "$here" "$old"
    git -C "$old" checkout -q b7c0010
    # That release names an older SDK, and the analyzers of the current one have more rules.
    cp "$here/global.json" "$old/"
    local program
    for program in Seed NodeAgent Tui; do
        dotnet publish "$old/$program" -c Release --use-current-runtime --self-contained true -p:PublishReadyToRun=false -p:PublishTrimmed=false -p:TreatWarningsAsErrors=false -o "$old/programs/$program" -v q --nologo
    done
}

# That computes, while the tests before the upgrade wait for much of their time.
if [[ -z $old ]]; then
    old=$work/old
    mkdir "$old"
    set -m
    build_old </dev/null >"$work/old.log" 2>&1 &
    building=$!
    set +m
    renice -n 10 -g "$building" >/dev/null
fi

old_built() {
    if [[ -e $work/old.log ]]; then cat "$work/old.log"; fi
    test -x "$old/programs/Tui/Tui"
}

if [[ -z $base ]]; then
    base=$work/base
    check "a clean Debian 12" create_base $needs
fi

mounts+=("--bind-ro=$old:/old")

both_up() { on seed clustermonitor node list --json >"$work/status"; states_are up; }

states_are() { python3 -c '
import json, sys
states = {n["name"]: n["state"] for n in map(json.loads, open(sys.argv[1]))}
sys.exit(states != {"seed": "up", "agent": sys.argv[2]})' "$work/status" "$1"; }

installed_seed() {
    on seed dpkg -i "/packages/$(package seed)" "/packages/$(package tui)"
    on seed systemctl is-active clustermonitor-seed
}

open_seed() {
    on seed sed -i 's/# seed.host/seed.host/' /etc/clustermonitor/seed.conf
    on seed systemctl restart clustermonitor-seed
}

installed_agent() {
    on agent dpkg -i "/packages/$(package agent)"
    not on agent systemctl is-active clustermonitor-agent
}

joined() {
    local line
    line=$(join_command agent)
    on agent sh -c "$line"
    on agent systemctl is-active clustermonitor-agent
    on agent systemctl is-enabled clustermonitor-agent
}

shown() {
    on seed clustermonitor dashboard frame --view nodes --size 100x30 | tee "$work/frame"
    grep -q 'seed .* up' "$work/frame"
    grep -q 'agent .* up' "$work/frame"
}

# The steps of an image are run on a plain system with this machine's network; what it starts shares the machines' network.
image() {
    local part=$1 root=$work/image-$1/root
    base=$work/debian-13 plain_root "$part"
    mkdir "$root/setup"
    cp "$packages/$(package "$part")" "$here/packaging/container/setup.sh" "$root/setup/"
    systemd-nspawn --quiet --directory "$root" --register=no --keep-unit sh /setup/setup.sh "$part"
}

# Both mostly wait for packages from the network.
images() {
    sed s/bookworm/trixie/g "$sources" >"$work/${sources##*/}"
    mmdebstrap --variant=minbase trixie "$work/debian-13" "$work/${sources##*/}"
    image seed &
    image agent
    wait $!
}

# command_of PART: what its image runs.
command_of() { sed -n "/AS $1/,/^CMD/s/^CMD //p" "$here/packaging/container/Containerfile" | python3 -c 'import json, sys; print(*json.load(sys.stdin))'; }

# run_image PART COMMAND…: as compose.yaml has it run, with the state as a volume. It takes the place of its shell, so that whoever ends that ends it.
run_image() {
    local part=$1
    shift
    exec systemd-nspawn --quiet --as-pid2 --directory "$work/image-$part/root" --register=no --keep-unit --user clustermonitor --hostname "$part" \
        --network-namespace-path="/run/netns/$id-net" --bind="$work/volume:$state" --bind-ro=/:/host --setenv=MONITOR_AGENT_ROOT=/host "$@"
}

in_containers() {
    ip -n "$id-net" link set lo up
    cp -a "$work/image-seed/root$state" "$work/volume"
    trap 'kill -KILL $(jobs -p); wait' EXIT
    run_image seed $(command_of seed) </dev/null &
    until_true 30 test -e "$work/volume/dashboard/address"
    run_image agent $(command_of agent) --seed 127.0.0.1:4053 </dev/null &
    until_true 30 agent_in_container
}

agent_in_container() {
    ip netns exec "$id-net" "$work/image-seed/root/usr/lib/clustermonitor/Seed/Tui" node list --data "$work/volume" --json >"$work/status"
    python3 -c 'import json, sys; sys.exit([(n["name"], n["state"]) for n in map(json.loads, open(sys.argv[1]))] != [("agent", "up")])' "$work/status"
}

# An agent in a container tells of this machine's file systems, not of its own. Those of this test come and go.
sees_the_machine() {
    run_image agent --pipe clustermonitor agent sample --json | disks | grep -v "^$work/" >"$work/inside"
    "$work/image-agent/root/usr/lib/clustermonitor/NodeAgent/NodeAgent" agent sample --json | disks | grep -v "^$work/" >"$work/outside"
    grep '^/ ' "$work/outside"
    diff "$work/inside" "$work/outside"
}

disks() { python3 -c '
import json, sys
for metric in json.load(sys.stdin)["metrics"]:
    if metric["name"] == "system.filesystem.limit":
        print(metric["attributes"]["mountpoint"], metric["attributes"]["device"], metric["value"])'; }

# Another system has no packages: install.sh of the archive puts the programs under /usr/local.
from_the_archive() {
    plain_root archive
    tar -C "$work/image-archive/root/root" --strip-components=1 -xJf "$(ls -t "$packages"/clustermonitor-*-linux-"$(dpkg --print-architecture)".tar.xz | head -n 1)"
    systemd-nspawn --quiet --directory "$work/image-archive/root" --register=no --keep-unit --private-network --chdir=/root sh -ec '
        bash packaging/install.sh --only agent --only tui
        test -f /etc/systemd/system/clustermonitor-agent.service
        NodeAgent job test -- true
        man --where clustermonitor
        clustermonitor agent sample
        clustermonitor node list --help
        test -f /usr/local/share/doc/clustermonitor/README.md -a -d /usr/local/share/doc/clustermonitor/images
        test ! -e /usr/local/share/doc/clustermonitor/dev
        bash packaging/install.sh --uninstall
        test -z "$(find /usr/local /etc/systemd -iname "*clustermonitor*" -o -name NodeAgent\* -o -name Tui\*)"'
}

# with_sdk COMMAND…: on a plain system that has this machine's .NET SDK and the packages that it has restored.
with_sdk() {
    local sdk
    sdk=$(dirname "$(readlink -f "$(command -v dotnet)")")
    systemd-nspawn --quiet --as-pid2 --directory "$work/image-sdk/root" --register=no --keep-unit --network-namespace-path="/run/netns/$id-net" \
        --bind-ro="$sdk:/usr/share/dotnet" --bind-ro="${NUGET_PACKAGES:-$HOME/.nuget/packages}:/nuget" --bind-ro="$packages:/packages" \
        --setenv=NUGET_PACKAGES=/nuget --setenv=DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1 --setenv=DOTNET_NOLOGO=1 --setenv=DOTNET_CLI_TELEMETRY_OPTOUT=1 --setenv=MSBUILDDISABLENODEREUSE=1 \
        --setenv=DOTNET_ROOT=/usr/share/dotnet --setenv=PATH=/root/.dotnet/tools:/usr/share/dotnet:/usr/sbin:/usr/bin --chdir=/root "$@"
}

plain_root() {
    mkdir -p "$work/image-$1"/{root,upper,work}
    mount -t overlay overlay -o "lowerdir=$base,upperdir=$work/image-$1/upper,workdir=$work/image-$1/work" "$work/image-$1/root"
}

from_the_cli_tool() {
    plain_root sdk
    with_sdk dotnet tool install --global ClusterMonitor.Cli --source /packages
    # The container ends with this command, and all that it started with it.
    with_sdk timeout 120 sh -ec '
        clustermonitor seed run --headless --data /root/cli &
        until clustermonitor node list --data /root/cli; do sleep 1; done
        clustermonitor agent sample'
}

from_a_clone() {
    git clone -q "file://$here" "$work/image-sdk/root/root/clone"
    with_sdk timeout 400 sh -ec '
        cd clone
        dotnet run -c Release --project Seed -- --headless &
        until [ -e data/dashboard/address ]; do sleep 1; done
        dotnet run -c Release --project Tui -- --data ./data node list'
}

# The dashboard's package, built from the same commit in another folder.
built_again() {
    local file commit
    file=$(package tui)
    commit=$(dpkg-deb --fsys-tarfile "$packages/$file" | tar -xO ./usr/share/doc/clustermonitor-tui/changelog.gz | zcat | sed -n 's/.*from commit \(.*\)\.$/\1/p')
    git clone -q "$here" "$work/again"
    git -C "$work/again" checkout -q "$commit"
    "$work/again/packaging/build.sh" --arch "$(dpkg --print-architecture)" --only tui --out "$work/again/packages"
    sha256sum "$packages/$file" "$work/again/packages/$file"
    cmp "$packages/$file" "$work/again/packages/$file"
}

# Programs for arm64 run here by emulation, with the C libraries of a Debian for it.
run_for_arm64() {
    local part root=$work/arm64
    mmdebstrap --architectures=arm64 --variant=extract --include=libc6,libssl3,libstdc++6 bookworm "$root" "$sources"
    for part in seed agent tui; do
        dpkg-deb --extract "$(find "$packages" -name "clustermonitor-${part}_*_arm64.deb" | sort | tail -n 1)" "$root"
    done
    for part in Seed Tui; do qemu-aarch64-static -L "$root" "$root/usr/lib/clustermonitor/$part/$part" --version; done
    qemu-aarch64-static -L "$root" "$root/usr/lib/clustermonitor/NodeAgent/NodeAgent" agent sample --json | grep -c '"name":"system.cpu.utilization"'
}

told() {
    on seed sh -ec 'zcat /usr/share/doc/clustermonitor-seed/changelog.gz | grep "commit $(clustermonitor --version | sed "s/.*commit \(.*\))/\1/")"'
}

# has_command MACHINE PROGRAM: the command, man page and completion are those of the program.
has_command() {
    local file
    for file in bin/clustermonitor share/{bash-completion/completions/clustermonitor,zsh/vendor-completions/_clustermonitor} \
        share/fish/vendor_completions.d/clustermonitor.fish; do
        on "$1" readlink -e "/usr/$file" | grep "^/usr/lib/clustermonitor/$2/"
    done
    on "$1" man --where clustermonitor
    on "$1" bash -c '. /usr/share/bash-completion/bash_completion; _completion_loader clustermonitor; complete -p clustermonitor' |
        grep -e '-F _clustermonitor '
    on "$1" clustermonitor --version | grep '^clustermonitor '
}

command_finds_the_service() {
    on seed clustermonitor node list --json | grep '"name":"agent"'
    on seed clustermonitor dashboard frame --view nodes --size 100x30 | grep 'agent .* up'
    on seed clustermonitor --log-level warning backup /tmp/backup
    on seed rm /tmp/backup
}

# The shell's trace names the program that the launcher starts.
runs_native_client() {
    on "$1" test ! -e /usr/lib/clustermonitor/Tui
    on "$1" sh -x /usr/bin/clustermonitor node list --help >"$work/trace" 2>&1
    grep 'exec /usr/lib/clustermonitor/Seed/client/Tui node list' "$work/trace"
}

command_on_an_agent() {
    local output
    on agent clustermonitor agent sample --json | grep -c '"name":"system.cpu.utilization"'
    output=$(on agent clustermonitor --log-level info agent job nightly -- env)
    not grep MONITOR_ <<<"$output"
    until_true 30 job_listed
    not on agent clustermonitor node list 2>"$work/error"
    grep 'install the clustermonitor-' "$work/error"
    not on agent test -e /usr/share/doc/clustermonitor-agent/images
}

finds_seed_log() {
    on seed sh -c 'echo "monitor.agent.actions.log = [clustermonitor-seed.service]" >>/etc/clustermonitor/agent.conf'
    on seed clustermonitor log search 'Web UI at' --nodes seed | grep 'Web UI at http'
}

seed_host_logs() {
    finds_seed_log
    on seed dpkg -i "/packages/$(package agent)"
    finds_seed_log
    on seed dpkg --purge clustermonitor-agent
    finds_seed_log
    on seed rm /etc/clustermonitor/agent.conf
}

job_listed() { on seed clustermonitor job list | grep nightly; }

# join_command ROLE: the line to paste, from the seed.
join_command() { on seed clustermonitor join-token create --role "$1" | grep '^clustermonitor '; }

# Root can read the state of the agent's service, which has no certificate for a client.
login_overrides_the_service() {
    local line
    on agent dpkg -i "/packages/$(package tui)"
    has_command agent Tui
    line=$(join_command viewer)
    on agent sh -c "$line"
    on agent clustermonitor node list --json | grep '"name":"seed"'
    on agent clustermonitor logout
    on agent rm -r /root/.local/state/clustermonitor
    on agent dpkg --purge clustermonitor-tui
    has_command agent NodeAgent
}

# The machine has to join with another name, because its first certificate is still valid.
joined_by_the_command() {
    local line
    installed_agent
    line=$(join_command agent)
    on agent sh -c "$line --name web-1"
    on agent systemctl is-active clustermonitor-agent
    on agent systemctl is-enabled clustermonitor-agent
}

fleet=(app-1 app-2 app-3)

# Each node runs shop.service, and allows the upgrade action from the manual.
fleet_joined() {
    local m
    for m in "${fleet[@]}"; do
        on "$m" dpkg -i "/packages/$(package agent)"
        on "$m" sh -c "$(join_command agent)"
        printf '[Service]\nExecStart=/bin/sh /root/shop\nRestart=always\n' >"$work/$m/root/etc/systemd/system/shop.service"
        echo 'echo >>/root/starts; exec sleep infinity' >"$work/$m/root/root/shop"
        {
            echo 'monitor.agent.actions.restart = [shop.service]'
            sed -n '/^monitor.agent.actions.run.upgrade/,/^}/{s|https://files.example.org|http://10.99.0.1:8000|;p}' \
                "$here/docs/reference/installation.md"
        } >>"$work/$m/root/etc/clustermonitor/agent.conf"
    done
    until_true 60 on seed clustermonitor node action app-1,app-2,app-3 restart shop.service --dry-run
}

start_count() { wc -l <"$work/$1/root/root/starts"; }

unit_restarted() {
    local m
    on seed clustermonitor node action 'app-*' restart shop.service --yes
    for m in "${fleet[@]}"; do (($(start_count "$m") == 1)); done
}

# Restart=always keeps the unit active for most of the time, and it never reaches its start limit.
crash_stops_the_rollout() {
    echo 'sleep 3; exit 1' >"$work/app-2/root/root/shop"
    not on seed clustermonitor node action 'app-*' restart shop.service --yes >"$work/rollout"
    grep 'app-2: failed: shop.service did not stay up' "$work/rollout"
    (($(start_count app-1) == 2 && $(start_count app-3) == 1))
}

fleet_upgraded() {
    local m
    mkdir "$work/files"
    dpkg-deb --raw-extract "$packages/$(package agent)" "$work/repacked"
    sed -i 's/^Version: .*/Version: 99.0/' "$work/repacked/DEBIAN/control"
    dpkg-deb -Znone --build "$work/repacked" "$work/files/clustermonitor-agent.deb"
    trap 'kill $(jobs -p)' EXIT
    ip netns exec "$id-seed" python3 -m http.server --directory "$work/files" 8000 &
    until_true 30 on app-1 curl -fsI http://10.99.0.1:8000/clustermonitor-agent.deb
    on seed clustermonitor node action 'app-*' run upgrade --yes
    for m in "${fleet[@]}"; do
        on "$m" dpkg-query --show --showformat '${Status} ${Version}' clustermonitor-agent | grep 'ok installed 99.0'
    done
    on seed clustermonitor node list --filter "version:$(on app-1 clustermonitor --version | cut -d ' ' -f 2)" | grep app-3
}

removed() {
    local part=$1 m=$2
    on "$m" dpkg --remove "clustermonitor-$part"
    on "$m" test -f "/etc/clustermonitor/$part.conf" -a -d /var/lib/clustermonitor/agents
    not on "$m" test -e "/usr/lib/clustermonitor"
    not on "$m" test -L /usr/bin/clustermonitor
}

second_seed() {
    local line
    on agent systemctl mask clustermonitor-seed
    on agent dpkg -i "/packages/$(package seed)"
    not on agent systemctl is-active clustermonitor-seed
    on agent systemctl unmask clustermonitor-seed
    line=$(join_command seed)
    on agent sh -c "$line"
    on agent systemctl is-active clustermonitor-seed
}

old_installed() {
    local line m
    for m in seed agent; do on $m bash /old/packaging/install.sh --programs /old/programs; done
    on seed sed -i 's/# seed.host/seed.host/' /etc/clustermonitor/seed.conf
    on seed systemctl enable --now clustermonitor-seed
    line=$(on seed Seed token create --data $state)
    on agent sh -c "$line --data $state --no-run --label rack=r12"
    on agent systemctl enable --now clustermonitor-agent
    until_true 60 old_both_up
    on agent md5sum "$state/agents/agent/agent.pfx" >"$work/certificate"
}

old_both_up() {
    on seed Tui status --data $state --json | python3 -c 'import json, sys; print(*map(json.dumps, json.load(sys.stdin)["nodes"]), sep="\n")' >"$work/status"
    states_are up
}

seed_upgraded() {
    on seed dpkg -i "/packages/$(package seed)" "/packages/$(package tui)"
    on seed grep '^ *seed.host = "0.0.0.0"' /etc/clustermonitor/seed.conf
    on seed systemctl is-active clustermonitor-seed
    date +%s >"$work/between"
    not on seed test -e /usr/local/bin/Seed
    has_command seed Seed
}

# The old agent speaks another protocol: what it samples meanwhile it can only leave to the new one.
agent_upgraded() {
    until_true 20 on agent sh -c "journalctl -u clustermonitor-agent | grep -q 'upgrade the connecting program'"
    until_true 30 passed_since_upgrade 15
    date +%s >>"$work/between"
    on agent dpkg -i "/packages/$(package agent)"
    on agent systemctl is-active clustermonitor-agent
    on agent md5sum "$state/agents/agent/agent.pfx" | diff "$work/certificate" -
}

passed_since_upgrade() { (($(date +%s) >= $(head -n 1 "$work/between") + $1)); }

label_kept() { python3 -c '
import json, sys
sys.exit([n["labels"] for n in map(json.loads, open(sys.argv[1])) if n["name"] == "agent"] != [{"rack": "r12"}])' "$work/status"; }

# Every second from the upgrade of the seed to that of the agent, and the time before both.
samples_arrived() {
    on seed clustermonitor metric history agent system.cpu.utilization --since 10m --step 1s --json >"$work/history"
    python3 - "$work/history" $(cat "$work/between") <<'PYTHON'
import json, sys
first, last = int(sys.argv[2]), int(sys.argv[3])
seconds = {p[0] // 1000 for p in json.load(open(sys.argv[1]))["points"]}
missing = [s for s in range(first - 5, last) if s not in seconds]
print(f"{last - first} s between, missing: {missing}, in all {len(seconds)}")
sys.exit(bool(missing))
PYTHON
}

# What a later release has written is left alone.
downgrade_refused() {
    on seed systemctl stop clustermonitor-seed
    python3 - "$work/seed/root$state/seed/journal.db" <<'PYTHON'
import sqlite3, sys
with sqlite3.connect(sys.argv[1]) as database:
    assert database.execute("UPDATE history_meta SET value = value + 1 WHERE name = 'schema_version'").rowcount == 1
PYTHON
    not on seed systemctl start clustermonitor-seed
    on seed journalctl -u clustermonitor-seed -n 20 | grep 'upgrade the seed or restore a backup'
}

purged() {
    local m=$1 left
    shift
    on "$m" dpkg --purge "$@"
    left=$(on "$m" find / -xdev -iname '*clustermonitor*' -not -path '/proc/*' -not -path '/var/log/*')
    echo "left: $left"
    [[ -z $left ]]
    not on "$m" getent passwd clustermonitor
}

check "programs for arm64 run" run_for_arm64
check "the same commit gives the same bytes in another folder" built_again

machine seed 10.99.0.1
machine agent 10.99.0.2
check "the seed's package runs a seed" installed_seed
check "it knows its commit" told
check "the seed's package provides the clustermonitor command" has_command seed Seed
check "the seed is opened by its configuration" open_seed
check "the agent's package waits for a join" installed_agent
check "the agent joins by the pasted line, as a service" joined
check "the seed sees both" until_true 60 both_up
check "the dashboard shows both" shown
check "the command finds the seed's service" command_finds_the_service
check "the agent's package provides the clustermonitor command" has_command agent NodeAgent
check "the command samples and runs jobs on an agent" command_on_an_agent
check "the seed host has the helper, with and without the agent package" seed_host_logs
check "a login takes precedence over the service" login_overrides_the_service
for i in "${!fleet[@]}"; do machine "${fleet[i]}" "10.99.0.1$i"; done
check "three more agents join" fleet_joined
check "one command restarts a unit on all of them" unit_restarted
check "a crash loop on one node stops the rollout" crash_stops_the_rollout
check "the action from the manual upgrades the agents" fleet_upgraded
for m in "${fleet[@]}"; do on "$m" systemctl stop clustermonitor-agent shop || true; done
check "removing the agent leaves configuration and state" removed agent agent
check "purging the agent leaves nothing" purged agent clustermonitor-agent
check "clustermonitor agent join starts the service" joined_by_the_command
check "purging that agent leaves nothing" purged agent clustermonitor-agent
check "a masked seed joins as a second one" second_seed
check "the seed's package alone runs client commands in the native client" runs_native_client agent
check "purging the second seed leaves nothing" purged agent clustermonitor-seed
check "purging seed and dashboard leaves nothing" purged seed clustermonitor-seed clustermonitor-tui

check "the steps of both images" images
check "seed and agent run in containers" in_containers
check "an agent in a container sees the machine" sees_the_machine
check "install.sh of the archive installs and uninstalls" from_the_archive
check "the clustermonitor tool runs" from_the_cli_tool
check "a clone runs, by the commands of the README" from_a_clone
if [[ -n $building ]]; then wait "$building" || true; fi
building=''
check "release 0.1.0 is built" old_built
check "release 0.1.0, installed by install.sh, with an agent" old_installed
check "the seed is upgraded" seed_upgraded
check "the agent is upgraded" agent_upgraded
check "both are up again" until_true 60 both_up
check "the agent has its label still" label_kept
check "samples of the time between arrived" until_true 30 samples_arrived
check "data of a later release is refused, with what to do" downgrade_refused

echo "$passed passed, $failed failed"
((failed == 0))
