using static ClusterMonitor.NodeAgent.Helper.Logs.JournalArguments;

namespace ClusterMonitor.NodeAgent.Helper.Logs;

/// <summary>Reads a time range of the journal and skips the entries that are too large for journalctl.</summary>
/// <remarks>
/// journalctl exits without identifying such an entry, so it is located by bisecting the rest of the range. Times are Unix microseconds.
/// </remarks>
/// <param name="filters">The arguments that select entries.</param>
/// <param name="onEntry">Returns false to stop reading.</param>
/// <param name="onSkippedEntry">Receives the time at which reading continues.</param>
internal sealed class JournalRangeReader(
    HelperRequest request, string[] filters, Func<JournalEntry, bool> onEntry, Action<long> onSkippedEntry)
{
    public const string SkippedEntryWarning = "skipped a journal entry that is too large to read";

    private const long ResolutionUs = 1_000;

    /// <summary>Prevents endless retries if journalctl runs out of memory for a reason other than a large entry.</summary>
    private const int MaxSkippedEntries = 100;

    private int _direction;
    private long _nextUs;
    private bool _isStopped;

    /// <summary>Gets the handler for journalctl's warnings about unreadable files.</summary>
    public Action<string>? OnSkippedFile { get; init; }

    /// <summary>Reads an inclusive range, newest first.</summary>
    public async Task ReadBackwardAsync(long fromUs, long toUs, CancellationToken cancellationToken)
    {
        _direction = -1;
        _nextUs = toUs;
        for (var skipped = 0; _nextUs >= fromUs && !await TryReadUntilAsync(fromUs, cancellationToken).ConfigureAwait(false); skipped++)
        {
            await SkipEntryAsync(fromUs, skipped, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Reads to the end of the journal, oldest first.</summary>
    /// <param name="cursor">The cursor of the entry at <paramref name="fromUs"/>, or an empty string.</param>
    /// <param name="follow">Whether to wait for new entries.</param>
    public async Task ReadForwardAsync(long fromUs, string cursor, bool follow, CancellationToken cancellationToken)
    {
        _direction = 1;
        _nextUs = fromUs;
        string[] options = follow ? ["--follow", "--no-tail"] : [];
        var start = cursor.Length > 0 ? $"--cursor={cursor}" : $"--since={FormatTime(fromUs)}";
        for (var skipped = 0; !await TryReadAsync([start, .. options], cancellationToken).ConfigureAwait(false); skipped++)
        {
            var nowUs = LogTimestamp.ToMicroseconds(request.Time.GetUtcNow());
            await SkipEntryAsync(nowUs, skipped, cancellationToken).ConfigureAwait(false);
            start = $"--since={FormatTime(_nextUs)}";
        }
    }

    /// <summary>Reads up to the first oversized entry and skips it. <paramref name="endUs"/> bounds the search for that entry.</summary>
    private async Task SkipEntryAsync(long endUs, int skippedCount, CancellationToken cancellationToken)
    {
        if (skippedCount == MaxSkippedEntries)
        {
            throw new IOException("journalctl repeatedly ran out of memory");
        }

        while ((endUs - _nextUs) * _direction >= ResolutionUs)
        {
            var middleUs = _nextUs + ((endUs - _nextUs) / 2);
            if (!await TryReadUntilAsync(middleUs, cancellationToken).ConfigureAwait(false))
            {
                endUs = middleUs;
            }
            else if (_isStopped)
            {
                return;
            }
            else
            {
                MovePast(middleUs);
            }
        }

        MovePast(endUs);
        onSkippedEntry(_nextUs);
    }

    private void MovePast(long timeUs) => _nextUs = _direction > 0 ? Math.Max(_nextUs, timeUs + 1) : Math.Min(_nextUs, timeUs - 1);

    private Task<bool> TryReadUntilAsync(long endUs, CancellationToken cancellationToken) => TryReadAsync(
        _direction > 0
            ? [$"--since={FormatTime(_nextUs)}", $"--until={FormatTime(endUs)}"]
            : ["--reverse", $"--since={FormatTime(endUs)}", $"--until={FormatTime(_nextUs)}"],
        cancellationToken);

    /// <summary>Returns false if journalctl failed on an entry that is too large.</summary>
    private async Task<bool> TryReadAsync(string[] options, CancellationToken cancellationToken)
    {
        if (_isStopped)
        {
            return true;
        }

        try
        {
            await foreach (var entry in JournalReader.ReadAsync(request, [.. options, .. filters], OnSkippedFile, cancellationToken)
                .ConfigureAwait(false))
            {
                MovePast(entry.TimeUs);
                _isStopped = !onEntry(entry);
                if (_isStopped)
                {
                    break;
                }
            }

            return true;
        }
        catch (JournalEntryTooLargeException)
        {
            return false;
        }
    }
}
