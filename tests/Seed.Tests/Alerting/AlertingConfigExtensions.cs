using ClusterMonitor.Seed.Alerting;

namespace ClusterMonitor.Seed.Tests.Alerting;

internal static class AlertingConfigExtensions
{
    /// <summary>Polls twice, because a change applies only after the file has stopped changing.</summary>
    public static AlertingConfig Reload(this AlertingConfigService service)
    {
        service.Poll();
        service.Poll();
        return service.Current;
    }
}
