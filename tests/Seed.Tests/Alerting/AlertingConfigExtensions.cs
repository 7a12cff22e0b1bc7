using ClusterMonitor.Seed.Alerting;

namespace ClusterMonitor.Seed.Tests.Alerting;

internal static class AlertingConfigExtensions
{
    /// <summary>Polls twice because file changes are debounced.</summary>
    public static AlertingConfig Reload(this AlertingConfigService service)
    {
        service.Poll();
        service.Poll();
        return service.Current;
    }
}
