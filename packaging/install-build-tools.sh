#!/usr/bin/env bash
# Installs the Debian 12 packages that the scripts for a release need, in addition to the .NET 11 SDK and micromamba.
#
# usage: sudo packaging/install-build-tools.sh
set -euo pipefail
# shellcheck source=bench/help.sh
source "$(dirname "${BASH_SOURCE[0]}")/../bench/help.sh"

apt-get update -qq
DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
  buildah gh msitools qemu-user-static wixl xz-utils zip
