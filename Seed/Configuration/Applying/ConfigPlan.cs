using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration.Applying;

/// <param name="Changes">The changes to store in one transaction. Empty if the result has an error.</param>
internal sealed record ConfigPlan(IReadOnlyList<ConfigChange> Changes, ConfigApplyResult Result)
{
    /// <summary>Keeps the response below the maximum message size.</summary>
    private const int MaxKeyBytes = 1 << 20;

    /// <summary>Compares the snapshots, so that the list also has the entries that changed because of another one.</summary>
    public static List<AppliedChange> ListChanges(
        IEnumerable<ConfigChange> changes, Func<string, IConfigKind> getKind, ConfigSnapshot before, ConfigSnapshot after, bool isDryRun)
    {
        List<AppliedChange> applied = [];
        var keyBytes = 0;
        var keys = changes.Where(change => ConfigKindCatalog.Writable.Contains(change.Kind))
            .Select(change => (change.Kind, change.Name))
            .Distinct()
            .OrderBy(key => key.Kind, StringComparer.Ordinal)
            .ThenBy(key => key.Name, StringComparer.Ordinal);
        foreach (var (kindName, name) in keys)
        {
            var kind = getKind(kindName);
            var oldBody = EntryValidator.ReadStored(kind, name, before);
            var newBody = EntryValidator.ReadStored(kind, name, after);
            var change = new AppliedChange { Kind = kindName, Name = name, Type = AppliedChangeType.Created };
            if (newBody is null)
            {
                change.Type = AppliedChangeType.Deleted;
            }
            else if (oldBody is not null)
            {
                change.Type = AppliedChangeType.Changed;
                change.Keys.Add(keyBytes < MaxKeyBytes
                    ? EntryComparer.GetDifferences(kind, oldBody, newBody)
                    : [new ConfigKeyChange { Key = "not listed, because there are too many differences" }]);
                keyBytes += change.CalculateSize();
            }

            if (newBody is not null && !isDryRun)
            {
                change.AuditDetail = ConfigJson.Serialize(ConfigSecrets.Redact(kind, newBody));
            }

            applied.Add(change);
        }

        return applied;
    }
}
