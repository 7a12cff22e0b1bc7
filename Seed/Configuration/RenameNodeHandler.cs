using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Certificates.Enrollment;
using ClusterMonitor.Seed.Configuration.Kinds;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Configuration;

/// <summary>Stores the new name of a node, and moves its assigned labels and stored rule overrides in the same transaction.</summary>
/// <param name="seeds">Answers <see cref="SeedListQuery"/>.</param>
internal sealed class RenameNodeHandler(
    ConfigService service,
    ConfigStore store,
    EnrollmentStore enrollment,
    NodeNameMirrorService mirror,
    ICanTell router,
    ICanTell seeds,
    TimeProvider time)
{
    private const int MaxWarnings = 100;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public async Task<IMessage> HandleAsync(RenameNode request, Caller caller)
    {
        if (!NodeName.IsValid(request.Name))
        {
            throw new ConfigError(QueryRefusal.Unspecified, $"the new name must be {NodeName.ExpectedFormat}") { Field = "name" };
        }

        var lookup = await router.Ask<IMessage>(new NodeQuery { Node = request.Node }, Timeout).ConfigureAwait(false);
        if (lookup is not NodeDetail { Node: var node })
        {
            return lookup;
        }

        var fleet = await NodeSelection.ReadAsync(router).ConfigureAwait(false);
        await ValidateAsync(node, request.Name, fleet).ConfigureAwait(false);
        var warnings = await FindReferencesAsync(node, request.Name, caller).ConfigureAwait(false);
        var name = new AssignedName(request.Name, PreviousName: node.Identity.Name);
        if (request.DryRun)
        {
            return new OperatorDone { Text = $"Would rename {name.PreviousName} to {name.Name}", Warnings = { warnings } };
        }

        store.Update(request.Who, snapshot => GetChanges(snapshot, node.NodeId, name, fleet));
        await mirror.ApplyAsync().ConfigureAwait(false);
        var updated = await NodeSelection.WaitAsync(router, time, state => state.Find(node.NodeId)?.Name == name.Name)
            .ConfigureAwait(false);
        if (updated.Find(node.NodeId)?.Name != name.Name)
        {
            warnings.Add("the new name is stored, but the seed has not applied it yet");
        }

        if (store.PeerWarning.Length > 0)
        {
            warnings.Add(store.PeerWarning);
        }

        return new OperatorDone { Text = $"Renamed {name.PreviousName} to {name.Name}", Node = name.Name, Warnings = { warnings } };
    }

    private static bool IsSameName(string? first, string second) => second.Equals(first, StringComparison.OrdinalIgnoreCase);

    private static ConfigError CreateNameConflict(string text) => new(QueryRefusal.Conflict, text) { Field = "name" };

    private static FleetRow CreateRow(FleetNode node, string name)
    {
        var named = new FleetNode(node) { Identity = new NodeIdentity(node.Identity) { Name = name } };
        return FleetState.From(new FleetFrame { Full = true, Nodes = { named } }).Rows.Single();
    }

    private static List<ConfigChange> GetChanges(ConfigSnapshot snapshot, string nodeId, AssignedName name, FleetState fleet)
    {
        var assigned = AssignedNames.From(snapshot);
        if (fleet.Rows.Any(row => row.Id != nodeId && IsSameName(assigned.Find(row.Id), name.Name)))
        {
            throw CreateNameConflict($"another node has been renamed to {name.Name}; choose a different name");
        }

        return [AssignedNames.CreateChange(nodeId, name), .. MoveLabels(snapshot, name), .. MoveOverrides(snapshot, name)];
    }

    private static IEnumerable<ConfigChange> MoveLabels(ConfigSnapshot snapshot, AssignedName name)
    {
        if (snapshot.Find(NodeLabelsKind.Kind, name.PreviousName) is not { } labels)
        {
            return [];
        }

        return snapshot.GetAll(NodeLabelsKind.Kind).Keys
            .Where(key => key != name.Name && (key == name.PreviousName || IsSameName(key, name.Name)))
            .Select(key => new ConfigChange(NodeLabelsKind.Kind, key, Body: null))
            .Append(new ConfigChange(NodeLabelsKind.Kind, name.Name, labels.Body));
    }

    private static IEnumerable<ConfigChange> MoveOverrides(ConfigSnapshot snapshot, AssignedName name)
    {
        foreach (var rule in snapshot.GetAll(RulesDocument.RulesKey).Values)
        {
            var body = ConfigService.ReadBody(rule);
            if (body.Find([NodeReferenceFinder.OverridesKey]) is not HoconObject overrides
                || overrides.Fields.LastOrDefault(field => IsSameName(field.Key, name.PreviousName)).Value is not { } settings)
            {
                continue;
            }

            var others = overrides.Fields.Where(field => !IsSameName(field.Key, name.PreviousName) && !IsSameName(field.Key, name.Name));
            var moved = new HoconObject([.. others, new(name.Name, settings)], overrides.Origin);
            yield return new ConfigChange(
                rule.Kind, rule.Name, ConfigJson.Serialize(body.WithValue([NodeReferenceFinder.OverridesKey], moved)));
        }
    }

    private async Task ValidateAsync(FleetNode node, string name, FleetState fleet)
    {
        var oldName = node.Identity.Name;
        var seedNames = (await AskAsync<SeedList>(seeds, new SeedListQuery()).ConfigureAwait(false)).Seeds.Select(seed => seed.Name);
        var reason = node switch
        {
            { Standing.RetiredMs: > 0 } => "it is retired",
            { Identity.IsDevice: true } => "it is a device, which has the name of its check",
            _ when seedNames.Contains(oldName) => "it is the host of a seed, and has the name of that seed",
            _ when oldName == name => "it already has this name",
            _ => null,
        };
        if (reason is not null)
        {
            throw new ConfigError(QueryRefusal.Conflict, $"cannot rename {oldName}: {reason}");
        }

        if (seedNames.Concat(fleet.Rows.Where(row => row.Id != node.NodeId).Select(row => row.Name)).Any(used => IsSameName(used, name)))
        {
            throw CreateNameConflict($"the name {name} is in use; choose a different name, or first rename or retire that node");
        }

        var now = time.GetUtcNow();
        if (enrollment.Read().NamedCertificates.Any(certificate => certificate is { NodeId.Length: > 0, Revoked: null }
            && certificate.NodeId != node.NodeId && certificate.Expires > now && certificate.HasName(name)))
        {
            throw CreateNameConflict(
                $"another host has a certificate for {name}; choose a different name, or first run `clustermonitor cert revoke {name}`");
        }
    }

    private async Task<List<string>> FindReferencesAsync(FleetNode node, string name, Caller caller)
    {
        var finder = new NodeReferenceFinder(CreateRow(node, node.Identity.Name), CreateRow(node, name));
        var alerts = await AskAsync<AlertsFrame>(router, new AlertsPull { Node = node.NodeId }).ConfigureAwait(false);
        var entryWarnings =
            from kind in service.ListKinds(caller).Kinds
            from item in service.List(kind.Name).Items
            where item.Source != ConfigItemSource.Default
            from warning in finder.FindIn(kind.Name, item)
            select warning;
        List<string> warnings = [.. entryWarnings, .. alerts.Silences.SelectMany(finder.FindIn)];
        return warnings.Count > MaxWarnings
            ? [.. warnings.Take(MaxWarnings), $"{warnings.Count - MaxWarnings} more entries are affected"]
            : warnings;
    }

    private static async Task<T> AskAsync<T>(ICanTell target, IMessage request)
        where T : class
    {
        var response = await target.Ask<IMessage>(request, Timeout).ConfigureAwait(false);
        return response as T ?? throw new ConfigError(QueryRefusal.Unavailable, $"cannot rename now: {(response as QueryRefused)?.Text}");
    }
}
