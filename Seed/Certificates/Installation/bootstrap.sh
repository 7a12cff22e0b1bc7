#!/bin/sh
# Installs or upgrades the ClusterMonitor agent, joins the cluster and waits until the node is up. The seed serves this script.
#
# usage: … | sh -s -- [--name NODE] [--label KEY=VALUE]… [--allow-logs] [--prefix DIR]
#
# The braces prevent the shell from running a partially downloaded script.
{
set -eu
umask 022
export PATH="$PATH:/usr/sbin:/sbin"

# A direct connection has a pin. Through a reverse proxy, the seed is a URL, and signs its responses with the key.
seed='' token='' pin='' key='' id=''
# @VARIABLES@
unit=clustermonitor-agent.service config=/etc/clustermonitor state=/var/lib/clustermonitor
work='' name='' new_paths='' is_new_user=false has_joined=false should_roll_back=false should_restart=false should_restore=false
requested_prefix='' new_prefix='' progress=''

fail() {
    end_progress
    printf 'clustermonitor: %s\n' "$*" >&2
    exit 1
}

# show_progress TEXT: a terminal shows one line that is updated. Elsewhere, a change of the part in parentheses prints no new line.
show_progress() {
    if [ -t 1 ]; then
        # A wrapped line could not be overwritten, so wrapping is turned off while the text is written.
        printf '\r\033[?7l%s\033[K\033[?7h' "$1"
    elif [ "${1% (*}" != "${progress% (*}" ]; then
        echo "$1"
    fi
    progress=$1
}

end_progress() {
    if [ -t 1 ] && [ -n "$progress" ]; then echo; fi
    progress=''
}

# request PATH [OPTION…]: the pinned public key authenticates the seed. --insecure disables only the CA and host name checks.
request() {
    route=$1
    shift
    if [ -n "$pin" ]; then
        set -- "$@" --noproxy '*' --insecure --pinnedpubkey "$pin" "https://$seed/install/$token$route"
    else
        set -- "$@" "$seed/install/$id$route"
    fi
    curl --disable --silent --show-error --globoff --connect-timeout 20 --speed-time 60 "$@"
}

# verify RESPONSE: prints the text of an authentic response.
verify() {
    if [ -n "$pin" ]; then
        printf '%s\n' "$1"
    elif [ "$(printf %s "${1#* }$key" | sha256sum | cut -c-64)" = "${1%% *}" ]; then
        printf '%s\n' "${1#* }"
    else
        fail "a response from $seed was not signed by the seed; check that the proxy does not change or cache it"
    fi
}

# Quotes the values of NAME=VALUE lines in a way that both the shell and systemd understand.
quote_values() { sed 's/["$`\\]/\\&/g; s/=\(.*\)/="\1"/'; }

# quote_values works on single lines.
check_environment() {
    for variable in https_proxy HTTPS_PROXY all_proxy ALL_PROXY no_proxy NO_PROXY CURL_CA_BUNDLE SSL_CERT_FILE SSL_CERT_DIR; do
        [ "$(printenv "$variable" | wc -l)" -le 1 ] || fail "$variable contains a line break; remove it and run this command again"
    done
}

print_proxy_settings() {
    proxy=${https_proxy:-${HTTPS_PROXY:-${all_proxy:-${ALL_PROXY-}}}}
    if [ -n "$proxy" ] && [ -z "$pin" ]; then
        printf '%s\n' "HTTPS_PROXY=$proxy" "NO_PROXY=${no_proxy:-${NO_PROXY-}}" | quote_values
    fi
}

# The URL of a proxy can contain a password.
save_proxy_settings() {
    settings=$(print_proxy_settings)
    if [ -z "$settings" ]; then
        if [ -z "$pin" ] && grep -qsi '^HTTPS_PROXY=' "$config/agent.env"; then echo "Using the proxy settings in $config/agent.env"; fi
        return 0
    fi
    touch "$config/agent.env"
    chmod 600 "$config/agent.env"
    sed -i -E '/^(HTTPS_PROXY|NO_PROXY)=/Id' "$config/agent.env"
    if [ -n "$(tail -c 1 "$config/agent.env")" ]; then echo >>"$config/agent.env"; fi
    printf '%s\n' "$settings" >>"$config/agent.env"
    echo "Saved the proxy settings in $config/agent.env"
}

# download PATH FILE SECONDS: retries while the seed responds with 503, and returns 1 if the time is up.
download() {
    deadline=$(($(date +%s) + $3))
    while [ "$(date +%s)" -lt "$deadline" ]; do
        result=$(request "$1" --output "$2" --write-out '%{http_code} %{content_type}') || result=interrupted
        case $result in
            200*)
                end_progress
                return 0
                ;;
            interrupted) message="the download from $seed was interrupted; check the connection and run this command again" ;;
            *text/plain*) message=$(cat "$2") ;;
            *) message="the proxy responded with status ${result%% *}; check that it can reach the seed" ;;
        esac
        case $result in
            503*) ;;
            interrupted | 502* | 504*)
                # The token may be used up after the join, so the command could not be repeated.
                $has_joined || fail "$message"
                message="Waiting for $seed"
                ;;
            *) fail "$message" ;;
        esac
        show_progress "$message"
        sleep 1
    done
    end_progress
    return 1
}

parse_options() {
    while [ $# -gt 0 ]; do
        case $1 in
            --name | --label | --prefix)
                [ $# -gt 1 ] || fail "$1 requires a value"
                if [ "$1" = --name ]; then name=$2; fi
                if [ "$1" = --prefix ]; then requested_prefix=$(realpath --canonicalize-missing --no-symlinks -- "$2"); fi
                shift
                ;;
            --allow-logs) ;;
            *) fail "unknown option $1; expected --name NODE, --label KEY=VALUE, --allow-logs or --prefix DIR" ;;
        esac
        shift
    done
}

check_platform() {
    case $(uname -sm) in
        'Linux x86_64') architecture=amd64 ;;
        'Linux aarch64') architecture=arm64 ;;
        *) fail "this command requires Linux on amd64 or arm64, not $(uname -sm); monitor this host with a check or a scrape target" ;;
    esac
    # Only x86 processors have a line with flags.
    if grep -qs '^flags' /proc/cpuinfo && ! grep -qw sse4_2 /proc/cpuinfo; then
        fail 'the agent requires an x86-64-v2 processor (SSE4.2); in a virtual machine, select a newer CPU type'
    fi
    getconf GNU_LIBC_VERSION >/dev/null 2>&1 ||
        fail 'the agent requires glibc and does not support musl; use a container (see "Containers" in docs/reference/installation.md)'
    [ "$(getconf LONG_BIT)" = 64 ] ||
        fail 'the agent requires a 64-bit system, but only the kernel of this host is 64-bit; monitor it with a check or a scrape target'
    [ -d /run/systemd/system ] ||
        fail 'systemd is not running; install the agent manually (see "Other Linux distributions" in docs/reference/installation.md)'
    for tool in bash tar gzip sha256sum find flock setsid chroot useradd; do
        command -v "$tool" >/dev/null || fail "$tool is not installed; install it and run this command again"
    done
}

run_with_sudo() {
    if ! command -v sudo >/dev/null || ! sudo true; then
        fail 'root privileges are required; run this command as root or, if sudo needs a password, in a terminal (ssh -t)'
    fi
    response=$(request '')
    script=$(verify "$response")
    # sudo clears the environment.
    exports=$({
        print_proxy_settings
        for variable in CURL_CA_BUNDLE SSL_CERT_FILE SSL_CERT_DIR; do
            printenv "$variable" | sed "s/^/$variable=/" | quote_values
        done
    } | sed 's/^/export /')
    credentials=$(printf '%s\n' "u=$seed" "t=$token" "k=$key" | quote_values)
    printf '%s\n' "$exports" "$credentials" "$script" | sudo sh -s -- "$@"
}

# require_space DIRECTORY MIB
require_space() {
    directory=$1
    while [ ! -d "$directory" ]; do directory=$(dirname "$directory"); done
    available=$(($(stat --file-system --format '%a * %S' "$directory") / 1048576))
    [ "$available" -ge "$2" ] || fail "$directory has $available MiB free, but needs $2 MiB; free up disk space and run this command again"
}

select_prefix() {
    prefix=$(systemctl cat "$unit" 2>/dev/null | sed -n 's|^ExecStart=\(/.*\)/lib/clustermonitor/NodeAgent/.*|\1|p' | tail -n 1)
    if [ -n "$prefix" ] && [ "${requested_prefix:-$prefix}" != "$prefix" ]; then
        fail "the agent is installed in $prefix; omit --prefix, or first run: $prefix/bin/clustermonitor agent uninstall"
    fi
    prefix=${prefix:-${requested_prefix:-/usr/local}}
}

# /tmp is avoided because it is often mounted noexec.
create_work_directory() {
    advice='to install elsewhere, end the command with: | sh -s -- --prefix /opt/clustermonitor'
    [ -e "$prefix" ] || new_prefix=$prefix
    if ! mkdir -p "$prefix" || ! work=$(mktemp -d "$prefix/clustermonitor-install.XXXXXX"); then
        fail "cannot write to $prefix; $advice"
    fi
    # The space is for the archive, its contents and the installed copy.
    require_space "$prefix" 200
    install -m 755 /dev/null "$work/probe"
    "$work/probe" 2>/dev/null || fail "cannot run programs in $prefix, which is probably mounted noexec; $advice"
}

# as_agent COMMAND…: the agent's account can replace any file in $state with a symbolic link, so root never accesses these files.
# The command gets neither the terminal nor the lock. Unlike runuser, chroot accepts an ID that has no account.
as_agent() { setsid chroot --userspec="$(stat --dereference --format %u:%g "$state")" / "$@" 2>/dev/null 9>&-; }

# read_agent_file NODE FILE
read_agent_file() { as_agent head -c 1M "$state/agents/$1/$2"; }

# A cloned host also has the directory of its original, which is older.
find_joined_name() {
    [ -d "$state" ] || return 0
    as_agent find "$state/agents" -mindepth 2 -maxdepth 2 -name joined -printf '%T@ %h\n' | sort -n | sed -n '$s|.*/||p'
}

download_agent() {
    download "/agents/$architecture/sha256" "$work/checksum" 1900 || fail 'timed out waiting for the agent build; see the seed log'
    checksum=$(verify "$(cat "$work/checksum")")
    echo "Downloading the agent from $seed"
    download "/agents/$architecture" "$work/agent.tar.gz" 1800 || fail 'the seed is busy with other downloads; try again later'
    [ "$(sha256sum <"$work/agent.tar.gz")" = "$checksum" ] ||
        fail 'the download does not match its checksum; run this command again, and reinstall the seed if the error persists'
    tar -xzf "$work/agent.tar.gz" -C "$work" --no-same-owner || fail "cannot extract the agent to $work; check the free disk space"
    version=$("$work/programs/NodeAgent/NodeAgent" --version) ||
        fail 'the agent does not run on this host; it requires glibc 2.27 or later, libstdc++ and OpenSSL'
}

install_agent() {
    if [ ! -d "$prefix/lib/clustermonitor/NodeAgent" ]; then
        for path in "$config" "$config/agent.conf" "$state"; do
            [ -e "$path" ] || new_paths="$new_paths $path"
        done
        getent passwd clustermonitor >/dev/null || is_new_user=true
        should_roll_back=true
    fi
    echo "Installing $version in $prefix"
    bash "$work/packaging/install.sh" --only agent --prefix "$prefix" >/dev/null ||
        fail 'the installation failed; fix the error above and run this command again'
    case $prefix in /usr | /usr/local) ;; *) echo "The command on this host is $prefix/bin/clustermonitor" ;; esac
}

# If the host has a valid certificate, the agent keeps it and does not use the token.
join_cluster() {
    # The join command has no --prefix option.
    previous=''
    for argument; do
        shift
        if [ "$argument" != --prefix ] && [ "$previous" != --prefix ]; then set -- "$@" "$argument"; fi
        previous=$argument
    done
    if [ -n "$joined_name" ]; then
        # The equals sign keeps a saved value from being parsed as an option.
        if [ -z "$name" ]; then set -- --name="$joined_name" "$@"; fi
        # The join command replaces the saved labels.
        while read -r keyword label; do
            case " $*" in *" --label ${label%%=*}="*) continue ;; esac
            if [ "$keyword" = label ]; then set -- --label="$label" "$@"; fi
        done <"$work/previous/joined"
    fi
    echo 'Joining the cluster'
    if ! output=$("$prefix/lib/clustermonitor/NodeAgent/cli/clustermonitor" agent join "$seed" --token "$token" \
        --data "$state" --config "$config/agent.conf" --no-run "$@" 2>&1); then
        printf '%s\n' "$output" >&2
        fail 'failed to join; to pass an option, end the command with: | sh -s -- --name NODE'
    fi
    # A joined agent tolerates a failed join, such as one with a revoked certificate, but it would not come up.
    case $output in
        *'keeping the existing certificate: '*) fail "$(printf '%s\n' "$output" | sed -n 's/.*keeping the existing certificate: //p')" ;;
    esac
    should_roll_back=false has_joined=true
    if [ -n "$joined_name" ] && has_changed ca.crt; then
        echo "This host has left its previous cluster at $(sed -n 's/^seed //p' "$work/previous/joined" | head -n 1)"
    fi
}

# has_changed FILE: compares a file of the joined agent with its backup.
has_changed() {
    [ -s "$work/previous/$1" ] && [ "$(sha256sum <"$work/previous/$1")" != "$(read_agent_file "$joined_name" "$1" | sha256sum)" ]
}

# The join command saves the new address even if it does not work.
back_up_address() {
    mkdir -m 700 "$work/previous"
    touch "$work/previous/joined"
    for file in joined agent.pfx ca.crt; do
        if as_agent test -e "$state/agents/$joined_name/$file" >/dev/null; then
            read_agent_file "$joined_name" "$file" >"$work/previous/$file" ||
                fail "the owner of $state cannot read agents/$joined_name/$file; correct or delete the file, and run this command again"
        fi
    done
    [ ! -e "$config/agent.env" ] || cp -p "$config/agent.env" "$work/previous/"
    should_restore=true
}

# shellcheck disable=SC2329 # Called by the EXIT trap.
restore_address() {
    # A new certificate may belong to another cluster.
    if has_changed agent.pfx; then return 0; fi
    systemctl stop "$unit"
    if ! as_agent dd of="$state/agents/$joined_name/joined" <"$work/previous/joined" >/dev/null; then
        echo "Cannot restore the previous seed address in $state/agents/$joined_name/joined" >&2
        return
    fi
    if [ -e "$work/previous/agent.env" ]; then cp -p "$work/previous/agent.env" "$config/"; else rm -f "$config/agent.env"; fi
    echo 'The node keeps its previous seed address' >&2
}

wait_until_up() {
    name=$(find_joined_name)
    if ! download "/nodes/$(read_agent_file "$name" node-id)" "$work/state" 60; then
        journalctl --unit "$unit" --lines 5 --no-pager --output cat >&2
        fail "the agent is installed, but the seed does not report $name as up; see: journalctl -u $unit"
    fi
    should_restore=false
    # The node may have been renamed on the seed.
    current_name=$(sed -n 's/^up \([A-Za-z0-9._-]*\)$/\1/p' "$work/state")
    echo "Node ${current_name:-$name} is up"
}

# shellcheck disable=SC2329 # Called by the EXIT trap.
clean_up() {
    set +e
    if $should_roll_back; then
        bash "$work/packaging/install.sh" --uninstall --only agent --prefix "$prefix" >/dev/null
        for path in $new_paths; do rm -rf "$path"; done
        if $is_new_user; then userdel clustermonitor; fi
    fi
    if $should_restore; then restore_address; fi
    if $should_restart; then systemctl start "$unit"; fi
    if [ -n "$work" ]; then rm -rf "$work"; fi
    if [ -d "$new_prefix" ]; then rmdir --ignore-fail-on-non-empty "$new_prefix"; fi
}

main() {
    parse_options "$@"
    check_platform
    check_environment
    if [ "$(id -u)" != 0 ]; then
        run_with_sudo "$@"
        return
    fi

    exec 9>/run/clustermonitor-install.lock
    flock --nonblock 9 || fail 'another installation is in progress on this host; wait for it to finish'
    joined_name=$(find_joined_name)
    if [ -n "$joined_name" ] && [ "${name:-$joined_name}" != "$joined_name" ]; then
        fail "this host has already joined as $joined_name; omit --name, or see \"Rename a node\" in docs/nodes.md"
    fi
    if [ -z "$name$joined_name" ] && systemctl --quiet is-active clustermonitor-seed.service &&
        as_agent test -d "$state/agents/$(uname -n)" >/dev/null; then
        fail 'this host runs a seed, which already monitors it'
    fi
    require_space "$config" 1
    require_space "$state" 1
    trap clean_up EXIT
    trap 'exit 1' HUP INT TERM PIPE

    if dpkg-query --search /usr/lib/clustermonitor/NodeAgent/NodeAgent >/dev/null 2>&1; then
        echo 'Keeping the installed clustermonitor-agent package; use apt to upgrade it'
        prefix=/usr is_packaged=true
        work=$(mktemp -d)
    else
        is_packaged=false
        select_prefix
        create_work_directory
        download_agent
    fi

    # A lost SSH connection must not interrupt the installation, or discard a certificate for which the token was used.
    trap '' HUP INT
    if systemctl --quiet is-active "$unit"; then
        should_restart=true
        systemctl stop "$unit"
    fi
    if ! $is_packaged; then install_agent; fi
    if [ -n "$joined_name" ]; then back_up_address; fi
    join_cluster "$@"
    save_proxy_settings
    systemctl --quiet enable --now "$unit" || fail "the agent has joined, but its service failed to start; see: journalctl -u $unit"
    trap 'exit 1' HUP INT
    wait_until_up
}

main "$@" </dev/null
exit
}
