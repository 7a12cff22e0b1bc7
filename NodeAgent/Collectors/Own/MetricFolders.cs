namespace ClusterMonitor.NodeAgent.Collectors.Own;

/// <summary>All configured folders of custom metrics. They share one budget, and are scanned independently of each other.</summary>
internal sealed class MetricFolders
{
    public const string FoldersKey = "monitor.agent.metrics";
    public const string TextfilesKey = "monitor.agent.metrics-textfiles";

    // Other users and cron jobs write to these, and may keep their scripts there.
    private static readonly string[] NodeExporterFolders = ["/var/lib/prometheus/node-exporter", "/var/lib/node_exporter"];

    private readonly SourceStore _store = new();
    private readonly List<MetricFolder> _folders = [];
    private readonly List<CustomMetricSource> _configErrors = [];
    private CancellationTokenSource _stop = new();
    private int _version = -1;

    /// <param name="folders">Folders with programs and <c>*.prom</c> files. Programs in node_exporter's folders are never run.</param>
    /// <param name="textfileFolders">Folders from which only <c>*.prom</c> files are read.</param>
    public MetricFolders(IReadOnlyList<string> folders, IReadOnlyList<string> textfileFolders, ILocalPrograms programs, TimeProvider time)
    {
        var textfiles = Resolve(TextfilesKey, textfileFolders);
        var nodeExporter = NodeExporterFolders.Select(Locate).ToList();
        foreach (var path in Resolve(FoldersKey, folders).Union(textfiles))
        {
            var runsPrograms = !textfiles.Contains(path)
                && !nodeExporter.Exists(top => path == top || path.StartsWith(top + Path.DirectorySeparatorChar, StringComparison.Ordinal));
            _folders.Add(new MetricFolder(path, runsPrograms, _store, programs, time));
        }

        string Locate(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(programs.Locate(path)));

        List<string> Resolve(string key, IReadOnlyList<string> entries)
        {
            // The error does not repeat the URL, which may contain a password.
            _configErrors.AddRange(entries.Index().Where(e => IsAddress(e.Item)).Select(e => new CustomMetricSource(key, [], string.Create(
                CultureInfo.InvariantCulture,
                $"entry {e.Index + 1} is a URL, not a folder; to read an exporter, add a metrics program that runs curl -fsS URL"))));
            return [.. entries.Where(e => e.Length > 0 && !IsAddress(e)).Select(Locate)];
        }
    }

    /// <summary>The latest results. Programs come before files, so they win when both have the same series.</summary>
    public IReadOnlyList<CustomMetricSource> Sources =>
        [.. _configErrors, .. _folders.SelectMany(f => f.Sources).OrderBy(s => s.WrittenAt is not null)];

    /// <summary>Starts the scans that are due, and returns whether <see cref="Sources"/> has changed. Never blocks.</summary>
    public bool Poll(long tick)
    {
        var changed = false;
        foreach (var folder in _folders)
        {
            changed |= folder.Poll(tick, _stop.Token);
        }

        var version = _store.Version;
        changed |= version != _version;
        _version = version;
        return changed;
    }

    /// <summary>Reads every file and runs every program once. Each step is bounded by its timeout.</summary>
    public Task LoadAsync() => Task.WhenAll(_folders.Select(folder => folder.LoadAsync(_stop.Token)));

    /// <summary>Kills the running programs. A later poll starts them again.</summary>
    public void Stop()
    {
        using var stopped = Interlocked.Exchange(ref _stop, new CancellationTokenSource());
        stopped.Cancel();
    }

    /// <summary>Matches <c>http://host/metrics</c> and <c>host:9100</c>, but not <c>C:\metrics</c>.</summary>
    private static bool IsAddress(string entry) =>
        entry.Contains("://", StringComparison.Ordinal)
            || (entry.Split('/')[0].Split(':') is [_, .., var port] && ushort.TryParse(port, out _));
}
