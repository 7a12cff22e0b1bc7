using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Certificates.Enrollment;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Configuration.Renaming;

/// <summary>Stores the new name of a node, and updates the stored entries that name it in the same transaction.</summary>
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
        var rename = new NodeRename(node.Identity.Name, request.Name, time.GetUtcNow().ToUnixTimeMilliseconds(), request.User);
        var updater = new NodeReferenceUpdater(
            rename,
            fleet.Rows.Where(row => row.Id != node.NodeId),
            isCheckName: service.List(ChecksFile.Kind).Items.Any(check => IsSameName(check.Name, rename.From)));
        var kinds = service.ListKinds(caller).Kinds.Select(kind => kind.Name).ToList();
        var warnings = await FindReferencesAsync(node, rename.To, updater, kinds).ConfigureAwait(false);
        if (request.DryRun)
        {
            return new CommandSucceeded { Text = $"Would rename {rename.From} to {rename.To}", Warnings = { warnings } };
        }

        store.Update(request.User, snapshot =>
        {
            EnsureNoPendingRename(AssignedNames.From(snapshot), node.NodeId, rename, fleet);
            return updater.GetChanges(snapshot, node.NodeId, kinds.Union([Invitation.Kind]));
        });
        await mirror.ApplyAsync().ConfigureAwait(false);
        var updated = await NodeSelection.WaitAsync(router, time, state => state.Find(node.NodeId)?.Name == rename.To)
            .ConfigureAwait(false);
        if (updated.Find(node.NodeId)?.Name != rename.To)
        {
            warnings.Add("the new name is stored, but the seed has not applied it yet");
        }

        // The audit entry has the start time of the request, at which the node had its old name.
        return new CommandSucceeded { Text = $"Renamed {rename.From} to {rename.To}", Node = rename.From, Warnings = { warnings } };
    }

    private static bool IsSameName(string? first, string second) => second.Equals(first, StringComparison.OrdinalIgnoreCase);

    private static ConfigError CreateNameConflict(string text) => new(QueryRefusal.Conflict, text) { Field = "name" };

    private static FleetRow CreateRow(FleetNode node, string name)
    {
        var named = new FleetNode(node) { Identity = new NodeIdentity(node.Identity) { Name = name } };
        return FleetState.From(new FleetFrame { Full = true, Nodes = { named } }).Rows.Single();
    }

    /// <summary>Detects a rename that is stored but that membership has not applied yet.</summary>
    private static void EnsureNoPendingRename(AssignedNames assigned, string nodeId, NodeRename rename, FleetState fleet)
    {
        if (fleet.Rows.Any(row => row.Id != nodeId && IsSameName(assigned.Find(row.Id), rename.To)))
        {
            throw CreateNameConflict($"another node has been renamed to {rename.To}; choose a different name");
        }

        if (assigned.ApplyPendingRename(nodeId, rename.From) is var name && name != rename.From)
        {
            throw new ConfigError(QueryRefusal.Conflict, $"cannot rename {rename.From}: it has already been renamed to {name}");
        }
    }

    private async Task ValidateAsync(FleetNode node, string name, FleetState fleet)
    {
        var oldName = node.Identity.Name;
        var seedNames = (await AskAsync<SeedList>(seeds, new SeedListQuery()).ConfigureAwait(false)).Seeds.Select(seed => seed.Name);
        var reason = node switch
        {
            { Status.RetiredMs: > 0 } => "it is retired",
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

    private async Task<List<string>> FindReferencesAsync(FleetNode node, string name, NodeReferenceUpdater updater, List<string> kinds)
    {
        var finder = new NodeReferenceFinder(CreateRow(node, node.Identity.Name), CreateRow(node, name), updater);
        var alerts = await AskAsync<AlertsFrame>(router, new AlertsPull { Node = node.NodeId }).ConfigureAwait(false);
        var entryWarnings =
            from kind in kinds
            from item in service.List(kind).Items
            where item.Source != ConfigItemSource.Default
            from warning in finder.FindIn(kind, item)
            select warning;
        List<string> warnings = [.. entryWarnings, .. alerts.Mutes.SelectMany(finder.FindIn)];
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
