namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>
/// Tracks the names of transient resources that have their own series. Each change creates a schema that the seed stores permanently, so
/// changes are throttled with exponential backoff.
/// </summary>
internal sealed class ThrottledNameSet
{
    private const int MinDelaySeconds = 60;
    private const int MaxDelaySeconds = 16 * MinDelaySeconds;

    private long? _lastChangeSeconds;
    private long _delaySeconds = MinDelaySeconds;

    public ImmutableArray<string> Names { get; private set; } = [];

    /// <summary>Determines whether the backoff delay has elapsed.</summary>
    /// <param name="nowSeconds">The number of seconds since the agent started.</param>
    public bool CanUpdate(long nowSeconds) => _lastChangeSeconds is not { } lastChange || nowSeconds - lastChange >= _delaySeconds;

    /// <summary>Replaces the names and returns true, unless they are unchanged or the backoff delay has not elapsed.</summary>
    /// <param name="names">The names in a deterministic order, so that the same set always produces the same schema.</param>
    public bool TryUpdate(ImmutableArray<string> names, long nowSeconds)
    {
        if (!CanUpdate(nowSeconds) || names.AsSpan().SequenceEqual(Names.AsSpan()))
        {
            return false;
        }

        var changedRecently = _lastChangeSeconds is { } lastChange && nowSeconds - lastChange < 4 * _delaySeconds;
        _delaySeconds = changedRecently ? Math.Min(MaxDelaySeconds, 2 * _delaySeconds) : MinDelaySeconds;
        _lastChangeSeconds = nowSeconds;
        Names = names;
        return true;
    }
}
