namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>
/// Stores a name and a fixed number of counters for each device in a dynamic list. Rereading the same devices does not allocate, and
/// <see cref="EndRead"/> reports whether the list changed.
/// </summary>
internal sealed class DeviceTable(int countersPerDevice)
{
    private readonly List<byte[]> _names = [];
    private readonly List<string> _labels = [];
    private long[] _values = [];
    private int _count;
    private bool _hasChanged;

    public int Count => _count;

    /// <summary>Returns the sanitized device name, which is unique within this table.</summary>
    public string GetLabel(int deviceIndex) => _labels[deviceIndex];

    public void CopyTo(Span<long> values) => _values.AsSpan(0, _count * countersPerDevice).CopyTo(values);

    public ReadOnlySpan<long> GetValues(int deviceIndex) => _values.AsSpan(deviceIndex * countersPerDevice, countersPerDevice);

    /// <summary>Starts a new read. Rows must be added in the order that the kernel lists them.</summary>
    public void BeginRead()
    {
        _count = 0;
        _hasChanged = false;
    }

    /// <summary>Adds a row and returns the span for its counters.</summary>
    public Span<long> Add(ReadOnlySpan<byte> name)
    {
        if (_count == _names.Count || !name.SequenceEqual(_names[_count]))
        {
            _names.RemoveRange(_count, _names.Count - _count);
            _labels.RemoveRange(_count, _labels.Count - _count);
            _names.Add(name.ToArray());
            _labels.Add(NameSanitizer.MakeUnique(NameSanitizer.Sanitize(name), _labels));
            _hasChanged = true;
        }

        _count++;
        if (_values.Length < _count * countersPerDevice)
        {
            Array.Resize(ref _values, Math.Max(_values.Length * 2, _count * countersPerDevice));
        }

        return _values.AsSpan((_count - 1) * countersPerDevice, countersPerDevice);
    }

    /// <summary>Returns the device name exactly as the kernel reported it.</summary>
    public ReadOnlySpan<byte> GetRawName(int deviceIndex) => _names[deviceIndex];

    /// <summary>Completes the read and returns true if the device list changed since the previous read.</summary>
    public bool EndRead()
    {
        _hasChanged |= _count != _names.Count;
        _names.RemoveRange(_count, _names.Count - _count);
        _labels.RemoveRange(_count, _labels.Count - _count);
        return _hasChanged;
    }

    public ImmutableArray<MetricDescriptor> CreateDescriptors(Func<string, IEnumerable<MetricDescriptor>> describeDevice) =>
        [.. _labels.SelectMany(describeDevice)];
}
