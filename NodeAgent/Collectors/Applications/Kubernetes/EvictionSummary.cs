using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;

/// <summary>Counts recent evictions of a workload's pods by the kubelet.</summary>
internal sealed class EvictionSummary(int replicas)
{
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(15);

    private const int MinEvictionsPerReplica = 3;

    /// <summary>One eviction can have several events, so pods are counted. Their UIDs are hashed to save memory.</summary>
    private readonly HashSet<int> _pods = [];
    private DateTimeOffset _firstTime = DateTimeOffset.MaxValue;
    private DateTimeOffset _lastTime;

    public string Reason { get; private set; } = "";

    public void Add(JsonElement item, DateTimeOffset time)
    {
        _pods.Add(item.Get("involvedObject").GetText("uid").GetHashCode(StringComparison.Ordinal));
        if (time < _firstTime)
        {
            _firstTime = time;
        }

        if (time > _lastTime)
        {
            _lastTime = time;
            Reason = item.FormatReason();
        }
    }

    public bool IsLoop(DateTimeOffset now, bool isReported)
    {
        // A node rejects replacements in a short burst until it is tainted.
        var duration = _lastTime - _firstTime;
        var evictionsPerReplica = _pods.Count / replicas;
        if (evictionsPerReplica < MinEvictionsPerReplica || duration <= FailureType.DefaultDelay)
        {
            return false;
        }

        // Events are listed minutes later, and a loop that has ended by then must not raise an alert.
        var meanInterval = duration / (evictionsPerReplica - 1);
        var age = now - _lastTime;
        return age < Window / MinEvictionsPerReplica && (isReported || age < meanInterval + FailureType.DefaultDelay);
    }
}
