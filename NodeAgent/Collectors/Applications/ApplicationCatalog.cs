using ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;
using ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;

namespace ClusterMonitor.NodeAgent.Collectors.Applications;

internal static class ApplicationCatalog
{
    /// <summary>Gets the supported types. If several types match a process, the first one is used.</summary>
    public static ImmutableArray<ApplicationType> Types { get; } =
    [
        PostgresReader.Type,
        MySqlReader.Type,
        RedisReader.Type,
        NginxReader.Type,
        ApacheReader.Type,
        HaproxyReader.Type,
        RabbitMqReader.Type,
        PrometheusReader.Type,
        KubernetesReader.Type,
    ];
}
