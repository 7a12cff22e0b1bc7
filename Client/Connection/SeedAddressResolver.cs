namespace ClusterMonitor.Client.Connection;

/// <summary>The seed address that <c>clustermonitor login</c> saved for dashboards on this host.</summary>
internal static class SeedAddressResolver
{
    public const int DefaultPort = 4053;

    /// <summary>
    /// Returns the seed address. The order of precedence is an explicit setting, the joined seed, and the seed that owns the data
    /// directory.
    /// </summary>
    /// <exception cref="UserError">The seed data directory has no saved address.</exception>
    public static HostPort ResolveAddress(CommandInvocation run)
    {
        var settings = run.Settings;
        if (settings.IsDefault(SeedLocator.AddressKey))
        {
            var folder = new DataFolder(settings.GetString("monitor.data"));
            if ((TryRead(folder.JoinedDashboardFile) ?? TryRead(folder.DashboardAddressFile)) is { } saved)
            {
                return saved;
            }

            // A restored directory has no address. The original seed may be listening on the default one, and would accept the
            // restored certificates.
            if (File.Exists(folder.SeedCertificate.Certificate))
            {
                throw new UserError(
                    $"no seed has run in {folder.Path} yet; start it with `clustermonitor seed run`, "
                        + "or specify the directory of a running seed with --data");
            }
        }

        return settings.GetEndpoint(SeedLocator.AddressKey, DefaultPort);
    }

    /// <summary>
    /// Determines whether the certificate in the data directory was obtained by joining a seed. Otherwise, the seed that owns the directory
    /// renews the certificate.
    /// </summary>
    public static bool HasJoined(DataFolder data) => File.Exists(data.JoinedDashboardFile);

    public static bool IsLocalSeed(DataFolder data, HostPort seed) => !HasJoined(data) && TryRead(data.DashboardAddressFile) == seed;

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
