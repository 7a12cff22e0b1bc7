namespace ClusterMonitor.Client.Connection;

/// <summary>The seed address that <c>Tui join</c> saved for dashboards on this host.</summary>
internal static class SeedAddressResolver
{
    public const int DefaultPort = 4053;

    /// <summary>
    /// Returns the seed address. The order of precedence is an explicit setting, the joined seed, and the seed that owns the data
    /// directory.
    /// </summary>
    public static HostPort ResolveAddress(MonitorSettings settings)
    {
        var folder = new DataFolder(settings.GetString("monitor.data"));
        var saved = settings.IsDefault(SeedLocator.AddressKey)
            ? TryRead(folder.JoinedDashboardFile) ?? TryRead(folder.DashboardAddressFile)
            : null;
        return saved ?? settings.GetEndpoint(SeedLocator.AddressKey, DefaultPort);
    }

    /// <summary>
    /// Determines whether the certificate in the data directory was obtained by joining a seed. Otherwise, the seed that owns the directory
    /// renews the certificate.
    /// </summary>
    public static bool HasJoined(DataFolder data) => File.Exists(data.JoinedDashboardFile);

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
