#!/usr/bin/env bash
# Compiles the native client for a seed that is installed from a clone. If this host cannot, DIR is left absent, and the seed program runs
# the client commands.
#
# usage: packaging/build-client.sh amd64|arm64 DIR
set -euo pipefail

output=${2:?usage: build-client.sh amd64|arm64 DIR}
rm -rf -- "$output"

# The compiler must not take the memory of a running seed.
required_kib=$((4 << 20))
available_kib=$(awk '$1 == "MemAvailable:" { print $2 }' /proc/meminfo)
if [[ ! -x /usr/bin/gcc || ! -x /usr/bin/objcopy ]] || ((available_kib < required_kib)); then
    echo 'skipping the native client, which makes commands start faster; it requires gcc and 4 GiB of available memory'
    exit
fi

echo 'compiling the native client'
if ! NativeCompiler=/usr/bin/ bash "$(dirname "${BASH_SOURCE[0]}")/publish.sh" Tui "$1" "$output" || ! "$output/Tui" --version; then
    rm -rf -- "$output"
    echo 'warning: the native client could not be built, so commands start more slowly' >&2
fi
