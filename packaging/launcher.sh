#!/bin/sh
# The clustermonitor command. Seed implements every subcommand; NodeAgent and Tui implement a subset, but start faster.
# The variables have the prefix cm_, because assigning to a variable that the user exported would change it for a job's command.
set -eu

# Sets cm_noun and cm_verb to the first two arguments that are neither an option nor the value of one.
parse_command() {
    cm_noun='' cm_verb='' cm_help=false
    while [ $# -gt 0 ] && [ -z "$cm_verb" ]; do
        case $1 in
            --) break ;;
            --help | -h | '-?' | --version) cm_help=true ;;
            --no-mouse | --wide | -*[=:]*) ;;
            -*) if [ $# -gt 1 ]; then shift; fi ;;
            *) if [ -z "$cm_noun" ]; then cm_noun=$1; else cm_verb=$1; fi ;;
        esac
        shift
    done
}

# select_program PART:PROGRAM…: sets cm_part and cm_program to the first one that is installed.
select_program() {
    for cm_candidate; do
        # A machine can have some programs from packages and others from install.sh.
        for cm_prefix in '@PREFIX@' '@OTHER_PREFIX@'; do
            cm_part=${cm_candidate%:*} cm_program=$cm_prefix/lib/clustermonitor/${cm_candidate#*:}/${cm_candidate#*:}
            # Programs before release 0.7.0 parse other commands. They have either service.sh or no launcher.
            if [ -x "${cm_program%/*}/cli/clustermonitor" ] && [ ! -e "${cm_program%/*}/cli/service.sh" ]; then return; fi
        done
    done
    echo 'clustermonitor: no program is installed in @PREFIX@/lib/clustermonitor; reinstall ClusterMonitor' >&2
    exit 1
}

# is_client_command DIRECTORY: whether the seed in that directory includes the client, and lists the command as one that it runs.
is_client_command() {
    if $cm_help || [ ! -x "$1/client/Tui" ] || [ ! -r "$1/cli/client-commands" ]; then return 1; fi
    while read -r cm_pattern; do
        # shellcheck disable=SC2254 # The lines are patterns.
        case $cm_noun:$cm_verb in $cm_pattern) return 0 ;; esac
    done <"$1/cli/client-commands"
    return 1
}

# The service runs with its own data directory and config, so it cannot use a certificate that was saved elsewhere.
should_start_service() {
    for cm_argument; do
        case ${cm_argument%%[=:]*} in --no-run | --data | --config | --help | -h | '-?') return 1 ;; esac
    done
    [ -z "${MONITOR_DATA+set}" ]
}

parse_command "$@"
case $cm_noun:$cm_help in
    agent:*) select_program agent:NodeAgent seed:Seed tui:Tui ;;
    dashboard:* | :false) select_program tui:Tui seed:Seed agent:NodeAgent ;;
    *) select_program seed:Seed tui:Tui agent:NodeAgent ;;
esac
cm_config="@CONFIG@/$cm_part.conf"

# The native client starts several times faster than Seed, and gets the same config.
if is_client_command "${cm_program%/*}"; then cm_program=${cm_program%/*}/client/Tui; fi

# Without this variable, a seed or agent would start if no command is given. A job's command must not inherit it.
if [ "$cm_noun $cm_verb" != 'agent job' ]; then export CLUSTERMONITOR_LAUNCHER=clustermonitor; fi

# Only root and the service's group can read its state. MONITOR_CONFIG selects another config, or none if it is empty.
if [ -n "${MONITOR_CONFIG+set}" ] || [ ! -r '@STATE@' ]; then exec "$cm_program" "$@"; fi
case "$cm_part: $cm_noun $cm_verb" in
    # The job's command would inherit a variable, so pass an option. A later --config overrides it.
    'agent: agent job' | 'seed: agent job') set -- --config "$cm_config" "$@" ;;
    'agent: agent join' | 'seed: seed join')
        export MONITOR_CONFIG="$cm_config"
        if should_start_service "$@" && [ -d /run/systemd/system ]; then
            "$cm_program" "$@" --no-run
            exec systemctl enable --now "clustermonitor-$cm_part.service"
        fi
        ;;
    # The seed's data directory belongs to its embedded agent.
    'seed: agent join' | 'seed: agent run') ;;
    'agent: agent '* | 'seed: agent '*) export MONITOR_CONFIG="$cm_config" ;;
    # Unlike MONITOR_CONFIG, this variable does not take precedence over a login.
    *) export CLUSTERMONITOR_SERVICE_CONFIG="$cm_config" ;;
esac
exec "$cm_program" "$@"
