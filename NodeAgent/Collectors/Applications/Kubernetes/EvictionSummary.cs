using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;

/// <summary>Counts recent evictions of a workload's pods by the kubelet. Drains do not create these events.</summary>
internal sealed class EvictionSummary(int replicas)
{
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(15);

    private const int EvictionsPerReplica = 3;

    /// <summary>A list can be restarted, so events are deduplicated. Hashes are stored to save memory.</summary>
    private readonly HashSet<int> _events = [];
    private DateTimeOffset _firstTime = DateTimeOffset.MaxValue;
    private DateTimeOffset _lastTime;

    public string Reason { get; private set; } = "";

    public void Add(JsonElement item, string podName, DateTimeOffset time)
    {
        _events.Add(HashCode.Combine(podName, time));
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

    /// <summary>Excludes a single burst, in which a node rejects replacements until it is tainted.</summary>
    public bool IsLoop(DateTimeOffset now) => _events.Count / EvictionsPerReplica >= replicas
        && _lastTime - _firstTime > FailureType.DefaultDelay
        && now - _lastTime < Window / EvictionsPerReplica;
}
