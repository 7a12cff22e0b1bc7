#!/usr/bin/env bash
# Builds the files of a release: packages, archives, the tool, Windows installers, a compose file and their checksums.
#
# usage: packaging/build-downloads.sh TAG IMAGE DIR
#
#   TAG    the release's tag, which must match the version in Directory.Build.props, such as v0.6.0
#   IMAGE  the name that packaging/push-images.sh is given; the compose file refers to IMAGE-seed and IMAGE-agent
#   DIR    the output directory, which must not exist
#
# Requires the .NET 11 SDK, micromamba and the programs that packaging/install-build-tools.sh installs.
set -euo pipefail

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
# shellcheck source=bench/help.sh
source "$root/bench/help.sh"

fail() {
  echo "build-downloads.sh: $*" >&2
  exit 2
}

(($# == 3)) || fail 'expected TAG, IMAGE and DIR; see --help'
tag=$1 image=${2,,} out=$3
version=$(sed -n 's|.*<Version>\(.*\)</Version>.*|\1|p' "$root/Directory.Build.props")
[[ $tag == "v$version" ]] || fail "the tag is $tag, but the version is $version; tag the commit as v$version, or change the version"
[[ ! -e $out ]] || fail "$out already exists; remove it or choose another directory"

"$root/packaging/check-runtime.sh"

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

"$root/packaging/build.sh" --programs "$scratch/programs" --out "$out"
# Without a compiler, build.sh only warns, and builds agents that use more memory.
for arch in amd64 arm64; do
  [[ ! -e $scratch/programs/$arch/NodeAgent/libcoreclr.so ]] || fail "the agent for $arch is not a native program; install micromamba"
done
"$root/packaging/build.sh" --only windows --only windows-seed --programs "$scratch/programs" --out "$out"

sed -E -e 's/packaging\/build.sh && //' -e 's/ --file packaging\/container\/compose.yaml//' \
  -e "s|build: \{.*target: ([a-z]+)\}|image: $image-\1:$version|" "$root/packaging/container/compose.yaml" >"$out/compose.yaml"

(cd "$out" && sha256sum -- *) >"$scratch/SHA256SUMS"
cp "$scratch/SHA256SUMS" "$out/"
