using System.Runtime.CompilerServices;

namespace ClusterMonitor.Seed.ControlPlane.Store;

/// <summary>Finds the stored entries that have a value with an implicit unit. Each entry is parsed once. Not thread-safe.</summary>
internal sealed class StoredDurationProblems
{
    private readonly ConditionalWeakTable<ConfigEntry, List<MisleadingValue>> _valuesByEntry = [];
    private ConfigSnapshot _snapshot = ConfigSnapshot.Empty;
    private IReadOnlyList<ConfigProblem> _problems = [];

    public IReadOnlyList<ConfigProblem> Find(ConfigSnapshot snapshot)
    {
        if (ImplicitDurations.Kinds.All(kind => ReferenceEquals(snapshot.GetAll(kind), _snapshot.GetAll(kind))))
        {
            return _problems;
        }

        var problems =
            from kind in ImplicitDurations.Kinds
            from entry in snapshot.GetAll(kind).Values
            from value in _valuesByEntry.GetValue(entry, key => key.FindDurationsWithoutUnit()).Take(1)
            select new ConfigProblem($"{kind}/{entry.Name} (unit)", $"edit the stored entry {kind}/{entry.Name}: {value.Text}");
        _snapshot = snapshot;
        return _problems = ConfigProblems.Truncate("stored units", [.. problems]);
    }
}
