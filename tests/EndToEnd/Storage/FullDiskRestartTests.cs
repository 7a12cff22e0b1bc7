namespace ClusterMonitor.EndToEnd.Storage;

public sealed class FullDiskRestartTests
{
    // Runs in its own mount namespace. The arguments are a port and the seed's command line.
    // The working directory is not on the small disk.
    private const string Script = """
        set -e
        port=$1; shift
        export MONITOR_SEED_WEB_PORT=0
        mkdir disk && mount -t tmpfs -o size=8m tmpfs disk
        fill() { cat /dev/zero >> disk/filler 2> /dev/null || true; }
        await() { until grep -qs "$1" "$2"; do kill -0 $seed; sleep 0.1; done; }

        "$@" --port "$port" --headless --no-agent 2> first.log & seed=$!
        await Listening first.log
        "$@" token create ann > /dev/null
        kill $seed; wait $seed
        cp rules.conf disk/data/

        # SQLite deletes these files when the last connection closes.
        rm -f disk/data/seed/journal.db-wal disk/data/seed/journal.db-shm
        fill
        "$@" --port "$port" --headless --no-agent & seed=$!
        await seed-disk notifications
        fill
        "$@" token revoke ann
        kill $seed; wait $seed
        """;

    [FactRequires("own-mounts")]
    public async Task Sends_alerts_and_revokes_access_after_a_restart_on_a_full_disk()
    {
        await using var fleet = new MonitoredFleet();
        await File.WriteAllTextAsync(
            Path.Combine(fleet.Folder, "rules.conf"),
            $$"""
            receivers.ops { type = command, command = ["/usr/bin/tee", "{{fleet.Folder}}/notifications"] }
            rules.seed-disk.for = 0s
            """);
        string[] seed =
        [
            .. Programs.GetCommand(Programs.Seed),
            "--data",
            Path.Combine(fleet.Folder, "disk/data"),
        ];

        var result = await RunningProgram.RunAsync(
            "unshare", fleet.Folder, ["--mount", "sh", "-c", Script, "sh", $"{fleet.Port}", .. seed]);

        Assert.Contains("Revoked token ann", result.GetOutputOrThrow(), StringComparison.Ordinal);
        Assert.Contains("the database disk is full", result.Error, StringComparison.Ordinal);
    }
}
