#!/usr/bin/env bash
# Tests the lifecycle of an autoscaled fleet and the provisioning recipes with the packages on booted Debian 12 containers.
#
# usage: tests/fleet.sh [single|standby|shared|recipes]...    default: all
#
#   PACKAGES  the output directory of packaging/build.sh           default: artifacts/packages
#   BASE      an unpacked Debian 12 with the packages in `needs`   default: a new one
#
# Requires root, mmdebstrap, systemd-container, iproute2 and python3.
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
# shellcheck source=bench/help.sh
source "$here/bench/help.sh"
packages=${PACKAGES:-$here/artifacts/packages}
needs=systemd-sysv,dbus,libssl3,libstdc++6,passwd,curl,cloud-init,ansible-core,python3-apt,xz-utils,haproxy,postgresql
(($#)) || set -- single standby shared recipes
# shellcheck source=tests/machines.sh
source "$here/tests/machines.sh"

# Every host gets the same /etc/hosts, and the services that only one host needs are disabled.
prepare_base() {
    mkdir -p "$work/common/etc/"{cloud,systemd/system}
    printf '127.0.0.1 localhost\n10.99.0.1 seed.example\n10.99.0.3 agents.example\n' >"$work/common/etc/hosts"
    : >"$work/common/etc/machine-id"
    : >"$work/common/etc/cloud/cloud-init.disabled"
    local unit
    for unit in postgresql haproxy networking; do ln -s /dev/null "$work/common/etc/systemd/system/$unit.service"; done
    base=$work/common:$base
}

start_seed() {
    on seed dpkg -i "/packages/$(package seed)"
    on seed tee -a /etc/clustermonitor/seed.conf <<<'monitor { seed.host = "0.0.0.0", cluster.retire-after = 1m }'
    on seed systemctl restart clustermonitor-seed
}

share_database() {
    on db tee -a /etc/postgresql/15/main/postgresql.conf <<<"listen_addresses = '*'"
    on db tee -a /etc/postgresql/15/main/pg_hba.conf <<<'host all all 10.99.0.0/24 scram-sha-256'
    on db systemctl restart postgresql@15-main
    on db runuser -u postgres -- psql -c "CREATE USER monitor PASSWORD 'secret'" \
        -c "CREATE DATABASE monitor OWNER monitor ENCODING 'UTF8' TEMPLATE template0"
    on seed systemctl stop clustermonitor-seed
    on seed tee -a /etc/clustermonitor/seed.conf <<<'monitor.seed.store = "postgres://monitor:secret@10.99.0.3/monitor"'
    on seed clustermonitor db migrate
    on seed systemctl start clustermonitor-seed
    until_true 60 on seed clustermonitor seed list
}

join_second_seed() {
    on seed-2 systemctl mask clustermonitor-seed
    on seed-2 dpkg -i "/packages/$(package seed)"
    on seed-2 tee -a /etc/clustermonitor/seed.conf <<<'monitor.cluster.retire-after = 1m'
    on seed-2 systemctl unmask clustermonitor-seed
    on seed-2 sh -c "$(on seed clustermonitor join-token create --role seed | grep '^clustermonitor ')"
    until_true 60 on seed-2 clustermonitor seed list
}

create_token() { on seed clustermonitor node add --fleet --name 'web-*' --ephemeral | grep -oE 'cm1\.[A-Za-z0-9_-]+' | sed -n 1p; }

build_image() {
    on image dpkg -i "/packages/$(package agent)"
    create_token | on image install -m 0600 /dev/stdin /etc/clustermonitor/token
    on image tee -a /etc/clustermonitor/agent.conf \
        <<<'monitor.agent { seeds = ["seed.example:4053"], token = "file:/etc/clustermonitor/token" }'
    on image systemctl enable clustermonitor-agent
}

# boot_copy SOURCE NAME ADDRESS [HOSTNAME]: boots a snapshot of a machine's disk with a new machine ID.
boot_copy() {
    mkdir "$work/$2"
    cp -a "$work/$1/upper" "$work/$2/upper"
    : >"$work/$2/upper/etc/machine-id"
    machine "${@:2}"
}

# nodes_are NAME...: every seed lists exactly these web nodes, and all of them are up.
nodes_are() {
    local seed
    for seed in "${seeds[@]}"; do
        on "$seed" clustermonitor node list --json >"$work/nodes" || return 1
        python3 - "$work/nodes" "$@" <<'PYTHON' || return 1
import json, sys
states = {node["name"]: node["state"] for node in map(json.loads, open(sys.argv[1])) if node["name"].startswith("web-")}
print(states)
sys.exit(states != dict.fromkeys(sys.argv[2:], "up"))
PYTHON
    done
}

# has_samples NODE OPTION...
has_samples() {
    on seed clustermonitor metric history "$1" cpu --step 1s --json "${@:2}" |
        python3 -c 'import json, sys; sys.exit(len(json.load(sys.stdin)["points"]) < 10)'
}

rebuilt_host_keeps_history() {
    until_true 90 has_samples web-1 --from "$rebuilt_at"
    has_samples web-1 --from 1h --to "$rebuilt_at"
    until_true 30 nodes_are web-1 web-2 web-3
    on seed clustermonitor audit list | grep 'replace.*web-1'
}

# The containers share the CPU, disks and clock of the host, so alerts about those can be real.
has_no_false_alerts() {
    on seed clustermonitor alert list --from "$started_at" --json | tee "$work/alerts"
    not grep -E '"rule":"(node|pool|fleet|seed|mesh|agent)' "$work/alerts"
}

test_lifecycle() {
    if [[ $1 == shared ]]; then
        machine db 10.99.0.3
        check "the seed moves to PostgreSQL" share_database
    fi
    if [[ $1 != single ]]; then
        machine seed-2 10.99.0.2
        check "a second seed joins" join_second_seed
        seeds+=(seed-2)
    fi
    machine image 10.99.0.10
    check "an image is built with a fleet token" build_image
    stop_machine image RTMIN+4

    local i started_at rebuilt_at
    started_at=$(date -u +%FT%TZ)
    for i in 1 2 3; do boot_copy image "web-$i" "10.99.0.1$i"; done
    check "three hosts join when they boot" until_true 90 nodes_are web-1 web-2 web-3
    check "their samples are stored" until_true 60 has_samples web-3 --since 10m

    stop_machine web-1 KILL
    rebuilt_at=$(date -u +%FT%TZ)
    boot_copy image rebuilt 10.99.0.21 web-1
    check "a rebuilt host is the same node" rebuilt_host_keeps_history

    boot_copy web-2 web-4 10.99.0.14
    check "a clone of a running host is a new node" until_true 90 nodes_are web-1 web-2 web-3 web-4

    stop_machine web-3 RTMIN+4
    stop_machine web-4 KILL
    check "scaled-in hosts retire" until_true 240 nodes_are web-1 web-2
    check "a retired node keeps its history" has_samples web-3 --since 20m
    check "no false alert was raised" has_no_false_alerts
}

# recipe FIRST_LINE: prints a code block of the manual.
recipe() {
    sed -n "/^$1\$/,/^\`\`\`/p" "$here/docs/reference/provisioning.md" |
        sed -e '$d' -e "s|cm1\.…|$token|" -e "s|https://files.example.org/clustermonitor-agent.deb|http://10.99.0.3:8000/$(package agent)|"
}

start_proxy() {
    recipe defaults | on proxy tee /root/haproxy.cfg
    on proxy systemd-run haproxy -f /root/haproxy.cfg
    on proxy systemd-run python3 -m http.server --directory /packages 8000
    until_true 30 on proxy curl -fsI http://127.0.0.1:8000/
}

prepare_cloud_init() {
    local root=$work/$1/upper
    mkdir -p "$root/var/lib/cloud/seed/nocloud" "$root/etc/cloud/cloud.cfg.d"
    # A character device with the number 0/0 hides a file of a lower overlay layer.
    mknod "$root/etc/cloud/cloud-init.disabled" c 0 0
    printf 'datasource_list: [NoCloud]\nnetwork: {config: disabled}\n' >"$root/etc/cloud/cloud.cfg.d/99-test.cfg"
    echo "instance-id: $1" >"$root/var/lib/cloud/seed/nocloud/meta-data"
    recipe '#cloud-config' >"$root/var/lib/cloud/seed/nocloud/user-data"
}

run_playbook() { on web-2 ansible-playbook -i localhost, -c local -e "clustermonitor_token=$token" play.yaml </dev/null; }

ansible_joins_through_the_proxy() {
    ip -n "$id-web-2" route add unreachable 10.99.0.1
    recipe '- hosts: all' | sed 's/seed.example:4053/agents.example:443/' | on web-2 tee play.yaml
    run_playbook
    run_playbook | grep 'changed=0'
    until_true 90 nodes_are web-1 web-2
    until_true 60 has_samples web-2 --since 10m
}

test_recipes() {
    local token
    token=$(create_token)
    machine proxy 10.99.0.3
    check "the proxy starts" start_proxy
    prepare_cloud_init web-1
    machine web-1 10.99.0.11
    check "cloud-init joins a host" until_true 120 nodes_are web-1
    machine web-2 10.99.0.12
    check "Ansible joins a host through port 443" ansible_joins_through_the_proxy
}

for scenario in "$@"; do
    case $scenario in
        single | standby | shared | recipes) ;;
        *) echo "fleet.sh: unknown scenario '$scenario'; use single, standby, shared or recipes" >&2; exit 2 ;;
    esac
done

base=${BASE:-$work/base}
[[ -d $base ]] || create_base "$needs"
if (($# > 1)); then
    for scenario in "$@"; do BASE=$base "$0" "$scenario" || failed=1; done
    exit "$failed"
fi

prepare_base
seeds=(seed)
machine seed 10.99.0.1
check "the seed starts" start_seed
if [[ $1 == recipes ]]; then test_recipes; else test_lifecycle "$1"; fi
echo "$1: $passed passed, $failed failed"
((failed == 0))
