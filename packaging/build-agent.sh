#!/usr/bin/env bash
# Builds DIR/agent-ARCH.tar.gz, which a seed delivers to new hosts, and its checksum file.
#
# usage: packaging/build-agent.sh amd64|arm64 DIR [PROGRAM]
#
# PROGRAM is the directory of a published agent. Without it, the agent is built from source, which requires the .NET SDK.
set -euo pipefail
umask 022

here=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
case ${1-}:${2-} in
    amd64:?* | arm64:?*) ;;
    *) echo 'usage: build-agent.sh amd64|arm64 DIR [PROGRAM]' >&2; exit 2 ;;
esac
archive=$2/agent-$1.tar.gz
program=${3-}

work=$(mktemp -d)
trap 'rm -rf -- "$work" "$archive.$$"' EXIT
mkdir -p "$2" "$work"/{programs,hocon,packaging}
if [[ -z $program ]]; then
    echo "compiling the agent for $1"
    bash "$here/packaging/publish.sh" NodeAgent "$1" "$work/programs/NodeAgent"
else
    cp -r "$program" "$work/programs/NodeAgent"
fi

echo 'packing the agent'
find "$work/programs" \( -name '*.xml' -o -name '*.dbg' \) -delete
cp "$here"/hocon/*.conf "$work/hocon/"
cp "$here"/packaging/{install.sh,copy-docs.sh,job.sh,launcher.sh,agent.conf} "$work/packaging/"
cp "$here"/packaging/clustermonitor-{agent,helper}* "$work/packaging/"
cp "$here/LICENSE" "$work/"
bash "$here/packaging/copy-docs.sh" "$work/docs" --no-images

# Minimal systems have gzip, but not xz. The fixed metadata makes the archive reproducible.
tar -C "$work" --sort=name --mtime=2020-01-01T00:00Z --owner=0 --group=0 --numeric-owner --mode=go=rX --format=gnu \
    -c LICENSE docs hocon packaging programs | gzip -n >"$archive.$$"
sha256sum <"$archive.$$" >"$archive.sha256"
mv "$archive.$$" "$archive"
echo "built $archive"
