# shellcheck shell=bash
# Installs the programs that tests use, and runs temporary servers in $scratch. A missing server skips tests, which counts as a failure.

# The programs and files that a fresh machine may lack, and their Debian packages.
declare -A tools=(
  [ip]=iproute2 [tmux]=tmux [screen]=screen [script]=bsdutils [unshare]=util-linux [python3]=python3 [ssh]=openssh-client
  [ssh-keygen]=openssh-client [sshd]=openssh-server [exim4]=exim4-daemon-light [ngircd]=ngircd [chromium]=chromium [openssl]=openssl
  [xz]=xz-utils [nginx]=nginx-light [podman]=podman [runc]=runc [busybox]=busybox-static [wixl]=wixl [msibuild]=msitools [zip]=zip
  [systemd-nspawn]=systemd-container [dbus-daemon]=dbus [pgrep]=procps [node]=nodejs [zsh]=zsh [fish]=fish [groff]=groff-base
  [rabbitmq-server]=rabbitmq-server [logrotate]=logrotate [faketime]=faketime [prometheus-node-exporter]=prometheus-node-exporter
  [redis-server]=redis-server [apache2]=apache2-bin [haproxy]=haproxy [mariadbd]=mariadb-server [pgbouncer]=pgbouncer
  [snmpd]=snmpd [snmpwalk]=snmp [dovecot]=dovecot-imapd [chronyd]=chrony [etcd]=etcd-server
  [snmpsimd]=snmpsim [promtool]=prometheus [curl]=curl [sqlite3]=sqlite3 [chromium-headless-shell]=chromium-headless-shell
  [postgres]=postgresql [/lib/systemd/systemd-journal-remote]=systemd-journal-remote [/usr/share/terminfo/p/putty]=ncurses-term
  [/usr/lib/wine/wine64]=wine64
)

# The tools that each stage uses.
declare -A tools_by_stage=(
  [browser]='chromium chromium-headless-shell'
  [terminal]='tmux script zsh fish groff /usr/share/terminfo/p/putty'
  [postgres]='postgres pgbouncer nginx snmpd pgrep openssl'
  [servers]='apache2 busybox chromium chromium-headless-shell chronyd curl dbus-daemon dovecot etcd exim4 faketime haproxy ip logrotate
    mariadbd nginx ngircd node openssl pgrep podman prometheus-node-exporter promtool python3 rabbitmq-server redis-server runc screen
    snmpd snmpsimd snmpwalk sqlite3 ssh ssh-keygen sshd systemd-nspawn tmux unshare xz /lib/systemd/systemd-journal-remote'
  [packages]='curl dbus-daemon ip nginx openssl pgrep script systemd-nspawn unshare xz'
  [windows]='curl msibuild pgrep python3 tmux wixl xz zip /usr/lib/wine/wine64'
  [faults]='python3'
  [failover]='postgres python3'
)

is_installed() {
  case $1 in
    postgres) find_postgres >/dev/null ;;
    /*) [[ -e $1 ]] ;;
    *) PATH=$PATH:/usr/sbin command -v "$1" >/dev/null ;;
  esac
}

# install_tools [STAGE…]: installs the missing tools of the stages, or of all stages.
install_tools() {
  local stage tool missing=()
  (($#)) || set -- "${!tools_by_stage[@]}"
  for stage; do
    for tool in ${tools_by_stage[$stage]}; do is_installed "$tool" || missing+=("${tools[$tool]}"); done
  done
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
  local directory directories tool
  mkdir "$scratch/plain"
  IFS=: read -ra directories <<<"$PATH"
  for directory in "${directories[@]}"; do ln -s "$directory"/* "$scratch/plain/" 2>/dev/null || true; done
  for tool in "${!tools[@]}"; do rm -f "$scratch/plain/${tool##*/}"; done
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
  mkdir "$directory"
  if [[ $(id -u) -eq 0 ]]; then chown postgres:postgres "$directory"; fi
  run_postgres initdb -U monitor -A trust -E UTF8 --no-sync &&
    run_postgres pg_ctl -l "$directory/log" -w \
      -o "-c listen_addresses='' -c unix_socket_directories='$directory' -c max_connections=200" start &&
    export MONITOR_TEST_POSTGRES="Host=$directory;Username=monitor;Database=postgres"
}

start_mail_server() {
  mkdir "$scratch/mail"
  MONITOR_TEST_SMTP=$(.ci/mail-server start "$scratch/mail") && export MONITOR_TEST_SMTP
}

start_postfix_server() {
  mkdir "$scratch/postfix"
  MONITOR_TEST_POSTFIX=$(.ci/postfix-server start "$scratch/postfix") && export MONITOR_TEST_POSTFIX
}

start_irc_server() {
  mkdir "$scratch/irc"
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
