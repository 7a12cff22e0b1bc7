using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Maintenance;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration.Kinds;

internal sealed class MaintenanceKind(AlertingConfigService files, SharedSettingsSource settings, TimeProvider time) : IConfigKind
{
    public string Name => RulesDocument.MaintenanceKey;

    public Permission ReadPermission => Permission.Read;

    public Permission WritePermission => Permission.Operate;

    public IReadOnlyDictionary<string, HoconObject> GetFileEntries(ConfigSnapshot snapshot) => files.ReadRulesDocument().Maintenance;

    public bool IsSecret(HoconObject body, IReadOnlyList<string> path) => false;

    public PreparedChange Prepare(string name, HoconObject? body, ConfigSnapshot snapshot, Caller caller)
    {
        var previous = FindStored(name, snapshot);
        MaintenanceSchedule? schedule = null;
        if (body is not null)
        {
            schedule = RuleSetReader.ReadMaintenance(name, body);
            body = MaintenancePages.Assign(body, schedule, previous, settings.Resolve(snapshot).StatusPages);
        }

        var prepared = KindHelpers.CreateChange(Name, name, body);
        var cancellations = CanceledWindow.GetChanges(previous, schedule, snapshot, time.GetUtcNow().ToUnixTimeMilliseconds());
        return prepared with { Changes = [.. prepared.Changes, .. cancellations] };
    }

    public HoconObject? ToPortable(HoconObject body, ConfigSnapshot snapshot) =>
        MaintenancePages.MakeExplicit(body, settings.Resolve(snapshot).StatusPages);

    /// <summary>An invalid entry counts as missing, so that it can be replaced or deleted.</summary>
    private MaintenanceSchedule? FindStored(string name, ConfigSnapshot snapshot)
    {
        try
        {
            return snapshot.Find(Name, name) is { } entry ? RuleSetReader.ReadMaintenance(name, entry.ParseBody()) : null;
        }
        catch (HoconException)
        {
            return null;
        }
    }
}
