#!/usr/bin/env bash
# Fails if NuGet has a newer patch of the .NET runtime than the packages would bundle.
#
# usage: packaging/check-runtime.sh
set -euo pipefail

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
# shellcheck source=bench/help.sh
source "$root/bench/help.sh"

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

fail() {
  echo "check-runtime.sh: $*" >&2
  exit 1
}

# can_restore PACKAGE VERSION: any error other than a missing version ends the script.
can_restore() {
  cat >"$scratch/probe.csproj" <<END
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><TargetFramework>net${2%.*}</TargetFramework></PropertyGroup>
  <ItemGroup><PackageDownload Include="$1" Version="[$2]" /></ItemGroup>
</Project>
END
  dotnet restore "$scratch/probe.csproj" --no-http-cache >"$scratch/log" 2>&1 && return 0
  grep -q NU1102 "$scratch/log" || fail "cannot ask NuGet for $1 $2: $(cat "$scratch/log")"
  return 1
}

# require_newest PACKAGE VERSION FIX: looks two patches ahead, because .NET sometimes skips a number.
require_newest() {
  local step newer
  for step in 2 1; do
    newer=${2%.*}.$((${2##*.} + step))
    if can_restore "$1" "$newer"; then fail "$1 $newer is available, but the packages would bundle $2; $3"; fi
  done
  echo "$1 $2 is the newest patch"
}

get_property() { dotnet msbuild "$root/Seed/Seed.csproj" -p:SelfContained=true "-getProperty:$1"; }

native=$(get_property BundledNETCoreAppPackageVersion)
bundled=$(get_property BundledRuntime)
require_newest Microsoft.AspNetCore.App.Runtime.linux-x64 "$bundled" 'raise MinBundledRuntime in Directory.Build.props'
require_newest Microsoft.NETCore.App.Runtime.NativeAOT.linux-x64 "$native" 'install the newest .NET SDK'
