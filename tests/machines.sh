# shellcheck shell=bash
# Boots Debian systems in containers on a private network, and removes them on exit. The caller sets $packages and $base.

work=$(mktemp -d /tmp/clustermonitor-packages-XXXXXX)
id=${work##*-}
declare -A init=()
machines=() mounts=("--bind-ro=${packages:?}:/packages") building=''
passed=0 failed=0

clean() {
    local m
    if [[ -n $building ]]; then kill -- "-$building" 2>/dev/null || true; fi
    for m in "${machines[@]}"; do
        if [[ -n ${init[$m]:-} ]]; then kill -KILL "${init[$m]}" 2>/dev/null || true; fi
    done
    wait
    for m in "$work"/*/root; do
        if mountpoint -q "$m"; then umount "$m"; fi
    done
    for m in "${machines[@]}" net; do ip netns delete "$id-$m"; done
    if mountpoint -q "$work"; then umount "$work"; fi
    rm -rf --one-file-system "$work"
}
trap clean EXIT

ip netns add "$id-net"
ip -n "$id-net" link add bridge type bridge
ip -n "$id-net" link set bridge up

sources=/etc/apt/sources.list
if [[ -f /etc/apt/sources.list.d/debian.sources ]]; then sources=/etc/apt/sources.list.d/debian.sources; fi

# create_base PACKAGES: installs Debian 12 and the comma-separated packages in $base.
create_base() { mmdebstrap --variant=minbase --include="$1" bookworm "${base:?}" "$sources"; }

# use_base PACKAGES: sets $base to $BASE or to a new system with the packages, without a machine ID and with cloud-init disabled.
use_base() {
    base=${BASE:-$work/base}
    [[ -d $base ]] || create_base "$1"
    if [[ $base == / ]]; then
        # Overlay layers must not overlap. A character device with the number 0/0 hides the services and policies of this system.
        mount -t tmpfs tmpfs "$work"
        local path
        for path in etc/systemd/system etc/init.d etc/fstab usr/sbin/policy-rc.d; do
            mkdir -p "$work/common/${path%/*}"
            mknod "$work/common/$path" c 0 0
        done
    fi
    mkdir -p "$work/common/etc/cloud"
    touch "$work/common/etc/"{machine-id,cloud/cloud-init.disabled}
    base=$work/common:$base
}

# until_true SECONDS COMMAND…: retries the command until it succeeds or the time is up.
until_true() {
    local end=$((SECONDS + $1))
    shift
    until "$@"; do
        ((SECONDS < end)) || return 1
        sleep 0.2
    done
}

# check WHAT COMMAND…: runs the command in a subshell that stops at the first failure.
check() {
    local what=$1 began=$SECONDS code
    shift
    set +e
    (
        set -e
        "$@"
    ) >"$work/said" 2>&1
    code=$?
    set -e
    if ((code == 0)); then
        passed=$((passed + 1))
        echo "ok    $what ($((SECONDS - began)) s)"
    else
        failed=$((failed + 1))
        echo "FAIL  $what ($((SECONDS - began)) s): $*"
        tail -n 40 "$work/said"
    fi
}

not() { if "$@"; then return 1; fi; }

on() {
    local m=$1
    shift
    nsenter --target "${init[$m]}" --all env -i -C /root PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin HOME=/root LANG=C.UTF-8 TERM=xterm "$@"
}

# machine NAME ADDRESS [HOSTNAME]: boots a copy of the base system.
machine() {
    local m=$1 root=$work/$1/root
    mkdir -p "$work/$m"/{root,upper,work}
    mount -t overlay overlay -o "lowerdir=${base:?},upperdir=$work/$m/upper,workdir=$work/$m/work" "$root"
    machines+=("$m")
    echo "${3:-$m}" >"$root/etc/hostname"
    ip netns add "$id-$m"
    ip link add "$id-$m" netns "$id-net" type veth peer name host0 netns "$id-$m"
    ip -n "$id-net" link set "$id-$m" master bridge up
    ip -n "$id-$m" address add "$2/24" dev host0
    ip -n "$id-$m" link set host0 up
    ip -n "$id-$m" link set lo up
    boot "$m"
}

# boot NAME: starts a machine that is not running.
boot() {
    local m=$1 root=$work/$1/root nspawn
    systemd-nspawn --quiet --boot --directory "$root" --machine "$m" --register=no --keep-unit --network-namespace-path="/run/netns/$id-$m" \
        "${mounts[@]}" </dev/null >"$work/$m/console" 2>&1 &
    nspawn=$!
    until_true 30 pgrep -P "$nspawn" -x systemd >/dev/null || { cat "$work/$m/console"; return 1; }
    init[$m]=$(pgrep -P "$nspawn" -x systemd)
    until_true 60 booted "$m" || { cat "$work/$m/console"; return 1; }
}

booted() { [[ $(on "$1" systemctl is-system-running 2>/dev/null) == @(running|degraded) ]]; }

has_stopped() { [[ ! -d /proc/${init[$1]} ]]; }

# stop_machine NAME SIGNAL: systemd shuts down cleanly on RTMIN+4.
stop_machine() {
    kill "-$2" "${init[$1]}"
    until_true 60 has_stopped "$1"
    unset "init[$1]"
}

# package PART: prints the file name of the newest package for this architecture.
package() { (cd "$packages" && printf '%s\n' "clustermonitor-$1"_*_"$(dpkg --print-architecture)".deb | sort -V | tail -n 1); }
