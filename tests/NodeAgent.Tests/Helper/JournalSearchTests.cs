using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Helper.Logs;

namespace ClusterMonitor.NodeAgent.Tests.Helper;

public sealed class JournalSearchTests : LogSearchTestBase
{
    [FactRequires(TestJournal.Requirements)]
    public async Task The_journald_source_includes_lines_from_outside_services_but_not_from_containers()
    {
        new TestJournal(Root.Path).AddBoot(
            (Ago(6), "_TRANSPORT=syslog", "no unit"),
            (Ago(5), "_SYSTEMD_UNIT=session-3.scope\n_SYSTEMD_SLICE=user-1000.slice", "session"),
            (Ago(4), "_SYSTEMD_UNIT=libpod-conmon-4f2a.scope", "container scope"),
            (Ago(3), "_SYSTEMD_UNIT=session-3.scope\nCONTAINER_ID=4f2a", "container in a session"),
            (Ago(2), Web, "service"));
        Allow("*", "kernel");
        Assert.Equal(["service"], (await SearchAsync("")).Lines.Select(l => l.Text));
        Assert.Equal("refused", Assert.Single((await SearchAsync("", "journald")).Warnings).Kind);

        Allow("web", "journald");

        Assert.Equal(
            ["journald: no unit", "journald: session", "web.service: service"],
            (await SearchAsync("")).Lines.Select(l => $"{l.Source}: {l.Text}"));
        Assert.Equal(["session", "service"], (await SearchAsync("se", "journald")).Lines.Select(l => l.Text));
        Assert.Equal(["service"], (await SearchAsync("", "web")).Lines.Select(l => l.Text));
    }

    [FactRequires(TestJournal.Requirements)]
    public async Task Skips_and_reports_a_journal_entry_that_exceeds_the_memory_limit()
    {
        var journal = new TestJournal(Root.Path);
        journal.AddBoot((Ago(3), Web, "line 1"), (Ago(2), Web, "huge line" + new string('x', 20 << 20)), (Ago(1), Web, "line 2"));
        journal.LowerMemoryLimit();
        Allow("web");

        foreach (var text in new[] { "", "line", "line " })
        {
            var results = await SearchAsync(text);
            Assert.Equal(["line 1", "line 2"], results.Lines.Select(l => l.Text));
            Assert.Equal("incomplete", Assert.Single(results.Warnings).Kind);
        }
    }

    [FactRequires(TestJournal.Requirements)]
    public async Task Unit_logs_include_only_the_container_output_that_is_allowed()
    {
        const string Container = "CONTAINER_ID=4f2a\nCONTAINER_NAME=shop";
        new TestJournal(Root.Path).AddBoot(
            (Ago(6), "_SYSTEMD_UNIT=docker.service\n_COMM=dockerd\n_PID=7", "daemon"),
            (Ago(5), $"_SYSTEMD_UNIT=docker.service\n_SYSTEMD_SLICE=system.slice\n{Container}", "docker"),
            (Ago(4), $"_SYSTEMD_UNIT=user@1000.service\n{Container}", "rootless"),
            (Ago(3), "_SYSTEMD_UNIT=user@1000.service\n_SYSTEMD_USER_UNIT=libpod-4f2a.scope", "syslog"),
            (Ago(2), $"{Web}\n{Container}", "quadlet"));

        Allow("*", "docker", "system.slice", "container:other");
        Assert.Equal(["daemon"], (await SearchAsync("")).Lines.Select(l => l.Text));
        Assert.Contains("container output", Assert.Single((await SearchAsync("absent", "web")).Warnings).Message);
        Assert.EndsWith(" dockerd[7]: daemon", Assert.Single(await ReadUnitLogAsync("docker.service")));
        Assert.Contains("container output", Assert.Single(await ReadUnitLogAsync("web.service")));

        foreach (var grant in new[] { "web", "container:shop" })
        {
            Allow("*", grant);
            Assert.Equal(["daemon", "quadlet"], (await SearchAsync("")).Lines.Select(l => l.Text));
        }

        Assert.EndsWith(": quadlet", Assert.Single(await ReadUnitLogAsync("web.service")));
    }

    [FactRequires(TestJournal.Requirements)]
    public async Task A_unit_log_includes_its_core_dumps_but_not_forged_ones()
    {
        const string CoreDump = $"MESSAGE_ID={JournalReader.CoreDumpMessageId}\nCOREDUMP_UNIT=web.service";
        new TestJournal(Root.Path).AddBoot(
            (Ago(3), $"{CoreDump}\n_UID=0", "root"),
            (Ago(2), $"{CoreDump}\n_UID=997\n_SYSTEMD_UNIT=systemd-coredump@0-7-0.service", "unprivileged"),
            (Ago(1), $"{CoreDump}\n_UID=1000\n_SYSTEMD_UNIT=session-3.scope", "forged"));
        Allow("web");
        Assert.Equal(["root", "unprivileged"], (await SearchAsync("")).Lines.Select(l => l.Text));
    }

    private async Task<List<string>> ReadUnitLogAsync(string unit)
    {
        List<string> lines = [];
        var request = new HelperRequest([], Root.Path, _ => Task.CompletedTask, default)
        {
            Time = TimeProvider.System,
            Permissions = Host.Rights,
        };
        await UnitLogReader.ReadAsync(request, unit, count: 1, follow: false, line => Task.Run(() => lines.Add(line)));
        return lines;
    }
}
