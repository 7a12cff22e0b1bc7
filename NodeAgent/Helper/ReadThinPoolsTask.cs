namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Writes the status line of each device-mapper thin pool, as printed by dmsetup(8).</summary>
internal static class ReadThinPoolsTask
{
    public const string Name = "thin-pools";

    // Both attempts must finish within the time limit of the task.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(25);

    // Without --noflush, the kernel commits the metadata of each pool first.
    private static readonly string[] Arguments = ["status", "--target", "thin-pool", "--noflush"];

    public static async Task RunAsync(HelperRequest request)
    {
        if (SystemTool.Find(request.Root, "dmsetup") is not { } dmsetup)
        {
            return;
        }

        // While the metadata device of a pool hangs, dmsetup cannot be killed, so each request would leave another process behind.
        if (dmsetup.IsRunning(Arguments))
        {
            throw new IOException("dmsetup status is blocked; check the disks of the thin pools");
        }

        // dmsetup fails if any device is removed while it runs.
        var (exitCode, output) = await dmsetup.RunAsync(Arguments, Timeout, request.CancellationToken).ConfigureAwait(false);
        if (exitCode != 0)
        {
            (exitCode, output) = await dmsetup.RunAsync(Arguments, Timeout, request.CancellationToken).ConfigureAwait(false);
        }

        if (exitCode != 0)
        {
            throw new IOException(string.Create(CultureInfo.InvariantCulture, $"dmsetup status exited with code {exitCode}"));
        }

        foreach (var line in output.Split('\n').Where(line => line.Contains(" thin-pool ", StringComparison.Ordinal)))
        {
            await request.WriteLineAsync(line).ConfigureAwait(false);
        }
    }
}
