using System.Collections.Concurrent;

namespace ClusterMonitor.NodeAgent.Helper.Logs;

/// <summary>Searches container logs through the engine API, which can filter by time but not by text.</summary>
internal sealed class ContainerLogSearcher(LogQuery query, HelperRequest request) : ILogSearcher
{
    private const int MaxConcurrency = 8;
    private const int MaxFollowedContainers = 250;

    private static readonly TimeSpan DiscoveryInterval = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, bool> _reportedErrors = new(StringComparer.Ordinal);
    private List<ContainerInfo> _searched = [];

    // Switch to follow mode on a second boundary, because Podman 4 omits the fraction from timestamps.
    private long EndSeconds => query.ToUs / 1_000_000;

    public async Task SearchAsync(LogResultBuilder results, CancellationToken cancellationToken)
    {
        _searched = await ListAsync(results, cancellationToken).ConfigureAwait(false);
        query.ReportMissing(LogSourceKind.Container, _searched.ConvertAll(GetSource), results);
        await Parallel.ForEachAsync(
            _searched,
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency, CancellationToken = cancellationToken },
            (container, token) => new ValueTask(
                ReadAsync(container, CreateCursor(query.FromUs / 1_000_000), follow: false, results, token)))
            .ConfigureAwait(false);
    }

    public async Task FollowAsync(LogResultBuilder results, CancellationToken cancellationToken)
    {
        var followers = _searched.Where(c => !c.IsLive)
            .ToDictionary(c => c.Id, c => new Follower(c.State, CreateCursor(EndSeconds + 1), Task.CompletedTask));
        var containers = _searched;
        while (true)
        {
            foreach (var container in containers)
            {
                // A stopped container is read if it is new or its state changed, because it may have run between two polls.
                var follower = followers.GetValueOrDefault(container.Id);
                if (follower is not null && (!follower.Reader.IsCompleted || (!container.IsLive && follower.State == container.State)))
                {
                    continue;
                }

                if (followers.Values.Count(f => !f.Reader.IsCompleted) >= MaxFollowedContainers)
                {
                    results.Warn(
                        LogWarningKinds.Incomplete, $"cannot follow more than {MaxFollowedContainers} containers; select fewer sources");
                    break;
                }

                var cursor = follower?.Cursor ?? CreateCursor(EndSeconds);
                followers[container.Id] =
                    new Follower(container.State, cursor, ReadAsync(container, cursor, follow: true, results, cancellationToken));
            }

            await Task.Delay(DiscoveryInterval, request.Time, cancellationToken).ConfigureAwait(false);
            containers = await ListAsync(results, cancellationToken).ConfigureAwait(false);
        }
    }

    private static LogSource GetSource(ContainerInfo container) => new(LogSourceKind.Container, container.Name);

    private ContainerLogCursor CreateCursor(long unixSeconds) => new(query.Matcher, DateTimeOffset.FromUnixTimeSeconds(unixSeconds));

    private async Task<List<ContainerInfo>> ListAsync(LogResultBuilder results, CancellationToken cancellationToken)
    {
        var (containers, errors) = await ContainerEngineScanner.ListActiveAsync(request.Root, cancellationToken).ConfigureAwait(false);

        // An unavailable engine is irrelevant if every source names a container that belongs to another engine.
        if (query.Sources.Where(s => s.Kind == LogSourceKind.Container).Except(containers.Select(GetSource)).Any())
        {
            errors.AddRange(await StoppedEngineDetector.GetErrorsAsync(request.Root, cancellationToken).ConfigureAwait(false));
            foreach (var error in errors)
            {
                WarnOnce(results, $"container logs were skipped: {error}");
            }
        }

        return containers.FindAll(container => query.Includes(GetSource(container)));
    }

    private void WarnOnce(LogResultBuilder results, string message)
    {
        if (_reportedErrors.TryAdd(message, true))
        {
            results.Warn(LogWarningKinds.Failed, message);
        }
    }

    private async Task ReadAsync(
        ContainerInfo container, ContainerLogCursor cursor, bool follow, LogResultBuilder results, CancellationToken cancellationToken)
    {
        var source = GetSource(container);

        // The engine stops at the first line after "until", which would hide the lines that were logged since the clock was set back.
        var readsToEnd = follow || EndSeconds >= request.Time.GetUtcNow().AddMinutes(-1).ToUnixTimeSeconds();
        var range = $"since={cursor.Time.ToUnixTimeSeconds()}{(readsToEnd ? "" : $"&until={EndSeconds + 1}")}";
        try
        {
            await EngineClient.ReadLogStreamAsync(
                container, range, follow && container.IsLive, timestamps: true, ReadLinesAsync, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            WarnOnce(results, $"{source}: {e.Message}");
        }

        async Task ReadLinesAsync(Stream stream)
        {
            var reader = new LogLineReader(stream);
            cursor.BeginResponse();
            while (await reader.ReadLineAsync(cancellationToken).ConfigureAwait(false) is { } line)
            {
                if (cursor.Advance(line.Span, out var text) && LogTimestamp.ToMicroseconds(cursor.LineTime) is var timeUs
                    && (follow || IsSearched(timeUs)))
                {
                    results.Add(query.CreateLine(timeUs, source, Encoding.UTF8.GetString(text)));
                }
            }

            results.ReportLongLines(reader, source);
        }

        bool IsSearched(long timeUs) =>
            query.IsInRange(timeUs) && !(query.IsFollowed && container.IsLive && timeUs / 1_000_000 >= EndSeconds);
    }

    /// <param name="State">The state of the container when the reader started.</param>
    private sealed record Follower(string State, ContainerLogCursor Cursor, Task Reader);
}
