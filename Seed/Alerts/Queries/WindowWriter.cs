using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Alerts.Queries;

/// <summary>
/// Buffers the values of one node and adds them to its windows in batches. Updating thousands of scattered windows with every sample is
/// dominated by cache misses. Windows over the same series share a column of the buffer.
/// </summary>
internal sealed class WindowWriter
{
    /// <summary>Covers the default evaluation interval, so that a batch is usually written just before the windows are read.</summary>
    private const int MaxRows = 12;

    private readonly Dictionary<(LabelSet Labels, bool IsRate), int> _columnIndexes = [];
    private readonly List<LiveSeries> _columns = [];
    private readonly List<(LiveSeries Series, int Column)> _targets = [];
    private readonly long[] _timesMs = new long[MaxRows];
    private double[] _values = [];
    private int _rowCount;

    /// <summary>Registers a series that has a window. No values may be buffered.</summary>
    public void Register(LiveSeries series)
    {
        if (_columnIndexes.TryAdd((series.Labels, series.IsRate), _columns.Count))
        {
            _columns.Add(series);
        }

        _targets.Add((series, _columnIndexes[(series.Labels, series.IsRate)]));
    }

    /// <summary>Buffers the values of the node's latest sample.</summary>
    public void Append(LiveNode node)
    {
        if (_values.Length != _columns.Count * MaxRows)
        {
            _values = new double[_columns.Count * MaxRows];
        }

        for (var column = 0; column < _columns.Count; column++)
        {
            _values[(_rowCount * _columns.Count) + column] = node.GetValue(_columns[column]);
        }

        _timesMs[_rowCount++] = node.ReceivedAtMs;
        if (_rowCount == MaxRows)
        {
            Flush();
        }
    }

    public void Flush()
    {
        for (var i = 0; _rowCount > 0 && i < _targets.Count; i++)
        {
            var (series, column) = _targets[i];
            for (var row = 0; row < _rowCount; row++)
            {
                if (_values[(row * _columns.Count) + column] is var value && !double.IsNaN(value))
                {
                    series.Window!.Add(_timesMs[row], value);
                    series.LastValueMs = _timesMs[row];
                }
            }
        }

        _rowCount = 0;
    }

    /// <summary>Writes the buffered values and unregisters all series.</summary>
    public void Clear()
    {
        Flush();
        _columnIndexes.Clear();
        _columns.Clear();
        _targets.Clear();
    }
}
