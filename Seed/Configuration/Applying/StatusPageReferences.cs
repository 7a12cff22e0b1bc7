using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration.Applying;

/// <summary>Finds the components of status pages whose check does not exist. They are valid, but have no data.</summary>
internal static class StatusPageReferences
{
    /// <summary>Returns a warning for each missing check that was not missing before.</summary>
    public static IEnumerable<string> GetWarnings(IConfigKind checks, ConfigSnapshot before, ConfigSnapshot after) =>
        FindMissingChecks(checks, after).Except(FindMissingChecks(checks, before));

    private static IEnumerable<string> FindMissingChecks(IConfigKind checks, ConfigSnapshot snapshot) =>
        from page in snapshot.GetAll(SharedKinds.StatusPages).Values
        from field in ConfigService.ReadBody(page).GetDescendants()
        where field is { Path: ["groups", _, _, "check"], Value: HoconScalar }
        let name = ((HoconScalar)field.Value).Text
        where snapshot.Find(checks.Name, name) is null && !checks.GetFileEntries(snapshot).ContainsKey(name)
        select $"{page.Kind}/{page.Name}: the check {name} does not exist, so {field.Path[2]} has no data";
}
