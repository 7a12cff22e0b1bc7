# shellcheck shell=bash
# Installs the programs that tests use, and runs temporary servers in $scratch. A missing server skips tests, which counts as a failure.

# The programs that a fresh machine may lack, and their Debian packages.
declare -A tools=(
  [ip]=iproute2 [tmux]=tmux [screen]=screen [script]=bsdutils [unshare]=util-linux [python3]=python3 [ssh]=openssh-client
  [ssh-keygen]=openssh-client [sshd]=openssh-server [exim4]=exim4-daemon-light [ngircd]=ngircd [chromium]=chromium [openssl]=openssl
  [xz]=xz-utils [nginx]=nginx-light [podman]=podman [runc]=runc [busybox]=busybox-static [wixl]=wixl [msibuild]=msitools [zip]=zip
  [systemd-nspawn]=systemd-container [dbus-daemon]=dbus [pgrep]=procps [node]=nodejs [zsh]=zsh [fish]=fish [groff]=groff-base
  [rabbitmq-server]=rabbitmq-server [logrotate]=logrotate [faketime]=faketime [prometheus-node-exporter]=prometheus-node-exporter
  [redis-server]=redis-server [apache2]=apache2-bin [haproxy]=haproxy [mariadbd]=mariadb-server [pgbouncer]=pgbouncer
  [snmpd]=snmpd [snmpwalk]=snmp [dovecot]=dovecot-imapd [chronyd]=chrony [etcd]=etcd-server
  [snmpsimd]=snmpsim [promtool]=prometheus [curl]=curl [sqlite3]=sqlite3 [chromium-headless-shell]=chromium-headless-shell
)

install_tools() {
  local missing=()
  find_postgres >/dev/null || missing+=(postgresql)
  [[ -x /lib/systemd/systemd-journal-remote ]] || missing+=(systemd-journal-remote)
  infocmp putty >/dev/null 2>&1 || missing+=(ncurses-term)
  [[ -x /usr/lib/wine/wine64 ]] || missing+=(wine64)
  install_programs "${!tools[@]}" && install_packages "${missing[@]}"
}

# install_programs PROGRAM…: installs the packages of the programs that are missing.
install_programs() {
  local program missing=()
  for program; do PATH=$PATH:/usr/sbin command -v "$program" >/dev/null || missing+=("${tools[$program]}"); done
  install_packages "${missing[@]}"
}

install_packages() {
  (($#)) || return 0
  if [[ $(id -u) -eq 0 ]] && command -v apt-get >/dev/null; then
    apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$@"
  else
    echo "not installed: $*"
  fi
}

install_kubernetes() {
  micromamba create --yes --quiet --prefix "${scratch:?}/kubernetes" --override-channels --channel conda-forge \
    kubernetes-server=1.34 kubernetes-client=1.34 etcd
}

install_oidc_provider() {
  # The linters include npm, which Debian's Node.js package lacks.
  .ci/lint-scripts --install &&
    PATH=$PATH:$PWD/artifacts/linters/conda/bin npm install --prefix "$scratch/oidc" --no-audit --no-fund --ignore-scripts \
      --loglevel error oidc-provider@9.17.0
}

# Prints a PATH that has every program except for the optional ones, as on a fresh machine.
create_plain_path() {
  local directory directories
  mkdir "$scratch/plain"
  IFS=: read -ra directories <<<"$PATH"
  for directory in "${directories[@]}"; do ln -s "$directory"/* "$scratch/plain/" 2>/dev/null || true; done
  (cd "$scratch/plain" && rm -f "${!tools[@]}")
  echo "$scratch/plain"
}

find_postgres() {
  local candidate
  for candidate in /usr/lib/postgresql/*/bin "$(dirname "$(command -v initdb 2>/dev/null || echo /none)")"; do
    if [[ -x $candidate/initdb && -x $candidate/pg_ctl ]]; then
      echo "$candidate"
      return 0
    fi
  done
  return 1
}

# run_postgres PROGRAM ARGUMENT…: PostgreSQL refuses to run as root.
run_postgres() {
  local bin as_owner=()
  bin=$(find_postgres) || return 1
  if [[ $(id -u) -eq 0 ]]; then as_owner=(setpriv --reuid=postgres --regid=postgres --clear-groups); fi
  "${as_owner[@]}" "$bin/$1" -D "$scratch/postgres/data" "${@:2}"
}

start_postgres() {
  local directory=$scratch/postgres
  mkdir "$directory" && chmod 711 "$scratch"
  if [[ $(id -u) -eq 0 ]]; then chown postgres:postgres "$directory"; fi
  run_postgres initdb -U monitor -A trust -E UTF8 --no-sync &&
    run_postgres pg_ctl -l "$directory/log" -w \
      -o "-c listen_addresses='' -c unix_socket_directories='$directory' -c max_connections=200" start &&
    export MONITOR_TEST_POSTGRES="Host=$directory;Username=monitor;Database=postgres"
}

start_mail_server() {
  mkdir "$scratch/mail" && chmod 711 "$scratch"
  MONITOR_TEST_SMTP=$(.ci/mail-server start "$scratch/mail") && export MONITOR_TEST_SMTP
}

start_postfix_server() {
  mkdir "$scratch/postfix" && chmod 711 "$scratch"
  MONITOR_TEST_POSTFIX=$(.ci/postfix-server start "$scratch/postfix") && export MONITOR_TEST_POSTFIX
}

start_irc_server() {
  mkdir "$scratch/irc" && chmod 711 "$scratch"
  MONITOR_TEST_IRC=$(.ci/irc-server start "$scratch/irc") && export MONITOR_TEST_IRC
}

stop_servers() {
  [[ ! -d $scratch/postgres ]] || run_postgres pg_ctl -m immediate stop >/dev/null 2>&1 || true
  [[ ! -d $scratch/mail ]] || .ci/mail-server stop "$scratch/mail" || true
  [[ ! -d $scratch/postfix ]] || .ci/postfix-server stop "$scratch/postfix" || true
  [[ ! -d $scratch/irc ]] || .ci/irc-server stop "$scratch/irc" || true
}

stop_compiler() {
  local file
  while read -r file; do
    kill "${file//[^0-9]/}" 2>/dev/null || true
  done < <(grep -lsF -e "-pipename:${SharedCompilationId:-none}" /proc/[0-9]*/cmdline)
}
