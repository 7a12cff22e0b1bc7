using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration.Applying;

/// <summary>Lists the keys in which two versions of an entry differ, without revealing secrets.</summary>
internal static class EntryComparer
{
    public static List<ConfigKeyChange> GetDifferences(IConfigKind kind, HoconObject before, HoconObject after)
    {
        var (oldValues, newValues) = (GetValues(kind, before), GetValues(kind, after));
        List<ConfigKeyChange> changes = [];
        foreach (var key in newValues.Keys.Union(oldValues.Keys))
        {
            var (oldValue, newValue) = (oldValues.GetValueOrDefault(key), newValues.GetValueOrDefault(key));
            if (oldValue?.Actual == newValue?.Actual)
            {
                continue;
            }

            changes.Add(new ConfigKeyChange { Key = key });
            if (oldValue is not null)
            {
                changes[^1].Before = FreeTextTruncator.Truncate(oldValue.Redacted);
            }

            if (newValue is not null)
            {
                changes[^1].After = FreeTextTruncator.Truncate(newValue.Redacted);
            }
        }

        return changes.Count > 0 ? changes : [new ConfigKeyChange { Key = "the order of the keys" }];
    }

    private static Dictionary<string, Value> GetValues(IConfigKind kind, HoconObject body) => GetLeaves(body)
        .Zip(GetLeaves(ConfigSecrets.Redact(kind, body)))
        .ToDictionary(leaf => HoconPath.Render(leaf.First.Path), leaf => new Value(Format(leaf.First.Value), Format(leaf.Second.Value)));

    /// <summary>A list of scalars is one value, so that an insertion does not change the key of every following item.</summary>
    private static IEnumerable<(ImmutableArray<string> Path, HoconValue Value)> GetLeaves(HoconObject body)
    {
        ImmutableArray<string>? lastLeaf = null;
        foreach (var field in body.SortKeys().GetDescendants())
        {
            if (!(lastLeaf is { } parent && field.Path.AsSpan().StartsWith(parent.AsSpan())) && IsLeaf(field.Value))
            {
                lastLeaf = field.Path;
                yield return field;
            }
        }
    }

    private static bool IsLeaf(HoconValue value) => value switch
    {
        HoconScalar => true,
        HoconArray list => list.Items.All(item => item is HoconScalar),
        HoconObject block => block.Fields.Count == 0,
    };

    private static string Format(HoconValue value) => value is HoconObject ? "{}" : value.ToHocon();

    private sealed record Value(string Actual, string Redacted);
}
