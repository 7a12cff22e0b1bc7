#!/usr/bin/env bash
# Puts published programs under a prefix, with configuration, state folder, commands and systemd units.
#
# usage: packaging/install.sh [--prefix /usr/local] [--root DIR] [--self-contained] [--programs DIR] [--only PART]…
#        packaging/install.sh --uninstall [--prefix /usr/local] [--root DIR] [--only PART]…
#        packaging/install.sh --purge --only agent [--prefix /usr/local] [--root DIR]
#
#   --prefix          where programs live (units and commands name it)          default /usr/local
#   --root            stage into this folder instead of / (nothing outside is touched, no user is made)
#   --programs        take already published programs from DIR/{Seed,NodeAgent,Tui} instead of publishing; an unpacked
#                     archive has them in programs/, and they are taken from there
#   --help-from       programs that run on this machine, in DIR/{Seed,NodeAgent,Tui}, if the others are for another processor
#   --only            seed, agent or tui; may be repeated                       default all three
#   --self-contained  publish programs that need no .NET on the machine; the agent never does
#
# Uninstalling leaves configuration and state, and says where they are. --purge also deletes the agent's key, config and account.
set -euo pipefail

prefix=/usr/local root='' programs='' self=false uninstall=false purge=false help_from='' commands=()
while (($#)); do
    case $1 in
        --prefix) prefix=${2:?--prefix needs a folder}; shift 2 ;;
        --root) root=${2:?--root needs a folder}; shift 2 ;;
        --programs) programs=${2:?--programs needs a folder}; shift 2 ;;
        --help-from) help_from=${2:?--help-from needs a folder}; shift 2 ;;
        --self-contained) self=true; shift ;;
        --only)
            case ${2-} in
                seed) commands+=(seed:Seed) ;;
                agent) commands+=(agent:NodeAgent) ;;
                tui) commands+=(tui:Tui) ;;
                *) echo "install.sh: --only is '${2-}'; it must be seed, agent or tui" >&2; exit 2 ;;
            esac
            shift 2
            ;;
        --native) echo "install.sh: --native has no meaning any more: the agent is installed as always" >&2; shift ;;
        --uninstall) uninstall=true; shift ;;
        --purge) uninstall=true purge=true; shift ;;
        -h | --help) sed -n '2,/^set/{/^set/d;s/^# \{0,1\}//;p}' "$0"; exit 0 ;;
        *) echo "install.sh: unknown option '$1'; see --help" >&2; exit 2 ;;
    esac
done
[[ $prefix == /* ]] || { echo "install.sh: --prefix must be an absolute path, units and commands name it" >&2; exit 2; }
if $purge && [[ ${commands[*]-} != agent:NodeAgent ]]; then
    echo 'install.sh: --purge requires --only agent' >&2
    exit 2
fi
# The prefix is written into shell scripts and unit files, which have different quoting rules.
if [[ $prefix == *[[:space:][:cntrl:]\'\"\\\$\`%\&\|\;]* ]]; then
    echo "install.sh: --prefix must not contain whitespace, quotes or any of \\ \$ \` % & | ;" >&2
    exit 2
fi

here=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
lib=$prefix/lib/clustermonitor bin=$prefix/bin doc=$prefix/share/doc/clustermonitor units=/etc/systemd/system config=/etc/clustermonitor state=/var/lib/clustermonitor
generators=/etc/systemd/system-generators
helper_units=(clustermonitor-helper.socket clustermonitor-helper@.service)
# A staged installation can't run as a service here, so only a real one talks to the system.
real=false; [[ -z $root ]] && real=true
systemd() { if $real && [[ -d /run/systemd/system ]]; then systemctl "$@"; fi; }
((${#commands[@]})) || commands=(seed:Seed agent:NodeAgent tui:Tui)
case $prefix in /usr) other_prefix=/usr/local ;; /usr/local) other_prefix=/usr ;; *) other_prefix=$prefix ;; esac
# fill FILE PART PROGRAM: a file of this folder with its places filled in.
fill() {
    sed -e "s|@PREFIX@|$prefix|g" -e "s|@OTHER_PREFIX@|$other_prefix|g" -e "s|@STATE@|$state|g" -e "s|@CONFIG@|$config|g" \
        -e "s|@PART@|$2|g" -e "s|@PROGRAM@|$3|g" "$here/packaging/$1"
}
# units_of PART: the files of systemd that belong to it.
units_of() { (cd "$here/packaging" && ls "clustermonitor-$1".* 2>/dev/null) || true; }
# is_masked UNIT: a mask is a link to /dev/null or an empty file. It belongs to the administrator, and is never replaced or deleted.
is_masked() { [[ -e $root$units/$1 && ! -s $root$units/$1 ]]; }
remove_units() {
    local unit
    for unit; do is_masked "$unit" || rm -f "$root$units/$unit"; done
}
# help_files PROGRAM: where man page, completion and the launcher's list lie, each with what the program is asked for it.
help_files() {
    local shell
    echo "$lib/$1/cli/clustermonitor.1 manual"
    for shell in bash zsh fish; do echo "$lib/$1/cli/completion.$shell completion $shell"; done
    if [[ $1 == Seed ]]; then echo "$lib/$1/cli/client-commands client-commands"; fi
}
# copy_program PROGRAM DIRECTORY: the seed gets its own copy of the client, so that it needs no other package and both have one version.
copy_program() {
    cp -r "$programs/$1" "$2" || return
    if [[ $1 == Seed && -x $programs/Tui/Tui ]]; then cp -r "$programs/Tui" "$2/client"; fi
}
# remove_program_names PART PROGRAM: before release 0.7.0, each program had commands, man pages and completion under both of its names.
remove_program_names() {
    local name
    for name in "clustermonitor-$1" "$2"; do
        rm -f "$root$bin/$name" "$root$prefix"/share/{man/man1/"$name.1",bash-completion/completions/"$name"}
        rm -f "$root$prefix"/share/{fish/vendor_completions.d/"$name.fish",zsh/site-functions/"_$name"}
    done
}
# Links the clustermonitor command, man page and completion to those of the largest installed program, or removes the links if there is
# none. The Debian packages use update-alternatives instead.
update_links() {
    local name link file
    for name in Seed Tui NodeAgent; do
        if [[ -d $root$lib/$name/cli ]]; then break; fi
    done
    while read -r file link; do
        rm -f "$root$link"
        if [[ -e $root$lib/$name/cli/$file ]]; then
            mkdir -p "$(dirname "$root$link")"
            ln -s "$lib/$name/cli/$file" "$root$link"
        fi
    done <<LINKS
clustermonitor $bin/clustermonitor
clustermonitor.1 $prefix/share/man/man1/clustermonitor.1
completion.bash $prefix/share/bash-completion/completions/clustermonitor
completion.zsh $prefix/share/zsh/site-functions/_clustermonitor
completion.fish $prefix/share/fish/vendor_completions.d/clustermonitor.fish
LINKS
}
# Replaces the manual, so that an upgrade leaves no obsolete pages. Screenshots are omitted to keep an agent-only installation small.
install_docs() {
    local images=''
    if [[ ! -d $root$lib/Seed && ! -d $root$lib/Tui ]]; then images=--no-images; fi
    rm -rf -- "$root$doc"
    bash "$here/packaging/copy-docs.sh" "$root$doc" "$images"
}
# install_entry_point FILE: reads the script from stdin.
# SELinux confines a service that starts in a library directory, and denies it network access. Fedora's policy labels an sbin directory
# below /usr/local/lib or /opt as bin_t, which lets the service run unconfined. It does not do so for bin.
install_entry_point() {
    local file=$root$1
    install -d "${file%/*}"
    cat >"$file"
    chmod 0755 "$file"
    # A new file inherits the label of its directory instead.
    if $real && [[ -e /sys/fs/selinux/enforce ]] && ! chcon -t bin_t "$file"; then
        echo "install.sh: cannot label $file as bin_t, so SELinux may deny the service network access" >&2
    fi
}
# install_helper_generator PART DIRECTORY SOCKET SERVICE: DIRECTORY is the expression that selects the generator's output directory.
# `systemctl mask` fails for a unit file in /etc/systemd/system, but takes precedence over a generated unit. See systemd.generator(7).
# The generator contains the units, because it can run before the prefix is mounted.
install_helper_generator() {
    install_entry_point "$generators/clustermonitor-$1-generator" <<GENERATOR
#!/bin/sh
# Provides the privileged helper for the ClusterMonitor $1.
set -e
cat >"$2/clustermonitor-helper.socket" <<'UNIT'
$3
UNIT
cat >"$2/clustermonitor-helper@.service" <<'UNIT'
$4
UNIT
GENERATOR
}
install_agent_helper() {
    install_helper_generator agent "\$1" "$(fill "${helper_units[0]}" agent NodeAgent)" "$(fill "${helper_units[1]}" agent NodeAgent)"
    # Releases before 0.7.0 installed the units as files.
    remove_units "${helper_units[@]}"
}
# The seed's units are written to the directory with the lowest precedence, so that those of an installed agent apply.
install_seed_helper() {
    # The seed includes the agent's executable. A seed host has agent.conf only if someone has added it.
    install_entry_point "$lib/Seed/sbin/helper" <<HELPER
#!/bin/sh
if [ -e '$config/agent.conf' ] || [ -L '$config/agent.conf' ]; then set -- --config '$config/agent.conf'; fi
exec '$lib/Seed/NodeAgent' helper "\$@"
HELPER
    # Only the service can connect, because the members of its group are people who may only watch the dashboard.
    local socket service
    socket=$(sed -e 's|^PartOf=.*|PartOf=clustermonitor-seed.service|' \
        -e 's|^SocketMode=.*|SocketUser=clustermonitor\nSocketMode=0600\nRemoveOnStop=yes|' "$here/packaging/clustermonitor-helper.socket")
    service=$(sed "s|^ExecStart=.*|ExecStart=$lib/Seed/sbin/helper|" "$here/packaging/clustermonitor-helper@.service")
    install_helper_generator seed "\${3:-\$1}" "$socket" "$service"
}
# `clustermonitor agent uninstall` runs this copy of the script, which needs the names of the units.
install_uninstaller() {
    install -D -m 0755 -t "$lib/NodeAgent/packaging" "$here/packaging/install.sh"
    install -m 0644 -t "$lib/NodeAgent/packaging" "$here"/packaging/clustermonitor-{agent,helper}*
}
# The owner of the state directory could redirect root with a symbolic link.
as_state_owner() {
    if $real; then chroot --userspec="$(stat --dereference --format %u:%g "$state")" / "$@"; else "$@"; fi
}
# Without agent.conf, the seed's helper would allow all tasks, so a restriction is turned into a mask. debian/postrm does the same.
keep_helper_restriction() {
    local settings
    if [[ ! -e $root$config/seed.conf || ! -e $root$config/agent.conf ]]; then return; fi
    settings=$(grep -rhs --include='*.conf' helper "$root$config" | sed -E 's,(#|(^|[[:space:]])//).*,,' |
        grep -oE '\bhelper"?[[:space:]]*[=:][[:space:]]*[^[:space:],}]*' | grep -vE '[=:][[:space:]]*"?(on|true|yes)"?$' || true)
    if [[ -z $settings ]]; then return; fi
    mkdir -p "$root$units"
    ln -sfn /dev/null "$root$units/clustermonitor-helper.socket"
    systemd daemon-reload || true
    systemd stop clustermonitor-helper.socket || true
    if $real; then rm -f /run/clustermonitor-helper; fi
    echo "the config restricted the helper, so it is now masked; to allow all of its tasks: systemctl unmask clustermonitor-helper.socket"
}
purge_agent() {
    local joined
    keep_helper_restriction
    rm -f "$root$config"/{agent.conf,agent.env,token}
    if [[ -e $root$config/seed.conf || -e $root$config/tui.conf || -d $root$state/seed ]]; then
        # The agent that is embedded in a seed has not joined.
        for joined in "$root$state"/agents/*/joined; do
            if [[ -e $joined ]]; then as_state_owner rm -rf -- "${joined%/*}"; fi
        done
        echo "deleted the agent's key and config; the seed or dashboard on this host keeps the account and $root$state"
        return
    fi
    if [[ -d $root$state ]]; then
        find "$root$state/" -mindepth 1 -delete
        # The directory itself may be a mount point or a link to another disk.
        rm -rf -- "$root$state" 2>/dev/null || true
    fi
    if [[ -d $root$config ]]; then rmdir --ignore-fail-on-non-empty "$root$config"; fi
    if $real; then
        rm -rf /run/clustermonitor /run/clustermonitor-{helper,product-uuid,install.lock}
        if getent passwd clustermonitor >/dev/null && ! userdel clustermonitor; then
            echo 'install.sh: end the processes of the account (pgrep -lu clustermonitor), and run: userdel clustermonitor' >&2
            exit 1
        fi
        if getent group clustermonitor >/dev/null; then groupdel clustermonitor; fi
    fi
    echo "deleted the agent's key, config and account"
    if [[ -d $root$config ]]; then echo "kept the other files in $root$config"; fi
}
# finish_uninstall TEXT: the text says what is kept.
finish_uninstall() {
    local joined node=NODE
    # The ID is used because the node may have been renamed on the seed.
    for joined in "$root$state"/agents/*/joined; do
        if [[ -e $joined ]]; then node=$(as_state_owner head -c 64 "${joined%/*}/node-id" | tr -cd 'A-Za-z0-9-') || node=NODE; fi
    done
    if $purge; then purge_agent; else echo "$1"; fi
    if $real && [[ ${commands[*]} == agent:NodeAgent ]]; then
        if ! $purge && [[ ! -d $lib && ! -d $state/seed && ! -e $config/seed.conf && ! -e $config/tui.conf ]]; then
            echo "to delete them and the account, run: sudo rm -r $config $state; sudo userdel clustermonitor"
        fi
        echo "to remove the node from the cluster, run on the seed host: clustermonitor node remove $node"
    fi
    exit 0
}

if $uninstall; then
    for c in "${commands[@]}"; do
        part=${c%%:*} name=${c#*:}
        if [[ -e $root$units/clustermonitor-$part.service ]]; then systemd disable --now "clustermonitor-$part" 2>/dev/null || true; fi
        # A seed also starts the helper's socket.
        if [[ $part == agent && -d $root$lib/$name ]]; then systemd stop clustermonitor-helper.socket || true; fi
        if [[ $part == agent ]]; then remove_units "${helper_units[@]}"; fi
        rm -f "$root$generators/clustermonitor-$part-generator"
        remove_program_names "$part" "$name"
        for unit in $(units_of "$part"); do remove_units "$unit"; done
        # The program is removed last, because a delivered agent contains this script and the unit files.
        rm -rf -- "$root$lib/$name"
    done
    update_links
    systemd daemon-reload || true
    if ! rmdir "$root$lib" 2>/dev/null && [[ -d $root$lib ]]; then
        finish_uninstall "removed; what else is installed stays, and so do $root$config and $root$state"
    fi
    rm -rf -- "$root$doc"
    case $prefix in
        /usr | /usr/local) ;;
        *)
            if cd "$root$prefix" 2>/dev/null; then
                rmdir -p lib bin share/{doc,man/man1,bash-completion/completions,fish/vendor_completions.d,zsh/site-functions} 2>/dev/null || true
                cd / && rmdir "$root$prefix" 2>/dev/null || true
            fi
            ;;
    esac
    finish_uninstall "removed; configuration stays in $root$config, history and keys in $root$state"
fi

# Only x86 processors have a line with flags.
if $real && grep -qs '^flags' /proc/cpuinfo && ! grep -qw sse4_2 /proc/cpuinfo; then
    echo 'install.sh: the programs require an x86-64-v2 processor (SSE4.2); in a virtual machine, select a newer CPU type' >&2
    exit 1
fi

if [[ -z $programs && -d $here/programs ]]; then programs=$here/programs; fi
if [[ -z $programs ]]; then
    command -v dotnet >/dev/null || { echo "install.sh: no dotnet on the PATH; install the .NET 11 SDK or pass --programs" >&2; exit 1; }
    programs=$here/artifacts/install
    for c in "${commands[@]}"; do
        how=(--self-contained "$self")
        # The agent is always whole: cut down to what it uses of .NET it takes less memory than on the .NET of the machine.
        if [[ $c == agent:* ]]; then how=(--self-contained true); fi
        rm -rf -- "$programs/${c#*:}"
        dotnet publish "$here/${c#*:}" -c Release -r linux-x64 "${how[@]}" -o "$programs/${c#*:}" -v q --nologo
    done
    if [[ ${commands[*]} == *seed:* ]]; then
        agent=''
        if [[ ${commands[*]} == *agent:* ]]; then agent=$programs/NodeAgent; fi
        bash "$here/packaging/build-agent.sh" amd64 "$programs/Seed/agents" "$agent"
        if [[ ${commands[*]} != *tui:* ]]; then bash "$here/packaging/build-client.sh" amd64 "$programs/Tui"; fi
    fi
fi

if $real; then
    getent group clustermonitor >/dev/null || groupadd --system clustermonitor
    getent passwd clustermonitor >/dev/null ||
        useradd --system --gid clustermonitor --home-dir "$state" --no-create-home --shell /usr/sbin/nologin clustermonitor
fi
install -d "$root$lib" "$root$bin" "$root$units" "$root$config"
install -d -m 0750 "$root$state"
for c in "${commands[@]}"; do
    part=${c%%:*} name=${c#*:}
    [[ -x $programs/$name/$name ]] || { echo "install.sh: $programs/$name/$name is not a published program" >&2; exit 1; }
    # Copy first, so that a full disk does not destroy the installed version.
    rm -rf -- "$root$lib/$name.new"
    copy_program "$name" "$root$lib/$name.new" || { rm -rf -- "$root$lib/$name.new"; exit 1; }
    rm -rf -- "$root$lib/$name"
    mv "$root$lib/$name.new" "$root$lib/$name"
    # These files are for developers only.
    find "$root$lib/$name" \( -name '*.xml' -o -name '*.dbg' \) -delete
    # Libraries and data have a suffix, programs none.
    find "$root$lib/$name" -type f -name '*.*' -exec chmod 0644 {} + -o -type f -exec chmod 0755 {} +
    if [[ $part != tui ]]; then
        printf '#!/bin/sh\nexec %s "$@"\n' "'$lib/$name/$name'" | install_entry_point "$lib/$name/sbin/$name"
    fi
    if [[ $part == seed ]]; then install_seed_helper; fi
    if [[ $part == agent ]]; then install_agent_helper; fi
    if $real && [[ $part == agent ]]; then install_uninstaller; fi
    install -d "$root$lib/$name/cli"
    fill launcher.sh "$part" "$name" >"$root$lib/$name/cli/clustermonitor"
    chmod 0755 "$root$lib/$name/cli/clustermonitor"
    remove_program_names "$part" "$name"
    if [[ $part == agent ]]; then
        fill job.sh "$part" "$name" >"$root$bin/clustermonitor-agent"
        chmod 0755 "$root$bin/clustermonitor-agent"
        ln -s clustermonitor-agent "$root$bin/NodeAgent"
    fi
    while read -r file arguments; do
        read -ra words <<<"$arguments"
        if ! "${help_from:-$programs}/$name/$name" "${words[@]}" >"$root$file"; then
            echo "install.sh: $name does not run on this machine, so it has no $file" >&2
            rm "$root$file"
        fi
    done < <(help_files "$name")
    if [[ ! -e $root$config/$part.conf ]]; then
        install -m 0644 "$here/packaging/$part.conf" "$root$config/$part.conf"
        # It may hold a password, such as that of a database.
        if $real && [[ $part != tui ]]; then chgrp clustermonitor "$config/$part.conf" && chmod 0640 "$config/$part.conf"; fi
    fi
    for unit in $(units_of "$part"); do is_masked "$unit" || fill "$unit" "$part" "$name" >"$root$units/$unit"; done
done
update_links
install_docs

if $real; then
    # Once the service owns the directory, it could add a hard link to a root-owned file.
    if [[ $(stat -L -c %U "$state") != clustermonitor ]]; then chown -R clustermonitor:clustermonitor "$state/"; fi
    systemd daemon-reload || true
    # The embedded agent of a running seed needs the helper, even though the agent service is not enabled.
    if [[ " ${commands[*]}" == *' agent:'* ]] && systemd --quiet is-active clustermonitor-seed; then
        systemd start clustermonitor-helper.socket || true
    fi
    running=()
    for c in "${commands[@]}"; do
        unit=clustermonitor-${c%%:*}
        if [[ -d /run/systemd/system ]] && systemctl --quiet is-active "$unit"; then running+=("$unit"); fi
    done
    if ((${#running[@]})); then echo "installed; the old version runs until: systemctl restart ${running[*]}"; exit 0; fi
    echo "installed; start a seed with: systemctl enable --now clustermonitor-seed, or an agent with: clustermonitor agent join"
else
    echo "staged into $root"
fi
