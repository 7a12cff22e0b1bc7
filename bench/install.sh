#!/usr/bin/env bash
# Measures the install command on booted containers, with a packaged seed that is limited to 256 MiB: the time until each of three nodes is
# up, and 50 concurrent downloads from different addresses. Fails if the seed exits, a download is corrupt or a node changes its state.
#
# usage: sudo bench/install.sh    PACKAGES, BASE and the requirements are those of tests/install-command.sh
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
packages=${PACKAGES:-$here/artifacts/packages}
architecture=$(dpkg --print-architecture)
archive=/usr/lib/clustermonitor/Seed/agents/agent-$architecture.tar.gz
# shellcheck source=tests/machines.sh
source "$here/tests/machines.sh"

limit_memory() {
    local limit=$((256 << 20))
    if [[ -d /sys/fs/cgroup/memory ]]; then
        group=/sys/fs/cgroup/memory$(sed -n 's/^[0-9]*:memory://p' /proc/self/cgroup)/clustermonitor-bench-$id
        mkdir "$group"
        echo "$limit" >"$group/memory.limit_in_bytes"
    else
        group=/sys/fs/cgroup/clustermonitor-bench-$id
        mkdir "$group"
        echo "$limit" >"$group/memory.max"
    fi
    trap 'clean; rmdir "$group"' EXIT
}

start_seed() {
    dpkg-deb --extract "$packages/$(package seed)" "$work/package"
    ip -n "$id-net" address add 10.99.0.1/24 dev bridge
    ip -n "$id-net" link set lo up
    set -m
    (
        echo "$BASHPID" >"$group/cgroup.procs"
        MONITOR_AGENT_DISCOVERY=off MALLOC_ARENA_MAX=2 exec "${seed[@]}" --headless --data "$work/data" 2>"$work/seed.log"
    ) &
    building=$!
    set +m
    until_true 60 cli node add --address 10.99.0.1 >/dev/null 2>&1
}

cli() { "${seed[@]}" --unified-cli "$@" --data "$work/data"; }

download() {
    ip netns exec "$id-web-1" curl --silent --fail --insecure --pinnedpubkey "$pin" --interface "$1" --retry 300 --retry-delay 1 \
        "$url/agents/$architecture" | cmp - "$work/package$archive"
}

download_concurrently() {
    local i downloads=()
    for i in {101..150}; do
        ip -n "$id-web-1" address add "10.99.0.$i/24" dev host0
        download "10.99.0.$i" &
        downloads+=($!)
    done
    for i in "${downloads[@]}"; do wait "$i"; done
}

seed=(nsenter "--net=/run/netns/$id-net" "$work/package/usr/lib/clustermonitor/Seed/Seed")
use_base systemd-sysv,dbus,libssl3,libstdc++6,passwd,curl
limit_memory
start_seed
line=$(cli node add --install --uses 4)
read -r pin url _ <<<"${line#*--pinnedpubkey }"
echo "download: $(stat --format %s "$work/package$archive") bytes"

TIMEFORMAT='until the node is up: %1R s'
for i in 1 2 3; do
    machine "web-$i" "10.99.0.1$i"
    time on "web-$i" sh -c "$line" >/dev/null
done
dpkg-deb --extract "$packages/$(package agent)" "$work/package"
diff --recursive --exclude cli --exclude packaging "$work"/{package/usr,web-1/root/usr/local}/lib/clustermonitor/NodeAgent
echo 'the installed agent is identical to the packaged one'

cli event list --json >"$work/events"
TIMEFORMAT='50 concurrent downloads: %1R s'
time download_concurrently
cli event list --json | diff "$work/events" -
echo "no node changed its state; peak seed RSS: $(awk '/^VmHWM/ { print int($2 / 1024) }' "/proc/$building/status") MiB"
