using System.Collections.Concurrent;

namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications.Kubernetes;

/// <summary>An agent that polls a scripted API server. Objects are written as JSON with single quotes.</summary>
internal sealed class FakeCluster : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, string[]> _items = new();

    public FakeCluster()
    {
        Server = new FakeHttpServer((request, _) => Intercept?.Invoke(request.Target) ?? List(request.Target));
        Agent = new ApplicationHarness($"cluster {{ kubernetes = \"{Server.Url}\", interval = 2s, timeout = 1m }}");
    }

    public FakeHttpServer Server { get; }

    public ApplicationHarness Agent { get; }

    public Func<string, (string Status, string Body)?>? Intercept { get; set; }

    public IReadOnlyList<WorkloadLine> Lines => Agent.GetKubernetesLines();

    public string Now => $"{Agent.Clock.GetUtcNow():O}";

    public static (string Status, string Body) CreatePage(IEnumerable<string> items, string token = "") =>
        ("200 OK", $"{{'metadata':{{'continue':'{token}'}},'items':[{string.Join(',', items)}]}}".Replace('\'', '"'));

    public static string CreateObject(string name, string spec = "", string status = "", string metadata = "'generation':0") =>
        $"{{'metadata':{{'namespace':'shop','name':'{name}',{metadata}}},'spec':{{{spec}}},'status':{{{status}}}}}";

    public static string FormatOwner(string kind, string name) =>
        $"'ownerReferences':[{{'kind':'{kind}','name':'{name}','controller':true}}]";

    public void Set(string resource, params string[] items) => _items[resource] = items;

    public async Task PollAsync(int count = 1)
    {
        for (var i = 0; i < count; i++)
        {
            await Agent.PollKubernetesAsync();
        }
    }

    public ValueTask DisposeAsync()
    {
        Agent.Dispose();
        return Server.DisposeAsync();
    }

    private (string Status, string Body) List(string target)
    {
        var items = _items.GetValueOrDefault(target.Split('?')[0].Split('/')[^1], []);
        var isPending = target.Contains("phase%3DPending", StringComparison.Ordinal);
        return CreatePage(items.Where(item => item.Contains("'phase':'Pending'", StringComparison.Ordinal) == isPending));
    }
}

internal static class KubernetesHarnessExtensions
{
    /// <summary>Completes one poll of an application whose interval is two ticks, and advances the clock by 30 s.</summary>
    public static Task PollKubernetesAsync(this ApplicationHarness agent)
    {
        agent.Clock.Advance(TimeSpan.FromSeconds(28));
        return agent.TickAsync(2);
    }

    public static IReadOnlyList<WorkloadLine> GetKubernetesLines(this ApplicationHarness agent) =>
        ((WorkloadList)agent.Collector.KubernetesTable.CreateSnapshot(agent.Clock)).Workloads;
}
