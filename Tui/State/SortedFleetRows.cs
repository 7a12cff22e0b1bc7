using System.Collections;

namespace ClusterMonitor.Tui.State;

/// <summary>
/// Keeps rows sorted by a numeric key and then by name. Only changed rows are re-evaluated and merged with the unchanged rows. Even in a
/// large fleet, only a few hundred nodes are updated per second.
/// </summary>
internal sealed class SortedFleetRows : IReadOnlyList<FleetRow>
{
    private readonly List<FleetRow> _rowsByName = [];
    private readonly List<Entry> _updatedEntries = [];
    private int[] _nameRankByRowIndex = [];
    private Entry[] _sortedEntries = [];
    private bool[] _dirtyFlags = [];

    public int Count { get; private set; }

    public FleetRow this[int index] => _rowsByName[_sortedEntries.AsSpan(0, Count)[index].NameRank];

    /// <summary>Replaces the rows. The list is empty until <see cref="Sort"/> is called.</summary>
    public void Reset(IEnumerable<FleetRow> rows)
    {
        _rowsByName.Clear();
        _rowsByName.AddRange(rows);
        _rowsByName.Sort(static (x, y) =>
            NaturalOrder.Compare(x.Name, y.Name) is not 0 and var order ? order : string.CompareOrdinal(x.Id, y.Id));
        _nameRankByRowIndex = new int[_rowsByName.Count == 0 ? 0 : _rowsByName.Max(row => row.Index) + 1];
        foreach (var (nameRank, row) in _rowsByName.Index())
        {
            _nameRankByRowIndex[row.Index] = nameRank;
        }

        Count = 0;
        _sortedEntries = new Entry[_rowsByName.Count];
        _dirtyFlags = new bool[_rowsByName.Count];
        InvalidateAll();
    }

    public void InvalidateAll() => Array.Fill(_dirtyFlags, true);

    public void Invalidate(IEnumerable<FleetRow> rows)
    {
        foreach (var row in rows)
        {
            _dirtyFlags[_nameRankByRowIndex[row.Index]] = true;
        }
    }

    /// <param name="getKey">Returns the sort key for a row and its rank by name, or null to exclude the row.</param>
    public void Sort(Func<FleetRow, int, double?> getKey)
    {
        var sorted = _sortedEntries;
        var changed = _dirtyFlags;
        _updatedEntries.Clear();
        for (var i = 0; i < changed.Length; i++)
        {
            if (changed[i] && getKey(_rowsByName[i], i) is { } key)
            {
                _updatedEntries.Add(new Entry(key, i));
            }
        }

        var unchangedCount = 0;
        foreach (var entry in sorted.AsSpan(0, Count))
        {
            sorted[unchangedCount] = entry;
            unchangedCount += changed[entry.NameRank] ? 0 : 1;
        }

        // Merge from the end so that no entry is overwritten before it has been moved.
        _updatedEntries.Sort();
        Count = unchangedCount + _updatedEntries.Count;
        for (var remaining = _updatedEntries.Count; remaining > 0; remaining--)
        {
            var updated = _updatedEntries[remaining - 1];
            for (; unchangedCount > 0 && updated.IsBefore(sorted[unchangedCount - 1]); unchangedCount--)
            {
                sorted[unchangedCount + remaining - 1] = sorted[unchangedCount - 1];
            }

            sorted[unchangedCount + remaining - 1] = updated;
        }

        Array.Clear(changed);
    }

    public IEnumerator<FleetRow> GetEnumerator() => _sortedEntries.Take(Count).Select(entry => _rowsByName[entry.NameRank]).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private readonly record struct Entry(double Key, int NameRank) : IComparable<Entry>
    {
        public int CompareTo(Entry other) => IsBefore(other) ? -1 : other.IsBefore(this) ? 1 : 0;

        public bool IsBefore(Entry other) => Key < other.Key || (Key == other.Key && NameRank < other.NameRank);
    }
}
