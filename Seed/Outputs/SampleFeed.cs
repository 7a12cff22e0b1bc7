using System.Threading.Channels;

namespace ClusterMonitor.Seed.Outputs;

/// <summary>The newest sample of a node, with the one of the round before.</summary>
/// <param name="Before">Null: there is none from the same process of the agent.</param>
internal sealed record OutputSample(NodeIdentity Node, NodeSampled Newest, NodeSampled? Before)
{
    /// <summary>
    /// A gauge's value, or a counter's mean rate per second since the sample before. For a slow counter, the rate between its last two
    /// readings. NaN: not known.
    /// </summary>
    public double ValueOf(int column)
    {
        var metric = Newest.Schema.Descriptors[column];
        var value = Newest.Sample.Values[column];
        if (metric.Kind == MetricKind.Gauge || value == MetricValue.Missing)
        {
            return metric.ToDouble(value);
        }

        if (Newest.Schema.Rates.Of(column) is >= 0 and var rate)
        {
            return ValueOf(rate);
        }

        var index = Before is null ? -1 : Before.Schema.Hash == Newest.Schema.Hash ? column : Before.Schema.IndexOf(metric);
        var (before, seconds) = index < 0
            ? (MetricValue.Missing, 0)
            : (Before!.Sample.Values[index], (Newest.Sample.TimeMs - Before.Sample.TimeMs) / 1000.0);

        // A lower value means that the counter was reset.
        return before == MetricValue.Missing || value < before || seconds <= 0
            ? double.NaN
            : metric.ToDouble(value - before) / seconds;
    }
}

/// <summary>
/// The newest sample of each node, a round at a time. While the other side is away, rounds of a minute wait; older ones are dropped and
/// counted.
/// </summary>
internal sealed class SampleFeed
{
    private static readonly TimeSpan s_window = TimeSpan.FromMinutes(1);

    private readonly OutputSource _source;
    private readonly TimeSpan _every;
    private readonly TimeProvider _time;
    private readonly Channel<IReadOnlyList<OutputSample>> _waiting;
    private readonly Dictionary<string, NodeSampled> _had = new(StringComparer.Ordinal);
    private IReadOnlyList<OutputSample>? _current;
    private long _dropped;

    public SampleFeed(OutputSource source, TimeSpan every, TimeProvider time)
    {
        _source = source;
        _every = every;
        _time = time;
        var rounds = new BoundedChannelOptions(Math.Max(1, (int)(s_window / every))) { FullMode = BoundedChannelFullMode.DropOldest };
        _waiting = Channel.CreateBounded<IReadOnlyList<OutputSample>>(rounds, Drop);
    }

    /// <summary>Samples that were never sent, since the seed's start.</summary>
    public long Dropped => Interlocked.Read(ref _dropped);

    /// <summary>Makes a round at each interval.</summary>
    public async Task CollectAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(_every, _time);
        while (await timer.WaitForNextTickAsync(stop).ConfigureAwait(false))
        {
            Collect();
        }
    }

    /// <summary>Makes a round of the samples since the last one.</summary>
    public void Collect()
    {
        var round = new List<OutputSample>();
        foreach (var (id, node) in _source.Nodes)
        {
            if (node is { Identity: { } identity, Sampled: { } newest })
            {
                var before = _had.GetValueOrDefault(id);
                if (!ReferenceEquals(before, newest))
                {
                    round.Add(new OutputSample(identity, newest, before?.Incarnation == newest.Incarnation ? before : null));
                    _had[id] = newest;
                }
            }
        }

        foreach (var removed in _had.Keys.Where(id => !_source.Has(id)).ToList())
        {
            _had.Remove(removed);
        }

        if (round.Count > 0)
        {
            _waiting.Writer.TryWrite(round);
        }
    }

    /// <summary>The oldest round; the same one until <see cref="Done"/>.</summary>
    public async Task<IReadOnlyList<OutputSample>> NextAsync(CancellationToken token) =>
        _current ??= await _waiting.Reader.ReadAsync(token).ConfigureAwait(false);

    /// <summary>Ends a round: it was sent, or refused for good.</summary>
    public void Done(bool isSent = true)
    {
        if (!isSent)
        {
            Drop(_current!);
        }

        _current = null;
    }

    private void Drop(IReadOnlyList<OutputSample> round) => Interlocked.Add(ref _dropped, round.Count);
}
