#!/usr/bin/env bash
# pack.sh PROGRAM.exe OUT RELEASE: makes the installer (MSI) and the archive (zip) for Windows of NodeAgent.exe, or of Seed.exe and its
# directory. packaging/build.sh publishes the program and calls this. Times are the commit's (SOURCE_DATE_EPOCH).
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
program=$1 out=$2 release=$3
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

files=$work/ClusterMonitor
if [[ ${program##*/} == Seed.exe ]]; then
    part=seed upgrade_code=5F3C9A64-7D21-4B8E-A0C7-3E9B1D6F2C85
    cp -r "${program%/*}" "$files"
    # The seed contains the other two programs. The name of an executable selects its command line.
    rm -f "$files"/{NodeAgent,Tui}.{exe,runtimeconfig.json} "$files"/*.xml
    cp "$program" "$files/clustermonitor.exe"
    cp "$here"/hocon/*.reference.conf "$files/"
else
    part=agent upgrade_code=2B7E2F0C-6C0B-4B0E-9C5D-5B1E6F3A7D41
    mkdir "$files"
    install -m 0755 "$program" "$files/NodeAgent.exe"
    cp "$here"/hocon/{common,agent}.reference.conf "$files/"
    sed 's/$/\r/' "$here/packaging/windows/clustermonitor.cmd" >"$files/clustermonitor.cmd"
fi
sed 's/$/\r/' "$here/LICENSE" >"$files/LICENSE.txt"
find "$files" -exec touch --date="@$SOURCE_DATE_EPOCH" {} +

zip=$out/clustermonitor-$part-$release-windows-x64.zip
rm -f "$zip"
(cd "$work" && zip -qrX "$zip" ClusterMonitor)
echo "$zip"

# Windows Installer compares three numbers, the last of at most 65535: here the half hours since 2026.
version=$(cut -d. -f1,2 <<<"$release").$(((SOURCE_DATE_EPOCH - 1767225600) / 1800))
product=$(md5sum <<<"$part $release" | sed -E 's/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/\U\1-\2-\3-\4-\5/')
msi=$out/clustermonitor-$part-$release-windows-x64.msi
rm -f "$msi"
sources=("$here/packaging/windows/$part.wxs")
if [[ $part == seed ]]; then
    find "$files" -type f ! -name Seed.exe | sort |
        wixl-heat --prefix "$files/" --directory-ref INSTALLDIR --component-group Files --var var.Files --win64 >"$work/files.wxs"
    sources+=("$work/files.wxs")
fi
(cd "$files" && wixl --arch x64 -D Product="$product" -D UpgradeCode="$upgrade_code" -D Version="$version" -D Release="$release" \
    -D Files=. -D Win64=yes -o "$msi" "${sources[@]}")

# wixl can't express these: upgrades between commits of the same half hour, the PATH, and restarting a service that dies.
msibuild "$msi" \
    -q "DELETE FROM \`Upgrade\` WHERE \`ActionProperty\` = 'WIX_UPGRADE_DETECTED'" \
    -q "INSERT INTO \`Upgrade\` (\`UpgradeCode\`, \`VersionMax\`, \`Attributes\`, \`ActionProperty\`) VALUES ('{$upgrade_code}', '$version', 513, 'WIX_UPGRADE_DETECTED')" \
    -q "CREATE TABLE \`Environment\` (\`Environment\` CHAR(72) NOT NULL, \`Name\` CHAR(255) NOT NULL LOCALIZABLE, \`Value\` CHAR(255) LOCALIZABLE, \`Component_\` CHAR(72) NOT NULL PRIMARY KEY \`Environment\`)" \
    -q "INSERT INTO \`Environment\` (\`Environment\`, \`Name\`, \`Value\`, \`Component_\`) VALUES ('Path', '=-*PATH', '[~];[INSTALLDIR]', '${part^}')" \
    -q "INSERT INTO \`InstallExecuteSequence\` (\`Action\`, \`Sequence\`) VALUES ('RemoveEnvironmentStrings', 3300)" \
    -q "INSERT INTO \`InstallExecuteSequence\` (\`Action\`, \`Sequence\`) VALUES ('WriteEnvironmentStrings', 5200)" \
    -q "INSERT INTO \`CustomAction\` (\`Action\`, \`Type\`, \`Source\`, \`Target\`) VALUES ('RestartWhenItDies', 3170, 'INSTALLDIR', '[System64Folder]sc.exe failure ClusterMonitor${part^} reset= 86400 actions= restart/2000/restart/2000/restart/10000')" \
    -q "INSERT INTO \`InstallExecuteSequence\` (\`Action\`, \`Condition\`, \`Sequence\`) VALUES ('RestartWhenItDies', 'NOT REMOVE', 5850)"
echo "$msi"
