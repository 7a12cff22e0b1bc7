using System.Collections;

namespace ClusterMonitor.Tui;

/// <summary>
/// Rows sorted by a number, and by name where that is equal. Only rows that have changed are read again and merged with the others: a
/// large fleet sends the numbers of a few hundred nodes a second.
/// </summary>
internal sealed class RowOrder : IReadOnlyList<FleetRow>
{
    private readonly List<FleetRow> _byName = [];
    private readonly List<Entry> _fresh = [];
    private int[] _placeByNumber = [];
    private Entry[] _sorted = [];
    private bool[] _changed = [];

    public int Count { get; private set; }

    public FleetRow this[int index] => _byName[_sorted.AsSpan(0, Count)[index].ByName];

    /// <summary>Takes other rows. It is empty until it is sorted.</summary>
    public void Reset(IEnumerable<FleetRow> rows)
    {
        _byName.Clear();
        _byName.AddRange(rows);
        _byName.Sort(static (x, y) =>
            NaturalOrder.Compare(x.Name, y.Name) is not 0 and var order ? order : string.CompareOrdinal(x.Id, y.Id));
        _placeByNumber = new int[_byName.Count == 0 ? 0 : _byName.Max(row => row.Number) + 1];
        foreach (var (place, row) in _byName.Index())
        {
            _placeByNumber[row.Number] = place;
        }

        Count = 0;
        _sorted = new Entry[_byName.Count];
        _changed = new bool[_byName.Count];
        ChangeAll();
    }

    public void ChangeAll() => Array.Fill(_changed, true);

    public void Change(IEnumerable<FleetRow> rows)
    {
        foreach (var row in rows)
        {
            _changed[_placeByNumber[row.Number]] = true;
        }
    }

    /// <param name="keyOf">Of a row and its place by name. Null: the row is left out.</param>
    public void Sort(Func<FleetRow, int, double?> keyOf)
    {
        var sorted = _sorted;
        var changed = _changed;
        _fresh.Clear();
        for (var i = 0; i < changed.Length; i++)
        {
            if (changed[i] && keyOf(_byName[i], i) is { } key)
            {
                _fresh.Add(new Entry(key, i));
            }
        }

        var kept = 0;
        foreach (var entry in sorted.AsSpan(0, Count))
        {
            sorted[kept] = entry;
            kept += changed[entry.ByName] ? 0 : 1;
        }

        // From the end, so that no entry is overwritten before it has moved.
        _fresh.Sort();
        Count = kept + _fresh.Count;
        for (var left = _fresh.Count; left > 0; left--)
        {
            var fresh = _fresh[left - 1];
            for (; kept > 0 && fresh.IsBefore(sorted[kept - 1]); kept--)
            {
                sorted[kept + left - 1] = sorted[kept - 1];
            }

            sorted[kept + left - 1] = fresh;
        }

        Array.Clear(changed);
    }

    public IEnumerator<FleetRow> GetEnumerator() => _sorted.Take(Count).Select(entry => _byName[entry.ByName]).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private readonly record struct Entry(double Key, int ByName) : IComparable<Entry>
    {
        public int CompareTo(Entry other) => IsBefore(other) ? -1 : other.IsBefore(this) ? 1 : 0;

        public bool IsBefore(Entry other) => Key < other.Key || (Key == other.Key && ByName < other.ByName);
    }
}
