#!/bin/sh
# setup.sh seed|agent: the steps of an image, on a plain Debian 13 with the packages beside this file.
set -eu
package=$(ls -t "$(dirname "$0")/clustermonitor-$1"_*_"$(dpkg --print-architecture)".deb | head -n 1)
# Existing volumes belong to 999, the first system ID that Debian assigns. The Containerfile uses the same IDs.
groupadd --system --non-unique --gid 999 clustermonitor
useradd --system --non-unique --uid 999 --gid 999 --home-dir /var/lib/clustermonitor --shell /usr/sbin/nologin clustermonitor
apt-get update
DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends "$package" ca-certificates
rm -rf /var/lib/apt/lists/* /setup
