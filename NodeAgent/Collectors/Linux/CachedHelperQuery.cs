using System.Text.Json;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Periodically runs a helper task and caches its response. If the helper is not installed or the task is not allowed, the result has no
/// data and no error.
/// </summary>
/// <param name="parse">Parses one line of the response.</param>
/// <param name="intervalTicks">The interval between requests, in one-second ticks.</param>
internal sealed class CachedHelperQuery<T>(HelperClient helper, string task, Func<string, T> parse, int intervalTicks)
{
    private readonly BackgroundReader<(IReadOnlyList<T>? Items, CollectorError? Error)?> _reader =
        new(task, () => QueryHelper(helper, task, parse), intervalTicks, maxAgeTicks: int.MaxValue);

    public long MeasuredAtTick => _reader.MeasuredAtTick;

    /// <inheritdoc cref="BackgroundReader{T}.IsRefreshing"/>
    public bool IsRefreshing => helper.IsAvailable && _reader.IsRefreshing;

    /// <inheritdoc cref="BackgroundReader{T}.Expire"/>
    public void Expire() => _reader.Expire();

    /// <summary>
    /// Returns the latest result, or null before the first response. The result contains an error if the helper failed.
    /// </summary>
    public (IReadOnlyList<T>? Items, CollectorError? Error)? GetLatest(long tick) =>
        helper.IsAvailable ? _reader.GetLatest(tick) : (null, null);

    private static (IReadOnlyList<T>? Items, CollectorError? Error)? QueryHelper(HelperClient helper, string task, Func<string, T> parse)
    {
        try
        {
            return ([.. helper.RequestWithStartupRetriesAsync(task).GetAwaiter().GetResult().Select(parse)], null);
        }
        catch (HelperException e) when (e.IsRejection)
        {
            return (null, null);
        }
        catch (Exception e) when (e is IOException or JsonException or InvalidOperationException or FormatException)
        {
            return (null, new(task, e.Message));
        }
    }
}
