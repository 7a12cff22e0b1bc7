using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Alerting.Alerts;

internal static class DataDiskUsage
{
    /// <summary>Returns a function that reads the used fraction of the data directory's disk, from 0 to 1, or NaN if unknown.</summary>
    public static Func<double> CreateUsageProvider(DataFolder folder) => () =>
        GuardedFile.TryRun(folder.SeedDirectory, () => Read(folder), out var usage) ? usage : double.NaN;

    private static double Read(DataFolder folder)
    {
        try
        {
            var disk = DiskSpace.Read(folder.SeedDirectory);

            // Match df, which does not count space reserved for root as free.
            var used = disk.Total - disk.Free;
            return used + disk.Available > 0 ? used / (double)(used + disk.Available) : double.NaN;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return double.NaN;
        }
    }
}
