#!/usr/bin/env bash
# Builds the seed, installs it as a service and moves a data directory to it. `clustermonitor seed install` runs this script.
#
# usage: CLUSTERMONITOR_SEED_CONF=TEXT packaging/install-seed.sh DATA
#
# The build runs as the current user, so that the clone contains no files that belong to root.
set -euo pipefail
umask 022

here=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
data=$(realpath "${1:?usage: install-seed.sh DATA}")
settings=${CLUSTERMONITOR_SEED_CONF:?run clustermonitor seed install instead of this script}
unset CLUSTERMONITOR_SEED_CONF
programs=$here/artifacts/install state=/var/lib/clustermonitor config=/etc/clustermonitor/seed.conf unit=clustermonitor-seed

fail() {
    echo "clustermonitor: $*" >&2
    exit 1
}

as_root() {
    if ((EUID == 0)); then "$@"; else sudo "$@"; fi
}

# as_owner DIRECTORY COMMAND…: a service account could redirect root with a symbolic link in its directory.
# The ranges are those of system accounts, dynamic users and nobody.
as_owner() {
    local ids
    ids=$(stat --dereference --format %u:%g "$1")
    if ((${ids%:*} < 1000 || (${ids%:*} >= 61184 && ${ids%:*} <= 65534))) || [[ $1 == "$state" ]]; then
        as_root chroot --userspec="$ids" / "${@:2}"
    else
        as_root "${@:2}"
    fi
}

roll_back() {
    set +e
    as_root journalctl --unit $unit --lines 10 --no-pager --output cat >&2
    as_root bash "$here/packaging/install.sh" --uninstall --only seed >/dev/null
    as_root rm -rf $state $config
    fail "the service was not installed; the data is still in $data, and \`clustermonitor seed run\` starts the seed again"
}

case $(uname -m) in
    x86_64) architecture=amd64 ;;
    aarch64) architecture=arm64 ;;
    *) fail "the service requires amd64 or arm64, not $(uname -m)" ;;
esac
[[ -d /run/systemd/system ]] || fail 'systemd is not running; configure your init system to run: clustermonitor seed run --headless'
for path in $state $config /usr{,/local}/lib/clustermonitor/Seed "$data.moved"; do
    [[ ! -e $path ]] || fail "$path already exists; remove the earlier installation, or move the data with a backup (see docs/backup.md)"
done
as_root true || fail 'root privileges are required; run this command as root or as a user with sudo'

echo 'Building the service, which takes a few minutes. A running seed keeps monitoring in the meantime.'
nice bash "$here/packaging/publish.sh" Seed $architecture "$programs/Seed"
nice bash "$here/packaging/build-agent.sh" $architecture "$programs/Seed/agents"
nice bash "$here/packaging/build-client.sh" $architecture "$programs/Tui"

# sudo may ask for the password again, which must happen before the seed is stopped.
as_root true
trap roll_back EXIT
as_root bash "$here/packaging/install.sh" --only seed --programs "$programs" >/dev/null
as_root tee $config <<<"$settings" >/dev/null
"$programs/Seed/Seed" seed stop --data "$data"
as_owner "$data" tar --create --dereference --directory "$data" . | as_owner $state tar --extract --preserve-permissions --directory $state
as_root chmod 0750 $state
as_root systemctl --quiet enable --now $unit
trap - EXIT

# Two seeds must never run with the same identity.
mv "$data" "$data.moved"
cat <<TEXT
The seed now runs as the $unit service, with its data in $state and its config in $config.
The old data directory is $data.moved. Delete it once you have checked the service.
To open the dashboard: sudo clustermonitor
To let an account watch without sudo: sudo usermod -aG clustermonitor NAME
TEXT
