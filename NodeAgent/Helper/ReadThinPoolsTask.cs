namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Writes the status line of each device-mapper thin pool, as printed by dmsetup(8).</summary>
internal static class ReadThinPoolsTask
{
    public const string Name = "thin-pools";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(45);

    public static async Task RunAsync(HelperRequest request)
    {
        if (SystemTool.Find(request.Root, "dmsetup") is not { } dmsetup)
        {
            return;
        }

        // Without --noflush, the kernel commits the metadata of each pool first.
        string[] arguments = ["status", "--target", "thin-pool", "--noflush"];
        var (exitCode, output) = await dmsetup.RunAsync(arguments, Timeout, request.CancellationToken).ConfigureAwait(false);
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
