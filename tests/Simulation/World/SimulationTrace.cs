namespace ClusterMonitor.Simulation.World;

/// <param name="At">The simulated time since the start of the run.</param>
/// <param name="Host">The affected host, or an empty string for the whole fleet.</param>
internal abstract record TraceEntry(TimeSpan At, string Host, string Text)
{
    public sealed override string ToString() => $"{At.TotalSeconds,9:0.000} {Host,-3} {Text}";
}

/// <summary>Records the start or end of a fault, or a process's reaction to a fault.</summary>
internal sealed record LogTraceEntry(TimeSpan At, string Host, string Text) : TraceEntry(At, Host, Text);

/// <summary>Records a node state that the dashboard observed.</summary>
internal sealed record StateObserved(TimeSpan At, string Node, AvailabilityState State, string Reason)
    : TraceEntry(At, Node, $"observed as {State.ToString()["Availability".Length..].ToLowerInvariant()}: {Reason}");

/// <summary>Records a new sample that the dashboard observed.</summary>
/// <param name="SeedGeneration">The generation of the seed process that reported the sample.</param>
/// <param name="TimeMs">The sample time according to the node's clock, in Unix milliseconds.</param>
internal sealed record SampleObserved(
    TimeSpan At, string Node, int SeedGeneration, long TimeMs) : TraceEntry(At, Node, $"sample observed with timestamp {TimeMs}");

/// <summary>Records a notification that reached the receiver.</summary>
/// <param name="Node">The node that the alert refers to.</param>
/// <param name="Key">The idempotency key, which is the same for retries.</param>
/// <param name="IsResolved">True for a resolved notification, or false for a firing notification.</param>
/// <param name="IsAcknowledged">Whether the seed received the delivery acknowledgement.</param>
internal sealed record NotificationDelivered(TimeSpan At, string Node, string Key, string AlertId, bool IsResolved, bool IsAcknowledged)
    : TraceEntry(
        At,
        Node,
        $"notification {Key} delivered: alert {AlertId} "
            + $"{(IsResolved ? "resolved" : "firing")}{(IsAcknowledged ? "" : " (acknowledgment lost)")}");

/// <summary>The ordered events of a run, used by the checkers and for debugging.</summary>
internal sealed class SimulationTrace(SimulatedTime time)
{
    public List<TraceEntry> Entries { get; } = [];

    public void Add(TraceEntry entry) => Entries.Add(entry);

    public void Log(string host, string text) => Add(new LogTraceEntry(time.Elapsed, host, text));

    /// <summary>Returns a hash of the trace that is stable across processes.</summary>
    public int ComputeFingerprint() => StableHash.Compute(string.Join('\n', Entries));
}

/// <summary>Computes FNV-1a hashes, which unlike <c>string.GetHashCode</c> are stable across processes.</summary>
internal static class StableHash
{
    public static int Compute(string text)
    {
        var hash = 2166136261u;
        foreach (var c in text)
        {
            hash = (hash ^ c) * 16777619u;
        }

        return (int)hash;
    }
}
