namespace ClusterMonitor.EndToEnd.Installation;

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
            echo "$round: $(/opt/cm/bin/clustermonitor node list), $(/opt/cm/bin/NodeAgent job), $(/opt/cm/bin/clustermonitor)"
            echo "# mine" >>/etc/clustermonitor/seed.conf
        done
        mount -t tmpfs tmpfs /run
        mkdir -p /run/systemd/system "$1/bin"
        printf '#!/bin/sh\ncase "$*" in *is-active*-seed) ;; *is-active*) exit 3 ;; esac\n' >"$1/bin/systemctl"
        chmod +x "$1/bin/systemctl"
        PATH=$1/bin:$PATH
        touch /var/lib/of-root
        ln /var/lib/of-root /var/lib/clustermonitor/link
        bash "$2/packaging/install.sh" --prefix /opt/cm --programs "$1/programs" | tail -n 1
        echo "linked file of $(stat -c %U /var/lib/clustermonitor/link)"
        echo "state of $(stat -c '%U %a' /var/lib/clustermonitor)"
        grep -h ^ExecStart= /etc/systemd/system/clustermonitor-*.service
        ! grep -h @ /etc/systemd/system/clustermonitor-*.service
        bash "$2/packaging/install.sh" --prefix /opt/cm --uninstall
        echo "left: $(ls -d /opt/cm /etc/systemd/system*/clustermonitor-* 2>/dev/null | wc -l) files, $(grep -c '# mine' /etc/clustermonitor/seed.conf) own lines, state $(ls -d /var/lib/clustermonitor)"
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
        test -s /usr/lib/systemd/system/clustermonitor-helper.socket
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
        dpkg --install /given/*.deb
        echo 'monitor.agent.helper = off' >>/etc/clustermonitor/agent.conf
        dpkg --purge clustermonitor-agent
        echo "> helper off, agent purged: $(systemctl is-enabled clustermonitor-helper.socket)"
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
        install -D /dev/null "${program%/*}/cli/clustermonitor"
        touch "$program"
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

    private const string CommandScript = """
        set -eu
        arch=$(dpkg --print-architecture)
        for p in Seed NodeAgent Tui; do
            mkdir -p "$1/given/programs/$arch/$p"
            printf '#!/bin/sh\necho %s\n' "$p" >"$1/given/programs/$arch/$p/$p"
            chmod +x "$1/given/programs/$arch/$p/$p"
        done
        "$2/packaging/build.sh" --programs "$1/given/programs" --arch "$arch" --only seed --only agent --only tui --out "$1/given"
        cp -r "$2/packaging" "$2/hocon" "$1/given"
        for page in README.md obsolete.md reference/commands.md dev/testing.md images/node.png; do
            install -D /dev/null "$1/given/docs/$page"
        done
        cat >"$1/given/steps" <<'STEPS'
        set -eu
        rm -f /etc/dpkg/dpkg.cfg.d/* # Container images exclude man pages.
        PATH=/usr/local/bin:$PATH
        package() { dpkg --no-triggers --install /given/clustermonitor-"$1"_*.deb; }
        remove() { dpkg --no-triggers --remove "clustermonitor-$1"; }
        script() { bash /given/packaging/install.sh --programs /given/programs/* "$@"; }
        # show LABEL PREFIX: the programs that run a command, an agent command and the dashboard, then those that wrote the help files.
        show() {
            hash -r
            echo "> $1:" $(clustermonitor node list; clustermonitor agent sample; clustermonitor) / $(
                cd "$2/share" && zcat -f man/man1/clustermonitor.1* bash-completion/completions/clustermonitor zsh/*/_clustermonitor \
                    fish/vendor_completions.d/clustermonitor.fish | uniq -c)
        }
        left() { echo "> left:" $(find "$@" -name '*clustermonitor*' 2>/dev/null); }
        docs() { echo "> docs:" $(cd /usr/local/share/doc/clustermonitor && find * -type f -not -name '*.conf' | sort); }
        STEPS
        printf '%s\n' "$3" >>"$1/given/steps"
        "$2/.ci/own-root" "$1/given" bash /given/steps
        """;

    private const string StageScript = """
        set -eu
        for p in Seed NodeAgent Tui; do
            install -D /bin/true "$1/programs/$p/$p"
        done
        bash "$2/packaging/install.sh" --root "$1/root" --programs "$1/programs" "${@:3}"
        """;

    private const string HelperSocket = "etc/systemd/system/clustermonitor-helper.socket";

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
        Assert.Contains("linked file of root", output, StringComparison.Ordinal);
        const string state = "/var/lib/clustermonitor";
        Assert.Contains(
            $"ExecStart=/opt/cm/lib/clustermonitor/Seed/sbin/Seed seed run --headless --data {state} "
                + "--config /etc/clustermonitor/seed.conf",
            output);
        Assert.Contains($"removed; configuration stays in /etc/clustermonitor, history and keys in {state}", output);
        Assert.Contains("left: 0 files, 2 own lines, state /var/lib/clustermonitor", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_helper_can_be_masked_and_the_mask_survives_installing_and_uninstalling()
    {
        var mask = Path.Combine(_folder, "root", HelperSocket);
        Directory.CreateDirectory(Path.GetDirectoryName(mask)!);
        await File.WriteAllTextAsync(mask, "# The unit file of release 0.6.0");
        await StageAsync();
        Assert.False(File.Exists(mask));

        File.CreateSymbolicLink(mask, "/dev/null");
        string[][] steps = [[], ["--uninstall", "--only", "agent"], ["--only", "agent"], ["--purge", "--only", "agent"], ["--uninstall"]];
        foreach (var arguments in steps)
        {
            await StageAsync(arguments);
            Assert.Equal("/dev/null", new FileInfo(mask).LinkTarget);
        }
    }

    [Fact]
    public async Task A_seed_that_is_installed_alone_includes_the_client()
    {
        await StageAsync("--only", "seed");

        var seed = Path.Combine(_folder, "root/usr/local/lib/clustermonitor/Seed");
        Assert.True(File.Exists(Path.Combine(seed, "client/Tui")));
        Assert.True(File.Exists(Path.Combine(seed, "cli/client-commands")));
    }

    [Fact]
    public async Task An_upgrade_removes_the_commands_and_help_files_of_the_individual_programs()
    {
        var prefix = Path.Combine(_folder, "root/usr/local");
        string[] formerFiles =
        [
            "bin/Seed", "bin/clustermonitor-tui", "bin/NodeAgent", "share/man/man1/NodeAgent.1", "share/bash-completion/completions/Tui",
            "share/fish/vendor_completions.d/clustermonitor-agent.fish", "share/zsh/site-functions/_clustermonitor-seed",
        ];
        foreach (var file in formerFiles.Select(name => Path.Combine(prefix, name)))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            await File.WriteAllTextAsync(file, "");
        }

        await StageAsync();

        Assert.Equal(["bin/NodeAgent"], formerFiles.Where(name => File.Exists(Path.Combine(prefix, name))));
        Assert.Equal(
            ["NodeAgent", "clustermonitor", "clustermonitor-agent"],
            Directory.GetFileSystemEntries(Path.Combine(prefix, "bin")).Select(Path.GetFileName).Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("monitor.agent.helper = off", true)]
    [InlineData("monitor { agent { helper: [disks], discovery = on } }", true)]
    [InlineData("monitor { agent { helper = on} }", false)]
    [InlineData("# monitor.agent.helper = off", false)]
    public async Task Purging_the_agent_from_a_seed_host_masks_a_restricted_helper(string config, bool isMasked)
    {
        await StageAsync();
        await File.AppendAllTextAsync(Path.Combine(_folder, "root/etc/clustermonitor/agent.conf"), config);

        await StageAsync("--purge", "--only", "agent");

        Assert.Equal(isMasked ? "/dev/null" : null, new FileInfo(Path.Combine(_folder, "root", HelperSocket)).LinkTarget);
    }

    [Theory]
    [InlineData("/opt/a b")]
    [InlineData("/opt/';id;'")]
    [InlineData("/opt/a|b")]
    [InlineData("/opt/a&b")]
    [InlineData("/opt/$HOME")]
    [InlineData("/opt/%h")]
    [InlineData("/opt/a\\b")]
    [InlineData("/opt/a\nUser=root")]
    public async Task A_prefix_that_is_not_plain_text_in_a_script_or_unit_is_rejected(string prefix)
    {
        var script = Path.Combine(RepositoryPaths.Root, "packaging", "install.sh");

        var result = await RunningProgram.RunAsync("bash", _folder, script, "--root", _folder, "--programs", _folder, "--prefix", prefix);

        Assert.Equal(2, result.ExitCode);
        Assert.Contains("--prefix must not contain", result.Error, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(_folder));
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
            helper off, agent purged: masked

            """,
            GetReport(result));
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

    [FactRequires("own-mounts dpkg dpkg-deb git xz")]
    public async Task The_largest_installed_package_provides_the_command() => Assert.Equal(
        """
        agent: NodeAgent NodeAgent NodeAgent / 4 NodeAgent
        agent, seed: Seed NodeAgent Seed / 4 Seed
        all: Seed NodeAgent Tui / 4 Seed
        upgraded: Seed NodeAgent Tui / 4 Seed
        agent, tui: Tui NodeAgent Tui / 4 Tui
        tui: Tui Tui Tui / 4 Tui
        left:

        """,
        await RunCommandStepsAsync(
            """
            package agent; show agent /usr
            package seed; show 'agent, seed' /usr
            package tui; show all /usr
            package agent; package seed; show upgraded /usr
            remove seed; show 'agent, tui' /usr
            remove agent; show tui /usr
            remove tui
            left /usr/{bin,lib/clustermonitor} /usr/share/{man,bash-completion,zsh,fish} /etc/alternatives /var/lib/dpkg/alternatives
            """));

    [FactRequires("own-mounts dpkg dpkg-deb git xz")]
    public async Task Install_script_links_the_command_to_the_largest_program_and_installs_the_manual() => Assert.Equal(
        """
        agent: NodeAgent NodeAgent NodeAgent / 4 NodeAgent
        docs: README.md obsolete.md reference/commands.md
        all: Seed NodeAgent Tui / 4 Seed
        docs: README.md images/node.png reference/commands.md
        agent, tui: Tui NodeAgent Tui / 4 Tui
        left:

        """,
        await RunCommandStepsAsync(
            """
            script --only agent; show agent /usr/local; docs
            rm /given/docs/obsolete.md
            script --only seed --only tui; script --only agent; show all /usr/local; docs
            script --uninstall --only seed; show 'agent, tui' /usr/local
            script --uninstall
            left /usr/local/{bin,lib/clustermonitor} /usr/local/share/{doc,man,bash-completion,zsh,fish}
            """));

    [FactRequires("own-mounts dpkg dpkg-deb git xz")]
    public async Task Packages_take_over_the_command_from_the_install_script() => Assert.Equal(
        """
        tui replaced: Seed NodeAgent Tui / 4 Seed
        seed replaced: Seed NodeAgent Tui / 4 Seed
        all replaced: Seed NodeAgent Tui / 4 Seed
        left:

        """,
        await RunCommandStepsAsync(
            """
            script
            package tui; show 'tui replaced' /usr/local
            package seed; show 'seed replaced' /usr
            package agent; show 'all replaced' /usr
            left /usr/local/{bin,lib/clustermonitor} /usr/local/share/{doc,man,bash-completion,zsh,fish}
            """));

    private async Task StageAsync(params string[] arguments)
    {
        var result = await RunningProgram.RunAsync(
            "bash", _folder, ["-c", StageScript, "stage-test", _folder, RepositoryPaths.Root, .. arguments]);
        result.GetOutputOrThrow();
    }

    private static string GetReport(ProgramResult result) => string.Concat(
        result.GetOutputOrThrow().Split('\n').Where(l => l.StartsWith("> ", StringComparison.Ordinal)).Select(l => l[2..] + "\n"));

    private async Task<string> RunCommandStepsAsync(string steps) => GetReport(
        await RunningProgram.RunAsync("bash", _folder, "-c", CommandScript, "command-test", _folder, RepositoryPaths.Root, steps));
}
