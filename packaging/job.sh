#!/bin/sh
# Installed as NodeAgent and clustermonitor-agent, the names through which cron jobs can run `job NAME -- COMMAND`.
case " $* " in
    *' job '*) exec '@PREFIX@/lib/clustermonitor/NodeAgent/cli/clustermonitor' agent "$@" ;;
esac
echo "${0##*/}: this name provides only the job command (see clustermonitor --help)" >&2
exit 2
