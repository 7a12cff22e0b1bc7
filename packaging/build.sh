#!/usr/bin/env bash
# Makes what people install: Debian packages, and an archive with install.sh for other systems, which need no .NET on the machine; and a tool
# for those who have it.
#
# usage: packaging/build.sh [--out DIR] [--arch amd64|arm64]… [--only seed|agent|tui|windows|windows-seed]… [--programs DIR] [-- OPTION…]
#
#   --out       where the files go                                              default artifacts/packages
#   --arch      the processor; may be repeated                                  default both
#   --only      one program, as a package alone; may be repeated                default all three, archive and tool
#               windows: the agent's installer and archive for Windows, which are made by this option only
#               windows-seed: the same for the seed, which includes the Linux agent for each --arch
#   --programs  take published programs from DIR/ARCH/{Seed,NodeAgent,Tui} if they are there; what is published is left there
#   --          what follows goes to `dotnet publish`: -p:PublishReadyToRun=false takes less time, for programs that start slower
#               -p:NativeCompiler= skips the native build, so that the agent and the dashboard include .NET
#
# Agent and dashboard become machine code. The compiler for it comes from conda-forge, once, if micromamba or conda is there; without it they
# have .NET in them, as the seed has, and take more memory.
# Prints each file it made, and on stderr what it does. All for both processors takes some minutes on two cores.
# The same commit gives the same bytes: all times are the commit's (SOURCE_DATE_EPOCH).
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
out=$here/artifacts/packages programs='' archs=() parts=() whole=true windows=false windows_seed=false options=()
while (($#)); do
    case $1 in
        --out) out=${2:?--out needs a folder}; shift 2 ;;
        --programs) programs=${2:?--programs needs a folder}; shift 2 ;;
        --arch)
            case ${2-} in amd64 | arm64) archs+=("$2") ;; *) echo "build.sh: --arch is '${2-}'; it must be amd64 or arm64" >&2; exit 2 ;; esac
            shift 2
            ;;
        --only)
            case ${2-} in
                seed | agent | tui) parts+=("$2") whole=false ;;
                windows) windows=true whole=false ;;
                windows-seed) windows_seed=true whole=false ;;
                *) echo "build.sh: --only is '${2-}'; it must be seed, agent, tui, windows or windows-seed" >&2; exit 2 ;;
            esac
            shift 2
            ;;
        --) shift; options=("$@"); break ;;
        -h | --help) sed -n '2,/^set/{/^set/d;s/^# \{0,1\}//;p}' "$0"; exit 0 ;;
        *) echo "build.sh: unknown option '$1'; see --help" >&2; exit 2 ;;
    esac
done
((${#archs[@]})) || archs=(amd64 arm64)
! $whole || parts=(seed agent tui)
fail() { echo "build.sh: $*" >&2; exit 1; }
missing=()
for tool in dotnet git dpkg-deb dpkg xz gzip tar cmp md5sum awk; do command -v $tool >/dev/null || missing+=("$tool"); done
((${#missing[@]} == 0)) || fail "not on the PATH: ${missing[*]}; install them first (.NET 11 SDK, and the packages git, dpkg, xz-utils, gzip, tar, diffutils, coreutils, gawk)"
if $windows || $windows_seed; then for tool in wixl msibuild zip; do command -v $tool >/dev/null || fail "not on the PATH: $tool; install the packages wixl, msitools and zip"; done; fi
(cd "$here" && dotnet --version >/dev/null 2>&1) || fail "dotnet has no SDK $(sed -n 's/.*"version": "\(.*\)".*/\1/p' "$here/global.json") or later; install the .NET 11 SDK"
git -C "$here" rev-parse HEAD >/dev/null 2>&1 || fail "$here is no git clone that this user may read; versions are made of the commit"
# step WORDS: progress, with the seconds that passed.
step() { printf '%4d s  %s\n' "$SECONDS" "$*" >&2; }

export SOURCE_DATE_EPOCH TZ=UTC LC_ALL=C
SOURCE_DATE_EPOCH=$(git -C "$here" log -1 --format=%ct)
commit=$(git -C "$here" rev-parse --short=10 HEAD)
if [[ -n $(git -C "$here" status --porcelain) ]]; then
    echo "build.sh: warning: the packages include uncommitted changes, so they can differ from other builds of $commit" >&2
fi
release=$(sed -n 's|.*<Version>\(.*\)</Version>.*|\1|p' "$here/Directory.Build.props")
# Newer commits are newer packages.
version=$release+$(date -d "@$SOURCE_DATE_EPOCH" +%Y%m%d.%H%M%S)

# Level 2 takes twice as long, and saves a twentieth.
export DPKG_DEB_COMPRESSOR_LEVEL=0

umask 022
work=$(mktemp -d)
running=()
clean() {
    local process
    for process in "${running[@]}"; do kill -- "-$process" 2>/dev/null || true; done
    rm -rf "$work"
}
trap clean EXIT
programs=${programs:-$work/programs}
mkdir -p "$out" "$programs"
native=$(dpkg --print-architecture)
programs=$(cd "$programs" && pwd) out=$(cd "$out" && pwd)

program_of() { case $1 in seed) echo Seed ;; agent) echo NodeAgent ;; tui) echo Tui ;; esac; }

# compiler ARCH: what the names of a C compiler and its tools begin with. It brings the oldest glibc of conda-forge that .NET links with,
# so that programs run on old systems too.
compiler() {
    # The versions are pinned so that a cached compiler and a new one link the same bytes.
    local gcc=15.2.0 binutils=2.45.1 glibc=2.28
    local to=$here/artifacts/compiler/$1-gcc$gcc-binutils$binutils-glibc$glibc target=x86_64-conda-linux-gnu package=linux-64 conda
    if [[ $1 == arm64 ]]; then target=aarch64-conda-linux-gnu package=linux-aarch64; fi
    if [[ ! -x $to/bin/$target-gcc ]]; then
        step "get a compiler for $1"
        rm -rf -- "$to"
        if ! conda=$(command -v micromamba || command -v conda) ||
            ! "$conda" create --yes --quiet --prefix "$to" --override-channels --channel conda-forge \
                "gcc_$package=$gcc" "binutils_$package=$binutils" "sysroot_$package=$glibc" >&2; then
            echo "build.sh: no compiler for $1: agent and dashboard will have .NET in them. To get it, install micromamba, which must reach conda-forge" >&2
            return 0
        fi
    fi
    # conda's gcc adds its own folder as the RPATH of every program. That path differs between clones, and an installed program would
    # load libraries from it.
    find "$to/lib/gcc" -name specs -exec sed -i 's/%{!static:-rpath [^}]*}//' {} +
    echo "$to/bin/$target-"
}

# The size limits of the native programs for amd64.
declare -A max_megabytes=([agent]=56 [tui]=62)

# publish ARCH: the programs that are wanted. Each processor has build folders of its own, so that both can be built at a time.
publish() {
    local runtime=linux-x64 build=$here/artifacts/build/$1 part program to compiler='' machine_code
    if [[ $1 == arm64 ]]; then runtime=linux-arm64; fi
    # An incremental build can keep files of another commit, compiler or set of options.
    rm -rf -- "$build"
    if [[ "${parts[*]}" != seed && " ${options[*]} " != *@(-p:PublishReadyToRun=false| -p:NativeCompiler= )* ]]; then compiler=$(compiler "$1"); fi
    for part in "${parts[@]}"; do
        program=$(program_of "$part") to=$programs/$1/$(program_of "$part")
        if [[ -x $to/$program ]]; then continue; fi
        machine_code=("-p:NativeCompiler=$compiler")
        if [[ $part == seed ]]; then machine_code=(); fi
        step "compile $program for $1"
        # As in continuous integration, paths of this machine do not get into the programs.
        dotnet publish "$here/$program" -c Release -r $runtime --self-contained true --artifacts-path "$build" -p:ContinuousIntegrationBuild=true \
            -o "$to" -v q --nologo "${machine_code[@]}" "${options[@]}"
        if [[ -n $compiler && $part != seed && $("${compiler}readelf" --dynamic "$to/$program") =~ \((RPATH|RUNPATH)\) ]]; then
            rm "$to/$program"
            fail "$program was linked with a library search path of this machine; remove -rpath from the specs file of ${compiler}gcc"
        fi
        if [[ -n $compiler && $part != seed && $("${compiler}readelf" --version-info "$to/$program") == *GLIBC_2.28* ]]; then
            rm "$to/$program"
            fail "$program requires glibc 2.28, but its package declares 2.27; raise the documented minimum and the package's dependency"
        fi
        if [[ -n $compiler && $part != seed && $1 == amd64 ]] && (($(stat -c %s "$to/$program") > ${max_megabytes[$part]} * 1000000)); then
            rm "$to/$program"
            fail "$program is larger than ${max_megabytes[$part]} MB; check that TrimReplacedLibraries in packaging/Trimmed.props still runs"
        fi
    done
}

# together COMMAND ARCH…: for several processors at a time. The first that fails ends the others.
together() {
    local command=$1 arch
    shift
    # Each is a process group, which can be ended whole.
    set -m
    for arch in "$@"; do
        "$command" "$arch" &
        running+=($!)
    done
    set +m
    while ((${#running[@]})); do
        wait "${running[0]}"
        running=("${running[@]:1}")
    done
}

# debian ARCH PART PROGRAM: one package. install.sh says what lies where; here it gets the places that belong to packages.
debian() {
    local arch=$1 part=$2 program=$3 package=clustermonitor-$2 script size
    local root=$work/$arch/$package
    bash "$here/packaging/install.sh" --root "$root" --prefix /usr --programs "$programs/$arch" --help-from "$programs/$native" --only "$part" >/dev/null
    # postinst creates these links with update-alternatives, because all three packages provide them.
    find "$root/usr" -type l -lname '*/cli/*' -delete
    # On systems that exclude /usr/share/man, such as slim images, update-alternatives fails if the page exists elsewhere.
    mv "$root/usr/lib/clustermonitor/$program/cli/clustermonitor.1" "$root/usr/share/man/man1/clustermonitor.$part.1"
    gzip -9n "$root"/usr/share/man/man1/*
    mv "$root/usr/share/zsh/site-functions" "$root/usr/share/zsh/vendor-completions"
    rm -r "${root:?}/var"
    mkdir -p "$root/usr/share/$package" "$root/DEBIAN"
    mv "$root/usr/share/doc/clustermonitor" "$root/usr/share/doc/$package"
    # The configuration is copied when there is none, as an installation by install.sh may have left one.
    mv "$root/etc/clustermonitor/$part.conf" "$root/usr/share/$package/"
    if [[ $part != tui ]]; then
        mkdir -p "$root/usr/lib/systemd/system"
        mv "$root"/etc/systemd/system/* "$root/usr/lib/systemd/system/"
    fi
    if [[ $part == seed ]]; then mv "$root/etc/systemd/system-generators" "$root/usr/lib/systemd/"; fi
    # Unit files in /usr/lib can be masked, so the agent's package needs no generator.
    if [[ $part == agent ]]; then sh "$root/etc/systemd/system-generators/clustermonitor-agent-generator" "$root/usr/lib/systemd/system"; fi
    rm -r "${root:?}/etc"
    install -m 0644 "$here/packaging/debian/copyright" "$root/usr/share/doc/$package/copyright"
    printf '%s (%s) unstable; urgency=medium\n\n  * Built from commit %s.\n\n -- ClusterMonitor <clustermonitor@localhost>  %s\n' \
        "$package" "$version" "$commit" "$(date -R -d "@$SOURCE_DATE_EPOCH")" | gzip -9n >"$root/usr/share/doc/$package/changelog.gz"

    # In KiB, with one for each folder and link: what folders take differs between file systems.
    size=$(find "$root/usr" -printf '%y %s\n' | awk '{ kib += $1 == "f" ? int(($2 + 1023) / 1024) : 1 } END { print kib }')
    sed -e "s|@VERSION@|$version|" -e "s|@ARCH@|$arch|" -e "s|@SIZE@|$size|" \
        "$here/packaging/debian/$part.control" >"$root/DEBIAN/control"
    for script in preinst postinst prerm postrm; do
        sed -e "s|@PART@|$part|g" -e "s|@PROGRAM@|$program|g" "$here/packaging/debian/$script" >"$root/DEBIAN/$script"
        chmod 0755 "$root/DEBIAN/$script"
    done
    step "pack $package for $arch"
    (cd "$root" && find usr -type f -print0 | sort -z | xargs -0 md5sum) >"$root/DEBIAN/md5sums"
    # The clock of this machine may be behind the commit's.
    find "$root" -exec touch --no-dereference --date="@$SOURCE_DATE_EPOCH" {} +
    dpkg-deb --root-owner-group --build "$root" "$out/${package}_${version}_$arch.deb" >/dev/null
    echo "$out/${package}_${version}_$arch.deb"
}

# archive ARCH: the three programs with install.sh.
archive() {
    local name=clustermonitor-$version-linux-$1 part file same
    local root=$work/$1/$name
    mkdir -p "$root/programs" "$root/hocon" "$root/packaging"
    for part in seed agent tui; do cp -r "$programs/$1/$(program_of $part)" "$root/programs/"; done
    find "$root/programs" \( -name '*.xml' -o -name '*.dbg' \) -delete
    # Files that the seed has too are stored once, as hard links.
    for file in "$root"/programs/{NodeAgent,Tui}/*; do
        same=$root/programs/Seed/${file##*/}
        if cmp -s "$file" "$same"; then ln -f "$same" "$file"; fi
    done
    cp "$here"/hocon/*.conf "$root/hocon/"
    "$here/packaging/copy-docs.sh" "$root/docs"
    cp "$here"/packaging/{install.sh,copy-docs.sh,job.sh,launcher.sh,*.conf,*.service,*.socket} "$root/packaging/"
    cp "$here/LICENSE" "$root/"
    step "pack the archive for $1"
    # With one thread xz makes other bytes than with several.
    tar -C "$work/$1" --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner --format=gnu -c "$name" | xz -0 -T2 >"$out/$name.tar.xz"
    echo "$out/$name.tar.xz"
}

# tool: dotnet tool install --global ClusterMonitor.Cli --add-source DIR
tool() {
    step "pack the tool"
    dotnet pack "$here/Seed" -c Release -p:PackAsTool=true -p:ContinuousIntegrationBuild=true -o "$out" -v q --nologo
    echo "$out/ClusterMonitor.Cli.$release.nupkg"
}

# bundle_agent ARCH: adds the agent for this architecture to every seed, which delivers it to new hosts.
bundle_agent() {
    local arch
    if [[ ! -x $programs/$1/NodeAgent/NodeAgent ]]; then
        echo "build.sh: warning: the seed cannot deliver an agent for $1; add --only agent" >&2
        return
    fi
    step "pack the agent download for $1"
    "$here/packaging/build-agent.sh" "$1" "$work/agents" "$programs/$1/NodeAgent" >/dev/null
    for arch in "${archs[@]}"; do install -D -m 0644 -t "$programs/$arch/Seed/agents" "$work/agents/agent-$1".*; done
}

package() {
    local part
    for part in "${parts[@]}"; do debian "$1" "$part" "$(program_of "$part")"; done
    if $whole; then archive "$1"; fi
}

package_windows_seed() {
    local to=$programs/windows-seed arch parts=(agent)
    if [[ ! -e $to/Seed.exe ]]; then
        step "compile Seed for Windows"
        rm -rf -- "$here/artifacts/build/windows-seed"
        dotnet publish "$here/Seed" -c Release -r win-x64 --self-contained true --artifacts-path "$here/artifacts/build/windows-seed" \
            -p:ContinuousIntegrationBuild=true -o "$to" -v q --nologo "${options[@]}"
    fi
    for arch in "${archs[@]}"; do
        publish "$arch"
        step "pack the agent download for $arch"
        "$here/packaging/build-agent.sh" "$arch" "$to/agents" "$programs/$arch/NodeAgent" >/dev/null
    done
    step "pack Seed for Windows"
    "$here/packaging/windows/pack.sh" "$to/Seed.exe" "$out" "$version"
}

if $windows; then
    if [[ ! -e $programs/windows/NodeAgent.exe ]]; then
        step "compile NodeAgent for Windows"
        rm -rf -- "$here/artifacts/build/windows"
        # Wine can't load a single file that is compiled ahead, and only what runs there is tested.
        dotnet publish "$here/NodeAgent" -c Release -r win-x64 --self-contained true --artifacts-path "$here/artifacts/build/windows" -p:ContinuousIntegrationBuild=true \
            -p:PublishSingleFile=true -p:PublishReadyToRun=false -o "$programs/windows" -v q --nologo "${options[@]}"
    fi
    step "pack NodeAgent for Windows"
    "$here/packaging/windows/pack.sh" "$programs/windows/NodeAgent.exe" "$out" "$version"
fi
if $windows_seed; then package_windows_seed; fi
if ((${#parts[@]} == 0)); then exit; fi

# Programs for this machine are asked for their man pages and completion.
mapfile -t published < <(printf '%s\n' "$native" "${archs[@]}" | sort -u)
together publish "${published[@]}"
if [[ ${parts[*]} == *seed* ]]; then
    together bundle_agent "${archs[@]}"
    # install.sh adds the client to the seed.
    if [[ ! -x $programs/${archs[0]}/Tui/Tui ]]; then
        echo 'build.sh: warning: the seed has no native client, so its commands start slowly; add --only tui' >&2
    fi
fi
together package "${archs[@]}"
if $whole; then tool; fi
step "done: $out"
