namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Base class for collectors that read a fixed set of series from a single /proc file. The file name is used as the collector name.
/// </summary>
internal abstract class ProcFileCollector(string path) : ICollector
{
    private readonly KernelFile _file = new(path) { IsOptional = true };
    private long[] _values = [];

    public string Name => Path.GetFileName(path);

    public abstract ImmutableArray<MetricDescriptor> Descriptors { get; }

    protected ReadOnlySpan<long> Values => _values;

    /// <summary>Parses the file contents and writes one value per descriptor.</summary>
    public abstract void Parse(ReadOnlySpan<byte> text, Span<long> values);

    public virtual void Read(in CollectorTick tick)
    {
        Array.Resize(ref _values, Descriptors.Length);
        Parse(_file.Read(), _values);
    }

    public virtual void Write(Span<long> values) => _values.CopyTo(values);

    public virtual void Dispose() => _file.Dispose();
}
