using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Configuration.Kinds;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Web.StatusPage;

internal sealed partial class StatusPagesKind(SharedSettingsSource settings) : IConfigKind
{
    public string Name => SharedKinds.StatusPages;

    public Permission ReadPermission => Permission.Read;

    public Permission WritePermission => Permission.Administer;

    public IReadOnlyDictionary<string, HoconObject> GetFileEntries(ConfigSnapshot snapshot) =>
        settings.Resolve(snapshot).StatusPages.Where(e => !e.IsStored).ToDictionary(e => e.Name, e => e.Body);

    public bool IsSecret(HoconObject body, IReadOnlyList<string> path) => false;

    public PreparedChange Prepare(string name, HoconObject? body, ConfigSnapshot snapshot, Caller caller)
    {
        StatusPageSettings? page = null;
        if (body is not null)
        {
            // Disallow dots because they would be ambiguous in /status/NAME.json.
            if (!NameRegex().IsMatch(name))
            {
                throw ConfigBlock.CreateInvalidNameError(
                    body.Origin,
                    $"invalid status page name \"{name}\":",
                    $"1 to 64 ASCII letters, digits, '-' or '_'; {EntryName.TitleHint}");
            }

            page = StatusPageSettings.Parse(new SharedEntry(name, body, [], IsLocal: false), includePaused: true);
        }

        return new PreparedChange([new ConfigChange(Name, name, body?.ToHocon()), .. GetPlacementChanges(name, page, snapshot)]);
    }

    /// <param name="page">The page after the change, or null if it is deleted.</param>
    private IEnumerable<ConfigChange> GetPlacementChanges(string name, StatusPageSettings? page, ConfigSnapshot snapshot)
    {
        if (GetFileEntries(snapshot).ContainsKey(name))
        {
            return []; // The file overrides the stored entry, so the published page does not change.
        }

        var before = StatusPageSettings.ParseAll(settings.Resolve(snapshot), includePaused: true).Pages;
        var others = before.RemoveAll(other => other.Name == name);
        var after = page is null ? others : others.Add(page);
        var incidents = snapshot.GetAll(IncidentSerializer.Kind).Values.Select(IncidentSerializer.TryParse).OfType<Incident>();
        return IncidentPlacer.FollowChange(incidents, before, after).Select(IncidentSerializer.ToChange)
            .Concat(MaintenancePages.FollowChange(snapshot, [.. before.Select(p => p.Name)], [.. after.Select(p => p.Name)]));
    }

    [GeneratedRegex(@"^[A-Za-z0-9_-]{1,64}\z")]
    private static partial Regex NameRegex();
}
