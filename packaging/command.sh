#!/bin/sh
# Runs @PROGRAM@ with the config of this machine's service if the user can access it. --config and --data take precedence.
set -eu
cm_program='@PREFIX@/lib/clustermonitor/@PROGRAM@/@PROGRAM@' cm_part=@PART@
# shellcheck source=packaging/service.sh
. '@PREFIX@/lib/clustermonitor/@PROGRAM@/cli/service.sh'

can_use_service || exec "$cm_program" "$@"
case "$cm_part ${1-} ${2-}" in
    'agent job '*) cm_verb=job ;;
    'agent join '[!-]* | 'seed join '[!-]*) cm_verb='join' ;;
    *) cm_verb='' ;;
esac
exec_with_service_config "$cm_part" "$cm_verb" "$cm_program" "$@"
