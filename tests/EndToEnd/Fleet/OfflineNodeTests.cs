namespace ClusterMonitor.EndToEnd.Fleet;

public sealed class OfflineNodeTests : ChromiumTestBase
{
    [FactRequires($"chromium tmux {SystemdContainer.Requirements}")]
    public async Task Units_and_timers_stay_listed_and_processes_survive_a_seed_restart()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await using var machine = await SystemdContainer.JoinAsync(Fleet, "web-1", "", Fleet.Port);
        await machine.RunAsync("""
            echo 'data=$(seq 3000000); while sleep 60; do :; done' >/run/report.sh
            systemd-run --quiet --unit report /bin/sh /run/report.sh
            systemd-run --quiet --unit backup --on-calendar=yearly /bin/true
            """);
        await Fleet.WaitForStateAsync("web-1", "up");
        await SignInAsync("operator");
        await Page.SetViewportAsync(new() { Width = 1280, Height = 800 });
        await VerifyPageAsync("node?name=web-1", "sh report.sh");
        await VerifyPageAsync("containers?kind=units", "report.service");
        await VerifyPageAsync("containers?kind=jobs", "backup");

        await machine.RunAsync("systemctl stop clustermonitor-agent");
        await VerifyPageAsync("containers?kind=units", @"report.service\s+last seen");
        await VerifyPageAsync("containers?kind=jobs", "backup[^]*last seen");
        AssertNoBrowserErrors();
        await using var terminal = await TmuxTerminal.StartAsync(Fleet.Folder, 120, 40, $"XDG_STATE_HOME={Fleet.Folder}");
        await terminal.SendLineAsync($"{string.Join(' ', Programs.GetCommand(Programs.Tui))} --seed {Fleet.Address} --data {Fleet.Data}");
        await terminal.WaitForTextAsync("web-1");
        await terminal.SendLineAsync(":units web-1");
        await terminal.WaitForTextAsync("report.service");
        await terminal.WaitForTextAsync("last seen");

        await StartOrRestartSeedAsync();
        await VerifyPageAsync("node?name=web-1", "stale, .* ago[^]*sh report.sh");
        await terminal.SendLineAsync(":node web-1");
        await terminal.WaitForTextAsync("sh report.sh");
    }

    private async Task VerifyPageAsync(string path, string pattern)
    {
        await NavigateAsync(path);
        await WaitForExpressionAsync($"/{pattern}/.test(document.body.innerText)");
    }
}
