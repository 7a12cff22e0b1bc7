#!/usr/bin/env bash
# Builds the seed and agent images for amd64 and arm64 from the packages of a release, and pushes them.
#
# usage: packaging/push-images.sh IMAGE DIR
#
#   IMAGE  the start of both names; the images are IMAGE-seed and IMAGE-agent, tagged with the version and `latest`
#   DIR    the output directory of packaging/build-downloads.sh
#
# Requires root on amd64, and the programs that packaging/install-build-tools.sh installs. Sign in with `buildah login` first.
set -euo pipefail

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
# shellcheck source=bench/help.sh
source "$root/bench/help.sh"

binfmt=/proc/sys/fs/binfmt_misc

fail() {
  echo "push-images.sh: $*" >&2
  exit 2
}

# In a container, no service manager registers the emulator when its package is installed.
register_emulator() {
  [[ -e $binfmt/register ]] || mount -t binfmt_misc binfmt_misc "$binfmt"
  [[ -e $binfmt/qemu-aarch64 ]] || cat /usr/lib/binfmt.d/qemu-aarch64.conf >"$binfmt/register"
}

# Overlay storage and container runtimes are not available inside every container.
run_buildah() { buildah --root "$scratch/storage" --runroot "$scratch/run" --storage-driver vfs "$@"; }

# build_image PART ARCH: adds an image to the manifest list of PART.
build_image() {
  local context=$scratch/$1-$2
  install -D -m 0644 -t "$context/artifacts/packages" "$packages/clustermonitor-$1"_*_"$2.deb"
  install -D -m 0644 -t "$context/packaging/container" "$root/packaging/container/setup.sh"
  # Squashing removes the layer that holds the package.
  run_buildah build --file "$root/packaging/container/Containerfile" --target "$1" --platform "linux/$2" --pull-always \
    --isolation chroot --squash --manifest "localhost/$1" "$context"
}

(($# == 2)) || fail 'expected IMAGE and DIR; see --help'
# Registries accept only lowercase names, unlike code hosts.
image=${1,,} packages=$2
[[ $(id -u) -eq 0 ]] || fail 'root privileges are required to run programs for arm64'
[[ -f $packages/SHA256SUMS ]] || fail "$packages has no SHA256SUMS; build it with packaging/build-downloads.sh"
(cd "$packages" && sha256sum --check --quiet SHA256SUMS)
version=$(dpkg-deb --field "$packages"/clustermonitor-seed_*_amd64.deb Version)

scratch=$(mktemp -d)
trap 'rm -rf --one-file-system "$scratch"' EXIT

register_emulator
for part in seed agent; do
  for arch in amd64 arm64; do build_image "$part" "$arch"; done
done

for tag in "${version%%+*}" latest; do
  for part in seed agent; do run_buildah manifest push --all "localhost/$part" "docker://$image-$part:$tag"; done
done
