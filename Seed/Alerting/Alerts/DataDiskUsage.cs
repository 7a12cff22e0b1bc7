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
            var disk = new DriveInfo(folder.SeedDirectory);

            // Match df, which does not count space reserved for root as free.
            var used = disk.TotalSize - disk.TotalFreeSpace;
            return used + disk.AvailableFreeSpace > 0 ? used / (double)(used + disk.AvailableFreeSpace) : double.NaN;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return double.NaN;
        }
    }
}
