using System.Threading.Channels;

namespace ClusterMonitor.NodeAgent.Helper.Logs.Counting;

/// <summary>Accumulates matches between reports in bounded memory. This class is thread-safe.</summary>
internal sealed class LogCountBuffer(string initialPosition, int windowSeconds, TimeProvider time)
{
    public const string ClockSetBackReason = "lines may be missing because the system clock was set back";

    private const int BucketsPerWindow = 300;

    private readonly Lock _lock = new();
    private readonly Channel<bool> _changed = Channel.CreateBounded<bool>(1);
    private readonly int _bucketSeconds = Math.Max(1, windowSeconds / BucketsPerWindow);
    private readonly Dictionary<string, string> _partPositions = new(StringComparer.Ordinal);
    private Dictionary<long, long> _matches = [];
    private string _position = initialPosition;
    private string _dropReason = "";
    private string? _error;
    private bool? _hasPolled;

    public DateTimeOffset WindowStart => time.GetUtcNow().AddSeconds(-windowSeconds);

    /// <summary>Atomically records a position and the matches between the previous position and this one.</summary>
    public void Advance(string position, params ReadOnlySpan<(DateTimeOffset Time, long Count)> matches)
    {
        lock (_lock)
        {
            _position = position;
            foreach (var (timestamp, count) in matches)
            {
                if (count > 0 && timestamp >= WindowStart)
                {
                    var second = Math.Min(timestamp.ToUnixTimeSeconds(), time.GetUtcNow().ToUnixTimeSeconds());
                    var bucket = second - (second % _bucketSeconds);
                    _matches[bucket] = _matches.GetValueOrDefault(bucket) + count;
                }
            }

            Signal();
        }
    }

    /// <summary>Like <see cref="Advance"/>, for one of several logs. Its position is appended as <c>;KEY=POSITION</c>.</summary>
    public void AdvancePart(string key, string position, params ReadOnlySpan<(DateTimeOffset Time, long Count)> matches)
    {
        lock (_lock)
        {
            _partPositions[key] = position;
            Advance(_position, matches);
        }
    }

    public void RemovePart(string key)
    {
        lock (_lock)
        {
            _partPositions.Remove(key);
        }
    }

    public void RecordPoll()
    {
        lock (_lock)
        {
            _hasPolled = true;
        }
    }

    /// <summary>Reports a polled log if no poll has completed since the previous call, for example on a hung NFS mount.</summary>
    public void CheckPolling()
    {
        lock (_lock)
        {
            if (_hasPolled == false)
            {
                ReportDrop("lines may be missing because reading the file timed out; check its file system");
            }

            _hasPolled = _hasPolled is null ? null : false;
        }
    }

    public void ReportDrop(string reason)
    {
        lock (_lock)
        {
            _dropReason = reason;
            Signal();
        }
    }

    /// <summary>
    /// Indicates that the backlog has been read. Nothing is reported before the first call, because a partial count could resolve an alert.
    /// </summary>
    /// <param name="error">The reason why the log is unavailable, or an empty string.</param>
    public void SetStatus(string error = "")
    {
        lock (_lock)
        {
            if (_error != error)
            {
                _error = error;
                Signal();
            }
        }
    }

    /// <summary>Waits for a change and returns everything that was recorded since the previous call.</summary>
    public async Task<LogCountReport> TakeAsync(CancellationToken cancellationToken)
    {
        await _changed.Reader.ReadAsync(cancellationToken).ConfigureAwait(false);
        lock (_lock)
        {
            var position = _position + string.Concat(_partPositions.Select(part => $";{part.Key}={part.Value}"));
            var report = new LogCountReport(position, _matches, _dropReason, _error!);
            _matches = [];
            _dropReason = "";
            return report;
        }
    }

    private void Signal()
    {
        if (_error is not null)
        {
            _changed.Writer.TryWrite(true);
        }
    }
}
