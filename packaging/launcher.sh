#!/bin/sh
# The clustermonitor command. Seed implements every subcommand; NodeAgent and Tui implement a subset, but start faster.
set -eu
# shellcheck source=packaging/service.sh
. '@PREFIX@/lib/clustermonitor/@PROGRAM@/cli/service.sh'

# Sets cm_noun and cm_verb to the first two arguments that are neither an option nor the value of one.
parse_command() {
    cm_noun='' cm_verb='' cm_help=false
    while [ $# -gt 0 ] && [ -z "$cm_verb" ]; do
        case $1 in
            --) break ;;
            --help | -h | '-?' | --version) cm_help=true ;;
            --no-mouse | -*[=:]*) ;;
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
            # Releases without this file do not support --unified-cli.
            if [ -x "${cm_program%/*}/cli/clustermonitor" ]; then return; fi
        done
    done
    echo 'clustermonitor: no program is installed in @PREFIX@/lib/clustermonitor; reinstall ClusterMonitor' >&2
    exit 1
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
set -- --unified-cli "$@"

can_use_service || exec "$cm_program" "$@"
case "$cm_part: $cm_noun $cm_verb" in
    'agent: agent job' | 'seed: agent job') ;;
    'agent: agent join' | 'seed: seed join') should_start_service "$@" || cm_verb='' ;;
    # The seed's data directory belongs to its embedded agent.
    'seed: agent join' | 'seed: agent run') exec "$cm_program" "$@" ;;
    'agent: agent '* | 'seed: agent '*) cm_verb='' ;;
    *)
        # Unlike MONITOR_CONFIG, this variable does not take precedence over a login.
        export CLUSTERMONITOR_SERVICE_CONFIG="@CONFIG@/$cm_part.conf"
        exec "$cm_program" "$@"
        ;;
esac
exec_with_service_config "$cm_part" "$cm_verb" "$cm_program" "$@"
