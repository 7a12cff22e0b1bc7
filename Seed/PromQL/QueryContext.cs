namespace ClusterMonitor.Seed.PromQL;

/// <summary>Tracks the limits, warnings and cancellation of one query. Instances are thread-safe.</summary>
internal sealed class QueryContext(PromQLLimits limits, CancellationToken cancellationToken)
{
    private const int MaxWarnings = 10;

    private ImmutableArray<string> _warnings = [];
    private long _sampleCount;
    private int _seriesCount;

    public PromQLLimits Limits => limits;

    public CancellationToken CancellationToken => cancellationToken;

    /// <summary>Gets the number of series that have been selected.</summary>
    public int SeriesCount => _seriesCount;

    /// <summary>Gets the number of samples that are in memory.</summary>
    public long SampleCount => _sampleCount;

    /// <summary>Gets the distinct warnings, such as a node that could not be read.</summary>
    public IReadOnlyList<string> Warnings => _warnings;

    public void Warn(string text) => ImmutableInterlocked.Update(
        ref _warnings, warnings => warnings.Length >= MaxWarnings || warnings.Contains(text) ? warnings : warnings.Add(text));

    /// <summary>Accounts for samples before they are allocated. A negative count releases them.</summary>
    /// <exception cref="PromQLException">The query exceeds its limit.</exception>
    public void AddSamples(long count)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (Interlocked.Add(ref _sampleCount, count) > limits.MaxSamples)
        {
            throw new PromQLException(
                QueryErrorKind.Execution,
                $"the query needs more than {limits.MaxSamples:N0} samples; select fewer series or a shorter range{limits.MemoryHint}");
        }
    }

    /// <summary>Accounts for selected series before they are read.</summary>
    /// <exception cref="PromQLException">The query exceeds its limit.</exception>
    public void AddSeries(int count)
    {
        if (Interlocked.Add(ref _seriesCount, count) > limits.MaxSeries)
        {
            throw new PromQLException(
                QueryErrorKind.Execution,
                $"the query selects more than {limits.MaxSeries:N0} series; add a metric name or label matchers{limits.MemoryHint}");
        }
    }
}
