#!/usr/bin/env bash
# Takes a seed and two hosts through an installation, a reboot, a rename, a new seed address and a purge, on booted containers.
#
# usage: tests/lifecycle.sh [packages|clone]    the origin of the seed; default: packages
#
# The variables and requirements are those of tests/install-command.sh.
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
# shellcheck source=bench/help.sh
source "$here/bench/help.sh"
packages=${PACKAGES:-$here/artifacts/packages}
origin=${1:-packages}
new_address=10.99.0.2
step_seconds=5
[[ $origin == @(packages|clone) ]] || { echo "lifecycle.sh: unknown origin '$origin'; use packages or clone" >&2; exit 2; }
mkdir -p "$packages"
# shellcheck source=tests/machines.sh
source "$here/tests/machines.sh"
# shellcheck source=tests/seed-host.sh
source "$here/tests/seed-host.sh"

installs_agent() { prints "Node $1 is up" on "$1" sh -c "$(cli node add --install)"; }

are_up() { is_up "$1" && is_up "$2"; }

# read_alert_id NODE: prints the ID of the node's firing alert.
read_alert_id() { cli alert list --json | grep '"rule":"always"' | grep "\"node\":\"$1\"" | grep -oE '"id":"a[0-9]+"'; }

renames_during_alert() {
    local alert
    cli config set rules always 'metric = system.memory.utilization, above = 0.001%, nodes = "*-1"'
    until_true 60 read_alert_id web-1
    alert=$(read_alert_id web-1)
    cli node rename web-1 shop-1
    until_true 30 read_alert_id shop-1
    [[ $(read_alert_id shop-1) == "$alert" ]]
    not prints web-1 cli alert list
}

announces_address() {
    ip -n "$id-seed" address add "$new_address/32" dev host0
    cli seed announce "$new_address"
    until_true 30 prints '1 of 2 agents received' cli seed announce
    grep 'web-2 .*not connected' "$work/output"
}

uses_new_address() { { on "$1" clustermonitor agent status || true; } | grep "($new_address:4053), connected since"; }

drops_old_address() {
    cli seed stop
    ip -n "$id-seed" address flush dev host0
    ip -n "$id-seed" address add "$new_address/24" dev host0
    on seed systemctl start clustermonitor-seed
    until_true 120 are_up shop-1 web-2
    prints '"to":"up"' cli event list --json
    not grep -E '"to":"(unreachable|down)"' "$work/output"
    uses_new_address web-1
    uses_new_address web-2
    prints "$new_address" cli node add --install
}

purges_agent() {
    on web-2 clustermonitor agent uninstall --purge
    is_purged web-2
}

# Prints the time of the next step, in Unix seconds.
get_next_step() { echo $(((EPOCHSECONDS / step_seconds + 1) * step_seconds)); }

# has_history NODE FROM TO: every step between the two times has a value.
has_history() {
    cli metric history "$1" mem --from "$(date -u -d "@$2" +%FT%TZ)" --to "$(date -u -d "@$3" +%FT%TZ)" --step "${step_seconds}s" --csv |
        tee "$work/output"
    (($(grep -cE '^[0-9]+,.*,[0-9][0-9.]*' "$work/output") >= ($3 - $2) / step_seconds))
}

use_base systemd-sysv,dbus,libssl3,libstdc++6,passwd,curl,sudo,ca-certificates
start_seed_host
if [[ $origin == clone ]]; then
    check 'the seed becomes a service' cli seed install
    origin=packages
fi
machine web-1 10.99.0.11
check 'the first host is added' installs_agent web-1
installed=$(get_next_step)
machine web-2 10.99.0.12
check 'the second host is added' installs_agent web-2
check 'the first host has history' until_true 60 has_history web-1 "$installed" $((installed + step_seconds))
for name in web-1 web-2 seed; do stop_machine "$name" RTMIN+4; done
for name in seed web-1 web-2; do boot "$name"; done
check 'all nodes are up after a reboot' until_true 120 are_up web-1 web-2
rebooted=$(get_next_step)
check 'a node is renamed during an alert' renames_during_alert
stop_machine web-2 RTMIN+4
check 'the second node goes offline' until_true 60 not is_up web-2
check 'the new address is announced, and the offline node is listed' announces_address
boot web-2
check 'the node is told when it returns' until_true 90 prints '2 of 2 agents received' cli seed announce
check 'both agents connect when only the new address works' drops_old_address
check 'nothing is left on a purged host' purges_agent
check 'the renamed node has its history from before the reboot' has_history shop-1 "$installed" $((installed + step_seconds))
check 'its history since the reboot has no gap' until_true 60 has_history shop-1 "$rebooted" "$(get_next_step)"
echo "$passed passed, $failed failed"
((failed == 0))
