namespace ClusterMonitor.NodeAgent.Helper.Logs.Counting;

/// <summary>Counts the matching lines of a container.</summary>
/// <param name="key">Identifies the position in the buffer if the rule has several containers.</param>
internal sealed class ContainerMatchCounter(HelperRequest request, string pattern, LogCountBuffer buffer, string? key = null)
{
    /// <summary>
    /// Podman applies <c>since</c> to each fragment of a line. Without an overlap, the end of an earlier line would be read as a new line.
    /// </summary>
    private const int OverlapSeconds = 5;

    private static readonly TimeSpan MinPollInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxPollInterval = TimeSpan.FromSeconds(16);
    private static readonly TimeSpan MaxLag = TimeSpan.FromMinutes(1);

    private ContainerLogCursor _cursor = CreateCursorAtEnd(pattern, request.Time);

    public DateTimeOffset Time => _cursor.Time;
    public string Position => $"{_cursor.Time.UtcTicks} {_cursor.MatchesAtTime}";

    /// <summary>Continues at a position. An empty position is the current end of the log.</summary>
    public void Resume(string position)
    {
        if (position.Split(' ') is [var time, var matches] && long.TryParse(time, CultureInfo.InvariantCulture, out var ticks)
            && long.TryParse(matches, CultureInfo.InvariantCulture, out var count))
        {
            if (ticks <= request.Time.GetUtcNow().UtcTicks)
            {
                _cursor = new ContainerLogCursor(new LogMatcher(pattern), new DateTimeOffset(ticks, TimeSpan.Zero), count);
            }
            else
            {
                buffer.ReportDrop(LogCountBuffer.ClockSetBackReason);
            }
        }
    }

    /// <summary>Follows a container by name, across restarts and replacements.</summary>
    public async Task RunAsync(string name, string position)
    {
        Resume(position);
        Advance();
        var interval = MinPollInterval;
        while (true)
        {
            var (containers, errors) =
                await ContainerEngineScanner.ListActiveAsync(request.Root, request.CancellationToken).ConfigureAwait(false);
            var container = containers.Find(c => c.Name == name);
            if (container is not null)
            {
                await ReadAsync(container, follow: false).ConfigureAwait(false);
            }
            else
            {
                errors.AddRange(await StoppedEngineDetector.GetErrorsAsync(request.Root, request.CancellationToken).ConfigureAwait(false));
            }

            buffer.SetStatus(container is null ? string.Join("; ", errors.Prepend($"container {name} not found on this node")) : "");
            if (container is { IsLive: true })
            {
                await ReadAsync(container, follow: true).ConfigureAwait(false);
                interval = MinPollInterval;
            }

            await Task.Delay(interval, request.Time, request.CancellationToken).ConfigureAwait(false);
            if (interval < MaxPollInterval)
            {
                interval *= 2;
            }
        }
    }

    public Task ReadAsync(ContainerInfo container, bool follow)
    {
        var range = $"since={Math.Max(_cursor.Time.ToUnixTimeSeconds() - OverlapSeconds, buffer.WindowStart.ToUnixTimeSeconds())}";
        return EngineClient.ReadLogStreamAsync(container, range, follow, timestamps: true, CountLinesAsync, request.CancellationToken);
    }

    private static ContainerLogCursor CreateCursorAtEnd(string text, TimeProvider time) =>
        new(new LogMatcher(text), DateTimeOffset.FromUnixTimeSeconds(time.GetUtcNow().ToUnixTimeSeconds()));

    private void Advance(params ReadOnlySpan<(DateTimeOffset Time, long Count)> matches)
    {
        if (key is null)
        {
            buffer.Advance(Position, matches);
        }
        else
        {
            buffer.AdvancePart(key, Position, matches);
        }
    }

    private async Task CountLinesAsync(Stream stream)
    {
        var startTime = request.Time.GetUtcNow();
        var lastReadTime = startTime;
        var reader = new LogLineReader(stream);
        _cursor.BeginResponse();
        while (await reader.ReadLineAsync(request.CancellationToken).ConfigureAwait(false) is { } line)
        {
            // Lines with a future timestamp were logged before the clock was set back and have already been counted.
            var now = request.Time.GetUtcNow();
            if (_cursor.Advance(line.Span, out _, maxTime: now))
            {
                Advance((_cursor.LineTime, 1));
            }

            // A line that is written slowly, such as a progress bar, has an old timestamp but does not indicate a backlog.
            if (now - lastReadTime > MaxLag)
            {
                startTime = now;
            }

            lastReadTime = now;
            if (now - (_cursor.LineTime > startTime ? _cursor.LineTime : startTime) > MaxLag)
            {
                buffer.ReportDrop("lines were skipped because the container is logging too quickly; reduce the log volume");
                _cursor = CreateCursorAtEnd(pattern, request.Time);
                Advance();
                return;
            }
        }
    }
}
