namespace ClusterMonitor.EndToEnd;

/// <summary>Runs real installations in overlay mounts that are discarded when the test ends.</summary>
public sealed class InstallTests : IDisposable
{
    private const string InstallScript = """
        set -eu
        mount --make-rprivate /
        mount -t tmpfs tmpfs "$1"
        for d in etc opt var/lib; do
            mkdir -p "$1/$d/up" "$1/$d/work"
            mount -t overlay overlay -o "lowerdir=/$d,upperdir=$1/$d/up,workdir=$1/$d/work" "/$d"
        done
        for p in Seed NodeAgent Tui; do
            mkdir -p "$1/programs/$p"
            printf '#!/bin/sh\necho %s runs\n' "$p" >"$1/programs/$p/$p"
            chmod +x "$1/programs/$p/$p"
        done
        for round in first again; do
            bash "$2/packaging/install.sh" --prefix /opt/cm --programs "$1/programs" >"$1/said"
            echo "$round: $(/opt/cm/bin/Seed), $(/opt/cm/bin/NodeAgent), $(/opt/cm/bin/Tui)"
            echo "# mine" >>/etc/clustermonitor/seed.conf
        done
        mount -t tmpfs tmpfs /run
        mkdir -p /run/systemd/system "$1/bin"
        printf '#!/bin/sh\ncase "$*" in *is-active*-seed) ;; *is-active*) exit 3 ;; esac\n' >"$1/bin/systemctl"
        chmod +x "$1/bin/systemctl"
        PATH=$1/bin:$PATH
        bash "$2/packaging/install.sh" --prefix /opt/cm --programs "$1/programs" | tail -n 1
        echo "state of $(stat -c '%U %a' /var/lib/clustermonitor)"
        grep -h ^ExecStart= /etc/systemd/system/clustermonitor-*.service
        ! grep -h @ /etc/systemd/system/clustermonitor-*.service
        bash "$2/packaging/install.sh" --prefix /opt/cm --uninstall
        echo "left: $(ls -d /opt/cm /etc/systemd/system/clustermonitor-* 2>/dev/null | wc -l) files, $(grep -c '# mine' /etc/clustermonitor/seed.conf) own lines, state $(ls -d /var/lib/clustermonitor)"
        """;

    private const string PackagesScript = """
        set -eu
        arch=$(dpkg --print-architecture)
        for p in Seed NodeAgent; do
            mkdir -p "$1/programs/$arch/$p"
            printf '#!/bin/sh\n' >"$1/programs/$arch/$p/$p"
            chmod +x "$1/programs/$arch/$p/$p"
        done
        "$2/packaging/build.sh" --programs "$1/programs" --arch "$arch" --only seed --only agent --out "$1/packages"
        cat >"$1/packages/steps" <<'STEPS'
        set -eu
        left() { (cd / && ls etc/clustermonitor var/lib/clustermonitor 2>/dev/null | grep -v : | grep . | paste -sd , | sed 's/,/, /g'); }
        dpkg() { command dpkg --no-triggers "$@"; } # manual pages are not indexed
        groupadd clustermonitor
        useradd --groups clustermonitor ann
        dpkg --install /given/*.deb
        stat -c '> %a %U:%G %n' /etc/clustermonitor/* /var/lib/clustermonitor
        echo "> at boot: seed $(systemctl is-enabled clustermonitor-seed), agent $(systemctl is-enabled clustermonitor-agent)"
        systemctl disable clustermonitor-seed
        echo '# mine' >>/etc/clustermonitor/seed.conf
        touch /var/lib/clustermonitor/samples
        dpkg --install /given/clustermonitor-seed_*.deb
        echo "> installed again: $(tail -n 1 /etc/clustermonitor/seed.conf), seed $(systemctl is-enabled clustermonitor-seed)"
        dpkg --purge clustermonitor-seed
        echo "> seed purged, left: $(left)"
        setpriv --reuid clustermonitor --regid clustermonitor --clear-groups sleep 1000 &
        dpkg --purge clustermonitor-agent
        kill $!
        wait $! || true
        echo "> both purged, left: $(left | grep . || echo nothing)"
        dpkg --install /given/clustermonitor-agent_*.deb
        echo "> installed after that: $(left)"
        dpkg --purge clustermonitor-agent
        echo "> purged at last, user: $(getent passwd clustermonitor || echo none)"
        STEPS
        "$2/.ci/own-root" "$1/packages" bash /given/steps
        """;

    /// <summary>
    /// Runs the package maintainer scripts against a stub systemctl that represents a running service with the file <c>/run/runs</c>.
    /// </summary>
    private const string UpgradeScript = """
        set -eu
        for file in debian/prerm debian/postinst clustermonitor-seed.service seed.conf; do
            sed 's|@PART@|seed|g; s|@PROGRAM@|Seed|g; s|@PREFIX@|/usr|g' "$2/packaging/$file" >"$1/${file##*/}"
        done
        cat >"$1/systemctl" <<'STUB'
        #!/bin/sh
        for verb do case $verb in --*) ;; *) break ;; esac; done
        case $verb in
            start | restart) touch /run/runs ;;
            stop) rm -f /run/runs ;;
            is-active) test -e /run/runs ;;
            daemon-reload) ;;
            *) SYSTEMD_OFFLINE=1 exec /usr/bin/systemctl "$@" ;;
        esac
        STUB
        cat >"$1/steps" <<'STEPS'
        set -eu
        program=/usr/lib/clustermonitor/Seed/Seed
        own=/etc/systemd/system/clustermonitor-seed.service
        mkdir -p /run/systemd/system /usr/share/clustermonitor-seed /usr/lib/systemd/system "${program%/*}"
        rm -f /usr/sbin/policy-rc.d
        install /given/systemctl /usr/local/sbin/systemctl
        PATH=/usr/local/sbin:$PATH
        cp /given/seed.conf /usr/share/clustermonitor-seed
        cp /given/clustermonitor-seed.service /usr/lib/systemd/system
        touch "$program"
        ln -s "$program" /usr/bin/Seed
        upgrade() {
            sh /given/prerm upgrade 2
            sh /given/postinst configure 1
            echo "> $1: $(ls "$program" "$own" /run/runs 2>/dev/null | paste -sd ' ')"
        }
        sh /given/postinst configure ''
        upgrade enabled
        systemctl disable clustermonitor-seed
        upgrade 'only started'
        systemctl stop clustermonitor-seed
        upgrade stopped
        cp /usr/lib/systemd/system/clustermonitor-seed.service "$own"
        upgrade edited
        STEPS
        "$2/.ci/own-root" "$1" bash /given/steps
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("clustermonitor-install-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [FactRequires("own-mounts")]
    public async Task Uninstall_after_repeated_installs_leaves_only_configuration_and_state()
    {
        var install = await RunningProgram.RunAsync(
            "unshare", _folder, "-m", "bash", "-c", InstallScript, "install-test", _folder, RepositoryPaths.Root);
        var output = install.GetOutputOrThrow();
        Assert.Contains("first: Seed runs, NodeAgent runs, Tui runs", output, StringComparison.Ordinal);
        Assert.Contains("again: Seed runs, NodeAgent runs, Tui runs", output, StringComparison.Ordinal);
        Assert.Contains("installed; the old version runs until: systemctl restart clustermonitor-seed\n", output, StringComparison.Ordinal);
        Assert.Contains("state of clustermonitor 750", output, StringComparison.Ordinal);
        const string state = "/var/lib/clustermonitor";
        Assert.Contains(
            $"ExecStart=/opt/cm/lib/clustermonitor/Seed/Seed --headless --data {state} --config /etc/clustermonitor/seed.conf", output);
        Assert.Contains($"removed; configuration stays in /etc/clustermonitor, history and keys in {state}", output);
        Assert.Contains("left: 0 files, 2 own lines, state /var/lib/clustermonitor", output, StringComparison.Ordinal);
    }

    /// <summary>Builds packages from stub executables and the real maintainer scripts.</summary>
    [FactRequires("own-mounts dpkg dpkg-deb git xz systemctl")]
    public async Task Packages_share_a_user_and_state_and_can_be_purged_and_reinstalled()
    {
        var result = await RunningProgram.RunAsync("bash", _folder, "-c", PackagesScript, "package-test", _folder, RepositoryPaths.Root);
        Assert.Equal(
            """
            640 root:clustermonitor /etc/clustermonitor/agent.conf
            640 root:clustermonitor /etc/clustermonitor/seed.conf
            750 clustermonitor:clustermonitor /var/lib/clustermonitor
            at boot: seed enabled, agent disabled
            installed again: # mine, seed disabled
            seed purged, left: agent.conf, samples
            both purged, left: nothing
            installed after that: agent.conf
            purged at last, user: none

            """,
            string.Concat(
                result.GetOutputOrThrow().Split('\n').Where(l => l.StartsWith("> ", StringComparison.Ordinal)).Select(l => l[2..] + "\n")));
        Assert.Contains("The user clustermonitor stays.", result.Error, StringComparison.Ordinal);
    }

    [FactRequires("own-mounts systemctl")]
    public async Task Upgrade_preserves_the_running_state_and_a_locally_modified_unit()
    {
        var result = await RunningProgram.RunAsync("bash", _folder, "-c", UpgradeScript, "upgrade-test", _folder, RepositoryPaths.Root);
        const string program = "/usr/lib/clustermonitor/Seed/Seed";
        Assert.Equal(
            [
                $"> enabled: /run/runs {program}",
                $"> only started: /run/runs {program}",
                $"> stopped: {program}",
                $"> edited: /etc/systemd/system/clustermonitor-seed.service {program}",
            ],
            result.GetOutputOrThrow().Split('\n').Where(l => l.StartsWith("> ", StringComparison.Ordinal)));
    }
}
