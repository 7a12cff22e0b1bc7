#!/usr/bin/env bash
# Publishes a self-contained program with as little CPU time as possible, because a seed is running on the same host.
#
# usage: packaging/publish.sh PROJECT amd64|arm64 DIR
#
# If the variable CompiledAssemblies names the output directory of a Release build, its assemblies are used instead of compiling them again.
set -euo pipefail

output=$(realpath -m "${3:?usage: publish.sh PROJECT amd64|arm64 DIR}")
cd "$(dirname "${BASH_SOURCE[0]}")/.."
rm -rf -- "$output"

# A separate build directory leaves the files of a running seed unchanged. The seed may build the agent there during `seed install`.
build=artifacts/build/agent-$2
mkdir -p "$build"
exec 9>"$build.lock"
if ! flock --nonblock 9; then
    echo 'waiting for another build in this clone'
    flock 9
fi

# The trimmer and the ReadyToRun compiler are short-lived. The server GC and tiered PGO only slow them down. The gen0 size is hexadecimal.
export DOTNET_gcServer=0 DOTNET_gcConcurrent=0 DOTNET_GCgen0size=8000000 DOTNET_TieredPGO=0

dotnet publish "$1" -c Release -r "linux-${2/amd64/x64}" --self-contained true --artifacts-path "$build" -o "$output" \
    -maxCpuCount:1 -v quiet --nologo --disable-build-servers
