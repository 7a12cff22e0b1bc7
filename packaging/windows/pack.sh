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
    # The seed's clustermonitor command has all subcommands, so it precedes the agent's in PATH.
    path_entry='[INSTALLDIR];[~]'
    cp -r "${program%/*}" "$files"
    # The seed contains the other two programs. Under the name clustermonitor, its default command is the dashboard.
    rm -f "$files"/{NodeAgent,Tui}.{exe,runtimeconfig.json} "$files"/*.xml
    cp "$program" "$files/clustermonitor.exe"
    cp "$here"/hocon/*.reference.conf "$files/"
else
    part=agent upgrade_code=2B7E2F0C-6C0B-4B0E-9C5D-5B1E6F3A7D41
    path_entry='[~];[INSTALLDIR]'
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

# True unless the service exists and runs a program in the installation directory. ~>< tests for a substring, ignoring case.
is_new_service='NOT (SERVICE_COMMAND ~>< INSTALLDIR)'

# wixl can't express these: upgrades between commits of the same half hour, the PATH, and restarting a service that dies.
msibuild "$msi" \
    -q "DELETE FROM \`Upgrade\` WHERE \`ActionProperty\` = 'WIX_UPGRADE_DETECTED'" \
    -q "INSERT INTO \`Upgrade\` (\`UpgradeCode\`, \`VersionMax\`, \`Attributes\`, \`ActionProperty\`) VALUES ('{$upgrade_code}', '$version', 513, 'WIX_UPGRADE_DETECTED')" \
    -q "CREATE TABLE \`Environment\` (\`Environment\` CHAR(72) NOT NULL, \`Name\` CHAR(255) NOT NULL LOCALIZABLE, \`Value\` CHAR(255) LOCALIZABLE, \`Component_\` CHAR(72) NOT NULL PRIMARY KEY \`Environment\`)" \
    -q "INSERT INTO \`Environment\` (\`Environment\`, \`Name\`, \`Value\`, \`Component_\`) VALUES ('Path', '=-*PATH', '$path_entry', '${part^}')" \
    -q "INSERT INTO \`InstallExecuteSequence\` (\`Action\`, \`Sequence\`) VALUES ('RemoveEnvironmentStrings', 3300)" \
    -q "INSERT INTO \`InstallExecuteSequence\` (\`Action\`, \`Sequence\`) VALUES ('WriteEnvironmentStrings', 5200)" \
    -q "INSERT INTO \`CustomAction\` (\`Action\`, \`Type\`, \`Source\`, \`Target\`) VALUES ('RestartWhenItDies', 3170, 'INSTALLDIR', '[System64Folder]sc.exe failure ClusterMonitor${part^} reset= 86400 actions= restart/2000/restart/2000/restart/10000')" \
    -q "INSERT INTO \`InstallExecuteSequence\` (\`Action\`, \`Condition\`, \`Sequence\`) VALUES ('RestartWhenItDies', 'NOT REMOVE AND $is_new_service', 5850)"

# An upgrade keeps the service, with the account, start type and recovery actions that the administrator configured:
# - The previous version is removed last, when the new one already shares its components. Component GUIDs must therefore never change.
# - REINSTALLMODE replaces all files. wixl records no file versions, so Windows Installer would keep the installed programs.
# - An existing service is not configured again, and a disabled one (start type 4) is not started, which would fail the upgrade.
# See https://learn.microsoft.com/windows/win32/msi/removeexistingproducts-action.
service_key="SYSTEM\\CurrentControlSet\\Services\\ClusterMonitor${part^}"
msibuild "$msi" \
    -q "INSERT INTO InstallExecuteSequence (Action, Sequence) VALUES ('InstallExecute', 6500)" \
    -q "UPDATE InstallExecuteSequence SET Sequence = 6501 WHERE Action = 'RemoveExistingProducts'" \
    -q "INSERT INTO Property (Property, Value) VALUES ('REINSTALLMODE', 'amus')" \
    -q "INSERT INTO RegLocator (Signature_, Root, \`Key\`, Name, Type) VALUES ('ServiceCommand', 2, '$service_key', 'ImagePath', 18)" \
    -q "INSERT INTO RegLocator (Signature_, Root, \`Key\`, Name, Type) VALUES ('ServiceStart', 2, '$service_key', 'Start', 18)" \
    -q "INSERT INTO AppSearch (Property, Signature_) VALUES ('SERVICE_COMMAND', 'ServiceCommand')" \
    -q "INSERT INTO AppSearch (Property, Signature_) VALUES ('SERVICE_START', 'ServiceStart')" \
    -q "INSERT INTO InstallExecuteSequence (Action, Sequence) VALUES ('AppSearch', 50)" \
    -q "UPDATE InstallExecuteSequence SET Condition = '$is_new_service' WHERE Action = 'InstallServices'" \
    -q "UPDATE InstallExecuteSequence SET Condition = 'SERVICE_START <> \"#4\"' WHERE Action = 'StartServices'"
echo "$msi"
