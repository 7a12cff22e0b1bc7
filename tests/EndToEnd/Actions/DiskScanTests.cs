namespace ClusterMonitor.EndToEnd.Actions;

public sealed class DiskScanTests : WebUiTestBase
{
    [FactRequires(SystemdContainer.Requirements)]
    public async Task The_notification_for_a_full_file_system_names_the_cause()
    {
        var notifications = Path.Combine(Fleet.Folder, "notifications");
        await File.WriteAllTextAsync(notifications, "");
        await File.WriteAllTextAsync(Path.Combine(Directory.CreateDirectory(Fleet.Data).FullName, "rules.conf"), $$"""
            receivers.ops { type = command, command = ["/bin/sh", -c, "echo \"$(tr -d '\\n')\" >>{{notifications}}"] }
            routes = [ { receivers = ops } ]
            grouping.interval = 1s
            rules.at-once { metric = system.filesystem.utilization, above = 40%, attributes.mountpoint = /srv/half }
            """);
        await Fleet.StartHostedSeedAsync("--no-agent");
        await Fleet.GetStatusAsync();
        await using var host = await SystemdContainer.JoinAsync(Fleet, "web-1", "", Fleet.Port, helperTasks: "[disk-scan]");

        // Only root can enter the directories, so the scans must run in the helper.
        await host.RunAsync("""
            for name in log files deleted half; do
                mkdir -p /srv/$name && mount -t tmpfs -o size=8m,nr_inodes=2000 tmpfs /srv/$name && mkdir -m 700 /srv/$name/app
            done
            head -c 8300000 /dev/zero >/srv/log/app/debug.log
            head -c 4194304 /dev/zero >/srv/half/app/dump
            mkdir /srv/files/app/sessions && cd /srv/files/app/sessions && seq 1990 | xargs touch
            head -c 8300000 /dev/zero >/srv/deleted/app/old.log
            systemd-run --quiet --service-type=exec -p StandardInput=file:/srv/deleted/app/old.log sleep 1000
            rm /srv/deleted/app/old.log
            """);

        await WaitForNotificationAsync("largest: /srv/log/app/debug.log 7.92 MiB");
        await WaitForNotificationAsync("most files: /srv/files/app/sessions (1,991 items)");
        await WaitForNotificationAsync("deleted but still open: /srv/deleted/app/old.log 7.92 MiB (sleep, PID");

        // A rule without a delay starts the scan when it fires, and the notification does not wait for it.
        await WaitForNotificationAsync("the scan of /srv/half has no result yet");

        Task WaitForNotificationAsync(string text) =>
            Wait.ForAsync(text, () => File.ReadAllTextAsync(notifications), all => all.Contains(text, StringComparison.Ordinal));
    }

    [FactRequires("chromium")]
    public async Task The_dialog_goes_down_a_level_and_shows_names_as_text()
    {
        const string Name = "<img src=x>";
        var folder = Path.Combine(Fleet.Folder, "scanned");
        await File.WriteAllBytesAsync(Path.Combine(Directory.CreateDirectory(Path.Combine(folder, Name)).FullName, "big"), new byte[65536]);
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        Fleet.StartAgent("web-1");
        await Fleet.WaitForStateAsync("web-1", "up");
        await SignInAsync("operator");
        await NavigateAsync("node?name=web-1");

        await Page.EvaluateExpressionAsync(
            "void import(document.querySelector('script[src*=\"/pages/\"]').src.replace(/pages.*/, 'disk/dialog.js'))"
            + $".then(dialog => dialog.openDiskUsageDialog('web-1', {Quote(folder)}))");
        await WaitForTextAsync("dialog [role=status]", "scanned ");
        await WaitForTextAsync("dialog tbody", $"{Name}/");
        await ClickAsync("dialog tbody [data-path]");

        await WaitForTextAsync("dialog [role=status]", $"{folder}/{Name} on web-1");
        await WaitForTextAsync("dialog tbody", "big");
        await AssertAccessibleAsync();
        await AssertNoOverflowAsync(360);
    }
}
