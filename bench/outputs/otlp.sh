#!/usr/bin/env bash
# A real receiver of OTLP: the dashboard of Aspire from its NuGet package (80 MB, kept in artifacts/).
#   otlp.sh UI-PORT HTTP-PORT GRPC-PORT   on loopback, without a login, until it is ended
# Its nodes are listed at http://127.0.0.1:UI-PORT/api/telemetry/resources.
set -euo pipefail
source "$(dirname "${BASH_SOURCE[0]}")/../help.sh"
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
version=13.6.5
tools=$root/artifacts/aspire/aspire.dashboard.sdk.linux-x64/$version/tools
if [[ ! -d $tools ]]; then
  # Away from the repository, whose settings are for its own projects.
  project=$(mktemp -d)
  trap 'rm -rf "$project"' EXIT
  cat >"$project/get.csproj" <<EOF
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <TargetFramework>net11.0</TargetFramework>
    <RestorePackagesPath>$root/artifacts/aspire</RestorePackagesPath>
  </PropertyGroup>
  <ItemGroup>
    <PackageDownload Include="Aspire.Dashboard.Sdk.linux-x64" Version="[$version]" />
  </ItemGroup>
</Project>
EOF
  dotnet restore "$project/get.csproj" >&2
  chmod +x "$tools/Aspire.Dashboard"
fi

export ASPNETCORE_URLS=http://127.0.0.1:$1 ASPIRE_DASHBOARD_OTLP_HTTP_ENDPOINT_URL=http://127.0.0.1:$2 \
  ASPIRE_DASHBOARD_OTLP_ENDPOINT_URL=http://127.0.0.1:$3 ASPIRE_DASHBOARD_UNSECURED_ALLOW_ANONYMOUS=true \
  DASHBOARD__API__ENABLED=true DASHBOARD__API__AUTHMODE=Unsecured DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=0
cd "$tools"
exec ./Aspire.Dashboard
