# shellcheck shell=bash
# Runs a seed on the machine `seed` at 10.99.0.1. The caller sets $here and $origin, which is packages or clone, and sources machines.sh.
: "${here:?}" "${origin:?}" "${work:?}"

start_seed_host() {
    if [[ $origin == clone ]]; then
        boot_with_clone
        check 'the seed is built and starts' start_seed_from_clone
    else
        machine seed 10.99.0.1
        check 'the seed starts' start_packaged_seed
    fi
    ((${failed:?} == 0))
}

start_packaged_seed() {
    on seed dpkg --no-triggers -i "/packages/$(package seed)"
    until_true 120 cli node add --address 10.99.0.1
}

# The private network cannot reach NuGet, so the seed host gets the SDK and the package cache of this machine.
boot_with_clone() {
    local sdk cache mounts=("${mounts[@]}")
    dotnet restore "$here/Seed" --use-current-runtime -p:SelfContained=true -p:PublishReadyToRun=true --artifacts-path "$work/restore" -v q
    sdk=$(dirname "$(realpath "$(command -v dotnet)")")
    cache=$(dotnet nuget locals global-packages --list | cut -d ' ' -f 2-)
    mounts+=("--bind-ro=$sdk:/opt/dotnet" "--bind-ro=$cache:/opt/nuget")
    machine seed 10.99.0.1
    on seed ln -sf /opt/dotnet/dotnet /usr/bin/dotnet
    add_sudo_user seed
    git clone --quiet "$here" "$work/seed/root/home/ann/clone"
    on seed chown -R ann /home/ann
}

add_sudo_user() {
    on "$1" useradd --create-home ann
    on "$1" tee /etc/sudoers.d/ann <<<'ann ALL=(ALL) NOPASSWD: ALL' >/dev/null
}

start_seed_from_clone() {
    cli --version
    cli seed run --headless >"$work/seed.log" 2>&1 &
    until_true 120 cli node add --address 10.99.0.1
}

cli() {
    if [[ $origin == clone ]]; then
        on seed runuser -u ann -- env -C /home/ann/clone RestoreSources=/opt/nuget DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1 \
            DOTNET_CLI_TELEMETRY_OPTOUT=1 ./clustermonitor "$@"
    else
        on seed clustermonitor "$@"
    fi
}

is_up() { cli node list --json | grep "\"name\":\"$1\"" | grep '"state":"up"'; }

# prints TEXT COMMAND…: the command succeeds, and its output contains the text.
prints() {
    "${@:2}" 2>&1 | tee "$work/output" && grep -qF -- "$1" "$work/output"
}

is_purged() {
    not on "$1" getent passwd clustermonitor
    not on "$1" getent group clustermonitor
    [[ -z $(on "$1" find /opt /usr/local /etc /var/lib -maxdepth 4 -name '*clustermonitor*' | tee /dev/stderr) ]]
    [[ -z $(on "$1" find /run -maxdepth 1 -name 'clustermonitor*' | tee /dev/stderr) ]]
}
