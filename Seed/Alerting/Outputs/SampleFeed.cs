using System.Threading.Channels;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Outputs;

/// <summary>The latest sample of a node, paired with the sample from the previous batch.</summary>
/// <param name="Previous">The previous sample, or null if there is none from the same agent process.</param>
internal sealed record OutputSample(NodeIdentity Node, NodeSampleReceived Latest, NodeSampleReceived? Previous)
{
    /// <summary>
    /// Returns the value of a gauge or the average per-second rate of a counter since the previous sample, or NaN if unknown. For an
    /// infrequently sampled counter, returns the rate between its last two readings.
    /// </summary>
    public double GetValue(int column)
    {
        var metric = Latest.Schema.Descriptors[column];
        var value = Latest.Sample.Values[column];
        if (metric.Kind == MetricKind.Gauge || value == MetricValue.Missing)
        {
            return metric.ToDouble(value);
        }

        if (Latest.Schema.Rates.Of(column) is >= 0 and var rate)
        {
            return GetValue(rate);
        }

        var index = Previous is null ? -1 : Previous.Schema.Hash == Latest.Schema.Hash ? column : Previous.Schema.IndexOf(metric);
        var (previous, seconds) = index < 0
            ? (MetricValue.Missing, 0)
            : (Previous!.Sample.Values[index], (Latest.Sample.TimeMs - Previous.Sample.TimeMs) / 1000.0);

        // A lower value indicates a counter reset.
        return previous == MetricValue.Missing || value < previous || seconds <= 0
            ? double.NaN
            : metric.ToDouble(value - previous) / seconds;
    }
}

/// <summary>
/// Collects the latest sample of each node into periodic batches. While the destination is unavailable, up to one minute of batches is
/// buffered; older batches are dropped and counted.
/// </summary>
internal sealed class SampleFeed
{
    private static readonly TimeSpan BufferDuration = TimeSpan.FromMinutes(1);

    private readonly OutputStateCache _source;
    private readonly Channel<IReadOnlyList<OutputSample>> _pendingBatches;
    private readonly Dictionary<string, NodeSampleReceived> _lastCollected = new(StringComparer.Ordinal);
    private IReadOnlyList<OutputSample>? _currentBatch;
    private long _droppedCount;

    public SampleFeed(OutputStateCache source, TimeSpan interval)
    {
        _source = source;
        var options = new BoundedChannelOptions(
            Math.Max(1, (int)(BufferDuration / interval)))
        { FullMode = BoundedChannelFullMode.DropOldest };
        _pendingBatches = Channel.CreateBounded<IReadOnlyList<OutputSample>>(options, RecordDropped);
    }

    /// <summary>The number of samples dropped since the seed started.</summary>
    public long DroppedCount => Interlocked.Read(ref _droppedCount);

    /// <summary>Enqueues a batch of the samples that have changed since the previous batch.</summary>
    public void Collect()
    {
        var batch = new List<OutputSample>();
        foreach (var (id, node) in _source.Nodes)
        {
            if (node is { Identity: { } identity, LatestSample: { } latest })
            {
                var previous = _lastCollected.GetValueOrDefault(id);
                if (!ReferenceEquals(previous, latest))
                {
                    batch.Add(new OutputSample(identity, latest, previous?.Incarnation == latest.Incarnation ? previous : null));
                    _lastCollected[id] = latest;
                }
            }
        }

        foreach (var removed in _lastCollected.Keys.Where(id => !_source.ContainsNode(id)).ToList())
        {
            _lastCollected.Remove(removed);
        }

        if (batch.Count > 0)
        {
            _pendingBatches.Writer.TryWrite(batch);
        }
    }

    /// <summary>Returns the oldest pending batch. The same batch is returned until <see cref="CompleteBatch"/> is called.</summary>
    public async Task<IReadOnlyList<OutputSample>> PeekBatchAsync(CancellationToken cancellationToken) =>
        _currentBatch ??= await _pendingBatches.Reader.ReadAsync(cancellationToken).ConfigureAwait(false);

    /// <summary>Completes the current batch after it has been sent or permanently rejected.</summary>
    public void CompleteBatch(bool isSent = true)
    {
        if (!isSent)
        {
            RecordDropped(_currentBatch!);
        }

        _currentBatch = null;
    }

    private void RecordDropped(IReadOnlyList<OutputSample> batch) => Interlocked.Add(ref _droppedCount, batch.Count);
}
