#!/usr/bin/env bash
# A throw-away RabbitMQ on loopback, as an ordinary user, with everything in one folder.
#   rabbitmq.sh start FOLDER PORT   prints nothing, and ends when it takes connections: AMQP at PORT, with TLS at PORT + 1
#   rabbitmq.sh stop FOLDER PORT    its data stays
#   rabbitmq.sh ctl FOLDER PORT …   rabbitmqctl
# It takes the server from PATH (Debian's rabbitmq-server, or `micromamba create -p DIR -c conda-forge rabbitmq-server` and PATH=DIR/bin:$PATH).
set -euo pipefail
source "$(dirname "${BASH_SOURCE[0]}")/../help.sh"
action=$1 folder=$(realpath -m "$2") port=$3
shift 3

server=$(PATH=$PATH:/usr/sbin command -v rabbitmq-server) || { echo "needs rabbitmq-server, which is not installed" >&2; exit 1; }
for bin in "$(dirname "$server")/../lib/rabbitmq/sbin" /usr/lib/rabbitmq/bin; do [[ ! -x $bin/rabbitmq-server ]] || break; done

export HOME=$folder RABBITMQ_NODENAME=trial$port@localhost RABBITMQ_NODE_IP_ADDRESS=127.0.0.1 RABBITMQ_NODE_PORT=$port \
  RABBITMQ_DIST_PORT=$((port + 2)) ERL_EPMD_ADDRESS=127.0.0.1 ERL_EPMD_PORT=$((port + 3)) RABBITMQ_MNESIA_BASE=$folder/data \
  RABBITMQ_LOG_BASE=$folder/log RABBITMQ_PID_FILE=$folder/pid RABBITMQ_CONFIG_FILE=$folder/rabbitmq \
  RABBITMQ_ENABLED_PLUGINS_FILE=$folder/plugins RABBITMQ_CONF_ENV_FILE=$folder/none LANG=C.UTF-8 \
  RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS='-kernel inet_dist_use_interface {127,0,0,1}'

# Neither the server nor its tools run as root.
as_user=()
if [[ $(id -u) -eq 0 ]]; then as_user=(setpriv --reuid=nobody --regid=nogroup --clear-groups); fi

case $action in
  start)
    mkdir -p "$folder/tls"
    if [[ ! -f $folder/tls/cert.pem ]]; then
      openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj "/CN=localhost" \
        -addext "subjectAltName=DNS:localhost" -keyout "$folder/tls/key.pem" -out "$folder/tls/cert.pem" 2>/dev/null
    fi
    cat >"$folder/rabbitmq.conf" <<EOF
listeners.ssl.default = 127.0.0.1:$((port + 1))
ssl_options.certfile = $folder/tls/cert.pem
ssl_options.keyfile = $folder/tls/key.pem
ssl_options.verify = verify_none
vm_memory_high_watermark.absolute = 512MB
disk_free_limit.absolute = 50MB
log.console = false
EOF
    echo "[]." >"$folder/plugins"
    if [[ $(id -u) -eq 0 ]]; then chown -R nobody:nogroup "$folder"; fi
    cd "$folder"
    "${as_user[@]}" "$bin/rabbitmq-server" </dev/null >>"$folder/out" 2>&1 &
    "${as_user[@]}" "$bin/rabbitmqctl" wait --pid $! --timeout 120 >/dev/null
    ;;
  stop)
    cd "$folder"
    "${as_user[@]}" "$bin/rabbitmqctl" shutdown --timeout 60 >/dev/null || true
    epmd -port "$ERL_EPMD_PORT" -kill >/dev/null || true
    ;;
  ctl)
    cd "$folder"
    "${as_user[@]}" "$bin/rabbitmqctl" "$@"
    ;;
esac
