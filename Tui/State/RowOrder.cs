using System.Collections;

namespace ClusterMonitor.Tui;

/// <summary>
/// Rows sorted by a number, and by name where that is equal. Only rows that have changed are read again and merged with the others: a
/// large fleet sends the numbers of a few hundred nodes a second.
/// </summary>
internal sealed class RowOrder : IReadOnlyList<FleetRow>
{
    private readonly List<FleetRow> _byName = [];
    private readonly Dictionary<FleetRow, int> _placeByName = [];
    private readonly List<Entry> _fresh = [];
    private List<Entry> _sorted = [];
    private List<Entry> _spare = [];
    private bool[] _changed = [];

    public int Count => _sorted.Count;

    public FleetRow this[int index] => _byName[_sorted[index].ByName];

    /// <summary>Takes other rows. It is empty until it is sorted.</summary>
    public void Reset(IEnumerable<FleetRow> rows)
    {
        _byName.Clear();
        _byName.AddRange(rows);
        _byName.Sort(static (x, y) =>
            NaturalOrder.Compare(x.Name, y.Name) is not 0 and var order ? order : string.CompareOrdinal(x.Id, y.Id));
        _placeByName.Clear();
        _byName.ForEach(row => _placeByName.Add(row, _placeByName.Count));
        _sorted.Clear();
        _changed = new bool[_byName.Count];
        ChangeAll();
    }

    public void ChangeAll() => Array.Fill(_changed, true);

    public void Change(IEnumerable<FleetRow> rows)
    {
        foreach (var row in rows)
        {
            _changed[_placeByName[row]] = true;
        }
    }

    /// <param name="keyOf">Of a row and its place by name. Null: the row is left out.</param>
    public void Sort(Func<FleetRow, int, double?> keyOf)
    {
        _fresh.Clear();
        for (var i = 0; i < _changed.Length; i++)
        {
            if (_changed[i] && keyOf(_byName[i], i) is { } key)
            {
                _fresh.Add(new Entry(key, i));
            }
        }

        _fresh.Sort(static (x, y) => x.IsBefore(y) ? -1 : y.IsBefore(x) ? 1 : 0);
        _spare.Clear();
        var next = 0;
        foreach (var kept in _sorted)
        {
            if (!_changed[kept.ByName])
            {
                while (next < _fresh.Count && _fresh[next].IsBefore(kept))
                {
                    _spare.Add(_fresh[next++]);
                }

                _spare.Add(kept);
            }
        }

        _spare.AddRange(_fresh.Skip(next));
        (_sorted, _spare) = (_spare, _sorted);
        Array.Clear(_changed);
    }

    public IEnumerator<FleetRow> GetEnumerator() => _sorted.Select(entry => _byName[entry.ByName]).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private readonly record struct Entry(double Key, int ByName)
    {
        public bool IsBefore(Entry other) => Key < other.Key || (Key == other.Key && ByName < other.ByName);
    }
}
