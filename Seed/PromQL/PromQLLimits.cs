namespace ClusterMonitor.Seed.PromQL;

/// <summary>The limits of a single query. They are documented in docs/reference/queries.md.</summary>
internal sealed record PromQLLimits
{
    /// <summary>The maximum length of an expression, which leaves room for a pattern that lists 10,000 nodes.</summary>
    public const int MaxLength = 512 * 1024;

    /// <summary>The maximum depth of an expression tree, which bounds the recursion of the parser and the evaluator.</summary>
    public const int MaxDepth = 128;

    /// <summary>The maximum number of steps in a range query, as in Prometheus.</summary>
    public const int MaxSteps = 11_000;

    /// <summary>The maximum number of selectors in an expression.</summary>
    public const int MaxSelectors = 200;

    /// <summary>The maximum number of label matchers in an expression.</summary>
    public const int MaxMatchers = 2_000;

    /// <summary>The maximum <see cref="Re2Compiler.Size"/> of a pattern, and of all matchers of an expression together.</summary>
    public const int MaxPatternSize = 20_000;

    public const int MaxConcurrentQueries = 4;

    /// <summary>A sample takes 20 bytes. The rest allows for buffers that are not yet collected.</summary>
    private const int BytesPerSample = 32;

    /// <summary>Gets the maximum number of series that a query can select.</summary>
    public int MaxSeries { get; init; } = 200_000;

    /// <summary>Gets the maximum number of selected samples and intermediate points that are in memory at the same time.</summary>
    public long MaxSamples { get; init; } = 20_000_000;

    public long MaxResultPoints { get; init; } = 5_000_000;

    /// <summary>Gets text to append to an error about a limit, which is empty unless the limits were reduced for lack of memory.</summary>
    public string MemoryHint { get; private init; } = "";

    /// <summary>Returns limits under which all running queries together use at most half of the memory.</summary>
    public static PromQLLimits ForMemory(long memoryBytes)
    {
        var defaults = new PromQLLimits();
        var samples = Math.Min(defaults.MaxSamples, memoryBytes / 2 / MaxConcurrentQueries / BytesPerSample);
        return new PromQLLimits
        {
            MemoryHint = samples < defaults.MaxSamples ? " (more memory for the seed raises this limit)" : "",
            MaxSamples = samples,
            MaxResultPoints = Math.Min(defaults.MaxResultPoints, samples / 4),
            MaxSeries = (int)Math.Min(defaults.MaxSeries, samples / 100),
        };
    }
}
