using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Certificates.Enrollment;

/// <summary>
/// Copies the assigned node names to the enrollment registry, which commands use without a running seed or access to its database.
/// </summary>
internal sealed class NodeNameMirrorService(ConfigStore config, EnrollmentStore store, SeedProblemRegistry problems, TimeProvider time)
    : PollingService("node name update", PollInterval, problems, time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private volatile AssignedNames? _applied;

    /// <summary>Gets the names that were last copied. They apply until the settings can be read.</summary>
    public AssignedNames RecordedNames => field ??= ReadNames();

    /// <summary>Copies a pending change. A failure is reported as a seed warning, and the next poll tries again.</summary>
    public async Task ApplyAsync()
    {
        if (!config.IsSynchronized || AssignedNames.From(config.Current) == _applied)
        {
            return;
        }

        var error = "";
        try
        {
            var registry = store.Read();
            var (updated, names) = CopyNames(registry);
            _applied = ReferenceEquals(updated, registry) ? names : await store.UpdateAsync(CopyNames).ConfigureAwait(false);
        }
        catch (UserError e)
        {
            error = $"failed to record the names of renamed nodes: {e.Message}";
        }

        Problems.SetAndLog(SeedProblemKind.General, AssignedNames.Kind, error);
    }

    protected override Task PollAsync(CancellationToken stoppingToken) => ApplyAsync();

    private AssignedNames ReadNames()
    {
        try
        {
            return AssignedNames.From(store.Read().NodeNames);
        }
        catch (UserError e)
        {
            Problems.SetAndLog(SeedProblemKind.General, AssignedNames.Kind, $"failed to read the names of renamed nodes: {e.Message}");
            return AssignedNames.Empty;
        }
    }

    /// <summary>Reads the names again under the registry's lock, so that a concurrent call cannot write older names.</summary>
    private (EnrollmentRegistry, AssignedNames) CopyNames(EnrollmentRegistry registry)
    {
        var assigned = AssignedNames.From(config.Current);
        var names = assigned.ByNodeId.ToDictionary(node => node.Key, node => node.Value.Name);
        var isCurrent = names.Count == registry.NodeNames.Count && !names.Except(registry.NodeNames).Any();
        return (isCurrent ? registry : registry with { NodeNames = names }, assigned);
    }
}
