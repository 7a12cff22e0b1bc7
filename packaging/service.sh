# shellcheck shell=sh
# Functions that apply a command to this machine's services. Sourced by command.sh and launcher.sh.
# These scripts prefix their variables with cm_, because assigning to a variable that the user exported would change it for a job's command.

# Only root and the service's group can read its state. MONITOR_CONFIG selects another config, or none if it is empty.
can_use_service() {
    [ -z "${MONITOR_CONFIG+set}" ] && [ -r '@STATE@' ]
}

# exec_with_service_config PART VERB PROGRAM [ARGUMENT…]
# VERB is join to start the service after the program succeeds, job for a job, or empty.
exec_with_service_config() {
    cm_config="@CONFIG@/$1.conf" cm_unit=clustermonitor-$1.service cm_verb=$2 cm_program=$3
    shift 3
    if [ "$cm_verb" = job ]; then
        # The job's command would inherit a variable, so pass an option. A later --config overrides it.
        if [ "$1" = --unified-cli ]; then
            shift
            exec "$cm_program" --unified-cli --config "$cm_config" "$@"
        fi
        exec "$cm_program" --config "$cm_config" "$@"
    fi
    export MONITOR_CONFIG="$cm_config"
    if [ "$cm_verb" = join ] && [ -d /run/systemd/system ]; then
        "$cm_program" "$@" --no-run || exit
        exec systemctl enable --now "$cm_unit"
    fi
    exec "$cm_program" "$@"
}
