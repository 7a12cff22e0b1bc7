using ClusterMonitor.NodeAgent.Helper.Actions;

namespace ClusterMonitor.NodeAgent.Helper.Logs.Counting;

/// <summary>
/// Counts matching journal entries of a unit or the kernel. The position is the timestamp and cursor of the last match. Before the first
/// match, it is the start time of the rule.
/// </summary>
internal sealed class JournalMatchCounter(HelperRequest request, LogSource source, string pattern, LogCountBuffer buffer)
{
    // SD_MESSAGE_JOURNAL_DROPPED in sd-messages.h.
    private const string DroppedMessageId = "a596d6fe7bfa4994828e72309e95d61e";

    private static readonly TimeSpan UnitPollInterval = TimeSpan.FromSeconds(10);

    private readonly LogMatcher _matcher = new(pattern);
    private bool _useGrep = true;
    private long _timeUs;
    private string _cursor = "";

    private string Position => $"{_timeUs} {_cursor}";
    private long NowUs => LogTimestamp.ToMicroseconds(request.Time.GetUtcNow());

    public async Task RunAsync(string position)
    {
        (_timeUs, _cursor) = position.Split(' ') is [var time, var cursor] && long.TryParse(time, CultureInfo.InvariantCulture, out var us)
            ? (us, cursor)
            : (NowUs, "");
        if (_cursor.Length == 0 && _timeUs > NowUs)
        {
            _timeUs = NowUs;
            buffer.ReportDrop(LogCountBuffer.ClockSetBackReason);
        }

        buffer.Advance(Position);
        while (await IsUnknownUnitAsync().ConfigureAwait(false))
        {
            buffer.SetStatus($"unit {source} not found on this node");
            await Task.Delay(UnitPollInterval, request.Time, request.CancellationToken).ConfigureAwait(false);
        }

        try
        {
            await ReadAsync([], request.CancellationToken).ConfigureAwait(false);
        }
        catch (IOException e) when (JournalReader.IsGrepUnsupported(e))
        {
            _useGrep = false;
            await ReadAsync([], request.CancellationToken).ConfigureAwait(false);
        }

        buffer.SetStatus();
        while (await JournalDirectories.RunUntilNamespaceCreatedAsync(
            request, token => ReadAsync(["--follow", "--no-tail"], token), request.CancellationToken).ConfigureAwait(false))
        {
            request.Log("Restarting journalctl to include a new journal namespace");
        }

        throw new IOException("journalctl exited unexpectedly");
    }

    // A transient unit is unknown to systemd between runs, but it has journal entries.
    private async Task<bool> IsUnknownUnitAsync() => source.Kind == LogSourceKind.Unit && SystemctlClient.IsInstalled(request)
        && !await JournalReader.HasEntriesAsync(request.Root, source, request.CancellationToken).ConfigureAwait(false)
        && await new SystemctlClient(request).GetStatesAsync([source.Name]).ConfigureAwait(false) is [SystemctlClient.NotFoundState];

    private async Task ReadAsync(string[] options, CancellationToken cancellationToken)
    {
        // --after-cursor would skip an unread entry if the cursor's entry has been vacuumed.
        var startCursor = _cursor;
        var sinceUs = Math.Clamp(_timeUs, LogTimestamp.ToMicroseconds(buffer.WindowStart), NowUs);
        var start = startCursor.Length > 0 && _timeUs >= sinceUs
            ? $"--cursor={startCursor}"
            : $"--since=@{sinceUs / 1_000_000}.{sinceUs % 1_000_000:D6}";
        var grep = _useGrep ? JournalArguments.ForAnyText(pattern, $" messages from {source}") : [];
        string[] arguments = [start, .. options, .. grep, .. JournalArguments.ForSources([source]), .. GetDropNoticeMatches()];

        // A corrupt file does not affect new entries, because journald replaces it. It can remain on disk for months.
        await foreach (var entry in JournalReader.ReadAsync(request.Root, arguments, onSkippedFile: null, cancellationToken)
            .ConfigureAwait(false))
        {
            var isDropNotice = !entry.Sources.Contains(source);
            if (entry.Cursor == startCursor || !(isDropNotice || _matcher.IsMatch(entry.Message)))
            {
                continue;
            }

            if (isDropNotice)
            {
                buffer.ReportDrop("journald dropped lines; reduce the log volume or increase LogRateLimitBurst for the unit");
            }

            // After the clock is set back, --since also selects entries that were logged before the rule started.
            var predatesRule = startCursor.Length == 0 && entry.TimeUs > NowUs;
            _timeUs = entry.TimeUs;
            _cursor = entry.Cursor;
            buffer.Advance(Position, (DateTimeOffset.FromUnixTimeMilliseconds(entry.TimeUs / 1000), isDropNotice || predatesRule ? 0 : 1));
        }
    }

    /// <summary>Selects journald's rate limit notices for the unit.</summary>
    private string[] GetDropNoticeMatches() => source.Kind == LogSourceKind.Kernel
        ? []
        : ["+", "_TRANSPORT=driver", $"MESSAGE_ID={DroppedMessageId}", $"OBJECT_SYSTEMD_UNIT={source.Name}"];
}
