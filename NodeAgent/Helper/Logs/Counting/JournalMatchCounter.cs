using ClusterMonitor.NodeAgent.Helper.Actions;

namespace ClusterMonitor.NodeAgent.Helper.Logs.Counting;

/// <summary>
/// Counts matching journal entries. The position is the timestamp and cursor of the last match. Before the first match and after a
/// skipped entry, it is the time from which to read.
/// </summary>
internal sealed class JournalMatchCounter(HelperRequest request, LogSource source, string pattern, LogCountBuffer buffer)
{
    // Excluded because log messages from the agent, the helper and the seed can contain the rule's pattern.
    private static readonly LogSource OwnUnits = new(LogSourceKind.Unit, "clustermonitor-*.service");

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
            await ReadAsync(follow: false, request.CancellationToken).ConfigureAwait(false);
        }
        catch (IOException e) when (JournalReader.IsGrepUnsupported(e))
        {
            _useGrep = false;
            await ReadAsync(follow: false, request.CancellationToken).ConfigureAwait(false);
        }

        await ReportWithheldOutputAsync(request, source, buffer).ConfigureAwait(false);
        buffer.SetStatus();
        while (await JournalDirectories.RunUntilNamespaceCreatedAsync(
            request, token => ReadAsync(follow: true, token), request.CancellationToken).ConfigureAwait(false))
        {
            request.Log("Restarting journalctl to include a new journal namespace");
        }

        throw new IOException("journalctl exited unexpectedly");
    }

    public static async Task ReportWithheldOutputAsync(HelperRequest request, LogSource source, LogCountBuffer buffer)
    {
        if (await ContainerOutputPolicy.IsWithheldAsync(request, source, request.CancellationToken).ConfigureAwait(false))
        {
            buffer.ReportDrop(ContainerOutputPolicy.WithheldWarning);
        }
    }

    // A transient unit is unknown to systemd between runs, but it has journal entries.
    private async Task<bool> IsUnknownUnitAsync() => source.Kind == LogSourceKind.Unit && SystemctlClient.IsInstalled(request)
        && !await JournalReader.HasEntriesAsync(request, source, request.CancellationToken).ConfigureAwait(false)
        && await new SystemctlClient(request).GetStatesAsync([source.Name]).ConfigureAwait(false) is [SystemctlClient.NotFoundState];

    private Task ReadAsync(bool follow, CancellationToken cancellationToken)
    {
        // Read the entry at the cursor again. If it has been vacuumed, --after-cursor would skip the first unread entry instead.
        var startCursor = _cursor;
        var sinceUs = Math.Clamp(_timeUs, LogTimestamp.ToMicroseconds(buffer.WindowStart), NowUs);
        var dropNoticeText = source == LogSource.Journald ? " messages from " : $" messages from {source}";
        var grep = _useGrep ? JournalArguments.ForAnyText(pattern, dropNoticeText) : [];
        string[] filters = [.. grep, .. JournalArguments.ForSources([source]), .. GetDropNoticeMatches()];

        // Corrupt files are not reported. journald replaces them, so they do not affect new entries, and they can remain for months.
        return new JournalRangeReader(request, filters, Count, OnSkippedEntry)
            .ReadForwardAsync(sinceUs, _timeUs >= sinceUs ? startCursor : "", follow, cancellationToken);

        bool Count(JournalEntry entry)
        {
            var isDropNotice = entry.IsDropNotice && (source == LogSource.Journald || !entry.Sources.Contains(source));
            if (entry.Cursor == startCursor || !(isDropNotice || IsMatch(entry)))
            {
                return true;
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
            return true;
        }
    }

    private void OnSkippedEntry(long nextUs)
    {
        _timeUs = nextUs;
        _cursor = "";
        buffer.ReportDrop(JournalRangeReader.SkippedEntryWarning);
        buffer.Advance(Position);
    }

    private bool IsMatch(JournalEntry entry) => entry.Sources.Contains(source)
        && !(source == LogSource.Journald && entry.Sources.Any(OwnUnits.Matches))
        && _matcher.IsMatch(entry.Message);

    /// <summary>Selects journald's rate limit notices for the unit.</summary>
    private string[] GetDropNoticeMatches() => source.Kind != LogSourceKind.Unit
        ? []
        : ["+", "_TRANSPORT=driver", $"MESSAGE_ID={JournalReader.DroppedMessageId}", $"OBJECT_SYSTEMD_UNIT={source.Name}"];
}
