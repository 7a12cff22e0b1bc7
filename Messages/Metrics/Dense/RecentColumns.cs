namespace ClusterMonitor.Messages.Metrics.Dense;

/// <summary>Lists the columns written so far, and releases those that are too far back to be referenced.</summary>
/// <param name="capacity">The number of non-null columns to keep.</param>
internal sealed class RecentColumns<T>(int capacity)
    where T : class
{
    private readonly List<T?> _columns = [];
    private readonly Queue<int> _retainedIndexes = new();

    public int Count => _columns.Count;

    public T? this[int index] => _columns[index];

    /// <param name="column">The column, or null if it cannot be referenced.</param>
    public void Add(T? column)
    {
        if (column is not null)
        {
            _retainedIndexes.Enqueue(_columns.Count);
        }

        _columns.Add(column);
        if (_retainedIndexes.Count > capacity)
        {
            _columns[_retainedIndexes.Dequeue()] = null;
        }
    }
}
