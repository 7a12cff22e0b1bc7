using ClusterMonitor.NodeAgent.Collectors.Linux;

namespace ClusterMonitor.NodeAgent.Collectors.Own;

/// <summary>
/// A file of metrics that somebody else writes, as node_exporter's textfile collector reads them. It is read when it has changed.
/// </summary>
internal sealed class MetricFile(string path, ILocalPrograms programs, TimeProvider time)
{
    private const string AgeMetric = "own_metrics_age_seconds";

    private readonly string _name = SafeName.Of(Encoding.UTF8.GetBytes(Path.GetFileName(path)));
    private byte[] _buffer = new byte[4096];
    private (DateTime Written, long Length) _known;
    private OwnSource? _latest;

    /// <summary>The file's metrics, and their age in whole minutes.</summary>
    public OwnSource Read()
    {
        try
        {
            var file = new FileInfo(path);
            var now = (file.LastWriteTimeUtc, file.Length);
            if (_latest is null || now != _known)
            {
                _latest = file.Length > OpenMetricsText.MostBytes
                    ? new OwnSource(_name, [], OwnMetricsCollector.TooLarge)
                    : OpenMetricsText.Read(_name, Encoding.UTF8.GetString(ReadAll()));
                _known = now;
            }

            var age = MetricDescriptor.Of(AgeMetric, "s", MetricKind.Gauge, 0, ("file", _name));
            var minutes = Math.Max(0, Math.Floor((time.GetUtcNow().UtcDateTime - file.LastWriteTimeUtc).TotalMinutes));
            return _latest with { Values = _latest.Values.Add(new OwnValue(age, minutes * 60)) };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or NotSupportedException)
        {
            _latest = null;
            return new OwnSource(_name, [], e is NotSupportedException ? "it is no file" : "it can't be read: may the agent's user do so?");
        }
    }

    private ReadOnlySpan<byte> ReadAll()
    {
        using var file = programs.Open(path);
        return KernelFile.ReadAll(file, path, ref _buffer);
    }
}
