using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.LastHour;
using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Api.Queries;

/// <summary>Adds the newly stored samples of the summary metrics, and of the metrics on boards, to the cache every minute.</summary>
internal sealed partial class LastHourLoader : ReceiveActor, IWithTimers
{
    private const int NodesPerBatch = 64;

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan NodeListTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Spreads the work after a start over several passes, and limits it on a seed that is short of CPU time.</summary>
    private static readonly TimeSpan MaxPassDuration = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _stopping = new();
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dependencies _dependencies;

    public LastHourLoader(Dependencies dependencies)
    {
        _dependencies = dependencies;
        Receive<PassDue>(_ => dependencies.Loop.RunOnceAsync(LoadAsync, _stopping.Token).PipeTo(Self, success: () => new PassEnded()));
        Receive<PassEnded>(_ => ScheduleNextPass());
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Returns the words that can be metric names, which avoids parsing queries that contain variables.</summary>
    public static List<string> FindNames(IEnumerable<string> boards) =>
        [.. boards.SelectMany(board => MetricNameRegex().Matches(board), (_, match) => match.Value).Distinct()];

    public static NodeHistoryReader Load(NodeHistoryReader node, IReadOnlyList<string> names, CancellationToken cancellationToken)
    {
        new SampleReader(node.Session, node.Context, node.LogWarning, schema => SelectColumns(schema, names))
            .LoadLastHour(cancellationToken);
        return node;
    }

    /// <inheritdoc/>
    protected override void PreStart() => ScheduleNextPass();

    /// <inheritdoc/>
    protected override void PostStop()
    {
        _stopping.Cancel();
        _stopping.Dispose();
    }

    private static int[] SelectColumns(MetricSchema schema, IReadOnlyList<string> names)
    {
        var charted = names.SelectMany(name => SeriesMap.ForSchema(schema).Find(name)).SelectMany(series =>
            series.Value.Terms.Concat(series.Rate?.Terms ?? []).Select(term => term.Column).Append(series.Clock?.Column ?? -1));
        var columns = NodeSummaryReader.ForSchema(schema).GetColumns().Union(charted.Where(column => column >= 0));
        return [.. columns.Take(LastHourReader.MaxColumns).Order()];
    }

    [GeneratedRegex("[A-Za-z][A-Za-z0-9:]*_[A-Za-z0-9_:]+")]
    private static partial Regex MetricNameRegex();

    private void ScheduleNextPass() => Timers.StartSingleTimer(nameof(PassDue), new PassDue(), Interval);

    private async Task LoadAsync()
    {
        var (cache, history, membership, getBoards, _, clock) = _dependencies;
        var (started, nowMs, cancellationToken) = (clock.GetTimestamp(), clock.GetUtcNow().ToUnixTimeMilliseconds(), _stopping.Token);
        cache.RemoveIdle(nowMs);
        var names = FindNames(getBoards());
        try
        {
            var fleet = await membership.Ask<object>(new FleetStatusQuery(nowMs), NodeListTimeout, cancellationToken).ConfigureAwait(false);
            var nodeIds = ((fleet as FleetStatus)?.Nodes ?? []).Where(IsRecent).Select(node => node.NodeId).Order(StringComparer.Ordinal);
            foreach (var batch in nodeIds.Chunk(NodesPerBatch).TakeWhile(_ => clock.GetElapsedTime(started) < MaxPassDuration))
            {
                await history.ReadManyAsync(
                    batch, long.MinValue, long.MaxValue, node => Load(node, names, cancellationToken), cancellationToken)
                    .ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is AskTimeoutException or QueryRefusedException)
        {
            // An overloaded seed and an unavailable database have their own alerts. Queries read from storage in the meantime.
            _log.Debug("Cannot load the last hour: {Error}", e.Message);
        }

        bool IsRecent(FleetNode node) => node.Status.State is AvailabilityState.AvailabilityUp or AvailabilityState.AvailabilitySuspect
            || node.Status.SinceMs > nowMs - ArchiveIntervals.HourMs;
    }

    /// <param name="GetBoards">Returns the text of each stored board.</param>
    internal sealed record Dependencies(
        LastHourCache Cache,
        INodeHistory History,
        ICanTell Membership,
        Func<IEnumerable<string>> GetBoards,
        BackgroundLoop Loop,
        TimeProvider Clock);

    private sealed record PassDue;

    private sealed record PassEnded;
}
