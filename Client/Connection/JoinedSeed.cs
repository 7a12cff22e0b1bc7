namespace ClusterMonitor.Client.Connection;

/// <summary>The seed address that <c>Tui join</c> saved for dashboards on this host.</summary>
internal static class JoinedSeed
{
    public const int DefaultPort = 4053;

    private const string SeedKey = "monitor.dashboard.seed";

    /// <summary>
    /// Returns the seed address. The order of precedence is an explicit setting, the joined seed, and the seed that owns the data
    /// directory.
    /// </summary>
    public static HostPort ResolveAddress(MonitorSettings settings)
    {
        var folder = new DataFolder(settings.GetString("monitor.data"));
        return (settings.IsDefault(SeedKey) ? TryRead(GetFilePath(folder)) ?? TryRead(folder.DashboardAddressFile) : null)
            ?? settings.GetEndpoint(SeedKey, DefaultPort);
    }

    /// <summary>
    /// Determines whether the certificate in the data directory was obtained by joining a seed. Otherwise, the seed that owns the directory
    /// renews the certificate.
    /// </summary>
    public static bool HasJoined(DataFolder data) => File.Exists(GetFilePath(data));

    public static string GetFilePath(DataFolder data) => Path.Combine(data.DashboardDirectory, "joined");

    private static HostPort? TryRead(string file)
    {
        try
        {
            return File.ReadLines(file).FirstOrDefault() is { } line && HostPort.TryParse(line, DefaultPort, out var seed, out _)
                ? seed
                : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The file is missing or not readable by this user, so the default setting applies.
            return null;
        }
    }
}
