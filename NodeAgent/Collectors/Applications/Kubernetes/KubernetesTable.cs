namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;

/// <summary>Lists the objects of all monitored clusters. This class is thread-safe.</summary>
internal sealed class KubernetesTable : ILiveTable
{
    /// <summary>Keeps the list within the default frame size of 4 MiB.</summary>
    private const int MaxListBytes = 3 << 20;

    private volatile (WorkloadLine Application, IReadOnlyList<WorkloadLine> Objects)[] _clusters = [];

    public bool HasBaseline => true;

    public void Update(IEnumerable<MonitoredApplication> applications) =>
        _clusters = [.. applications.Where(a => a.Target.Type == KubernetesReader.Type).Select(a => (a.Line, a.KubernetesObjects))];

    public object CreateSnapshot(TimeProvider timeProvider)
    {
        var statusLines = new List<WorkloadLine>();
        var objectLines = new List<WorkloadLine>();
        foreach (var (application, objects) in _clusters)
        {
            var isCurrent = application.Application.State == ApplicationState.ApplicationOk;
            if (!isCurrent || application.Application.Message.Length > 0)
            {
                statusLines.Add(CreateStatusLine(application));
            }

            objectLines.AddRange(isCurrent ? objects : objects.Select(line => new WorkloadLine(line) { State = "stale" }));
        }

        var sorted = objectLines.OrderByDescending(line => line.HasProblem)
            .ThenBy(line => line.Kubernetes.Namespace, StringComparer.Ordinal)
            .ThenBy(line => line.Name, StringComparer.Ordinal);
        var bytes = 0;
        return new WorkloadList
        {
            TimeMs = timeProvider.GetUtcNow().ToUnixTimeMilliseconds(),
            Total = statusLines.Count + objectLines.Count,
            Workloads = { statusLines, sorted.TakeWhile(line => (bytes += line.CalculateSize()) <= MaxListBytes) },
        };
    }

    public void Reset()
    {
    }

    private static WorkloadLine CreateStatusLine(WorkloadLine application) => new()
    {
        Name = application.Name,
        State = application.State,
        HasProblem = application.HasProblem,
        Output = application.Application.Message,
        Kubernetes = new KubernetesInfo { Application = application.Name, Kind = "Cluster", Desired = -1, Available = -1 },
    };
}
