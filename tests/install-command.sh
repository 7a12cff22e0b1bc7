#!/usr/bin/env bash
# Runs the install command of `clustermonitor node add` on booted containers.
#
# usage: tests/install-command.sh [packages|clone]    the origin of the seed; default: packages
#
#   PACKAGES  the output directory of packaging/build.sh                                    default: artifacts/packages
#   BASE      an unpacked Debian 12 with the packages in `needs`, or / for this system      default: a new one
#
# Requires root, mmdebstrap, systemd-container and iproute2. With BASE=/, mmdebstrap is not needed and the remote scenarios are omitted.
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
# shellcheck source=bench/help.sh
source "$here/bench/help.sh"
packages=${PACKAGES:-$here/artifacts/packages}
needs=systemd-sysv,dbus,libssl3,libstdc++6,passwd,curl,sudo,openssh-server,cloud-init,nginx-light,tinyproxy-bin,openssl,ca-certificates,fish
origin=${1:-packages}
state=/var/lib/clustermonitor
archive=/usr/lib/clustermonitor/Seed/agents/agent-$(dpkg --print-architecture).tar.gz
[[ $origin == @(packages|clone) ]] || { echo "install-command.sh: unknown origin '$origin'; use packages or clone" >&2; exit 2; }
mkdir -p "$packages"
# shellcheck source=tests/machines.sh
source "$here/tests/machines.sh"
# shellcheck source=tests/seed-host.sh
source "$here/tests/seed-host.sh"

# is_refused TEXT SCRIPT: the script fails with the text and leaves nothing on the host. Its mounts are discarded.
is_refused() {
    prints "$1" not on host unshare --mount sh -c "$2"
    not on host getent passwd clustermonitor
    [[ -z $(on host find /usr/local /etc /var/lib -maxdepth 3 -name '*clustermonitor*' | tee /dev/stderr) ]]
}

# is_refused_with_stub TEXT PROGRAM SCRIPT: runs the install command with a script in place of the program.
is_refused_with_stub() {
    printf '#!/bin/sh\n%s\n' "$3" >"$work/stub"
    install -D "$work/stub" "$work/host/root/opt/$2-stub/$2"
    is_refused "$1" "PATH=/opt/$2-stub:\$PATH; $line"
}

refuses_unsupported_hosts() {
    is_refused 'root privileges are required' "setsid -w setpriv --reuid 65534 --regid 65534 --clear-groups sh -c '$line'"
    is_refused 'systemd is not running' "mount -t tmpfs tmpfs /run; $line"
    is_refused 'free up disk space' "mount -t tmpfs -o size=20m tmpfs /usr/local; $line"
    is_refused_with_stub 'not Linux riscv64' uname 'echo Linux riscv64'
    is_refused 'cannot write to /usr/local; to install elsewhere' "mount -t tmpfs -o ro tmpfs /usr/local; $line"
    is_refused 'mounted noexec; to install elsewhere' "mount -t tmpfs -o noexec,size=1g tmpfs /usr/local; $line"
    echo 'flags : fpu sse sse2 pni cx16' >"$work/host/root/opt/cpuinfo"
    is_refused 'requires an x86-64-v2 processor' "mount --bind /opt/cpuinfo /proc/cpuinfo; $line"
    is_refused_with_stub 'musl' getconf 'exit 1'
    is_refused_with_stub 'requires a 64-bit system' getconf 'echo 32'
}

refuses_interrupted_downloads() {
    is_refused 'Syntax error' "${line% sh} head -c -5 | sh"
    is_refused_with_stub 'was interrupted' curl \
        'case $* in *agent.tar.gz*) set -- --limit-rate 100k --max-time 1 "$@" ;; esac; exec /usr/bin/curl "$@"'
}

refuses_changed_download() {
    on seed truncate --size +1 "$archive"
    is_refused 'does not match its checksum' "$line"
    on seed truncate --size -1 "$archive"
}

# shellcheck disable=SC2001 # Parameter expansion has no equivalent of this pattern.
refuses_other_key() { is_refused 'pinned public key' "$(sed 's|sha256//......|sha256//AAAAAA|' <<<"$line")"; }

installs() {
    prints 'Node web-1 is up' on host env https_proxy=http://10.99.0.1:9 sh -c "$line -s -- --name web-1 --label rack=r1 --allow-logs"
    is_up web-1
}

reports_status() {
    local code=0
    on host clustermonitor agent status | tee "$work/output" || code=$?
    # A collector may fail in a container.
    [[ $code == @(0|3) ]]
    grep '^web-1: connected' "$work/output"
    grep 'Seed: .*(10.99.0.1:4053), connected since' "$work/output"
    prints 'use sudo' not on host runuser -u nobody -- env -C / clustermonitor agent status
    prints '  agent ' on host clustermonitor --help
    not grep -E '^  (node|dashboard) ' "$work/output"
}

read_identity() { on host cat $state/agents/web-1/{node-id,agent.pfx,joined} /etc/clustermonitor/agent.conf | sha256sum; }

upgrades() {
    local identity
    identity=$(read_identity)
    on host touch /usr/local/lib/clustermonitor/NodeAgent/obsolete
    prints 'usage limit' not on host sh -c "$line"
    grep 'already running and was not changed' "$work/output"
    prints 'Node web-1 is up' on host sh -c "$fleet_line"
    not grep 'previous cluster' "$work/output"
    on host test ! -e /usr/local/lib/clustermonitor/NodeAgent/obsolete
    [[ $(read_identity) == "$identity" ]]
}

# The agent's account replaces its settings with a link to a root-owned file, and saves a label that looks like an option.
ignores_links_of_the_agent() {
    local directory=$state/agents/web-1
    on host sh -c "printf 'label stolen=yes\n' >/root/secret; cp -a $directory /root/agent"
    on host runuser -u clustermonitor -- ln -sf /root/secret $directory/joined
    prints 'Node web-1 is up' on host sh -c "$fleet_line"
    not on host grep -r stolen $state
    [[ $(on host cat /root/secret) == 'label stolen=yes' ]]
    on host runuser -u clustermonitor -- tee -a $directory/joined <<<'label --help'
    prints 'invalid' not on host sh -c "$fleet_line"
    on host cp -a /root/agent/joined $directory/
    on host systemctl restart clustermonitor-agent
    until_true 60 is_up web-1
}

rejoins_after_revocation() {
    cli cert revoke web-1
    prints 'failed to join via seed' not on host sh -c "$fleet_line"
    prints 'Node web-1 is up' on host sh -c "$(cli node add --install --address 10.99.0.1)"
}

other_cli() { on seed env MONITOR_CONFIG= MONITOR_SEED_WEB_ENABLED=off clustermonitor "$@" --data /root/other; }

moves_to_another_cluster() {
    other_cli seed run --headless --no-agent --port 4054 >"$work/other.log" 2>&1 &
    until_true 120 grep 'Listening on' "$work/other.log"
    until_true 60 other_cli node add --address 10.99.0.1
    prints 'has left its previous cluster at 10.99.0.1:4053' on host sh -c "$(other_cli node add --install)"
    not is_up web-1
    other_cli seed stop
}

uninstalls() {
    on host clustermonitor agent uninstall
    not on host systemctl is-active clustermonitor-agent
    [[ -z $(on host find /usr/local /etc/systemd -maxdepth 3 -name '*clustermonitor*') ]]
    on host test -e $state/agents/web-1/agent.pfx
}

purges_from_another_prefix() {
    local command
    cli cert revoke web-1
    command=$(cli node add --install --address 10.99.0.1)
    prints 'Node web-1 is up' on host sh -c "$command -s -- --prefix /opt/clustermonitor/ --label rack=r2"
    prints 'installed in /opt/clustermonitor; omit --prefix' not on host sh -c "$fleet_line -s -- --prefix /opt/other"
    on host /opt/clustermonitor/bin/clustermonitor agent uninstall --purge
    is_purged host
}

keeps_package() {
    on web-2 dpkg --no-triggers -i "/packages/$(package agent)"
    local token
    token=$(grep -oE 'cm1\.\S+' <<<"$fleet_line")
    prints 'no space left' not on web-2 unshare --mount sh -c \
        "mount -t tmpfs -o size=8k tmpfs /mnt; clustermonitor agent join 10.99.0.1 --token $token --data /mnt --no-run"
    not prints web-2 cli cert list
    prints 'Node web-2 is up' on web-2 sh -c "$fleet_line"
    on web-2 test ! -e /usr/local/lib/clustermonitor
    prints 'apt purge clustermonitor-agent' not on web-2 clustermonitor agent uninstall --purge
}

waits_for_the_seed() {
    local installer
    ip -n "$id-host" route add unreachable 10.99.0.1
    on host sh -c "$fleet_line" >"$work/waiting" 2>&1 &
    installer=$!
    until_true 60 grep Retrying "$work/waiting"
    ip -n "$id-host" route delete unreachable 10.99.0.1
    wait "$installer"
    grep 'Node web-1 is up' "$work/waiting"
}

installs_over_ssh() {
    add_sudo_user web-3
    on web-3 usermod --shell /usr/bin/fish ann
    on host ssh-keygen -q -t ed25519 -N '' -f key
    on host cat key.pub | on web-3 install -D /dev/stdin /home/ann/.ssh/authorized_keys
    prints 'Node web-3 is up' on host ssh -n -i key -o StrictHostKeyChecking=accept-new ann@10.99.0.13 "$fleet_line"
}

rolls_back_service() {
    local overrides=/run/systemd/system/clustermonitor-seed.service.d
    on seed install -D -m 644 /dev/stdin $overrides/fail.conf <<<$'[Service]\nExecStartPre=/bin/false'
    prints 'the service was not installed' not cli seed install
    on seed rm -r $overrides
    [[ -z $(on seed find /usr/local /etc /var/lib -path '*clustermonitor*' -not -type d | tee /dev/stderr) ]]
    start_seed_from_clone
    until_true 90 is_up web-1
}

becomes_service() {
    cli seed install
    on seed test ! -e /home/ann/clone/data
    origin=packages until_true 90 is_up web-1
}

watches_without_root() {
    on seed useradd --create-home --groups clustermonitor bob
    prints web-1 on seed runuser -u bob -- env -C / clustermonitor dashboard frame
    prints sudo not on seed runuser -u bob -- env -C / clustermonitor seed stop
}

# Only the helper can read the directory. The group is for people who watch the dashboard, so it has no access to the socket.
scans_as_root() {
    on seed sh -c 'mkdir -m 700 /root/private; head -c 1M /dev/urandom >/root/private/dump'
    prints 'largest: /root/private/dump' cli node disk seed /root/private
    [[ $(on seed stat --format '%U %a' /run/clustermonitor-helper) == 'clustermonitor 600' ]]
}

stops_service() {
    prints 'Stopped the seed' cli seed stop
    [[ $(on seed systemctl is-active clustermonitor-seed) == inactive ]]
}

# nginx runs on the seed host, where every agent appears to be local. Its old workers close their connections soon after a reload.
start_reverse_proxy() {
    on seed openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=proxy -keyout /etc/proxy.key \
        -out /etc/proxy.pem -addext subjectAltName=IP:10.99.0.1,DNS:monitor.example
    on seed tee /etc/proxy.conf <<EOF
pid /run/proxy.pid;
worker_shutdown_timeout 1s;
events {}
http { server {
  listen 443 ssl http2; ssl_certificate /etc/proxy.pem; ssl_certificate_key /etc/proxy.key;
  access_log /var/log/proxy.log;
  location /changed/ { proxy_pass http://127.0.0.1:4080/; sub_filter_types *; sub_filter 'umask 022' 'umask 000'; }
  location /plain/ { proxy_pass http://127.0.0.1:4080/; }
  $(sed -n '/^location /,/^}/p' "$here/docs/web.md")
} }
EOF
    cli config set settings web 'address = "https://10.99.0.1/monitor/"'
    on seed systemd-run --service-type=forking nginx -c /etc/proxy.conf
}

# allow_only MACHINE PORT: makes the port the only route to the seed host, and installs the certificate of the proxy.
allow_only() {
    ip -n "$id-$1" rule add priority 1 ipproto tcp dport "$2" table main
    ip -n "$id-$1" rule add priority 2 ipproto tcp prohibit
    not on "$1" bash -c ': </dev/tcp/10.99.0.1/4053'
    on seed cat /etc/proxy.pem | on "$1" tee -a /etc/ssl/certs/ca-certificates.crt
}

installs_through_reverse_proxy() {
    local command
    command=$(cli node add --install --address https://10.99.0.1/monitor/)
    allow_only web-5 443
    prints 'Cannot verify the installer' not on web-5 sh -c "${command/\/monitor/\/changed}"
    prints 'forward the Upgrade' not on web-5 sh -c "${command/\/monitor/\/plain}"
    prints 'Node web-5 is up' on web-5 sh -c "$command"
    prints 'usage limit' not on web-5 sh -c "$command"
    prints /install/ on seed cat /var/log/proxy.log
    not grep -F cm1. "$work/output"
}

keeps_working_address() {
    local command
    command=$(cli node add --install --address https://10.99.0.1/monitor/)
    prints 'keeps its previous seed address' not on web-5 sh -c "${command/\/monitor/\/plain}"
    until_true 60 is_up web-5
}

count_connections() { on web-5 journalctl --unit clustermonitor-agent --boot | grep -c 'Connected to'; }

has_reconnected() { (($(count_connections) > $1)); }

survives_reload() {
    local connections
    connections=$(count_connections)
    on seed nginx -c /etc/proxy.conf -s reload
    until_true 60 has_reconnected "$connections"
    until_true 60 is_up web-5
    cli event list --json | grep web-5 | prints '"to":"up"' cat
    not grep '"to":"unreachable".*proxy' "$work/output"
}

# The host cannot resolve the name of the seed, and sudo clears its environment.
installs_through_forward_proxy() {
    local command
    command=$(cli node add --install --fleet --address https://monitor.example/monitor 2>/dev/null)
    on seed tee -a /etc/hosts <<<'127.0.0.1 monitor.example'
    on seed tee /etc/forward.conf <<<$'Port 3128\nConnectPort 443\nBasicAuth agent secret'
    on seed systemd-run tinyproxy -d -c /etc/forward.conf
    allow_only web-6 3128
    add_sudo_user web-6
    prints 'Node web-6 is up' on web-6 runuser -u ann -- env -C / HTTPS_PROXY=http://agent:secret@10.99.0.1:3128 sh -c "$command"
}

boot_with_cloud_init() {
    local root=$work/web-4/upper
    mkdir -p "$root/var/lib/cloud/seed/nocloud" "$root/etc/cloud/cloud.cfg.d"
    printf 'datasource_list: [NoCloud]\nnetwork: {config: disabled}\n' >"$root/etc/cloud/cloud.cfg.d/99-test.cfg"
    echo 'instance-id: web-4' >"$root/var/lib/cloud/seed/nocloud/meta-data"
    printf '#cloud-config\nruncmd:\n  - %s\n' "$fleet_line" >"$root/var/lib/cloud/seed/nocloud/user-data"
    mknod "$root/etc/cloud/cloud-init.disabled" c 0 0
    machine web-4 10.99.0.14
}

use_base "$needs"
start_seed_host
expired_line=$(cli node add --install --for 1s)
line=$(cli node add --install --name 'web-*')
fleet_line=$(cli node add --install --fleet --name 'web-*' 2>/dev/null)

# The failed attempts and the installation share one single-use token.
machine host 10.99.0.11
check 'unsupported hosts get an explanation' refuses_unsupported_hosts
check 'a seed with another key is refused' refuses_other_key
check 'an interrupted download installs nothing' refuses_interrupted_downloads
check 'an expired token is refused' is_refused 'expired at' "$expired_line"
check 'a rejected join is rolled back' is_refused 'does not match the pattern' "$line"
check 'the name of the seed host is refused' is_refused 'in use by the seed host' "$line -s -- --name seed"
if [[ $origin == packages ]]; then check 'a changed download is refused' refuses_changed_download; fi
check 'the command installs the agent and joins' installs
check 'the host reports its status, and lists only its own commands' reports_status
check 'an upgrade keeps the identity and config' upgrades
check 'an upgrade does not follow the links of the agent' ignores_links_of_the_agent
check 'a fleet command waits for an unreachable seed' waits_for_the_seed
stop_machine host RTMIN+4
check 'the node goes offline with its host' until_true 60 not is_up web-1
boot host
check 'the node is up after a reboot' until_true 90 is_up web-1
if [[ $origin == packages ]]; then
    machine web-2 10.99.0.12
    check 'an installed package is kept, and a full disk does not use up the name' keeps_package
else
    check 'a service that fails to start is rolled back' rolls_back_service
    check 'the seed becomes a service and keeps its nodes' becomes_service
    origin=packages
    stop_machine seed RTMIN+4
    boot seed
    check 'the service starts at boot without .NET' until_true 120 is_up web-1
fi
check 'the seed host has the helper' scans_as_root
check 'a member of the group can watch, but needs sudo to stop the seed' watches_without_root
check 'a reverse proxy starts' start_reverse_proxy
machine web-5 10.99.0.15
check 'the command works through the reverse proxy, which cannot change it' installs_through_reverse_proxy
check 'the node survives a reload of the proxy' survives_reload
check 'an upgrade through a proxy without WebSockets keeps the address' keeps_working_address
stop_machine web-5 RTMIN+4
check 'the node behind the proxy goes offline with its host' until_true 60 not is_up web-5
boot web-5
check 'the node behind the proxy is up after a reboot' until_true 90 is_up web-5
if [[ ${BASE-} != / ]]; then
    machine web-6 10.99.0.16
    check 'the command works with HTTPS_PROXY' installs_through_forward_proxy
    machine web-3 10.99.0.13
    check 'the command works over SSH with fish and sudo' installs_over_ssh
    boot_with_cloud_init
    check 'the command works in cloud-init' until_true 120 is_up web-4
fi
check 'a revoked host needs a new token' rejoins_after_revocation
check 'the command of another cluster moves the host and says so' moves_to_another_cluster
check 'the agent is uninstalled' uninstalls
check 'an agent in another prefix is installed and purged' purges_from_another_prefix
check 'seed stop stops the service' stops_service
echo "$passed passed, $failed failed"
((failed == 0))
