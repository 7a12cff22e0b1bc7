using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration.Kinds;

internal sealed class MaintenanceKind(AlertingConfigService files) : IConfigKind
{
    public string Name => RulesDocument.MaintenanceKey;

    public Permission ReadPermission => Permission.Read;

    public Permission WritePermission => Permission.Operate;

    public IReadOnlyDictionary<string, HoconObject> GetFileEntries(ConfigSnapshot snapshot) => files.ReadRulesDocument().Maintenance;

    public bool IsSecret(HoconObject body, IReadOnlyList<string> path) => false;

    public PreparedChange Prepare(string name, HoconObject? body, ConfigSnapshot snapshot, Caller caller)
    {
        if (body is not null)
        {
            body = LegacyKeyMap.RulesFile.Upgrade(body, [Name, name]);
            RuleSetReader.ReadMaintenance(name, body);
        }

        return KindHelpers.CreateChange(Name, name, body);
    }
}
