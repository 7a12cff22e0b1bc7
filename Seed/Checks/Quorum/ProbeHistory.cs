using System.Numerics;

namespace ClusterMonitor.Seed.Checks.Quorum;

/// <summary>Tracks the outcomes of the last 30 probes at one location to detect intermittent failures.</summary>
internal sealed class ProbeHistory
{
    private const int Capacity = 30;
    private const int MinFailures = Capacity / 5;

    /// <summary>The minimum number of separate runs of failures. Fewer runs are outages, which other rules report.</summary>
    private const int MinRuns = 3;

    // One bit per probe, set for a failure. The lowest bit is the latest probe.
    private uint _failures;

    public int Count { get; private set; }

    public int FailureCount => BitOperations.PopCount(_failures);

    public string LastFailureReason { get; private set; } = "";

    /// <summary>Whether probes fail intermittently, or null if there are too few results to rule that out.</summary>
    public bool? IsFlapping { get; private set; }

    /// <param name="failureReason">The reason why the probe failed, or null if it succeeded.</param>
    public void Add(string? failureReason)
    {
        _failures = ((_failures << 1) | (failureReason is null ? 0u : 1u)) & ((1u << Capacity) - 1);
        Count = Math.Min(Capacity, Count + 1);
        LastFailureReason = failureReason ?? LastFailureReason;
        var runs = BitOperations.PopCount(_failures & ~(_failures << 1));

        // The lower threshold for an open warning prevents it from toggling while the failure rate is close to a fifth.
        var isFlapping = runs >= MinRuns && FailureCount >= (IsFlapping is true ? MinRuns : MinFailures);
        IsFlapping = isFlapping || Count == Capacity || IsFlapping is not null ? isFlapping : null;
    }
}
