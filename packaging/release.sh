#!/usr/bin/env bash
# Builds the packages of the current commit from a fresh clone, and runs the installation and upgrade tests on those same files.
#
# usage: packaging/release.sh [DIR]    the output directory, which must not exist; default: artifacts/release
#
# DIR is created only if every test passes. Requires root on a disposable Debian 12 machine, because missing tools are installed.
# The last line is `N passed, N failed`.
set -euo pipefail

# The last commit of the previous release.
previous_release=f3474b97
oldest_agent_release=52831d278 # 0.5.0

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
# shellcheck source=.ci/lib/report.sh
source "$root/.ci/lib/report.sh"
# shellcheck source=.ci/lib/tools.sh
source "$root/.ci/lib/tools.sh"

fail() {
  echo "release.sh: $*" >&2
  exit 2
}

install_release_tools() {
  install_tools || return 1
  hash mmdebstrap qemu-aarch64-static qemu-system-x86_64 ssh && return 0
  apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
    mmdebstrap qemu-user-static qemu-system-x86 openssh-client
}

# The builds are self-contained, so that each release runs on its own version of .NET. Only the current SDK is installed.
build_earlier_release() {
  local clone=$scratch/$1 project
  git clone -q "$root" "$clone" && git -C "$clone" checkout -q "$1" && cp "$root/global.json" "$clone/" || return 1
  for project in Seed NodeAgent; do
    dotnet build "$clone/$project" -c Release --use-current-runtime --self-contained \
      -p:AppendRuntimeIdentifierToOutputPath=false -p:TreatWarningsAsErrors=false --nologo -v q || return 1
  done
}

verify_checksums() { (cd "$packages" && sha256sum --check --quiet SHA256SUMS); }

stage_build() {
  check 'the tools for the tests' install_release_tools
  check 'the downloads' packaging/build-downloads.sh "v$version" localhost/clustermonitor "$packages"
}

stage_packages() { check 'the packages, images, archive and tool' tests/packages.sh --packages "$packages"; }

stage_fleet() { check 'an autoscaled fleet and the provisioning recipes' env PACKAGES="$packages" tests/fleet.sh; }

stage_install() { check 'the install command' env PACKAGES="$packages" tests/install-command.sh; }

stage_upgrade() {
  check "the previous release, $previous_release" build_earlier_release "$previous_release"
  check "the release of the oldest supported agent, $oldest_agent_release" build_earlier_release "$oldest_agent_release"
  check 'the upgrade on SQLite and PostgreSQL' \
    env PACKAGES="$packages" tests/upgrade.py "$scratch/$previous_release" "$scratch/$oldest_agent_release"
}

stage_windows() {
  check 'the Linux programs that the Windows tests use' dotnet build Seed -c Release --nologo -v q
  check 'the agent on Windows' .ci/agent-on-windows "$packages"
  check 'the seed on Windows' .ci/seed-on-windows "$packages"
}

stage_guest() { check 'the faults of a real host' tests/guest/run.py "$packages"; }

run_stages() {
  local stage
  for stage; do time_stage "$stage" "stage_$stage"; done
}

case ${1:-} in
  -h | --help)
    sed -n '2,/^set/{/^set/d;s/^# \{0,1\}//;p}' "${BASH_SOURCE[0]}"
    exit 0
    ;;
  -*) fail "unknown option '$1'; see --help" ;;
esac

out=$(realpath -m "${1:-$root/artifacts/release}")
(($# <= 1)) || fail 'too many arguments; see --help'
[[ $(id -u) -eq 0 ]] || fail 'root privileges are required, because the tests boot containers'
[[ ! -e $out ]] || fail "$out already exists; remove it or choose another directory"
[[ -z $(git -C "$root" status --porcelain) ]] || fail 'the working tree has uncommitted changes; commit or stash them'

version=$(sed -n 's|.*<Version>\(.*\)</Version>.*|\1|p' "$root/Directory.Build.props")
scratch=$(mktemp -d)
packages=$scratch/packages
trap 'end_lanes; rm -rf --one-file-system "$scratch"' EXIT
start_report

# The tests run PostgreSQL and containers under other accounts, which must be able to read the packages.
chmod 755 "$scratch"
git clone -q "$root" "$scratch/clone"
cd "$scratch/clone"
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 MSBUILDDISABLENODEREUSE=1

run_lanes build
if ! has_failed build; then
  # The fleet test is mostly idle, so it can run in parallel with other tests.
  run_lanes 'packages upgrade' 'fleet install windows'
  # The guest runs alone, because an emulated host that is starved of CPU time raises alerts.
  run_lanes guest
  check 'the tests did not change the files' verify_checksums
fi

finish
mkdir -p "$(dirname "$out")"
mv "$packages" "$out"
