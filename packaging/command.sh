#!/bin/sh
# @PROGRAM@ for this machine's service. A user who may read the service's state (root, and its group) works on the service;
# for others this is the plain program. --config, --data and MONITOR_CONFIG go over that.
set -eu
program=@PREFIX@/lib/clustermonitor/@PROGRAM@/@PROGRAM@
if [ -z "${MONITOR_CONFIG+set}" ] && [ -r @STATE@ ]; then
    if [ "@PART@ ${1-}" = "agent job" ]; then
        # An option instead of the variable, which the job's command would inherit. A later --config overrides it.
        exec "$program" --config @CONFIG@/@PART@.conf "$@"
    fi
    export MONITOR_CONFIG=@CONFIG@/@PART@.conf
    case "@PART@ ${1-} ${2-}" in
        "agent join "[!-]* | "seed join "[!-]*)
            # After joining, systemd runs the program, if the machine has systemd.
            if [ -d /run/systemd/system ]; then
                "$program" "$@" --no-run
                exec systemctl enable --now clustermonitor-@PART@.service
            fi
            ;;
    esac
fi
exec "$program" "$@"
