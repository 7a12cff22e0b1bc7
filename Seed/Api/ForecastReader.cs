using System.Collections.Concurrent;
using ClusterMonitor.Seed.Fleet.Forecasts;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Api;

/// <summary>Adds file system forecasts to the details of a node. This type is thread-safe.</summary>
internal sealed class ForecastReader(INodeHistory history)
{
    /// <summary>Node views are polled every second, and a read can decode an hour of samples.</summary>
    private const long CacheLifetimeMs = 10_000;
    private const int MaxCachedNodes = 32;
    private const int MaxFilesystems = 64;

    /// <summary>The live values of a node must remain visible while the database is slow.</summary>
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<string, (Task<List<FilesystemForecast>> Read, long StartedMs)> _cache = new();

    public async Task PopulateAsync(NodeDetail detail)
    {
        if (FleetRow.From(detail.Node) is not { HasCurrentMetrics: true } row)
        {
            return;
        }

        if (!_cache.TryGetValue(row.Id, out var cached)
            || (cached.Read.IsCompleted && Math.Abs(detail.TimeMs - cached.StartedMs) > CacheLifetimeMs))
        {
            if (_cache.Count >= MaxCachedNodes)
            {
                _cache.Clear();
            }

            var mountpoints = new NodeDetailMetrics(detail).Filesystems.Take(MaxFilesystems).Select(usage => usage.Mount).ToHashSet();
            _cache[row.Id] = cached = (ReadAsync(row, mountpoints), detail.TimeMs);
        }

        try
        {
            detail.Forecasts.Add(await cached.Read.WaitAsync(ReadTimeout).ConfigureAwait(false));
        }
        catch (Exception e) when (e is QueryRefusedException or TimeoutException)
        {
            detail.CollectorWarnings.Add($"failed to read the history for the file system forecasts: {e.Message}");
        }
    }

    private async Task<List<FilesystemForecast>> ReadAsync(FleetRow row, HashSet<string> mountpoints)
    {
        if (mountpoints.Count == 0)
        {
            return [];
        }

        var trends = await FilesystemForecaster.ReadAsync(history, row.Id, mountpoints, row.Metrics.TimeMs).ConfigureAwait(false);
        return trends.ConvertAll(trend => trend.ToMessage());
    }
}
